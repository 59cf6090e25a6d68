// Several connections claim one awareness entry. The clients follow the rules of y-protocols, with and without echoes.
#include <gmock/gmock.h>

#include <functional>
#include <list>
#include <tuple>

#include "documents_fixture.h"

namespace inkmesh::node::document_presence_test {
namespace {

constexpr yjs::YjsClient kAnnsId = 7;
constexpr yjs::YjsClient kBobsId = 8;
constexpr yjs::YjsClient kCemsId = 9;
constexpr yjs::YjsClient kReplacedId = 10;
const ConnId kAnnAgain = person(4);

std::string cursor_at(int place) {
  return R"({"at":)" + std::to_string(place) + "}";
}

/// The parameters: clients send back what they hear, as all but Hocuspocus 4 do; the second claim is made at another node.
class ClaimsTest : public DocumentsTest, public ::testing::WithParamInterface<std::tuple<bool, bool>> {
 protected:
  struct Provider {
    Node& node;
    ConnId conn;
    yjs::YjsClient id;
    std::map<yjs::YjsClient, yjs::AwarenessEntry> entries = {};
    bool reads = true;

    std::string state_of(yjs::YjsClient client) {
      return entries[client].state;
    }
  };

  Node& second_node() {
    return std::get<1>(GetParam()) ? two_ : one_;
  }

  /// `first`: the provider's own entry, or an echo from its queue, of which it has kept only the clock.
  Provider& connect(Node& node, ConnId conn, yjs::YjsClient id, const yjs::AwarenessEntry& first,
                    bool may_write = true) {
    Provider& provider = providers_.emplace_back(Provider{node, conn, id});
    provider.entries[first.client] = {first.client, first.clock, first.client == id ? first.state : ""};
    ask(node, admit(conn, kName, may_write));
    sync(node, conn, {}, kName);
    show(node, conn, {first}, kName);
    reply(node, conn, kNothing, kName);
    return provider;
  }
  Provider& arrive(Node& node, ConnId conn, yjs::YjsClient id, bool may_write = true) {
    Provider& provider = connect(node, conn, id, {id, 1, cursor_at(0)}, may_write);
    rest();
    return provider;
  }
  /// Bob has nothing of the document, but got the entry of Ann on a closing socket, and has kept her clock. His queue comes next.
  Provider& connect_after_hearing_of(Provider& ann) {
    edit(ann.node, ann.conn, letter(1, 0, 'a'), kName);
    join(second_node(), kCem);
    rest();
    Provider& bob = providers_.emplace_back(Provider{second_node(), kBob, kBobsId});
    bob.entries[ann.id] = {ann.id, ann.entries[ann.id].clock, ""};
    open(bob.node, kBob, kName);
    sync(bob.node, kBob, {}, kName);
    set_state(bob, cursor_at(1));
    return bob;
  }
  void set_state(Provider& provider, const std::string& state) {
    yjs::AwarenessEntry& own = provider.entries[provider.id];
    own = {provider.id, own.clock + 1, state};
    show(provider.node, provider.conn, {own}, kName);
  }
  void close(Provider& provider) {
    provider.reads = false;
    ask(provider.node, of<CloseDocument>(provider.conn, kName));
  }

  /// Ann connects, and `send_queue` sends what her socket has kept of earlier providers. Only her own entry may remain.
  void expect_to_outlast_queue(const std::function<void(Provider&)>& send_queue) {
    Provider& cem = arrive(one_, kCem, kCemsId);
    Provider& ann = providers_.emplace_back(Provider{second_node(), kAnn, kAnnsId});
    open(ann.node, kAnn, kName);
    sync(ann.node, kAnn, {}, kName);
    set_state(ann, cursor_at(1));
    send_queue(ann);
    reply(ann.node, kAnn, kNothing, kName);
    rest();
    for (Provider* const viewer : {&ann, &cem}) {
      EXPECT_EQ(viewer->state_of(kAnnsId), cursor_at(1));
      EXPECT_EQ(viewer->state_of(kReplacedId), "");
    }
  }
  /// An old step 2 looks like the end of Ann's queue. A node that has lost her ends her entry, and then the queue goes on with rising
  /// echoes of Bob, whom her node does not know yet. They look like proof that she owns his entry.
  Provider& connect_and_pass_for_bob() {
    Provider& ann = connect(one_, kAnn, kAnnsId, {kAnnsId, 8, cursor_at(1)});
    signal_from_third_node({kAnnsId, 9, ""});
    for (const std::uint64_t clock : {5U, 6U})
      show(one_, kAnn, {{kBobsId, clock, cursor_at(2)}}, kName);
    return ann;
  }
  void signal_from_third_node(const yjs::AwarenessEntry& entry) {
    const Signal signal{"yjs-third", yjs::signal_key(entry), yjs::signal_data(entry)};
    one_.documents.take(
        DeliverSignals{std::make_shared<const std::vector<ConnId>>(1, one_.subscriber), channel_, {signal}, 1},
        now_ms_);
  }
  void send_old_greeting(Provider& provider, yjs::YjsClient id) {
    sync(provider.node, provider.conn, {}, kName);
    show(provider.node, provider.conn, {{id, 1, cursor_at(9)}}, kName);
  }

