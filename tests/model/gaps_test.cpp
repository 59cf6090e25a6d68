// Removed strokes become gaps. A gap keeps the effect of its removals, the ops of its strokes and the running hash.
#include "model/gaps.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace inkmesh::core::gaps_test {
namespace {

const Origin kA = "ws1~aaaaaaaa";
const Origin kB = "ws2~aaaaaaaa";

std::shared_ptr<Stroke> drawn(Seq seq, Op op = 0) {
  auto stroke = std::make_shared<Stroke>();
  stroke->channel = "drawing";
  stroke->origin = kA;
  stroke->seq = seq;
  stroke->ts = 1000 + seq;
  stroke->client = "ann";
  stroke->op = op == 0 ? seq : op;
  stroke->data = "{}";
  return stroke;
}

/// A stroke that only removes.
std::shared_ptr<Stroke> removal(Seq seq, RangeSet removes) {
  auto stroke = drawn(seq);
  stroke->data.clear();
  stroke->removes = std::make_shared<const RangeSet>(std::move(removes));
  return stroke;
}

RangeSet of_a(RangeSet::Ranges seqs) {
  return RangeSet({{kA, std::move(seqs)}});
}

std::uint64_t hash_after(const Strokes& strokes) {
  std::uint64_t running_hash = 0;
  for (const StrokePtr& stroke : strokes)
    running_hash = next_running_hash(running_hash, *stroke);
  return running_hash;
}

Strokes compact(const Strokes& strokes, const RangeSet& removed) {
  std::uint64_t running_hash = 0;
  Strokes now = compacted(strokes, removed, running_hash);
  EXPECT_EQ(running_hash, hash_after(strokes));
  EXPECT_EQ(hash_after(now), hash_after(strokes));
  return now;
}

TEST(Gaps, WithoutRemovedStrokesNothingChanges) {
  const Strokes strokes{drawn(1), drawn(2), drawn(3)};
  EXPECT_EQ(compact(strokes, {}), strokes);
  EXPECT_EQ(compact(strokes, RangeSet({{kB, {{1, 3}}}})), strokes) << "another origin's numbers";
}

TEST(Gaps, ConsecutiveRemovedStrokesBecomeOneGap) {
  const Strokes strokes{drawn(1), drawn(2, 7), drawn(3, 8), drawn(4, 20), drawn(5)};
  const Strokes now = compact(strokes, of_a({{2, 4}}));
  ASSERT_EQ(now.size(), 3U);
  EXPECT_EQ(now[0], strokes[0]);
  EXPECT_EQ(now[2], strokes[4]);
  const Stroke& gap = *now[1];
  ASSERT_NE(gap.gap, nullptr);
  EXPECT_EQ(gap.gap->first, 2U);
  EXPECT_EQ(gap.seq, 4U);
  EXPECT_EQ(gap.channel, "drawing");
  EXPECT_EQ(gap.origin, kA);
  EXPECT_EQ(gap.ts, strokes[3]->ts);
  EXPECT_EQ(gap.gap->running_hash, hash_after({strokes[0], strokes[1], strokes[2], strokes[3]}));
  EXPECT_EQ(gap.gap->ops, RangeSet({{"ann", {{7, 8}, {20, 20}}}}));
  EXPECT_EQ(gap.removes, nullptr);
  EXPECT_TRUE(gap.data.empty() && gap.client.empty());
}

TEST(Gaps, RemovalsWithoutDataJoinTheGapAndKeepTheirEffect) {
  const Strokes strokes{removal(1, RangeSet({{kB, {{5, 5}}}})), drawn(2),
                        removal(3, RangeSet({{kA, {{2, 2}}}, {kB, {{6, 9}}}}))};
  const Strokes now = compact(strokes, of_a({{2, 2}}));
  ASSERT_EQ(now.size(), 1U);
  ASSERT_NE(now[0]->gap, nullptr);
  ASSERT_NE(now[0]->removes, nullptr);
  EXPECT_EQ(*now[0]->removes, RangeSet({{kA, {{2, 2}}}, {kB, {{5, 9}}}}));
}

TEST(Gaps, ARemovalWithDataStaysUntilItIsRemovedItself) {
  auto moved = removal(2, RangeSet({{kB, {{5, 5}}}}));
  moved->data = "{}";
  const Strokes strokes{drawn(1), moved, drawn(3)};
  const Strokes now = compact(strokes, of_a({{1, 1}, {3, 3}}));
  ASSERT_EQ(now.size(), 3U);
  EXPECT_EQ(now[1], strokes[1]);
  const Strokes later = compact(now, of_a({{1, 3}}));
  ASSERT_EQ(later.size(), 1U);
  ASSERT_NE(later[0]->removes, nullptr);
  EXPECT_EQ(*later[0]->removes, *moved->removes) << "a removed removal keeps its effect";
}

TEST(Gaps, AGapAloneStaysTheSame) {
  const Strokes once = compact({drawn(1), drawn(2)}, of_a({{1, 2}}));
  EXPECT_EQ(compact(once, of_a({{1, 2}})), once);
  EXPECT_EQ(compact(once, {}), once) << "even when its strokes are not named any more";
}

TEST(Gaps, NodesHaveNoOpsThatCouldBeRepeated) {
  auto of_node = removal(1, RangeSet({{kB, {{5, 5}}}}));
  of_node->client = kA;
  const Strokes now = compact({of_node}, {});
  ASSERT_NE(now.front()->gap, nullptr);
  EXPECT_TRUE(now.front()->gap->ops.empty());
}

TEST(Gaps, AGapHasABoundedNumberOfRanges) {
  Strokes strokes;
  for (Seq seq = 1; seq <= 2500; ++seq)
    strokes.push_back(drawn(seq, 2 * seq));
  const Strokes now = compact(strokes, of_a({{1, 2500}}));
  ASSERT_EQ(now.size(), 3U);
  Seq next = 1;
  for (const StrokePtr& gap : now) {
    EXPECT_EQ(first_seq(*gap), next);
    EXPECT_LE(gap->gap->ops.size(), 1000U);
    next = gap->seq + 1;
  }
  EXPECT_EQ(next, 2501U);
  EXPECT_EQ(compact(now, of_a({{1, 2500}})), now) << "full gaps are not joined";
}

TEST(Gaps, RepeatedRemovalsTakeNoMoreRoomThanOne) {
  RangeSet::Ranges every_second;
  for (Seq seq = 1; seq < 1600; seq += 2)
    every_second.push_back({seq, seq});
  Strokes strokes;
  for (Seq seq = 1; seq <= 100; ++seq)
    strokes.push_back(removal(seq, RangeSet({{kB, every_second}})));
  const Strokes now = compact(strokes, {});
  ASSERT_EQ(now.size(), 1U);
  EXPECT_EQ(now[0]->removes->size(), every_second.size());
}

TEST(Gaps, OnlyStoredStrokesAreCollected) {
  Cursor upto;
  upto.set(kA, 10);
  NamedStrokes named(upto);
  named.add({removal(1, RangeSet({{kA, {{2, 3}, {9, 50}, {60, 70}}}, {kB, {{1, 1000}}}})), drawn(2),
             removal(3, of_a({{3, 5}}))});
  EXPECT_EQ(named.take(), of_a({{2, 5}, {9, 10}}));
}

TEST(Gaps, CollectingManyRemovalsJoinsThem) {
  Cursor upto;
  upto.set(kA, 200'000);
  NamedStrokes named(upto);
  Strokes removals;
  for (Seq seq = 1; seq <= 100'000; ++seq)
    removals.push_back(removal(seq, of_a({{2 * seq, 2 * seq}})));
  named.add(removals);
  named.add(removals);
  EXPECT_EQ(named.take().size(), 100'000U);
}

/// All that gaps and strokes say together.
struct Content {
  RangeSet named;
  RangeSet ops;
  std::vector<Seq> drawn;
};

Content content_of(const Strokes& strokes) {
  Content content;
  Seq next = 1;
  for (const StrokePtr& stroke : strokes) {
    EXPECT_EQ(first_seq(*stroke), next);
    next = stroke->seq + 1;
    if (stroke->removes != nullptr) content.named.add(*stroke->removes);
    if (stroke->gap != nullptr) {
      content.ops.add(stroke->gap->ops);
    } else {
      content.ops.add(stroke->client, {stroke->op, stroke->op});
      if (!stroke->data.empty()) content.drawn.push_back(stroke->seq);
    }
  }
  return content;
}

/// The log is compacted part by part, as removals arrive.
TEST(Gaps, RandomCompactionsKeepHashOpsAndRemovals) {
  std::mt19937_64 random(3);
  for (int round = 0; round < 500; ++round) {
    Strokes strokes;
    for (Seq seq = 1; seq <= 40; ++seq) {
      auto stroke = random() % 4 == 0 ? removal(seq, RangeSet({{kB, {{1 + random() % 50, 60}}}})) : drawn(seq);
      if (stroke->removes != nullptr && random() % 3 == 0) stroke->data = "{}";
      strokes.push_back(stroke);
    }
    const Content before = content_of(strokes);
    Strokes now = strokes;
    RangeSet removed;
    for (int step = 0; step < 4; ++step) {
      const Seq first = 1 + random() % 40;
      removed.add(kA, {first, std::min<Seq>(40, first + random() % 10)});
      const auto half = now.begin() + static_cast<std::ptrdiff_t>(random() % now.size());
      std::uint64_t running_hash = 0;
      Strokes next = compacted({now.begin(), half}, removed, running_hash);
      const Strokes rest = compacted({half, now.end()}, removed, running_hash);
      next.insert(next.end(), rest.begin(), rest.end());
      ASSERT_EQ(running_hash, hash_after(strokes));
      now = std::move(next);
    }
    now = compact(now, removed);
    const Content after = content_of(now);
    ASSERT_EQ(hash_after(now), hash_after(strokes));
    ASSERT_EQ(after.named, before.named);
    ASSERT_EQ(after.ops, before.ops);
    std::vector<Seq> expected;
    for (const Seq seq : before.drawn) {
      if (!removed.has(kA, seq)) expected.push_back(seq);
    }
    ASSERT_EQ(after.drawn, expected);
    for (std::size_t i = 1; i < now.size(); ++i)
      ASSERT_FALSE(now[i - 1]->gap != nullptr && now[i]->gap != nullptr) << "two gaps in a row";
  }
}

TEST(Gaps, TheRestOfAGapKeepsAllButItsBegin) {
  const Strokes now = compact({drawn(1), drawn(2), removal(3, RangeSet({{kB, {{5, 5}}}}))}, of_a({{1, 2}}));
  const StrokePtr rest = rest_of_gap(*now.front(), 2);
  EXPECT_EQ(first_seq(*rest), 3U);
  EXPECT_EQ(rest->seq, 3U);
  EXPECT_EQ(rest->gap->running_hash, now.front()->gap->running_hash);
  EXPECT_EQ(rest->gap->ops, now.front()->gap->ops);
  EXPECT_EQ(rest->removes, now.front()->removes);
}

// ---- strokes that are too old ---------------------------------------------------------------------------------------

Compacted expired_of(const Compact& limits, const Strokes& strokes) {
  Expiry expiry(limits);
  expiry.add(strokes);
  Compacted answer;
  expiry.finish(answer);
  return answer;
}

TEST(Expiry, StrokesBeforeTheTimeAreExpired) {
  Compact limits;
  limits.keep_since = 1003;
  const Strokes strokes{drawn(1), drawn(2), drawn(3), drawn(4)};
  const Compacted answer = expired_of(limits, strokes);
  EXPECT_EQ(answer.expired, of_a({{1, 2}}));
  EXPECT_EQ(answer.oldest_ts, 1001U);
  EXPECT_TRUE(expired_of(Compact{}, strokes).expired.empty());
}

TEST(Expiry, TheNewestStrokesOfAllOriginsAreKept) {
  Compact limits;
  limits.keep_strokes = 3;
  Strokes strokes{drawn(1), drawn(2), drawn(3)};
  for (Seq seq = 1; seq <= 3; ++seq) {
    auto other = drawn(seq);
    other->origin = kB;
    other->ts = 1002 + seq;  // newer by one
    strokes.push_back(other);
  }
  EXPECT_EQ(expired_of(limits, strokes).expired, RangeSet({{kA, {{1, 2}}}})) << "strokes of one time stay together";
  limits.keep_strokes = 6;
  EXPECT_TRUE(expired_of(limits, strokes).expired.empty());
}

TEST(Gaps, MarksThatOnlyClientsNeedAreDropped) {
  const RangeSet removes({{kA, {{1, 1}}}, {"aaaaaaaa-1~replaced", {{1, 1}}}, {"aaaaaaaa~expunged", {{1, 1}}}});
  const Strokes now = compact({drawn(1), removal(2, removes)}, of_a({{1, 1}}));
  ASSERT_EQ(now.size(), 1U);
  EXPECT_EQ(*now.front()->removes, RangeSet({{kA, {{1, 1}}}, {"aaaaaaaa~expunged", {{1, 1}}}}));
}

}  // namespace
}  // namespace inkmesh::core::gaps_test
