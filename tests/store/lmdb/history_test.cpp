// The history: removed strokes stay readable, for readers that ask for them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "model/removal_marks.h"
#include "model/state_hash.h"
#include "store/disk.h"
#include "store/each_store.h"
#include "store/file_repair.h"
#include "store/lmdb/lmdb_env.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store::history_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Removed = Read::Removed;

const Channel kDrawing = "drawing";
const Origin kA = "ws1~00000000";
const Origin kB = "ws2~11111111";

/// As text: `3` a stroke, `4-6` a gap.
std::vector<std::string> texts(const ReadDone& done) {
  std::vector<std::string> texts;
  for (const StrokePtr& stroke : done.strokes) {
    const std::string seq = std::to_string(stroke->seq);
    texts.push_back(stroke->gap == nullptr ? seq : std::to_string(stroke->gap->first) + "-" + seq);
  }
  return texts;
}

ReadDone read_removed(DiskStore& store, Removed removed, const Origin& only = kA, const Cursor& after = {},
                      std::size_t limit = 1000) {
  Read read = read_of(kDrawing, after, limit);
  read.only = only;
  read.removed = removed;
  return store.read(read);
}

StrokePtr removal(Seq seq, RangeSet::Ranges of_a, bool for_good = false) {
  RangeSet removes({{kA, std::move(of_a)}});
  if (for_good) core::add_marked(removes, core::kExpunged);
  return removing(make_stroke(kDrawing, kB, seq), std::move(removes));
}

/// `upto`: of both origins.
Compacted compact(DiskStore& store, Seq of_a, Seq of_b, std::uint64_t removed_at) {
  Compact compact{9, kDrawing, Cursor(Cursor::Map{{kA, of_a}, {kB, of_b}})};
  compact.removed_at = removed_at;
  return store.compact(compact);
}

Compacted forget(DiskStore& store, std::uint64_t before, TimeUs keep_since = 0) {
  Compact compact{9, kDrawing, {}};
  compact.forget_before = before;
  compact.keep_since = keep_since;
  return store.compact(compact);
}

template <typename Kind>
class HistoryContract : public EachStore<Kind> {
 protected:
  /// Strokes 1 to 9 of kA. Then 3 to 5 are removed, and go to the history at 100.
  void SetUp() override {
    ASSERT_EQ(write(this->store(), make_append(kDrawing, kA, 1, 9)).result, WriteResult::ok);
    ASSERT_EQ(write(this->store(), append_of({removal(1, {{3, 5}})})).result, WriteResult::ok);
    ASSERT_TRUE(compact(this->store(), 9, 1, 100).done);
  }
};
TYPED_TEST_SUITE(HistoryContract, Kinds, KindNames);

TYPED_TEST(HistoryContract, RemovedStrokesAreReadInTheirPlace) {
  for (const bool after_restart : {false, true}) {
    DiskStore& store = after_restart ? this->restarted() : this->store();
    EXPECT_THAT(texts(read_removed(store, Removed::none)), ElementsAre("1", "2", "3-5", "6", "7", "8", "9"));
    const ReadDone done = read_removed(store, Removed::in_place);
    ASSERT_THAT(texts(done), ElementsAre("1", "2", "3", "4", "5", "6", "7", "8", "9"));
    for (const StrokePtr& stroke : done.strokes)
      EXPECT_TRUE(same_content(*stroke, *make_stroke(kDrawing, kA, stroke->seq)));
    const ReadDone removals = read_removed(store, Removed::in_place, kB);
    ASSERT_THAT(texts(removals), ElementsAre("1"));
    EXPECT_TRUE(same_content(*removals.strokes.front(), *removal(1, {{3, 5}})));
    EXPECT_THAT(texts(read_removed(store, Removed::alone)), ElementsAre("3", "4", "5"));
  }
}

