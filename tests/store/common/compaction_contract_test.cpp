// The contract of store.h for strokes that remove others, tested with every store.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "store/each_store.h"

namespace inkmesh::store::compaction_contract_test {
namespace {

using testing::IsEmpty;

template <typename Kind>
using CompactionContract = EachStore<Kind>;
TYPED_TEST_SUITE(CompactionContract, Kinds, KindNames);

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";
const Origin kC = "ws3~00000000";

RangeSet of_a(RangeSet::Ranges seqs) {
  return RangeSet({{kA, std::move(seqs)}});
}

/// Strokes with their running hashes, as the core appends them.
Append chained(const std::vector<StrokePtr>& strokes, std::uint64_t running_hash = 0) {
  Append append;
  for (const StrokePtr& stroke : strokes) {
    running_hash = next_running_hash(running_hash, *stroke);
    append.items.push_back({stroke, running_hash});
  }
  return append;
}

Compacted compact(DiskStore& store, Cursor upto) {
  return store.compact({9, "drawing", std::move(upto)});
}

Cursor cursor_of(Cursor::Map seqs) {
  return Cursor(std::move(seqs));
}

/// For each entry its first and last number.
std::vector<std::pair<Seq, Seq>> spans(const ReadDone& done) {
  std::vector<std::pair<Seq, Seq>> spans;
  for (const StrokePtr& stroke : done.strokes)
    spans.emplace_back(first_seq(*stroke), stroke->seq);
  return spans;
}
using Spans = std::vector<std::pair<Seq, Seq>>;

TYPED_TEST(CompactionContract, KeysOfExpiredStrokesAreForgottenOnceTheyAreOld) {
  constexpr Seq expired = 600;
  constexpr Seq erased = 602;
  std::mt19937_64 random(1);
  std::vector<StrokePtr> strokes;
  for (Seq seq = 1; seq <= erased + 1; ++seq) {
    auto keyed = std::make_shared<Stroke>(*make_stroke("drawing", kA, seq));
    keyed->client = seq == 7 ? "ann" : "key-0" + std::to_string(seq % 3);
    keyed->op = random() >> 12U;
    strokes.push_back(keyed);
  }
  const RangeSet removes({{kA, {{1, erased}}}, {"00000000~outdated", {{1, expired}}}});
  strokes.push_back(removing(make_stroke("drawing", kA, erased + 2), removes));
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, chained(strokes)).result, WriteResult::ok);
  Compact limits{9, "drawing", cursor_of({{kA, erased + 2}})};
  for (const TimeUs keys_since : {TimeUs{1}, TimeUs{1}, kNumberMax}) {
    limits.keys_since = keys_since;
    const Compacted answer = store.compact(limits);
    EXPECT_TRUE(answer.done);
    EXPECT_EQ(answer.has_keys, keys_since == 1);
    for (const StrokePtr& stroke : strokes) {
      const bool is_kept = keys_since == 1 || stroke->seq == 7 || stroke->seq > expired;
      ASSERT_EQ(store.find_op("drawing", stroke->client, stroke->op).has_value(), is_kept) << stroke->seq;
    }
  }
  const ReadDone done = store.read(read_of("drawing"));
  EXPECT_EQ(spans(done), (Spans{{1, erased}, {erased + 1, erased + 1}, {erased + 2, erased + 2}}));
  EXPECT_EQ(done.strokes.front()->gap->ops.size(), 3U);
}

TYPED_TEST(CompactionContract, RemovalsAreKeptOverARestart) {
  const StrokePtr drawn = make_stroke("drawing", kA, 1);
  const StrokePtr removal =
      removing(make_stroke("drawing", kA, 2), RangeSet({{kA, {{1, 1}}}, {kB, {{3, 9}, {20, 20}}}}));
  auto moved = std::make_shared<Stroke>(*removing(make_stroke("drawing", kA, 3), of_a({{1, 1}}), false));
  moved->user = "ann@example.org";
  ASSERT_EQ(write(this->store(), chained({drawn, removal, moved})).result, WriteResult::ok);
  for (const bool after_restart : {false, true}) {
    DiskStore& store = after_restart ? this->restarted() : this->store();
    const ReadDone done = store.read(read_of("drawing"));
    ASSERT_EQ(done.strokes.size(), 3U);
    EXPECT_TRUE(same_content(*done.strokes[0], *drawn));
    EXPECT_TRUE(same_content(*done.strokes[1], *removal));
    EXPECT_TRUE(same_content(*done.strokes[2], *moved));
    const auto known = store.find_op("drawing", removal->client, 2);
    ASSERT_TRUE(known);
    EXPECT_EQ(known->data_hash, data_hash("", removal->removes.get()));
    EXPECT_FALSE(known->removed);
  }
}