  /// The providers handle their messages until there are no more.
  void rest() {
    for (int round = 0; round < 50; ++round) {
      pass(100);
      bool is_quiet = true;
      for (Provider& provider : providers_) {
        if (!provider.reads) continue;
        for (const std::string& message : std::exchange(provider.node.messages[provider.conn], {})) {
          handle(provider, message);
          is_quiet = false;
        }
      }
      if (is_quiet) return;
    }
    FAIL() << "the messages do not end";
  }

 private:
  void handle(Provider& provider, std::string_view bytes) {
    const auto parsed = yjs::parse_message(bytes.substr(1 + kName.size()));
    const auto* const message = std::get_if<yjs::ClientMessage>(&parsed);
    yjs::AwarenessEntries answer;
    if (std::get_if<yjs::AwarenessWanted>(message) != nullptr) {
      for (const auto& [client, entry] : provider.entries)
        if (!entry.state.empty()) answer.push_back(entry);
      show(provider.node, provider.conn, answer, kName);
    } else if (const auto* const sent = std::get_if<yjs::AwarenessSent>(message)) {
      const auto entries = std::get<yjs::AwarenessEntries>(yjs::read_awareness(sent->entries));
      for (const yjs::AwarenessEntry& entry : entries)
        if (accept(provider, entry)) answer.push_back(provider.entries[entry.client]);
      if (std::get<0>(GetParam()) && !answer.empty()) show(provider.node, provider.conn, answer, kName);
    }
  }

  /// As applyAwarenessUpdate() does.
  static bool accept(Provider& provider, const yjs::AwarenessEntry& entry) {
    yjs::AwarenessEntry& known = provider.entries[entry.client];
    const bool ends = entry.state.empty() && !known.state.empty();
    if (entry.clock < known.clock || (entry.clock == known.clock && !ends)) return false;
    if (ends && entry.client == provider.id) {
      known.clock = entry.clock + 1;
    } else {
      known = entry;
    }
    return true;
  }