TYPED_TEST(HistoryContract, TakesStrokesFromAnotherStoreOnlyForItsGaps) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, append_of({removal(2, {{6, 8}}), removal(3, {{7, 7}}, true)})).result, WriteResult::ok);
  ASSERT_TRUE(compact(store, 9, 3, 0).done);
  const auto stored = [&store] { return std::get<LookedUp>(store.ask(LookUp{{kDrawing}})).channels.at(0); };
  store.ask(PutToRest{{{kDrawing, core::state_hash_of(stored().heads), {}}}});
  Stroke of_fork = *make_stroke(kDrawing, kA, 8);
  of_fork.op += 100;
  AddToHistory query{kDrawing, {{std::make_shared<const Stroke>(of_fork), 10}}, false};
  // The history has 4, and the log has 9. 7 was removed permanently.
  for (const Seq seq : std::vector<Seq>{9, 7, 6, 4, 6})
    query.entries.push_back({make_stroke(kDrawing, kA, seq), 50 + seq});
  query.entries.push_back({make_stroke(kDrawing, "ws3~22222222", 1), 10});
  const auto add = [&] {
    const auto added = std::get<AddedToHistory>(store.ask(query));
    return std::pair(added.done, added.oldest_removed);
  };
  EXPECT_THAT(add(), testing::Pair(false, 0U)) << "it may not write";
  EXPECT_FALSE(stored().is_changed);
  query.may_write = true;
  EXPECT_THAT(add(), testing::Pair(true, 56U));
  EXPECT_TRUE(stored().is_changed) << "so that a crash cannot lose the deadline";
  query.may_write = false;
  EXPECT_THAT(add(), testing::Pair(true, 0U)) << "it has them all";
  const ReadDone history = read_removed(this->restarted(), Removed::alone, {});
  EXPECT_THAT(texts(history), ElementsAre("3", "4", "5", "6", "1"));
  EXPECT_THAT(history.removed_at, ElementsAre(100U, 100U, 100U, 56U, 100U));
}

TYPED_TEST(HistoryContract, PagesEndAndBeginWithinAGap) {
  DiskStore& store = this->store();
  for (const Removed removed : {Removed::in_place, Removed::alone}) {
    Cursor cursor;
    std::vector<std::string> all;
    bool more = true;
    for (int pages = 0; more && pages < 9; ++pages) {
      const ReadDone page = read_removed(store, removed, kA, cursor, 2);
      for (const std::string& text : texts(page))
        all.push_back(text);
      if (!page.strokes.empty()) cursor.set(kA, page.strokes.back()->seq);
      more = page.more;
    }
    EXPECT_FALSE(more);
    if (removed == Removed::alone) {
      EXPECT_THAT(all, ElementsAre("3", "4", "5"));
    } else {
      EXPECT_THAT(all, ElementsAre("1", "2", "3", "4", "5", "6", "7", "8", "9"));
    }
  }
}

TYPED_TEST(HistoryContract, AReadSinceATimeBeginsWithinAGap) {
  Read read = read_since(kDrawing, make_stroke(kDrawing, kA, 4)->ts);
  read.only = kA;
  read.removed = Removed::in_place;
  const ReadDone done = this->store().read(read);
  EXPECT_THAT(texts(done), ElementsAre("3-3", "4", "5", "6", "7", "8", "9"));
}

TYPED_TEST(HistoryContract, WithoutATimeStrokesDoNotGoThere) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, append_of({removal(2, {{7, 7}})})).result, WriteResult::ok);
  ASSERT_TRUE(compact(store, 9, 2, 0).done);
  EXPECT_THAT(texts(read_removed(store, Removed::in_place)),
              ElementsAre("1", "2", "3", "4", "5", "6", "7-7", "8", "9"));
  EXPECT_THAT(texts(read_removed(store, Removed::in_place, kB)), ElementsAre("1", "2-2"));
}

TYPED_TEST(HistoryContract, WhatIsRemovedForGoodIsHiddenAtOnce) {
  // 4 was removed before, 7 was not. 7 goes to no history later.
  ASSERT_EQ(write(this->store(), append_of({removal(2, {{4, 4}, {7, 7}}, true)})).result, WriteResult::ok);
  const auto expect_hidden = [](DiskStore& store) {
    const ReadDone done = read_removed(store, Removed::in_place);
    EXPECT_THAT(texts(done), ElementsAre("1", "2", "3", "4-4", "5", "6", "7-7", "8", "9"));
    EXPECT_TRUE(core::is_forgotten(done.forgotten, kA, 7));
    EXPECT_FALSE(core::is_forgotten(done.forgotten, kA, 3));
    for (const StrokePtr& stroke : read_removed(store, Removed::alone).strokes)
      EXPECT_TRUE(stroke->seq != 4 || stroke->gap != nullptr);
  };
  expect_hidden(this->store());
  expect_hidden(this->restarted());
  ASSERT_TRUE(compact(this->store(), 9, 2, 200).done);
  expect_hidden(this->store());
  ASSERT_TRUE(forget(this->store(), 0).done);
  expect_hidden(this->restarted());
  EXPECT_THAT(texts(read_removed(this->store(), Removed::alone)), ElementsAre("3", "5"));
}