TYPED_TEST(CompactionContract, AHeadSaysWhetherItsOriginHasRemovals) {
  const auto has_removals = [](DiskStore& store) {
    std::map<std::pair<Channel, Origin>, bool> found;
    for (const StoredHead& head : store.heads())
      found[{head.channel, head.origin}] = head.has_removals;
    return found;
  };
  const std::map<std::pair<Channel, Origin>, bool> expected = {
      {{"drawing", kA}, false}, {{"drawing", kB}, true}, {{"drawing", kC}, true}, {{"other", kB}, false}};
  ASSERT_EQ(
      write(this->store(), append_of({make_stroke("drawing", kA, 1), make_stroke("other", kB, 1),
                                      removing(make_stroke("drawing", kB, 1), of_a({{1, 1}})),
                                      make_stroke("drawing", kB, 2), make_gap("drawing", kC, 1, 5, of_a({{7, 7}}))}))
          .result,
      WriteResult::ok);
  EXPECT_EQ(has_removals(this->store()), expected);
  ASSERT_EQ(write(this->store(), make_append("drawing", kB, 3, 3)).result, WriteResult::ok);
  EXPECT_EQ(has_removals(this->restarted()), expected);
  ASSERT_TRUE(compact(this->store(), cursor_of({{kA, 1}, {kB, 3}, {kC, 5}})).done);
  EXPECT_EQ(has_removals(this->restarted()), expected);
}

TYPED_TEST(CompactionContract, CompactionPutsAGapInPlaceOfRemovedStrokes) {
  std::vector<StrokePtr> strokes;
  for (Seq seq = 1; seq <= 9; ++seq)
    strokes.push_back(make_stroke("drawing", kA, seq));
  const Append append = chained(strokes);
  ASSERT_EQ(write(this->store(), append).result, WriteResult::ok);
  ASSERT_EQ(write(this->store(), append_of({removing(make_stroke("drawing", kB, 1), of_a({{3, 5}, {9, 20}}))})).result,
            WriteResult::ok);
  const Compacted answer = compact(this->store(), cursor_of({{kA, 9}, {kB, 1}}));
  EXPECT_EQ(answer.ticket, 9U);
  EXPECT_EQ(answer.channel, "drawing");
  EXPECT_TRUE(answer.done);
  EXPECT_THAT(answer.damaged, IsEmpty());
  EXPECT_TRUE(answer.duplicates.empty());
  for (const bool after_restart : {false, true}) {
    DiskStore& store = after_restart ? this->restarted() : this->store();
    const ReadDone done = store.read(read_of("drawing"));
    ASSERT_EQ(spans(done), (Spans{{1, 1}, {2, 2}, {3, 5}, {6, 6}, {7, 7}, {8, 8}, {9, 9}, {1, 1}}));
    const Stroke& gap = *done.strokes[2];
    ASSERT_NE(gap.gap, nullptr);
    EXPECT_EQ(gap.gap->running_hash, append.items[4].running_hash);
    EXPECT_EQ(gap.gap->ops, RangeSet({{strokes[2]->client, {{3, 5}}}}));
    EXPECT_EQ(gap.ts, strokes[4]->ts);
    EXPECT_EQ(gap.data, "");
    EXPECT_EQ(done.strokes[6]->gap->running_hash, append.items[8].running_hash);
    ASSERT_NE(done.strokes[7]->gap, nullptr) << "a removal becomes a gap that keeps its effect";
    EXPECT_EQ(*done.strokes[7]->removes, of_a({{3, 5}, {9, 20}}));
    EXPECT_EQ(store.head("drawing", kA), 9U);
    EXPECT_EQ(store.heads().front().running_hash, append.items[8].running_hash);
    EXPECT_EQ(store.usage().channels, 1U);
  }
  ASSERT_EQ(write(this->store(), make_append("drawing", kA, 10, 10)).result, WriteResult::ok);
  EXPECT_TRUE(compact(this->store(), cursor_of({{kA, 10}, {kB, 1}})).done);
  EXPECT_EQ(spans(this->store().read(read_of("drawing"))),
            (Spans{{1, 1}, {2, 2}, {3, 5}, {6, 6}, {7, 7}, {8, 8}, {9, 10}, {1, 1}}))
      << "the removal also names later strokes";
}

