#include "services/yjs/awareness.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <variant>

#include "samples.h"

namespace inkmesh::yjs::awareness_test {
namespace {

using test::from_hex;
using test::to_hex;

const AwarenessEntry kAnn{1, 5, R"({"name":"ann"})"};
const AwarenessEntry kAnnLeft{1, 5, ""};
const AwarenessEntry kBob{2, 3, R"({"name":"bob"})"};

AwarenessEntry later(AwarenessEntry entry) {
  ++entry.clock;
  return entry;
}

/// Keeps the Sender of each person.
class People : public Awareness {
 public:
  Changes take(const std::string& person, const AwarenessEntries& entries, std::uint64_t now_ms) {
    return Awareness::take(senders_.try_emplace(person, Sender{person}).first->second, entries, now_ms);
  }
  Changes renew(const std::string& person) {
    return Awareness::renew(senders_.at(person), 0);
  }

 private:
  std::map<std::string, Sender> senders_;
};

/// What a newcomer is told.
AwarenessEntries all(const Awareness& awareness) {
  return awareness.newer({}, SIZE_MAX).entries;
}

TEST(Awareness, EntriesAreReadAndWritten) {
  const std::string bytes = write_awareness({kAnn, {2, 300, ""}});
  EXPECT_EQ(bytes, from_hex("02 01 05 0e") + kAnn.state + from_hex("02 ac02 04") + "null");
  const auto entries = read_awareness(bytes);
  ASSERT_TRUE(std::holds_alternative<AwarenessEntries>(entries));
  EXPECT_EQ(std::get<AwarenessEntries>(entries), (AwarenessEntries{kAnn, {2, 300, ""}}));
  EXPECT_EQ(to_hex(write_awareness({})), "00");
  for (const char* refused : {"", "01", "010105", "010105027b"})
    EXPECT_TRUE(std::holds_alternative<Refusal>(read_awareness(from_hex(refused)))) << refused;
  for (const char* no_object : {"0101050161", "01010501 31", "0101050422782222"})
    EXPECT_TRUE(std::get<AwarenessEntries>(read_awareness(from_hex(no_object))).empty()) << no_object;
}

TEST(Awareness, ALargeStateIsLeftOut) {
  const AwarenessEntry large{9, 1, R"({"image":")" + std::string(kAwarenessStateBytes, 'x') + R"("})"};
  const std::string bytes = write_awareness({large, kBob});
  EXPECT_EQ(std::get<AwarenessEntries>(read_awareness(bytes)), AwarenessEntries{kBob});
  EXPECT_FALSE(from_signal(signal_data(large)).has_value());
}

TEST(Awareness, EntriesTravelAsSignals) {
  EXPECT_EQ(signal_key(kAnn), "c1");
  EXPECT_EQ(signal_data(kAnn), R"([1,5,{"name":"ann"}])");
  EXPECT_EQ(signal_data(kAnnLeft), "[1,5,null]");
  EXPECT_EQ(from_signal(signal_data(kAnn)), kAnn);
  EXPECT_EQ(from_signal(signal_data(kAnnLeft)), kAnnLeft);
  for (const char* other :
       {"", "{}", R"("ask")", "[]", "[1,5]", "[1,5,7]", "[-1,5,{}]", "[1,5,{},1]", "[1,5,{}] 1", "[1,1e3,{}]"})
    EXPECT_FALSE(from_signal(other).has_value()) << other;
}

TEST(Awareness, WhatClientsSendBackIsNoNews) {
  People awareness;
  EXPECT_EQ(awareness.take("ann", {kAnn}, 0).news, AwarenessEntries{kAnn});
  EXPECT_EQ(awareness.take("bob", {kBob}, 0).news, AwarenessEntries{kBob});
  EXPECT_TRUE(awareness.take("bob", {kAnn}, 0).news.empty());
  EXPECT_TRUE(awareness.take("ann", {kBob, kAnn}, 0).news.empty());
  EXPECT_EQ(awareness.take("ann", {later(kAnn)}, 0).news, AwarenessEntries{later(kAnn)});
  EXPECT_EQ(all(awareness), (AwarenessEntries{kBob, later(kAnn)}));
  EXPECT_EQ(awareness.of("bob"), AwarenessEntries{kBob});
}

TEST(Awareness, ALateEchoDoesNotBringACursorBack) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  EXPECT_EQ(awareness.left("ann", 1'000), AwarenessEntries{kAnnLeft});
  EXPECT_TRUE(awareness.left("ann", 1'000).empty());
  Awareness::Sender bob{"bob", Awareness::Claim{kBob.client}, false};
  EXPECT_TRUE(awareness.Awareness::take(bob, {kAnn}, 50'000).news.empty());
  EXPECT_TRUE(all(awareness).empty());
  EXPECT_EQ(awareness.next_ms(), 61'000U);
  EXPECT_TRUE(awareness.advance(61'000).empty());
  EXPECT_FALSE(awareness.next_ms().has_value());
}

TEST(Awareness, AClientThatComesBackSoonKeepsItsCursor) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  EXPECT_EQ(awareness.next_ms(), 4'000U);
  EXPECT_TRUE(awareness.advance(3'999).empty());
  // Other nodes learn that the entry has a new connection.
  EXPECT_EQ(awareness.take("ann again", {kAnn}, 3'999).news, AwarenessEntries{kAnn});
  EXPECT_TRUE(awareness.advance(4'000).empty());
  EXPECT_EQ(awareness.of("ann again"), AwarenessEntries{kAnn});
}

TEST(Awareness, AClientThatComesBackLateIsRenewed) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  EXPECT_EQ(awareness.advance(4'000), AwarenessEntries{kAnnLeft});
  const auto changes = awareness.take("ann again", {kAnn}, 5'000);
  EXPECT_TRUE(changes.has_returned);
  EXPECT_EQ(changes.news, AwarenessEntries{later(kAnn)});
  EXPECT_EQ(changes.answer, AwarenessEntries{kAnnLeft});
  EXPECT_TRUE(awareness.take("ann again", {later(kAnn)}, 5'010).news.empty()) << "her echo";
}

TEST(Awareness, AnOwnerThatMayHaveMovedOnIsNotSentAState) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  EXPECT_EQ(awareness.renew("ann").answer, AwarenessEntries{later(kAnn)});
  EXPECT_EQ(awareness.renew("ann").answer, AwarenessEntries{later(kAnnLeft)}) << "she has not confirmed the last one";
  const AwarenessEntry moved{1, 6, R"({"name":"ann","at":7})"};
  EXPECT_EQ(awareness.take("ann", {moved}, 0).news, (AwarenessEntries{{1, 8, moved.state}}))
      << "it crossed the renewals";
}

TEST(Awareness, AnOldStateFromTheQueueIsNotSentBack) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  const auto changes = awareness.take("ann", {{1, 5, R"({"name":"old"})"}}, 0);
  EXPECT_EQ(changes.answer, AwarenessEntries{kAnnLeft});
  EXPECT_TRUE(changes.may_be_old);
}

TEST(Awareness, ANewProviderOfTheSameDocumentCountsOnFromTheOldOne) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.left("ann", 0);
  const auto changes = awareness.take("ann again", {{1, 0, "{}"}}, 0);
  EXPECT_EQ(changes.news, (AwarenessEntries{{1, 6, "{}"}}));
  EXPECT_EQ(changes.answer, AwarenessEntries{kAnnLeft});
}

TEST(Awareness, ANewProviderOfAnotherDocumentEndsTheEntryOfItsPredecessor) {
  Awareness awareness;
  Awareness::Sender socket{"socket"};
  awareness.take(socket, {kAnn}, 0);
  socket.is_new = true;
  EXPECT_EQ(awareness.take(socket, {kBob}, 0).news, (AwarenessEntries{kAnnLeft, kBob}));

  awareness.take_signal("ws2", kBob, 0);
  socket.is_new = true;
  const AwarenessEntries third{{3, 1, "{}"}};
  EXPECT_EQ(awareness.take(socket, third, 0).news, third) << "that predecessor has moved to another node";
}

TEST(Awareness, OnlyItsOwnerEndsAnEntryWithTheSameClock) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.take("bob", {kBob}, 0);
  EXPECT_TRUE(awareness.take("bob", {kAnnLeft}, 0).news.empty());
  EXPECT_EQ(awareness.take("ann", {kAnnLeft}, 0).news, AwarenessEntries{kAnnLeft});
}

TEST(Awareness, SomebodyElseDoesNotKeepALostCursor) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  awareness.take("bob", {kBob}, 1'500);
  EXPECT_TRUE(awareness.take("bob", {kAnn}, 2'000).news.empty());
  EXPECT_EQ(awareness.advance(4'000), AwarenessEntries{kAnnLeft});
}

TEST(Awareness, ACursorMovesToAnotherNode) {
  People awareness;
  awareness.take_signal("ws1", kAnn, 0);
  awareness.take_signal("ws1", kAnn, 0);
  EXPECT_EQ(awareness.last_change(), 1U);
  awareness.lost("ws1", 1'000);
  EXPECT_EQ(awareness.take_signal("ws2", kAnn, 2'000), std::nullopt);
  EXPECT_TRUE(awareness.advance(4'000).empty());
  EXPECT_TRUE(awareness.is_present(kAnn.client, "ws2"));
  EXPECT_EQ(awareness.take_signal("ws1", kAnnLeft, 5'000), std::nullopt);
  EXPECT_EQ(awareness.take_signal("ws2", kAnn, 5'000), kAnnLeft);
  EXPECT_TRUE(all(awareness).empty());
}

TEST(Awareness, ASilentEntryEnds) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.take("ann", {later(kAnn)}, 15'000);
  EXPECT_TRUE(awareness.advance(44'999).empty());
  EXPECT_EQ(awareness.advance(45'000), AwarenessEntries{later(kAnnLeft)});
}

TEST(Awareness, HasALimitOfEntries) {
  People awareness;
  for (YjsClient client = 0; client < kAwarenessEntriesMax; ++client)
    EXPECT_EQ(awareness.take("p" + std::to_string(client), {{client, 1, "{}"}}, client).news.size(), 1U);
  const AwarenessEntry other{5'000, 1, "{}"};
  EXPECT_TRUE(awareness.take("other", {other}, 2'000).news.empty());
  // One that has ended makes room.
  awareness.left("p7", 2'000);
  EXPECT_EQ(awareness.take("other", {other}, 2'000).news.size(), 1U);
  EXPECT_EQ(all(awareness).size(), kAwarenessEntriesMax);
  EXPECT_GT(awareness.memory_bytes(), kAwarenessEntriesMax * 50);
}

TEST(Awareness, APersonIsToldWhatHasChangedSince) {
  People awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.take("bob", {kBob}, 0);
  const Awareness::News first = awareness.newer({}, 1);
  EXPECT_EQ(first.entries, AwarenessEntries{kAnn}) << "one entry fits in any case";
  const Awareness::News second = awareness.newer({first.up_to}, 1);
  EXPECT_EQ(second.entries, AwarenessEntries{kBob});
  EXPECT_EQ(second.up_to, awareness.last_change());
  awareness.take("ann", {later(kAnn)}, 0);
  awareness.take("ann", {later(later(kAnn))}, 0);
  EXPECT_EQ(awareness.newer({second.up_to}, 1'000).entries, AwarenessEntries{later(later(kAnn))});
  EXPECT_TRUE(awareness.newer({second.up_to, kAnn.client}, 1'000).entries.empty()) << "she knows her own";
  awareness.left("ann", 0);
  EXPECT_EQ(awareness.newer({second.up_to}, 1'000).entries, AwarenessEntries{later(later(kAnnLeft))});
  EXPECT_EQ(awareness.newer({0, kBob.client, false}, 1'000).entries, AwarenessEntries{later(later(kAnnLeft))})
      << "he may still have her";
}

TEST(Awareness, APersonLearnsWhenTheRoomHasNoPlaceForItsOwnState) {
  People awareness;
  for (YjsClient client = 1; client <= kAwarenessEntriesMax; ++client)
    ASSERT_FALSE(awareness.take(std::to_string(client), {{client, 1, "{}"}}, 0).is_own_dropped);
  EXPECT_TRUE(awareness.take("late", {{5'000, 1, "{}"}}, 0).is_own_dropped);
  EXPECT_FALSE(awareness.take("1", {{5'000, 1, "{}"}, {1, 2, "{}"}}, 0).is_own_dropped);
}

TEST(Awareness, ARoomCanBeFilledToItsLastByteAndStatesStillChange) {
  People awareness;
  for (const std::uint64_t clock : {1U, 2U}) {
    for (std::size_t left = kAwarenessBytesMax; left > 0; left -= std::min(left, kAwarenessStateBytes)) {
      const std::string state = R"({"x":")" + std::string(std::min(left, kAwarenessStateBytes) - 8, 'x') + R"("})";
      EXPECT_EQ(awareness.take(std::to_string(left), {{left, clock, state}}, 0).news.size(), 1U) << left;
    }
  }
  EXPECT_TRUE(awareness.take("ann", {kAnn}, 0).is_own_dropped);
}

TEST(Awareness, OnePersonLeavesRoomForOthers) {
  People awareness;
  for (YjsClient client = 0; client < kAwarenessEntriesMax; ++client)
    awareness.take("eve", {{client, 1, "{}"}}, 0);
  EXPECT_EQ(all(awareness).size(), kAwarenessEntriesMax / 2 + 1);
  EXPECT_EQ(awareness.take("ann", {{5'000, 1, "{}"}}, 0).news.size(), 1U);

  People large;
  const std::string state = R"({"x":")" + std::string(kAwarenessStateBytes - 8, 'x') + R"("})";
  for (YjsClient client = 0; client < 100; ++client)
    large.take("eve", {{client, 1, state}}, 0);
  EXPECT_EQ(all(large).size(), kAwarenessBytesMax / kAwarenessStateBytes / 2);
  EXPECT_EQ(large.take("ann", {kAnn}, 0).news.size(), 1U);
  // A long message of others' entries is no news, and one with many new ones is none of a client of Yjs.
  AwarenessEntries many;
  for (YjsClient client = 0; client < 100; ++client)
    many.push_back({10'000 + client, 1, "{}"});
  EXPECT_LT(large.take("mallory", many, 0).news.size(), many.size());
}

}  // namespace
}  // namespace inkmesh::yjs::awareness_test