  std::list<Provider> providers_;
};

INSTANTIATE_TEST_SUITE_P(EchoesAndNodes, ClaimsTest, ::testing::Combine(::testing::Bool(), ::testing::Bool()));

// Seed 7554 of the editors' random test.
TEST_P(ClaimsTest, ALateEchoOnADeadConnectionDoesNotReplaceTheStateOfItsSuccessor) {
  Provider& cem = arrive(one_, kCem, kCemsId);
  Provider& dead = arrive(one_, kAnn, kAnnsId);
  dead.reads = false;
  Provider& ann = connect(second_node(), kAnnAgain, kAnnsId, {kAnnsId, 1, cursor_at(1)});
  rest();
  show(one_, kAnn, {dead.entries[kAnnsId]}, kName);
  EXPECT_THAT(cursors(one_, kCem, kName), ::testing::IsEmpty());
  rest();
  EXPECT_EQ(ann.state_of(kAnnsId), cursor_at(1));
  EXPECT_EQ(cem.state_of(kAnnsId), cursor_at(1));
}

TEST_P(ClaimsTest, LateMovesOnADeadConnectionDoNotReplaceTheStateOfItsSuccessor) {
  Provider& cem = arrive(two_, kCem, kCemsId);
  Provider& dead = arrive(one_, kAnn, kAnnsId);
  dead.reads = false;
  Provider& ann = connect(second_node(), kAnnAgain, kAnnsId, {kAnnsId, 1, cursor_at(1)});
  for (int place = 10; place < 30; ++place)
    set_state(dead, cursor_at(place));
  rest();
  close(dead);
  rest();
  EXPECT_EQ(ann.state_of(kAnnsId), cursor_at(1));
  EXPECT_EQ(cem.state_of(kAnnsId), cursor_at(1));
}

TEST_P(ClaimsTest, ALateEndOnADeadConnectionDoesNotHideItsSuccessor) {
  Provider& cem = arrive(two_, kCem, kCemsId);
  arrive(one_, kAnn, kAnnsId).reads = false;
  arrive(second_node(), kAnnAgain, kAnnsId);
  show(one_, kAnn, {{kAnnsId, 20, ""}}, kName);
  rest();
  EXPECT_EQ(cem.state_of(kAnnsId), cursor_at(0));
}

TEST_P(ClaimsTest, AnOwnerThatHasHiddenItsStateDoesNotGetAnOldOne) {
  arrive(one_, kAnn, kAnnsId).reads = false;
  Provider& ann = arrive(second_node(), kAnnAgain, kAnnsId);
  set_state(ann, "");
  show(one_, kAnn, {{kAnnsId, 20, cursor_at(1)}}, kName);
  rest();
  EXPECT_EQ(ann.state_of(kAnnsId), "");
}

// Seed 8294.
TEST_P(ClaimsTest, AReaderWhoseEchoFollowsForceSyncSeesThatPersonLeave) {
  Provider& bob = arrive(second_node(), kBob, kBobsId, false);
  Provider& ann = arrive(one_, kAnn, kAnnsId);
  ASSERT_EQ(bob.state_of(kAnnsId), cursor_at(0));
  sync(bob.node, kBob, {}, kName);
  show(bob.node, kBob, {bob.entries[kAnnsId]}, kName);
  close(ann);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), "");
}

// Seed 137, with an owner that has reconnected and has not raised its clock since.
TEST_P(ClaimsTest, TheOwnerTakesItsEntryBackFromAClientThatBeganWithAnEcho) {
  Provider& cem = arrive(two_, kCem, kCemsId);
  Provider& dead = arrive(one_, kAnn, kAnnsId);
  Provider& ann = connect(one_, kAnnAgain, kAnnsId, dead.entries[kAnnsId]);
  close(dead);
  rest();
  Provider& bob = connect(second_node(), kBob, kBobsId, cem.entries[kAnnsId]);
  rest();
  arrive(one_, person(5), 10);  // the nodes renew all entries
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(0));
  close(ann);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), "");
  EXPECT_EQ(cem.state_of(kAnnsId), "");
}

TEST_P(ClaimsTest, WritersAndReadersThatBeganWithAnEchoSeeEachMoveOfItsOwner) {
  Provider& ann = arrive(one_, kAnn, kAnnsId);
  Provider& writer = connect(second_node(), kBob, kBobsId, ann.entries[kAnnsId]);
  Provider& reader = connect(second_node(), kCem, kCemsId, ann.entries[kAnnsId], false);
  for (int place = 1; place < 10; ++place) {
    set_state(ann, cursor_at(place));
    rest();
    for (Provider* const viewer : {&ann, &writer, &reader})
      EXPECT_EQ(viewer->state_of(kAnnsId), cursor_at(place)) << viewer->id;
  }
}

TEST_P(ClaimsTest, AClientThatBeganWithAnEchoOwnsTheStateThatItSetsLater) {
  Provider& ann = arrive(one_, kAnn, kAnnsId);
  Provider& bob = connect(second_node(), kBob, kBobsId, ann.entries[kAnnsId]);
  rest();
  set_state(bob, cursor_at(1));
  EXPECT_THAT(cursors(bob.node, kBob, kName), ::testing::IsEmpty());
  rest();
  EXPECT_EQ(ann.state_of(kBobsId), cursor_at(1));
}