TYPED_TEST(CompactionContract, CompactionCountsDeletedStrokes) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, make_append("drawing", kA, 1, 9)).result, WriteResult::ok);
  ASSERT_EQ(write(store, append_of({removing(make_stroke("drawing", kB, 1), of_a({{3, 5}, {9, 9}}))})).result,
            WriteResult::ok);
  EXPECT_EQ(compact(store, cursor_of({{kA, 9}, {kB, 1}})).removed, 5U) << "four strokes and the removal";
  EXPECT_EQ(compact(store, cursor_of({{kA, 9}, {kB, 1}})).removed, 0U);
}

TYPED_TEST(CompactionContract, CompactionLeavesWhatLiesPastItsCursor) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, make_append("drawing", kA, 1, 9)).result, WriteResult::ok);
  const StrokePtr first = removing(make_stroke("drawing", kB, 1), of_a({{2, 8}}));
  const StrokePtr second = removing(make_stroke("drawing", kB, 2), of_a({{1, 1}}));
  ASSERT_EQ(write(store, append_of({first, second})).result, WriteResult::ok);
  EXPECT_TRUE(compact(store, cursor_of({{kA, 4}, {kB, 1}})).done);
  EXPECT_EQ(spans(store.read(read_of("drawing"))),
            (Spans{{1, 1}, {2, 4}, {5, 5}, {6, 6}, {7, 7}, {8, 8}, {9, 9}, {1, 1}, {2, 2}}));
  EXPECT_TRUE(compact(store, cursor_of({{kA, 9}})).done) << "no removal counts";
  EXPECT_EQ(store.read(read_of("drawing")).strokes.size(), 9U);
}

/// Strokes 1 to 9 of kA, of which 3 to 6 are a gap.
void store_a_gap(DiskStore& store) {
  ASSERT_EQ(write(store, make_append("drawing", kA, 1, 9)).result, WriteResult::ok);
  ASSERT_EQ(write(store, append_of({removing(make_stroke("drawing", kB, 1), of_a({{3, 6}}))})).result, WriteResult::ok);
  ASSERT_TRUE(compact(store, cursor_of({{kA, 9}, {kB, 1}})).done);
}

TYPED_TEST(CompactionContract, ACursorInAGapReadsTheWholeGap) {
  DiskStore& store = this->store();
  store_a_gap(store);
  Read read = read_of("drawing");
  read.only = kA;
  const std::vector<std::pair<Seq, Spans>> expected = {{0, {{1, 1}, {2, 2}, {3, 6}, {7, 7}, {8, 8}, {9, 9}}},
                                                       {2, {{3, 6}, {7, 7}, {8, 8}, {9, 9}}},
                                                       {3, {{3, 6}, {7, 7}, {8, 8}, {9, 9}}},
                                                       {5, {{3, 6}, {7, 7}, {8, 8}, {9, 9}}},
                                                       {6, {{7, 7}, {8, 8}, {9, 9}}},
                                                       {9, {}}};
  for (const auto& [after, found] : expected) {
    read.after.set(kA, after);
    const ReadDone done = store.read(read);
    EXPECT_EQ(spans(done), found) << after;
    EXPECT_THAT(done.damaged, IsEmpty()) << after;
    EXPECT_FALSE(done.more) << after;
  }
  read.after.set(kA, 1);
  read.limit_strokes = 2;
  EXPECT_EQ(spans(store.read(read)), (Spans{{2, 2}, {3, 6}}));
  EXPECT_TRUE(store.read(read).more);
}