TYPED_TEST(HistoryContract, WhatWasJustDrawnCanBeRemovedForGood) {
  ASSERT_EQ(write(this->store(), append_of({make_stroke(kDrawing, kA, 10), make_stroke(kDrawing, kA, 11)})).result,
            WriteResult::ok);
  ASSERT_EQ(write(this->store(), append_of({removal(2, {{10, 10}}, true)})).result, WriteResult::ok);
  const Cursor before(Cursor::Map{{kA, 8}});
  EXPECT_THAT(texts(read_removed(this->store(), Removed::in_place, kA, before)), ElementsAre("9", "10-10", "11"));
  EXPECT_THAT(texts(read_removed(this->restarted(), Removed::in_place, kA, before)), ElementsAre("9", "10-10", "11"));
}

TYPED_TEST(HistoryContract, AGapTellsALateNodeWhatIsRemovedForGood) {
  RangeSet removes({{kA, {{4, 4}}}});
  core::add_marked(removes, core::kExpunged);
  ASSERT_EQ(write(this->store(), append_of({make_gap(kDrawing, kB, 2, 7, std::move(removes))})).result,
            WriteResult::ok);
  EXPECT_THAT(texts(read_removed(this->store(), Removed::in_place)),
              ElementsAre("1", "2", "3", "4-4", "5", "6", "7", "8", "9"));
}

TYPED_TEST(HistoryContract, EveryReadTellsWhatIsRemovedForGood) {
  ASSERT_EQ(write(this->store(), append_of({removal(2, {{7, 7}}, true)})).result, WriteResult::ok);
  const Read nothing = read_of(kDrawing, Cursor(Cursor::Map{{kA, 9}, {kB, 2}}));
  EXPECT_TRUE(core::is_forgotten(this->store().read(nothing).forgotten, kA, 7));
  const auto looked_up = [](DiskStore& of) { return std::get<LookedUp>(of.ask(LookUp{{kDrawing}})).channels.at(0); };
  EXPECT_TRUE(core::is_forgotten(looked_up(this->store()).forgotten, kA, 7));
  DiskStore& restarted = this->restarted();
  EXPECT_TRUE(core::is_forgotten(restarted.read(nothing).forgotten, kA, 7));
  EXPECT_EQ(looked_up(restarted).forgotten, restarted.read(nothing).forgotten);
}

TYPED_TEST(HistoryContract, CompactionFindsAMarkWithoutARemoval) {
  const RangeSet own_mark({{"00000000~expunged", {{10, 10}}}});
  ASSERT_EQ(write(this->store(), append_of({make_gap(kDrawing, kA, 10, 10, own_mark)})).result, WriteResult::ok);
  EXPECT_TRUE(compact(this->store(), 10, 1, 200).duplicates.has(kA, 10));
  ASSERT_EQ(write(this->store(), append_of({removal(2, {{10, 10}}, true)})).result, WriteResult::ok);
  EXPECT_TRUE(compact(this->store(), 10, 2, 200).duplicates.empty());
}

TYPED_TEST(HistoryContract, OldEntriesAreForgotten) {
  DiskStore& store = this->store();
  ASSERT_EQ(write(store, append_of({removal(2, {{7, 8}})})).result, WriteResult::ok);
  ASSERT_TRUE(compact(store, 9, 2, 200).done);
  Compacted answer = forget(store, 100);
  EXPECT_TRUE(answer.done);
  EXPECT_EQ(answer.oldest_removed, 100U);
  EXPECT_EQ(answer.oldest_removed_ts, make_stroke(kDrawing, kA, 1)->ts) << "the first removal";
  EXPECT_EQ(forget(store, 101).oldest_removed, 200U);
  EXPECT_THAT(texts(read_removed(store, Removed::in_place)), ElementsAre("1", "2", "3-5", "6", "7", "8", "9"));
  // What `keep` removes by age leaves the history, too.
  EXPECT_EQ(forget(store, 0, make_stroke(kDrawing, kA, 8)->ts).oldest_removed, 200U);
  EXPECT_THAT(texts(read_removed(store, Removed::in_place)), ElementsAre("1", "2", "3-5", "6", "7-7", "8", "9"));
  answer = forget(store, UINT64_MAX);
  EXPECT_TRUE(answer.done);
  EXPECT_EQ(answer.oldest_removed, 0U);
  EXPECT_THAT(texts(read_removed(store, Removed::alone)), IsEmpty());
}