// Seed 404.
TEST_P(ClaimsTest, AClientThatBeganWithAnEchoDoesNotKeepAPersonWhoIsGone) {
  Provider& cem = arrive(two_, kCem, kCemsId);
  Provider& ann = arrive(one_, kAnn, kAnnsId);
  ann.reads = false;
  Provider& bob = connect(second_node(), kBob, kBobsId, ann.entries[kAnnsId]);
  bob.entries[kCemsId] = {kCemsId, cem.entries[kCemsId].clock + 1, ""};  // he sees nobody yet when he is asked
  rest();
  close(ann);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), "");
  EXPECT_EQ(cem.state_of(kAnnsId), "");
}

TEST_P(ClaimsTest, AnEmptyAnswerFromTheQueueDoesNotHideAnOwner) {
  Provider& cem = arrive(two_, kCem, kCemsId);
  connect(second_node(), kAnn, kAnnsId, {kAnnsId, 1, cursor_at(1)});
  show(second_node(), kAnn, {}, kName);
  rest();
  EXPECT_EQ(cem.state_of(kAnnsId), cursor_at(1));
}

// Seeds 5583 and 6843 have the signs of both this test and the next one.
TEST_P(ClaimsTest, ABlankProviderThatHasReplacedAnotherSeesThoseItHasHeardOf) {
  Provider& bob = connect_after_hearing_of(arrive(one_, kAnn, kAnnsId));
  ask(bob.node, CloseDocument{of<OfDocument>(kBob, kName), false});
  open(bob.node, kBob, kName);
  reply(bob.node, kBob, kNothing, kName);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(0));
}

TEST_P(ClaimsTest, ABlankProviderWhoseQueueEndsAnEntrySeesItAgain) {
  Provider& bob = connect_after_hearing_of(arrive(one_, kAnn, kAnnsId));
  show(bob.node, kBob, {bob.entries[kAnnsId]}, kName);
  reply(bob.node, kBob, kNothing, kName);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(0));
}

TEST_P(ClaimsTest, AReaderWhoWasAwayDuringTheFirstEditSeesTheOthersAgain) {
  Provider& ann = arrive(one_, kAnn, kAnnsId);
  Provider& before = arrive(second_node(), kBob, kBobsId, false);
  ASSERT_EQ(before.state_of(kAnnsId), cursor_at(0));
  close(before);
  edit(ann.node, kAnn, letter(1, 0, 'a'), kName);
  Provider& bob = connect(second_node(), kCem, kBobsId, before.entries[kBobsId], false);
  bob.entries[kAnnsId] = {kAnnsId, before.entries[kAnnsId].clock, ""};
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(0));
}

// Seed 478.
TEST_P(ClaimsTest, AStateIsSeenAlthoughAnotherNodeHasUsedItsClock) {
  Provider& cem = arrive(one_, kCem, kCemsId);
  Provider& ann = arrive(two_, kAnn, kAnnsId);
  const yjs::AwarenessEntry missed{kAnnsId, ann.entries[kAnnsId].clock + 1, cursor_at(0)};
  signal_from_third_node(missed);
  rest();
  ASSERT_EQ(cem.entries[kAnnsId], missed);
  set_state(ann, cursor_at(1));
  rest();
  EXPECT_EQ(cem.state_of(kAnnsId), cursor_at(1));
}

// Seed 8349.
TEST_P(ClaimsTest, ASuccessorOwnsTheEntryThatItSentBeforeItsLateToken) {
  Provider& ann = arrive(one_, kAnn, 6);
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  ann.id = kAnnsId;
  ann.entries = {{kAnnsId, {kAnnsId, 1, cursor_at(1)}}};
  open(one_, kAnn, kName);
  reply(one_, kAnn, kNothing, kName);
  rest();
  Provider& bob = connect(second_node(), kBob, kBobsId, {kBobsId, 1, cursor_at(0)});
  bob.entries[kAnnsId] = {kAnnsId, 1, ""};
  rest();
  sync(one_, kAnn, {}, kName);
  show(one_, kAnn, {ann.entries[kAnnsId]}, kName);
  reply(one_, kAnn, kNothing, kName);
  rest();
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(1));
}