TYPED_TEST(CompactionContract, AReadSinceATimeGoesOverGaps) {
  DiskStore& store = this->store();
  store_a_gap(store);
  const auto after = [&](Seq seq) {
    // One microsecond before the stroke, and so after the one before it.
    Read read = read_since("drawing", make_stroke("drawing", kA, seq)->ts - 1);
    read.only = kA;
    const ReadDone done = store.read(read);
    EXPECT_EQ(done.strokes.empty() ? 0 : first_seq(*done.strokes.front()), done.after.at(kA) + 1);
    return done.after.at(kA);
  };
  EXPECT_EQ(after(1), 0U);
  EXPECT_EQ(after(2), 1U);
  for (const Seq in_gap : {3U, 4U, 6U})
    EXPECT_EQ(after(in_gap), 2U) << in_gap;
  EXPECT_EQ(after(7), 6U);
  EXPECT_EQ(after(9), 8U);
}

TYPED_TEST(CompactionContract, OpsOfRemovedStrokesStayKnownAsRemoved) {
  std::vector<StrokePtr> strokes;
  const std::vector<Op> ops = {10, 11, 12, 30, 50, 51};
  for (const Op op : ops)
    strokes.push_back(with_op(make_stroke("drawing", kA, strokes.size() + 1), "ann", op));
  strokes.push_back(with_op(make_stroke("drawing", kA, 7), "bob", 11));
  ASSERT_EQ(write(this->store(), chained(strokes)).result, WriteResult::ok);
  const auto remove = [&](Seq removal, RangeSet::Ranges seqs) {
    ASSERT_EQ(
        write(this->store(), append_of({removing(make_stroke("drawing", kB, removal), of_a(std::move(seqs)))})).result,
        WriteResult::ok);
    ASSERT_TRUE(compact(this->store(), cursor_of({{kA, 7}, {kB, removal}})).done);
  };
  const auto removed = [&] {
    std::set<Op> found;
    for (Op op = 1; op <= 60; ++op) {
      const auto known = this->store().find_op("drawing", "ann", op);
      EXPECT_EQ(known.has_value(), std::count(ops.begin(), ops.end(), op) != 0) << op;
      if (known && known->removed) found.insert(op);
    }
    return found;
  };
  remove(1, {{2, 2}, {6, 6}});
  EXPECT_EQ(removed(), (std::set<Op>{11, 51}));
  remove(2, {{1, 1}, {4, 4}});
  EXPECT_EQ(removed(), (std::set<Op>{10, 11, 30, 51}));
  this->restarted();
  remove(3, {{3, 3}, {5, 5}});
  EXPECT_EQ(removed(), std::set<Op>(ops.begin(), ops.end()));
  const auto bob = this->store().find_op("drawing", "bob", 11);
  ASSERT_TRUE(bob);
  EXPECT_FALSE(bob->removed) << "another client's op";
  EXPECT_EQ(this->store().highest_op("drawing", "ann"), 51U);
}

TYPED_TEST(CompactionContract, ARepeatedStrokeOfARemovedOpIsACopy) {
  DiskStore& store = this->store();
  store_a_gap(store);
  const ClientName client = make_stroke("drawing", kA, 1)->client;
  const WriteOutcome outcome = write(store, append_of({with_op(make_stroke("drawing", kC, 1), client, 4)}));
  ASSERT_EQ(outcome.result, WriteResult::ok);
  EXPECT_THAT(outcome.duplicates, testing::ElementsAre("drawing"));
  const auto known = store.find_op("drawing", client, 4);
  ASSERT_TRUE(known);
  EXPECT_TRUE(known->removed);
  const Compacted answer = compact(store, cursor_of({{kA, 9}, {kB, 1}, {kC, 1}}));
  EXPECT_EQ(answer.duplicates, RangeSet({{kC, {{1, 1}}}})) << "to be removed as well";
}