TYPED_TEST(HistoryContract, StaysAfterAnyNumberOfPermanentRemovals) {
  RangeSet::Ranges scattered{{4, 4}};
  for (Seq seq = 8; scattered.size() <= 20'000; seq += 2)
    scattered.push_back({seq, seq});
  ASSERT_EQ(write(this->store(), append_of({removal(2, scattered, true)})).result, WriteResult::ok);
  DiskStore& store = this->restarted();
  EXPECT_THAT(texts(read_removed(store, Removed::in_place)),
              ElementsAre("1", "2", "3", "4-4", "5", "6", "7", "8-8", "9"));
  EXPECT_EQ(read_removed(store, Removed::none).forgotten.size(), scattered.size());
  ASSERT_TRUE(compact(store, 9, 2, 100).done);
  ASSERT_TRUE(forget(store, 0).done);
  EXPECT_THAT(texts(read_removed(store, Removed::alone)), ElementsAre("3", "5"));
}

TYPED_TEST(HistoryContract, ADeletedChannelHasNoHistory) {
  DiskStore& store = this->store();
  ASSERT_TRUE(store.erase(kDrawing).done);
  EXPECT_THAT(read_removed(store, Removed::alone).strokes, IsEmpty());
  ASSERT_EQ(write(store, make_append(kDrawing, kA, 1, 9)).result, WriteResult::ok);
  EXPECT_THAT(read_removed(store, Removed::alone).strokes, IsEmpty());
}

// ---- on a disk ------------------------------------------------------------------------------------------------------

const std::string kSecret = "\"a-secret-of-ink\"";

class HistoryOnDisk : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(write(*store_, make_pen_strokes(kDrawing, kA, 1, 9, kSecret)).result, WriteResult::ok);
    ASSERT_EQ(write(*store_, append_of({removal(1, {{3, 5}})})).result, WriteResult::ok);
    ASSERT_TRUE(compact(*store_, 9, 1, 100).done);
  }
  void reopen() {
    store_.reset();
    store_ = open_lmdb(folder_);
  }
  std::vector<std::string> removed() {
    return texts(read_removed(*store_, Removed::alone));
  }

  const TemporaryFolder folder_;
  std::unique_ptr<TableStore> store_ = open_lmdb(folder_);
};

TEST_F(HistoryOnDisk, ItsSizeIsReported) {
  const StoreUsage usage = store_->usage();
  EXPECT_EQ(usage.history_strokes, 4U);
  EXPECT_GT(usage.history_bytes, 0U);
  EXPECT_EQ(usage.strokes, 8U) << "without the history";
  EXPECT_EQ(usage.deleted_since_us, 0U) << "an ordinary removal needs no rewrite";
}

TEST_F(HistoryOnDisk, AReadSinceATimeFindsItsFirstStrokeInALongGap) {
  constexpr Seq last = 500;
  ASSERT_EQ(write(*store_, make_append(kDrawing, kA, 10, last)).result, WriteResult::ok);
  ASSERT_EQ(write(*store_, append_of({removal(2, {{1, last}})})).result, WriteResult::ok);
  ASSERT_TRUE(compact(*store_, last, 2, 100).done);
  for (const Seq first : {Seq{2}, Seq{3}, Seq{77}, Seq{256}, last}) {
    Read read = read_since(kDrawing, make_stroke(kDrawing, kA, first)->ts);
    read.only = kA;
    read.removed = Removed::in_place;
    const ReadDone done = store_->read(read);
    ASSERT_EQ(done.strokes.size(), last - first + 2) << "a gap for those before " << first;
    EXPECT_EQ(done.strokes.front()->seq, first - 1);
    EXPECT_EQ(done.strokes[1]->seq, first);
  }
}