// Seed 2492. Until Ann sends a state, the node cannot tell her from Bob, who must get her old one.
TEST_P(ClaimsTest, AnOwnerThatConnectedWithoutAStateCanReplaceTheOldOneThatItGets) {
  Provider& dead = arrive(one_, kAnn, kAnnsId);
  dead.reads = false;
  Provider& bob = connect(second_node(), kBob, kBobsId, {kBobsId, 0, ""});
  Provider& ann = connect(second_node(), kAnnAgain, kAnnsId, {kAnnsId, 0, ""});
  rest();
  ASSERT_EQ(bob.state_of(kAnnsId), cursor_at(0));
  ASSERT_EQ(ann.state_of(kAnnsId), cursor_at(0));
  set_state(ann, cursor_at(1));
  rest();
  EXPECT_EQ(ann.state_of(kAnnsId), cursor_at(1));
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(1));
}

// Seed 5537.
TEST_P(ClaimsTest, AnOwnerOutlastsAReplacedProviderInItsQueue) {
  expect_to_outlast_queue([this](Provider& ann) { send_old_greeting(ann, kReplacedId); });
}

TEST_P(ClaimsTest, AnOwnerOutlastsTwoReplacedProvidersInItsQueue) {
  expect_to_outlast_queue([this](Provider& ann) {
    send_old_greeting(ann, kReplacedId + 1);
    send_old_greeting(ann, kReplacedId);
  });
}

TEST_P(ClaimsTest, AnOwnerOutlastsAReplacedProviderThatEndsItsEntryInTheQueue) {
  expect_to_outlast_queue([this](Provider& ann) {
    send_old_greeting(ann, kReplacedId);
    show(ann.node, kAnn, {{kReplacedId, 2, ""}}, kName);
  });
}

TEST_P(ClaimsTest, AnOwnerThatMovesBeforeItsSyncAnswerOutlastsAReplacedProvider) {
  expect_to_outlast_queue([this](Provider& ann) {
    send_old_greeting(ann, kReplacedId);
    set_state(ann, cursor_at(1));
    rest();
  });
}

// Seed 3013.
TEST_P(ClaimsTest, ASlowSuccessorLearnsThatTheEntryOfItsPredecessorHasEnded) {
  Provider& ann = arrive(second_node(), kAnn, kReplacedId);
  ask(ann.node, CloseDocument{of<OfDocument>(kAnn, kName), false});
  ann.id = kAnnsId;  // it has the old entry from a renewal that was on its way
  open(ann.node, kAnn, kName);
  sync(ann.node, kAnn, {}, kName);
  for (int seconds = 0; seconds < 3; ++seconds)
    pass(1'000);
  set_state(ann, cursor_at(1));
  reply(ann.node, kAnn, kNothing, kName);
  rest();
  EXPECT_EQ(ann.state_of(kReplacedId), "");
}

// Seed 8039.
TEST_P(ClaimsTest, AClientWhoseEchoesPassedForProofSeesTheirOwner) {
  Provider& ann = connect_and_pass_for_bob();
  connect(second_node(), kBob, kBobsId, {kBobsId, 10, cursor_at(3)});
  rest();
  EXPECT_EQ(ann.state_of(kBobsId), cursor_at(3));
  EXPECT_EQ(ann.state_of(kAnnsId), cursor_at(1));
}

TEST_P(ClaimsTest, AClientWhoseEchoesPassedForProofSeesALateOwnerAfterItsNextMove) {
  Provider& ann = connect_and_pass_for_bob();
  rest();
  Provider& bob = connect(second_node(), kBob, kBobsId, {kBobsId, 10, cursor_at(3)});
  rest();
  set_state(ann, cursor_at(4));
  rest();
  EXPECT_EQ(ann.state_of(kBobsId), cursor_at(3));
  EXPECT_EQ(bob.state_of(kAnnsId), cursor_at(4));
}

TEST_P(ClaimsTest, TwoLiveProvidersOfOneClientStopTakingTheEntryFromEachOther) {
  Provider& first = arrive(one_, kAnn, kAnnsId);
  Provider& second = arrive(second_node(), kAnnAgain, kAnnsId);
  set_state(first, cursor_at(1));
  set_state(second, cursor_at(2));
  rest();
  EXPECT_EQ(first.state_of(kAnnsId), cursor_at(1));
  EXPECT_EQ(second.state_of(kAnnsId), cursor_at(2));
}

}  // namespace
}  // namespace inkmesh::node::document_presence_test