TYPED_TEST(CompactionContract, AGapWithAKnownOpIsReportedAsADuplicate) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, append_of({with_op(make_stroke("drawing", kA, 1), "ann", 5)})).result, WriteResult::ok);
  Seq seq = 0;
  const auto is_reported = [&](const ClientName& client, NumberRange ops) {
    auto gap = std::make_shared<Stroke>();
    gap->channel = "drawing";
    gap->origin = kB;
    gap->ts = gap->seq = ++seq;
    gap->gap = std::make_shared<const Gap>(Gap{seq, 0, RangeSet({{client, {ops}}})});
    return !write(store, append_of({gap})).duplicates.empty();
  };
  EXPECT_FALSE(is_reported("ann", {1, 3}));
  EXPECT_FALSE(is_reported("ann", {7, 9}));
  EXPECT_FALSE(is_reported("amy", {4, 6}));
  EXPECT_TRUE(is_reported("ann", {4, 6})) << "the op of a stroke";
  EXPECT_TRUE(is_reported("ann", {8, 8})) << "the op of another gap";
}

TYPED_TEST(CompactionContract, OfTwoCopiesTheOneThatWasNotRemovedIsReported) {
  DiskStore& store = this->store();
  const auto copy = [](const Origin& origin, Seq seq, Op op) {
    return with_op(make_stroke("drawing", origin, seq), "ann", op);
  };
  const WriteOutcome outcome =
      write(store, append_of({copy(kA, 1, 5), copy(kB, 1, 5), copy(kA, 2, 6), copy(kB, 2, 6), copy(kB, 3, 7)}));
  EXPECT_EQ(outcome.duplicates, (std::vector<Channel>{"drawing", "drawing"}));
  ASSERT_EQ(
      write(store, append_of({removing(make_stroke("drawing", kC, 1), RangeSet({{kA, {{1, 1}}}, {kB, {{2, 2}}}}))}))
          .result,
      WriteResult::ok);
  const Cursor all = cursor_of({{kA, 2}, {kB, 3}, {kC, 1}});
  EXPECT_EQ(compact(store, all).duplicates, RangeSet({{kA, {{2, 2}}}, {kB, {{1, 1}}}}));
  EXPECT_EQ(compact(store, all).duplicates, RangeSet({{kA, {{2, 2}}}, {kB, {{1, 1}}}})) << "until it is removed";
}

TYPED_TEST(CompactionContract, AGapOfAPeerIsStoredWithItsOps) {
  const StrokePtr gap = make_gap("drawing", kA, 1, 40, RangeSet({{kB, {{2, 3}}}}));
  const StrokePtr next = make_stroke("drawing", kA, 41);
  ASSERT_EQ(write(this->store(), append_of({gap, next})).result, WriteResult::ok);
  const ClientName client = next->client;
  for (const bool after_restart : {false, true}) {
    DiskStore& store = after_restart ? this->restarted() : this->store();
    const ReadDone done = store.read(read_of("drawing"));
    ASSERT_EQ(spans(done), (Spans{{1, 40}, {41, 41}}));
    EXPECT_TRUE(same_content(*done.strokes[0], *gap));
    EXPECT_EQ(store.head("drawing", kA), 41U);
    for (const Op op : {1U, 17U, 40U}) {
      const auto known = store.find_op("drawing", client, op);
      ASSERT_TRUE(known) << op;
      EXPECT_TRUE(known->removed) << op;
    }
    EXPECT_FALSE(store.find_op("drawing", client, 41)->removed);
    EXPECT_FALSE(store.find_op("drawing", client, 42));
  }
  ASSERT_EQ(write(this->store(), append_of({make_gap("drawing", kA, 42, 50)})).result, WriteResult::ok);
  EXPECT_TRUE(this->store().find_op("drawing", client, 50)->removed);
  EXPECT_EQ(this->store().highest_op("drawing", client), 50U);
}