TEST_F(HistoryOnDisk, ARewriteBeforeCompactionDoesNotReportPermanentRemovalsAsErased) {
  DiskStore& store = *store_;
  const auto deleted_since_after_rewrite = [&store] {
    EXPECT_EQ(store.rewrite([](const RewriteProgress&) { return true; }), "");
    return store.usage().deleted_since_us;
  };
  Seq removals = 1;
  // Stroke 4 is in the history, and the others in the log.
  for (const Seq seq : {Seq{4}, Seq{7}, Seq{8}, Seq{1}}) {
    ASSERT_EQ(write(store, append_of({removal(++removals, {{seq, seq}}, true)})).result, WriteResult::ok);
    ASSERT_EQ(store.put_meta({{kDeletedEntry, "17"}}).result, WriteResult::ok);
    EXPECT_EQ(deleted_since_after_rewrite(), 17U) << seq;
    ASSERT_TRUE(compact(store, 9, removals, 100).done);
    ASSERT_TRUE(forget(store, 0).done);
    EXPECT_EQ(deleted_since_after_rewrite(), 0U) << seq;
  }
}

TEST_F(HistoryOnDisk, CompactionsReportManyCopiesOfRemovedStrokesInParts) {
  constexpr Seq last = 2010;
  ASSERT_EQ(write(*store_, make_append(kDrawing, kA, 10, last)).result, WriteResult::ok);
  Strokes copies;
  Seq of_b = 1;
  for (Seq seq = 10; seq <= last; seq += 2)
    copies.push_back(with_op(make_stroke(kDrawing, kB, ++of_b), make_stroke(kDrawing, kA, seq)->client, seq));
  copies.push_back(removing(make_stroke(kDrawing, kB, of_b + 1), RangeSet({{kB, {{2, of_b}}}})));
  ++of_b;
  ASSERT_EQ(write(*store_, append_of(copies)).result, WriteResult::ok);
  for (const std::size_t ranges : {1000U, 1U, 0U}) {
    const RangeSet found = compact(*store_, last, of_b, 100).duplicates;
    ASSERT_EQ(found.size(), ranges);
    if (ranges == 0) break;
    ASSERT_EQ(write(*store_, append_of({removal(++of_b, found.of(kA))})).result, WriteResult::ok);
  }
}

