#include "yjs/awareness.h"

#include <gtest/gtest.h>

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

/// What a newcomer is told.
AwarenessEntries all(const Awareness& awareness) {
  return awareness.newer(0, "newcomer", kAwarenessBytesMax).entries;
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
  Awareness awareness;
  EXPECT_EQ(awareness.take("ann", {kAnn}, 0).news, AwarenessEntries{kAnn});
  EXPECT_EQ(awareness.take("bob", {kBob}, 0).news, AwarenessEntries{kBob});
  EXPECT_TRUE(awareness.take("bob", {kAnn}, 0).news.empty());
  EXPECT_TRUE(awareness.take("ann", {kBob, kAnn}, 0).news.empty());
  EXPECT_EQ(awareness.take("ann", {later(kAnn)}, 0).news, AwarenessEntries{later(kAnn)});
  EXPECT_EQ(all(awareness), (AwarenessEntries{kBob, later(kAnn)}));
  EXPECT_EQ(awareness.of("bob"), AwarenessEntries{kBob});
}

TEST(Awareness, ALateEchoDoesNotBringACursorBack) {
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  EXPECT_EQ(awareness.left("ann", 1'000), AwarenessEntries{kAnnLeft});
  EXPECT_TRUE(awareness.left("ann", 1'000).empty());
  const auto changes = awareness.take("bob", {kAnn}, 50'000);
  EXPECT_TRUE(changes.news.empty());
  EXPECT_EQ(changes.answer, AwarenessEntries{kAnnLeft});
  EXPECT_TRUE(all(awareness).empty());
  EXPECT_EQ(awareness.next_ms(), 61'000U);
  EXPECT_TRUE(awareness.advance(61'000).empty());
  EXPECT_FALSE(awareness.next_ms().has_value());
}

TEST(Awareness, AClientThatComesBackSoonKeepsItsCursor) {
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  EXPECT_EQ(awareness.next_ms(), 4'000U);
  EXPECT_TRUE(awareness.advance(3'999).empty());
  // Other nodes learn that the entry has a new connection.
  EXPECT_EQ(awareness.take("ann again", {kAnn}, 3'999).news, AwarenessEntries{kAnn});
  EXPECT_TRUE(awareness.advance(4'000).empty());
  EXPECT_EQ(awareness.of("ann again"), AwarenessEntries{kAnn});
}

TEST(Awareness, AClientThatComesBackLateIsToldToCountOn) {
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  EXPECT_EQ(awareness.advance(4'000), AwarenessEntries{kAnnLeft});
  const auto changes = awareness.take("ann again", {kAnn}, 5'000);
  EXPECT_TRUE(changes.news.empty());
  EXPECT_EQ(changes.answer, AwarenessEntries{kAnnLeft});
  EXPECT_EQ(awareness.take("ann again", {later(kAnn)}, 5'010).news, AwarenessEntries{later(kAnn)});
}

TEST(Awareness, SomebodyElseDoesNotKeepALostCursor) {
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.lost("ann", 1'000);
  awareness.take("bob", {kBob}, 1'500);
  EXPECT_TRUE(awareness.take("bob", {kAnn}, 2'000).news.empty());
  EXPECT_EQ(awareness.advance(4'000), AwarenessEntries{kAnnLeft});
}

TEST(Awareness, ACursorMovesToAnotherNode) {
  Awareness awareness;
  EXPECT_TRUE(awareness.take_signal("ann", kAnn, 0));
  EXPECT_FALSE(awareness.take_signal("ann", kAnn, 0));
  awareness.lost("ann", 1'000);
  EXPECT_TRUE(awareness.take_signal("ann again", kAnn, 2'000));
  EXPECT_TRUE(awareness.advance(4'000).empty());
  EXPECT_TRUE(awareness.take_signal("ann again", kAnnLeft, 5'000));
  EXPECT_TRUE(all(awareness).empty());
}

TEST(Awareness, ASilentEntryEnds) {
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.take("ann", {later(kAnn)}, 15'000);
  EXPECT_TRUE(awareness.advance(44'999).empty());
  EXPECT_EQ(awareness.advance(45'000), AwarenessEntries{later(kAnnLeft)});
}

TEST(Awareness, HasALimitOfEntries) {
  Awareness awareness;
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
  Awareness awareness;
  awareness.take("ann", {kAnn}, 0);
  awareness.take("bob", {kBob}, 0);
  const Awareness::News first = awareness.newer(0, "cem", 1);
  EXPECT_EQ(first.entries, AwarenessEntries{kAnn}) << "one entry fits in any case";
  const Awareness::News second = awareness.newer(first.up_to, "cem", 1);
  EXPECT_EQ(second.entries, AwarenessEntries{kBob});
  EXPECT_EQ(second.up_to, awareness.last_change());
  awareness.take("ann", {later(kAnn)}, 0);
  awareness.take("ann", {later(later(kAnn))}, 0);
  EXPECT_EQ(awareness.newer(second.up_to, "cem", 1'000).entries, AwarenessEntries{later(later(kAnn))});
  EXPECT_TRUE(awareness.newer(second.up_to, "ann", 1'000).entries.empty()) << "she knows her own";
  awareness.left("ann", 0);
  EXPECT_EQ(awareness.newer(second.up_to, "cem", 1'000).entries, AwarenessEntries{later(later(kAnnLeft))});
}

TEST(Awareness, OnePersonLeavesRoomForOthers) {
  Awareness awareness;
  for (YjsClient client = 0; client < kAwarenessEntriesMax; ++client)
    awareness.take("eve", {{client, 1, "{}"}}, 0);
  EXPECT_EQ(all(awareness).size(), kAwarenessEntriesMax / 2 + 1);
  EXPECT_EQ(awareness.take("ann", {{5'000, 1, "{}"}}, 0).news.size(), 1U);

  Awareness large;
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