TYPED_TEST(CompactionContract, ARepairReplacesAllBetweenItsEnds) {
  DiskStore& store = this->store();
  store_a_gap(store);
  const auto repair = [&](Strokes strokes) {
    Repair by_peer;
    by_peer.strokes = std::move(strokes);
    ASSERT_EQ(store.repair(by_peer).result, WriteResult::ok);
  };
  const auto of_origin_a = [&] {
    Read read = read_of("drawing");
    read.only = kA;
    const ReadDone done = store.read(read);
    EXPECT_THAT(done.damaged, IsEmpty());
    return spans(done);
  };
  repair({make_gap("drawing", kA, 2, 7)});
  EXPECT_EQ(of_origin_a(), (Spans{{1, 1}, {2, 7}, {8, 8}, {9, 9}})) << "a larger gap";
  repair({make_gap("drawing", kA, 8, 12)});
  EXPECT_EQ(of_origin_a(), (Spans{{1, 1}, {2, 7}, {8, 8}, {9, 9}})) << "it ends past the head";
  repair({make_stroke("drawing", kA, 2), make_stroke("drawing", kA, 3)});
  EXPECT_EQ(of_origin_a(), (Spans{{1, 1}, {2, 2}, {3, 3}, {4, 7}, {8, 8}, {9, 9}})) << "the rest of the gap stays";
  repair({make_stroke("drawing", kA, 4), make_stroke("drawing", kA, 5), make_stroke("drawing", kA, 6),
          make_stroke("drawing", kA, 7)});
  EXPECT_EQ(of_origin_a(), (Spans{{1, 1}, {2, 2}, {3, 3}, {4, 4}, {5, 5}, {6, 6}, {7, 7}, {8, 8}, {9, 9}}));
}

/// The answer to an earlier question can come after the gap was repaired as a whole.
TYPED_TEST(CompactionContract, ALateRepairWithinAnIntactGapChangesNothing) {
  DiskStore& store = this->store();
  store_a_gap(store);
  const ReadDone before = store.read(read_of("drawing"));
  Repair repair;
  repair.strokes = {make_stroke("drawing", kA, 5), make_gap("drawing", kA, 4, 6)};
  ASSERT_EQ(store.repair(repair).result, WriteResult::ok);
  const ReadDone done = store.read(read_of("drawing"));
  EXPECT_THAT(done.damaged, IsEmpty());
  ASSERT_EQ(spans(done), spans(before));
  EXPECT_TRUE(same_content(*done.strokes[2], *before.strokes[2]));
  repair.strokes = {make_gap("drawing", kA, 5, 8)};
  ASSERT_EQ(store.repair(repair).result, WriteResult::ok);
  EXPECT_EQ(spans(store.read(read_of("drawing"))), (Spans{{1, 1}, {2, 2}, {3, 6}, {7, 8}, {9, 9}, {1, 1}}))
      << "the part past the gap is taken";
}

