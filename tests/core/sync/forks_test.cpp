// A fork is noticed whichever way it shows, and reported until no peer differs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/three_nodes.h"
#include "inkmesh/core_status.h"

namespace inkmesh::forks_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const Origin kOrigin = "ws9~cccccccc";
constexpr Seq kHead = 7;
constexpr TimeUs kHeadUs = 500;
constexpr std::uint64_t kOurHash = 1;
constexpr std::uint64_t kOtherHash = 2;

/// What a peer has of the drawing's only origin.
struct Copy {
  Seq head = kHead;
  std::uint64_t hash = kOurHash;
  bool needs_resync = false;
};

struct ForksTest : testing::Test {
  ForksTest() {
    restart();
  }

  void restart() {
    nodes = std::make_unique<ThreeNodes>(std::vector<StoredHead>{{drawing, kOrigin, kHead, kOurHash, kHeadUs}}, meta);
    keep(nodes->run(200));
  }
  Effects keep(Effects effects) {
    for (const MetaEntry& entry : all<MetaEntry>(effects)) {
      if (entry.name.rfind("fork", 0) == 0) meta[entry.name] = entry.value;
    }
    return effects;
  }
  Effects says(const NodeId& peer, LinkMessage message) {
    return keep(nodes->turn({frame_of(peer, {std::move(message)})}));
  }
  /// Lets a comparison pass, in which the peers answer for their copies. Returns the drawings that are reported then.
  std::vector<Channel> compare() {
    for (int step = 0; step < 22; ++step)
      answer(keep(nodes->run(500)));
    return forked();
  }
  void answer(const Effects& effects) {
    for (const SendFrame& frame : all<SendFrame>(effects)) {
      const Copy& copy = copies[frame.peer];
      for (const LinkMessage& message : frame.frame.messages) {
        if (const auto* const pull = std::get_if<Pull>(&message); pull != nullptr && pull->channel == drawing) {
          PullDone done{pull->request, drawing, {}, false, true, copy.needs_resync};
          if (copy.head != 0) done.heads.set(kOrigin, copy.head);
          answer(says(frame.peer, done));
        } else if (const auto* const wanted = std::get_if<HashWanted>(&message); wanted && wanted->seq == copy.head) {
          answer(says(frame.peer, HashFound{drawing, kOrigin, copy.head, copy.hash}));
        }
      }
    }
  }
  Effects fork_with(const NodeId& peer) {
    copies[peer].hash = kOtherHash;
    return says(peer, offer_of(drawing, kOrigin, kHead, kOtherHash));
  }
  static StrokeRun run_of(const Channel& channel, Seq seq, TimeUs ts) {
    return {{std::make_shared<const Stroke>(Stroke{channel, kOrigin, seq, ts, "ann", 1, "{}"})}};
  }
  std::vector<Channel> forked() const {
    return nodes->core->status().forked_channels;
  }

  const Channel drawing = ThreeNodes().channel_of({"me", "ws1"});
  std::map<std::string, std::string> meta;
  std::map<NodeId, Copy> copies;
  std::unique_ptr<ThreeNodes> nodes;
};

TEST_F(ForksTest, OutlastsARestartAndEndsWithTheRepair) {
  fork_with("ws1");
  EXPECT_THAT(compare(), ElementsAre(drawing));
  restart();
  EXPECT_THAT(forked(), ElementsAre(drawing));
  EXPECT_THAT(compare(), ElementsAre(drawing));
  copies["ws1"] = {};
  EXPECT_THAT(compare(), IsEmpty());
  restart();
  EXPECT_THAT(forked(), IsEmpty());
}

TEST_F(ForksTest, LastsWhileAnyPeerMayDiffer) {
  fork_with("ws1");
  copies["ws1"] = {};
  for (const Copy& third : {Copy{kHead, kOtherHash}, Copy{kHead - 1}, Copy{kHead + 1}, Copy{0, 0, true}}) {
    copies["ws2"] = third;
    EXPECT_THAT(compare(), ElementsAre(drawing)) << third.head;
  }
  copies["ws2"] = {0};
  nodes->up = {"ws1"};
  nodes->run(3000);
  EXPECT_THAT(compare(), ElementsAre(drawing)) << "ws2 is down";
  nodes->up = {"ws1", "ws2"};
  EXPECT_THAT(compare(), IsEmpty()) << "ws2 has no copy";
}

TEST_F(ForksTest, EndsWhenTheDrawingIsDeleted) {
  fork_with("ws1");
  const Effects effects = nodes->turn({DeleteChannel{1, 1, drawing}});
  nodes->turn({Committed{first<Append>(effects).value().ticket}});
  EXPECT_THAT(compare(), IsEmpty());
}

TEST_F(ForksTest, BothSidesLearnOfIt) {
  EXPECT_EQ(sent<HashFound>(fork_with("ws2")).size(), 1U);
  meta.clear();
  restart();
  says("ws2", offer_of(drawing, kOrigin, kHead, kOurHash));
  EXPECT_THAT(sent<HashFound>(says("ws2", HashFound{drawing, kOrigin, kHead, kOtherHash})), IsEmpty());
  EXPECT_THAT(forked(), ElementsAre(drawing));
}

TEST_F(ForksTest, AConfirmationOfStrokesThatThisProcessNeverNumberedIsOne) {
  says("ws1", heads_of(drawing, "me~bbbbbbbb", 7));
  EXPECT_THAT(forked(), ElementsAre(drawing));
}

TEST_F(ForksTest, AKnownStrokeWithAnotherTimeIsComparedByHash) {
  copies["ws2"].hash = kOtherHash;
  says("ws2", run_of(drawing, kHead - 1, kHeadUs - 1));
  says("ws2", run_of(drawing, kHead, kHeadUs));
  EXPECT_THAT(compare(), IsEmpty()) << "repeated strokes cost no comparison";
  for (const auto& [seq, ts] : {std::pair(kHead - 6, kHeadUs + 1), std::pair(kHead, kHeadUs - 1)}) {
    for (const std::uint64_t hash : {kOtherHash, kOurHash}) {
      meta.clear();
      restart();
      copies["ws2"].hash = hash;
      says("ws2", run_of(drawing, seq, ts));
      EXPECT_THAT(forked(), IsEmpty()) << "a time is no proof";
      EXPECT_EQ(compare().size(), hash == kOurHash ? 0U : 1U);
    }
  }
}

TEST_F(ForksTest, AntiEntropyOffersADrawingThatThePeerHasConfirmed) {
  nodes->turn({HistoryRequest{1, drawing, {}}});
  says("ws1", heads_of(drawing, kOrigin, kHead));
  const Digest digest = sent<Digest>(says("ws1", HandoverQuery{5, {}, false})).back();
  const std::uint64_t part = channel_hash(drawing) >> 60U << 60U;
  const std::vector<Heads> heads = sent<Heads>(says("ws1", DigestReply{digest.comparison, {DigestNode{1, part, 99}}}));
  EXPECT_EQ(std::get<Offer>(heads.at(0).entries.front()).hash, core::head_hash(kOrigin, kHead, kOurHash));
}

}  // namespace
}  // namespace inkmesh::forks_test