TEST(HistoryOfAFullStore, StaysWhileStrokesAreRefused) {
  const TemporaryFolder folder;
  const auto store = open_store({folder.path(), 4 * kMiB});
  std::uint64_t erased = 0;
  for (;; erased += 500) {
    const Channel channel = "drawing_" + std::to_string(erased);
    const WriteResult result = write(*store, make_noise(channel, kA, 1, 500, 500)).result;
    if (result == WriteResult::full) break;
    ASSERT_EQ(result, WriteResult::ok);
    auto all = std::make_shared<Stroke>(*removal(1, {{1, 500}}));
    all->channel = channel;
    ASSERT_EQ(write(*store, append_of({all})).result, WriteResult::ok) << erased;
    Compact compact{9, channel, Cursor(Cursor::Map{{kA, 500}, {kB, 1}})};
    compact.removed_at = 100;
    ASSERT_TRUE(store->compact(compact).done) << erased;
    ASSERT_LT(erased, 15'000U) << "more than the store can hold";
  }
  EXPECT_GE(erased, 4000U);
  for (std::uint64_t first = 0; first < erased; first += 500) {
    Read read{1, "drawing_" + std::to_string(first), {}, kMiB, 1000, kA};
    read.removed = Removed::alone;
    EXPECT_EQ(store->read(read).strokes.size(), 500U) << first;
  }
}

TEST_F(HistoryOnDisk, ADamagedRunIsLeftOutAndDeleted) {
  ASSERT_EQ(write(*store_, make_noise(kDrawing, kA, 10, 10, kOwnRunBytes)).result, WriteResult::ok);
  ASSERT_EQ(write(*store_, append_of({removal(2, {{10, 10}})})).result, WriteResult::ok);
  ASSERT_TRUE(compact(*store_, 10, 2, 100).done);
  damage_record(folder_.file(), "removed", kDrawing, kA, 4);
  EXPECT_THAT(removed(), ElementsAre("10"));
  EXPECT_THAT(texts(read_removed(*store_, Removed::in_place)), ElementsAre("1", "2", "3-5", "6", "7", "8", "9", "10"));
  std::uint64_t damaged = 0;
  std::string from;
  do {
    const auto part = store_->check_part(from);
    ASSERT_TRUE(part);
    EXPECT_THAT(part->missing, IsEmpty()) << "no node is asked for it";
    damaged += part->damaged;
    from = part->next;
  } while (!from.empty());
  EXPECT_EQ(damaged, 1U);
  EXPECT_EQ(store_->usage().history_strokes, 3U);
}

TEST_F(HistoryOnDisk, TheScrubAsksForARepairOfTheRecordOfPermanentRemovals) {
  ASSERT_EQ(write(*store_, append_of({removal(2, {{4, 4}}, true)})).result, WriteResult::ok);
  ASSERT_GT(flip(folder_.file(), "~expunged"), 0);
  EXPECT_THROW(store_->check_part("5"), StoreError);  // the part with the history
  EXPECT_TRUE(is_marked_damaged(folder_.path()));
  EXPECT_THROW(read_removed(*store_, Removed::alone), StoreError);
}

TEST_F(HistoryOnDisk, ItReturnsInAStoreWithThePlaceholderForTooManyPermanentRemovals) {
  ASSERT_EQ(write(*store_, append_of({removal(2, {{4, 4}}, true)})).result, WriteResult::ok);
  ASSERT_TRUE(compact(*store_, 9, 2, 100).done);
  ASSERT_EQ(write(*store_, append_of({removal(3, {{8, 8}}, true)})).result, WriteResult::ok);
  store_.reset();
  const std::string key(Key::of_heads(kDrawing).bytes());
  const std::string listed = stored_records(folder_.file(), "removed").at(key);
  with_tables(folder_, [&key](MDB_txn* txn) {
    MDB_dbi table = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "removed", 0, &table), 0);
    put(txn, table, key, encode_forgotten(key, RangeSet({{"*", {{1, 1}}}})));
  });
  reopen();
  EXPECT_THAT(texts(read_removed(*store_, Removed::in_place)),
              ElementsAre("1", "2", "3", "4-4", "5", "6", "7", "8-8", "9"));
  EXPECT_EQ(stored_records(folder_.file(), "removed").at(key), listed);
}

TEST_F(HistoryOnDisk, ARepairRebuildsTheRecordOfPermanentRemovals) {
  ASSERT_EQ(write(*store_, append_of({removal(2, {{4, 4}, {8, 8}}, true)})).result, WriteResult::ok);
  store_.reset();
  with_tables(folder_, [](MDB_txn* txn) {
    MDB_dbi table = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "removed", 0, &table), 0);
    put(txn, table, Key::of_heads(kDrawing).bytes(), "not what was written");
  });
  EXPECT_THROW(read_removed(*open_lmdb(folder_), Removed::none), StoreError);
  const OpenedStore opened =
      open_repaired_store({folder_.path(), 64 * kMiB}, [](const RewriteProgress&) { return true; });
  EXPECT_TRUE(opened.is_repaired);
  EXPECT_THAT(texts(read_removed(*opened.store, Removed::in_place)),
              ElementsAre("1", "2", "3", "4-4", "5", "6", "7", "8-8", "9"));
}

TEST_F(HistoryOnDisk, ARewriteKeepsTheHistoryWithoutWhatWasRemovedForGood) {
  ASSERT_EQ(write(*store_, append_of({removal(2, {{1, 9}}, true)})).result, WriteResult::ok);
  ASSERT_TRUE(compact(*store_, 9, 2, 200).done);
  ASSERT_TRUE(forget(*store_, 0).done);
  EXPECT_NE(store_->usage().deleted_since_us, 0U) << "the bytes must leave the disk";
  ASSERT_TRUE(holds_text_only_compressed(file_bytes(folder_.file()), kSecret)) << "in free pages";
  store_.reset();
  const auto store = open_store({folder_.path(), 64 * kMiB});
  EXPECT_EQ(store->rewrite([](const RewriteProgress&) { return true; }), "");
  EXPECT_FALSE(holds_text(file_bytes(folder_.file()), kSecret));
  EXPECT_THAT(texts(read_removed(*store, Removed::alone, kB)), ElementsAre("1", "2")) << "the removals";
}

}  // namespace
}  // namespace inkmesh::store::history_test