/// Appends strokes and removals at random and compacts now and then. Nothing that is not removed is lost.
TYPED_TEST(CompactionContract, RandomCompactionsDeleteExactlyWhatWasRemoved) {
  std::mt19937_64 random(5);
  std::map<Origin, std::vector<StrokePtr>> logs;
  std::map<Origin, std::uint64_t> hashes;
  Cursor heads;
  RangeSet removed;
  Op op = 0;
  for (int round = 0; round < 60; ++round) {
    Append append;
    for (std::size_t left = random() % 20; left > 0; --left) {
      const Origin& origin = random() % 3 == 0 ? kB : kA;
      StrokePtr stroke =
          with_op(make_stroke("drawing", origin, logs[origin].size() + 1), "c" + std::to_string(random() % 2), ++op);
      if (random() % 5 == 0 && !logs[kA].empty()) {
        const Seq first = 1 + random() % logs[kA].size();
        const RangeSet named = of_a({{first, first + random() % 5}});
        removed.add(named);
        stroke = removing(stroke, named, random() % 3 != 0);
      }
      hashes[origin] = next_running_hash(hashes[origin], *stroke);
      append.items.push_back({stroke, hashes[origin]});
      logs[origin].push_back(stroke);
      heads.set(origin, stroke->seq);
    }
    if (append.items.empty()) continue;
    ASSERT_EQ(write(this->store(), append).result, WriteResult::ok);
    if (random() % 3 != 0) continue;
    ASSERT_TRUE(compact(this->store(), heads).done);
    if (random() % 4 == 0) this->restarted();
    const ReadDone done = this->store().read(read_of("drawing"));
    ASSERT_THAT(done.damaged, IsEmpty());
    std::map<Origin, std::vector<StrokePtr>> drawn;
    std::map<Origin, std::uint64_t> running;
    Cursor next;
    RangeSet named;
    for (const StrokePtr& stroke : done.strokes) {
      ASSERT_EQ(first_seq(*stroke), next.at(stroke->origin) + 1);
      next.set(stroke->origin, stroke->seq);
      running[stroke->origin] = next_running_hash(running[stroke->origin], *stroke);
      if (stroke->removes != nullptr) named.add(*stroke->removes);
      if (stroke->gap == nullptr) drawn[stroke->origin].push_back(stroke);
    }
    ASSERT_EQ(next, heads);
    ASSERT_EQ(running, hashes);
    ASSERT_EQ(named, removed);
    for (const auto& [origin, log] : logs) {
      std::vector<StrokePtr> expected;
      for (const StrokePtr& stroke : log) {
        const bool is_removed = removed.has(origin, stroke->seq);
        if (!is_removed && !stroke->data.empty()) expected.push_back(stroke);
        const auto known = this->store().find_op("drawing", stroke->client, stroke->op);
        ASSERT_TRUE(known);
        ASSERT_EQ(known->removed, is_removed || stroke->data.empty());
      }
      ASSERT_EQ(drawn[origin].size(), expected.size());
      for (std::size_t i = 0; i < expected.size(); ++i)
        ASSERT_TRUE(same_content(*drawn[origin][i], *expected[i]));
    }
  }
}

/// Stores that many strokes of kA, and then erases some of them twice. Returns what the last compaction has read.
std::uint64_t erase_in(DiskStore& store, const Channel& channel, Seq count, bool tells_removed) {
  std::vector<StrokePtr> strokes;
  for (Seq seq = 1; seq <= count; ++seq)
    strokes.push_back(make_stroke(channel, kA, seq));
  EXPECT_EQ(write(store, chained(strokes)).result, WriteResult::ok);
  const RangeSet::Ranges erased[] = {{{1, 1}, {1023, 1025}, {count - 20, count - 10}, {count, count}},
                                     {{count - 21, count - 21}, {count - 9, count - 1}}};
  Compacted answer;
  std::uint64_t running_hash = 0;
  Seq seq = 0;
  for (const RangeSet::Ranges& ranges : erased) {
    const Append removal = chained({removing(make_stroke(channel, kB, ++seq), of_a(ranges))}, running_hash);
    running_hash = removal.items.back().running_hash;
    EXPECT_EQ(write(store, removal).result, WriteResult::ok);
    Compact request{9, channel, cursor_of({{kA, count}, {kB, seq}})};
    if (tells_removed) request.removed = RangeSet({{kA, ranges}, {kB, {{seq, seq}}}});
    answer = store.compact(request);
    EXPECT_TRUE(answer.done);
  }
  return answer.entries_read;
}

TYPED_TEST(CompactionContract, WithTheRemovedStrokesGivenTheResultIsTheSameAndTheCostFollowsThem) {
  const auto gaps_of = [this](const Channel& channel) {
    std::vector<std::tuple<Seq, Seq, std::uint64_t>> gaps;
    for (const StrokePtr& entry : this->store().read(read_of(channel)).strokes) {
      if (entry->gap != nullptr) gaps.emplace_back(entry->gap->first, entry->seq, entry->gap->running_hash);
    }
    return gaps;
  };
  erase_in(this->store(), "whole", 1500, false);
  const std::uint64_t cost = erase_in(this->store(), "small", 1500, true);
  EXPECT_EQ(gaps_of("small"), gaps_of("whole"));
  EXPECT_EQ(gaps_of("small").size(), 4U);
  EXPECT_LE(erase_in(this->store(), "large", 15'000, true), 2 * cost);
}

}  // namespace
}  // namespace inkmesh::store::compaction_contract_test
