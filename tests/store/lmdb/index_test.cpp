// The store's index: its contract (inkmesh/index.h) with every store, and how a store on a disk gets one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "model/deleted_channels.h"
#include "model/freeze_stroke.h"
#include "model/gaps.h"
#include "model/removal_notice.h"
#include "model/revocation_stroke.h"
#include "model/state_hash.h"
#include "store/common/record.h"
#include "store/disk.h"
#include "store/each_store.h"
#include "store/lmdb/index_records.h"
#include "store/lmdb/lmdb_env.h"
#include "store/stroke_data.h"

namespace inkmesh::store::index_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

template <typename Kind>
using IndexContract = EachStore<Kind>;
TYPED_TEST_SUITE(IndexContract, Kinds, KindNames);

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

Channel drawing(unsigned number) {
  return "drawing_" + std::to_string(number);
}

void must_write(DiskStore& store, const Append& append) {
  ASSERT_EQ(write(store, append).result, WriteResult::ok);
}

/// A first stroke of the origin in each of the drawings from `first` to before `end`.
void draw(DiskStore& store, const Origin& origin, unsigned first, unsigned end) {
  Strokes strokes;
  for (unsigned number = first; number < end; ++number)
    strokes.push_back(make_stroke(drawing(number), origin, 1));
  must_write(store, append_of(std::move(strokes)));
}

StrokePtr deletion(Seq seq, const Channel& channel) {
  return make_stroke(kDeletionsChannel, kA, seq, core::DeletedChannels::deletion_of(channel));
}

const Revocation kEndsFirst{{9}, Revocation::kAllTokens, 1000};
const Revocation kEndsLast{{9}, 500, 2000};

StrokePtr revocation(Seq seq, const Revocation& revoked) {
  return make_stroke(kDeletionsChannel, kA, seq, core::revocation_data(revoked));
}

std::vector<Revocation> revocations(DiskStore& store, std::size_t limit = 10, std::optional<Revocation> after = {}) {
  return std::get<RevocationsListed>(store.ask(ListRevocations{limit, after})).revocations;
}

StoredChannel look_up(DiskStore& store, const Channel& channel) {
  return std::get<LookedUp>(store.ask(LookUp{{channel}})).channels.at(0);
}

std::vector<std::pair<std::uint64_t, Channel>> due(DiskStore& store, std::uint64_t until_ms,
                                                   const DueChannel& after = {}) {
  std::vector<std::pair<std::uint64_t, Channel>> found;
  const auto listed = std::get<DueListed>(store.ask(ListDue{after, until_ms, 100}));
  found.reserve(listed.channels.size());
  for (const DueChannel& channel : listed.channels)
    found.emplace_back(channel.due_ms, channel.name);
  return found;
}

bool put_to_rest(DiskStore& store, const Channel& channel, const Upkeep& upkeep) {
  const std::uint64_t state_hash = core::state_hash_of(look_up(store, channel).heads);
  return std::get<PutToRestDone>(store.ask(PutToRest{{{channel, state_hash, upkeep}}})).done;
}

/// The store's sums for ws1 and ws2 are those of all its heads, in ranges of each depth.
void expect_right_sums(DiskStore& store, const NodeList& list, std::uint64_t other_list_hash = 0) {
  const core::ClusterMap cluster(list, "ws1");
  SumRanges query{std::make_shared<NodeList>(list), cluster.list_hash(), other_list_hash, "ws1", "ws2", {}};
  for (unsigned depth = 0; depth <= HashPrefix::kDepthMax; ++depth) {
    for (unsigned number = 0; number < 8; ++number)
      query.ranges.push_back({depth, channel_hash(drawing(number))});
  }
  RangesSummed summed;
  while (!summed.is_ready)
    summed = std::get<RangesSummed>(store.ask(query));
  std::map<Channel, std::vector<StoredHead>> channels;
  for (const StoredHead& head : store.heads()) {
    if (cluster.is_shared(cluster.find("ws2").value_or(0), channel_hash(head.channel)))
      channels[head.channel].push_back(head);
  }
  std::multimap<std::uint64_t, std::uint64_t> states;  // by the hash of the channel
  for (const auto& [channel, heads] : channels) {
    const std::uint64_t hash = channel_hash(channel);
    states.emplace(hash, core::state_of(hash, core::state_hash_of(heads)));
  }
  for (std::size_t next = 0; next < query.ranges.size(); ++next) {
    const HashRange range = query.ranges[next].range();
    RangeSum expected;
    const auto end = states.upper_bound(range.last);
    for (auto state = states.lower_bound(range.first); state != end; ++state) {
      expected.hash ^= state->second;
      ++expected.channels;
    }
    ASSERT_EQ(summed.sums.at(next).channels, expected.channels) << "depth " << query.ranges[next].depth;
    ASSERT_EQ(summed.sums.at(next).hash, expected.hash) << "depth " << query.ranges[next].depth;
  }
}

const NodeList kThree{{"ws1", "ws2", "ws3"}, 2, 2};
const NodeList kInZones{{"ws4", "ws1", "ws2", "ws3"},
                        2,
                        2,
                        1,
                        {{"ws1", {"a", "x"}}, {"ws2", {"b", "y"}}, {"ws3", {"a", "x"}}, {"ws4", {"c", "y"}}}};

TYPED_TEST(IndexContract, TheHighestFreezeCountsForAllChannelsOfADrawingWithoutStrokes) {
  DiskStore& store = this->store();
  Seq seq = 0;
  for (const TimeUs time_us : {1000U, 3001U, 2000U}) {
    const Stroke freeze = core::freeze_stroke(drawing(1), time_us % 2 == 1, 0, time_us);
    must_write(store,
               append_of({with_op(make_stroke(kDeletionsChannel, kA, ++seq, freeze.data), freeze.client, freeze.op)}));
  }
  const auto found =
      std::get<LookedUp>(store.ask(LookUp{{drawing(1), document_channel(drawing(1)), drawing(2)}})).channels;
  EXPECT_EQ(found.at(0).freeze_op, 3001U);
  EXPECT_EQ(found.at(1).freeze_op, 3001U);
  EXPECT_EQ(found.at(2).freeze_op, 0U);
  EXPECT_FALSE(found.at(0).deletion);
  const auto filter = std::get<DrawingsFiltered>(store.ask(FilterDrawings{64})).filter;
  ASSERT_TRUE(filter);
  EXPECT_FALSE(filter->lacks(channel_hash(drawing(1))));
}

TYPED_TEST(IndexContract, SumsFollowWritesErasuresListsAndRestarts) {
  draw(this->store(), kA, 0, 300);
  expect_right_sums(this->store(), kThree);
  draw(this->store(), kB, 200, 400);
  for (unsigned number = 0; number < 4; ++number)
    ASSERT_TRUE(this->store().erase(drawing(number)).done);
  expect_right_sums(this->store(), kThree);
  expect_right_sums(this->store(), kInZones, core::ClusterMap(kThree, "ws1").list_hash());
  draw(this->restarted(), kB, 0, 100);
  expect_right_sums(this->restarted(), kInZones);
  draw(this->store(), kA, 400, 450);
  expect_right_sums(this->restarted(), kThree);
  EXPECT_EQ(this->store().at_start().channels, 450U);
}

TYPED_TEST(IndexContract, PagesListEachChannelOnceAndADrawingWithItsFiles) {
  draw(this->store(), kA, 0, 50);
  DiskStore& store = this->restarted();
  draw(store, kB, 40, 60);
  must_write(store, make_append(document_channel(drawing(7)), kA, 1, 1));
  std::vector<std::pair<std::uint64_t, Channel>> all;
  for (std::vector<HashRange> rest(1); !rest.empty();) {
    const auto page = std::get<ChannelsListed>(store.ask(ListChannels{rest, 1}));
    for (const ListedChannel& channel : page.channels) {
      all.emplace_back(channel_hash(channel.name), channel.name);
      EXPECT_TRUE(page.rest.empty() || page.rest.front().first > all.back().first);
    }
    rest = page.rest;
  }
  EXPECT_EQ(all.size(), 61U);
  EXPECT_TRUE(std::is_sorted(all.begin(), all.end()));
}

TYPED_TEST(IndexContract, AChannelIsChangedUntilItIsPutToRestAndThenDueByItsPlans) {
  draw(this->store(), kA, 0, 2);
  EXPECT_THAT(due(this->store(), 0), ElementsAre(std::pair(0UL, drawing(0)), std::pair(0UL, drawing(1))));
  const Upkeep plans{true, 9000, 5000, 4};
  ASSERT_TRUE(put_to_rest(this->store(), drawing(0), plans));
  this->store().ask(PutToRest{{{drawing(1), 123, plans}}});
  DiskStore& store = this->restarted();
  EXPECT_TRUE(look_up(store, drawing(0)).upkeep == plans);
  EXPECT_FALSE(look_up(store, drawing(0)).is_changed);
  EXPECT_TRUE(look_up(store, drawing(1)).is_changed) << "it has other strokes";
  EXPECT_THAT(due(store, 4999), ElementsAre(std::pair(0UL, drawing(1))));
  EXPECT_THAT(due(store, 5000, {0, drawing(1)}), ElementsAre(std::pair(5000UL, drawing(0))));
  draw(store, kB, 0, 1);
  EXPECT_TRUE(look_up(store, drawing(0)).is_changed);
  EXPECT_TRUE(look_up(store, drawing(0)).upkeep == plans);
}

TYPED_TEST(IndexContract, AHashThatAPeerHasToldStays) {
  Append append = make_append("drawing", kA, 1, 1);
  append.items.front().running_hash = core::kUnknownHash;
  must_write(this->store(), append);
  const std::vector<StoredHead> learned{{"drawing", kA, 1, 77}};
  this->store().ask(PutToRest{{{"drawing", core::state_hash_of(learned), {}, learned}}});
  const StoredChannel stored = look_up(this->restarted(), "drawing");
  EXPECT_EQ(stored.heads.at(0).running_hash, 77U);
  EXPECT_FALSE(stored.is_changed);
}

TYPED_TEST(IndexContract, ADeletedDrawingStaysDeletedAndIsDueUntilItIsErased) {
  draw(this->store(), kA, 0, 2);
  must_write(this->store(), append_of({deletion(1, drawing(0)), deletion(2, drawing(0)), deletion(3, "unknown")}));
  EXPECT_TRUE(look_up(this->store(), document_channel(drawing(0))).deletion);
  EXPECT_FALSE(look_up(this->store(), drawing(1)).deletion);
  EXPECT_EQ(this->store().at_start().deletions, 2U);
  DiskStore& store = this->restarted();
  put_to_rest(store, drawing(0), {});
  EXPECT_THAT(due(store, kDeletedDueMs, {kDeletedDueMs}), ElementsAre(std::pair(kDeletedDueMs, drawing(0))));
  ASSERT_TRUE(store.erase(drawing(0)).done);
  EXPECT_THAT(due(store, kDeletedDueMs, {kDeletedDueMs}), IsEmpty());
  EXPECT_TRUE(look_up(store, drawing(0)).deletion);
  EXPECT_EQ(store.at_start().deletions, 2U);
  EXPECT_THAT(store.repair({1, {make_gap(kDeletionsChannel, kA, 3, 3)}}).lost_deletions,
              ElementsAre(core::DeletedChannels::deletion_of("unknown")));
}

TYPED_TEST(IndexContract, RevocationsAreListedByTheirEndAndReplaceLostStrokes) {
  must_write(this->store(),
             append_of({revocation(1, kEndsFirst), revocation(2, kEndsFirst), revocation(3, kEndsLast)}));
  EXPECT_THAT(revocations(this->store()), ElementsAre(kEndsLast, kEndsFirst));
  EXPECT_THAT(revocations(this->store(), 1), ElementsAre(kEndsLast));
  EXPECT_THAT(revocations(this->store(), 1, kEndsLast), ElementsAre(kEndsFirst));
  DiskStore& store = this->restarted();
  EXPECT_THAT(revocations(store, 1, kEndsLast), ElementsAre(kEndsFirst));
  EXPECT_THAT(revocations(store, 1, kEndsFirst), ElementsAre());
  EXPECT_THAT(revocations(store), ElementsAre(kEndsLast, kEndsFirst));
  EXPECT_EQ(store.at_start().deletions, 0U);
  EXPECT_TRUE(std::get<DrawingsFiltered>(store.ask(FilterDrawings{10})).filter);
  EXPECT_THAT(store.repair({1, {make_gap(kDeletionsChannel, kA, 3, 3)}}).lost_deletions,
              ElementsAre(core::revocation_data(kEndsLast)));
}

TYPED_TEST(IndexContract, ACopyThatIsGivenAwayLeavesARecordAndCanComeBack) {
  const Append strokes = make_append("long", kA, 1, 5000);
  must_write(this->store(), strokes);
  // The history of this one has a removed stroke.
  must_write(this->store(), append_of({make_stroke("edited", kA, 1),
                                       removing(make_stroke("edited", kA, 2), RangeSet({{kA, {{1, 1}}}}))}));
  Compact compact{1, "edited", Cursor(Cursor::Map{{kA, 2}})};
  compact.removed_at = 1;
  ASSERT_TRUE(this->store().compact(compact).done);
  const Cursor own(Cursor::Map{{kA, 5000}});
  const auto gone = std::get<GivenAway>(this->store().ask(GiveAway{{{"long", own}, {"edited", {}}}}));
  EXPECT_EQ(gone.channels, 1U);
  EXPECT_EQ(gone.strokes, 5000U);
  EXPECT_EQ(this->store().usage().channels, 1U);
  DiskStore& store = this->restarted();
  EXPECT_THAT(look_up(store, "long").heads, IsEmpty());
  EXPECT_EQ(look_up(store, "long").given, own);
  EXPECT_FALSE(look_up(store, "edited").given);
  EXPECT_FALSE(store.find_op("long", "client-of-ws1", 1));
  EXPECT_EQ(store.usage().deleted_since_us, 0U);
  EXPECT_THAT(write(store, strokes).duplicates, IsEmpty());
}

// ---- on a disk --------------------------------------------------------------------------------------------------------

/// Writes as a release that does not know the index.
void erase_behind_the_index(const TemporaryFolder& folder, const Channel& channel) {
  with_tables(folder, [&](MDB_txn* txn) {
    for (const char* name : {"strokes", "heads", "ops"}) {
      MDB_dbi table = 0;
      ASSERT_EQ(mdb_dbi_open(txn, name, 0, &table), 0);
      TableCursor cursor(txn, table);
      while (cursor.has_prefix(channel + '\0'))
        ASSERT_EQ(mdb_cursor_del(cursor.get(), 0), 0);
    }
  });
}

TEST(IndexOnDisk, IsMadeAnewOnlyAfterAnotherProgramHasWritten) {
  const TemporaryFolder folder;
  unsigned made = 0;
  const auto open = [&] { return open_lmdb_store({folder.path(), 64 * kMiB, "ws1", [&made](unsigned) { ++made; }}); };
  {
    const auto store = open();
    draw(*store, kA, 0, 100);
    must_write(*store, append_of({deletion(1, drawing(5)), revocation(2, kEndsLast)}));
    expect_right_sums(*store, kThree);
    ASSERT_EQ(store->put_meta({{kSearchedMark, "7"}, {kPlannedMark, "7 7"}}).result, WriteResult::ok);
  }
  EXPECT_EQ(open()->meta().size(), 2U);
  EXPECT_EQ(open()->usage().channels, 101U);
  EXPECT_EQ(made, 1U);
  erase_behind_the_index(folder, drawing(1));
  const auto store = open();
  EXPECT_EQ(made, 2U);
  EXPECT_THAT(store->meta(), ElementsAre(testing::Key(kDeletedEntry)))
      << "the core looks at all channels again, and the old index had the name";
  EXPECT_EQ(store->usage().channels, 100U);
  EXPECT_THAT(revocations(*store), ElementsAre(kEndsLast));
  EXPECT_THAT(due(*store, UINT64_MAX), ElementsAre(std::pair(kDeletedDueMs, drawing(5))));
  expect_right_sums(*store, kThree);
}

TEST(IndexOnDisk, ANewIndexRulesOutDuplicatesOnlyInDrawingsWithOneOrigin) {
  const TemporaryFolder folder;
  {
    const auto store = open_lmdb(folder);
    draw(*store, kA, 0, 3);
    draw(*store, kB, 0, 1);
    ASSERT_TRUE(put_to_rest(*store, drawing(0), {}));
  }
  EXPECT_FALSE(look_up(*open_lmdb(folder), drawing(0)).upkeep.has_duplicates);
  erase_behind_the_index(folder, drawing(2));
  const auto store = open_lmdb(folder);
  EXPECT_TRUE(look_up(*store, drawing(0)).upkeep.has_duplicates);
  EXPECT_FALSE(look_up(*store, drawing(1)).upkeep.has_duplicates);
}

TEST(IndexOnDisk, AnEntryOfRelease030DoesNotRuleOutDuplicates) {
  const std::string key = entry_key("drawing");
  for (const char flags : {char{1}, char{1 + 16}}) {
    const std::string value = with_checksum(key + "index", std::string{7, flags, 0, 0, 0, 0, 9});
    const IndexEntry entry = decode_entry({key, value});
    EXPECT_TRUE(entry.has_removals && entry.upkeep.has_duplicates);
    EXPECT_EQ(entry.number, 9U);
  }
}

TEST(IndexOnDisk, AStoreWithoutRoomForItGivesTheSameAnswers) {
  const TemporaryFolder folder;
  std::uint64_t used_bytes = 0;
  {
    const auto store = open_lmdb(folder);
    draw(*store, kA, 0, 5000);
    must_write(*store, append_of({deletion(1, drawing(5)), revocation(2, kEndsLast)}));
    used_bytes = store->usage().used_bytes;
  }
  erase_behind_the_index(folder, drawing(1));
  {
    const auto store = open_lmdb(folder, used_bytes);
    ASSERT_FALSE(store->usage().has_index);
    EXPECT_EQ(store->at_start().channels, 5000U);
    EXPECT_EQ(store->at_start().deletions, 1U);
    EXPECT_THAT(revocations(*store), ElementsAre(kEndsLast));
    EXPECT_EQ(look_up(*store, drawing(4999)).heads.size(), 1U);
    EXPECT_TRUE(look_up(*store, drawing(5)).deletion);
    EXPECT_FALSE(put_to_rest(*store, drawing(2), {}));
    ASSERT_TRUE(store->erase(drawing(5)).done);
    expect_right_sums(*store, kThree);
  }
  EXPECT_TRUE(open_lmdb(folder)->usage().has_index);
  EXPECT_EQ(open_lmdb(folder)->usage().channels, 4999U);
}

TEST(IndexOnDisk, OnlyADrawingOfWhichTheStoreHasNothingIsNew) {
  const TemporaryFolder folder;
  {
    const auto store = open_wal_store(folder);
    draw(*store, kA, 0, 2);
    store->ask(GiveAway{{{drawing(1), {}}}});
    must_write(*store, append_of({deletion(1, drawing(2))}));
  }
  const auto store = open_wal_store(folder);
  must_write(*store, append_of({deletion(2, drawing(3)), make_stroke(drawing(4), kA, 1)}));
  const auto filter = std::get<DrawingsFiltered>(store->ask(FilterDrawings{1000})).filter;
  ASSERT_TRUE(filter);
  for (unsigned number = 0; number < 6; ++number)
    EXPECT_EQ(filter->lacks(channel_hash(document_channel(drawing(number)))), number == 5) << number;
}

TEST(IndexOnDisk, AStoreWithTooManyDrawingsHasNoFilter) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  draw(*store, kA, 0, 9);
  EXPECT_FALSE(std::get<DrawingsFiltered>(store->ask(FilterDrawings{1})).filter);
  EXPECT_TRUE(std::get<DrawingsFiltered>(store->ask(FilterDrawings{2})).filter);
}

TEST(IndexOnDisk, AHalfErasedCopyIsStillLeavingWithANewIndex) {
  const TemporaryFolder folder;
  must_write(*open_lmdb(folder), make_noise("long", kA, 1, 3, kOwnRunBytes));
  const std::uint64_t state_hash = core::state_hash_of(open_lmdb(folder)->heads());
  const auto write_behind_the_index = [&](const char* name, const std::function<void(MDB_txn*, MDB_dbi)>& change) {
    with_tables(folder, [&](MDB_txn* txn) {
      MDB_dbi table = 0;
      ASSERT_EQ(mdb_dbi_open(txn, name, 0, &table), 0);
      change(txn, table);
    });
  };
  const std::string key = given_key(core::DeletedChannels::name_of("long"), "long");
  write_behind_the_index("given", [&](MDB_txn* txn, MDB_dbi table) {
    put(txn, table, key, encode_given(key, {{}, state_hash}));
  });
  EXPECT_FALSE(look_up(*open_lmdb(folder), "long").is_leaving) << "it is whole";
  write_behind_the_index("strokes",
                         [](MDB_txn* txn, MDB_dbi table) { erase(txn, table, Key::of_stroke("long", kA, 1).bytes()); });
  const auto store = open_lmdb(folder);
  EXPECT_TRUE(look_up(*store, "long").is_leaving);
  EXPECT_EQ(std::get<GivenAway>(store->ask(GiveAway{{{"long", {}}}})).channels, 1U);
  must_write(*store, make_noise("long", kA, 1, 3, kOwnRunBytes));
  EXPECT_FALSE(look_up(*store, "long").is_leaving);
}

TEST(IndexOnDisk, AHiddenHeadIsNoEmptyChannel) {
  const TemporaryFolder folder;
  draw(*open_lmdb(folder), kA, 0, 1);
  const std::string key = drawing(0) + '\0' + kA;
  ASSERT_GE(flip(folder.file(), key, 0), 1);
  EXPECT_THAT(refusal([&] { look_up(*open_lmdb(folder), drawing(0)); }), HasSubstr("the table heads is damaged"));
}

TEST(IndexOnDisk, TheDeletionOfACopyThatWasGivenAwayAsksForARewrite) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  draw(*store, kA, 0, 1);
  store->ask(GiveAway{{{drawing(0), {}}}});
  must_write(*store, append_of({deletion(1, "another")}));
  EXPECT_EQ(store->usage().deleted_since_us, 0U);
  must_write(*store, append_of({deletion(2, drawing(0))}));
  EXPECT_NE(store->usage().deleted_since_us, 0U);
}

TEST(IndexOnDisk, ANoticeForACopyThatWasGivenAwayAsksForARewrite) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  draw(*store, kA, 0, 2);
  store->ask(GiveAway{{{drawing(0), {}}}});
  const auto notice = [](Seq seq, const Channel& channel) {
    Stroke stroke = *deletion(seq, channel);
    stroke.data = core::notice_data({channel_hash("another"), channel_hash(channel)});
    return std::make_shared<const Stroke>(std::move(stroke));
  };
  must_write(*store, append_of({notice(1, drawing(1))}));
  EXPECT_EQ(store->usage().deleted_since_us, 0U);
  must_write(*store, append_of({notice(2, drawing(0))}));
  EXPECT_NE(store->usage().deleted_since_us, 0U);
  EXPECT_FALSE(look_up(*store, drawing(1)).deletion);
}

TEST(IndexOnDisk, TheSumsOfALargeStoreAreComputedInPartsWhileItIsWritten) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 256 * kMiB);
  draw(*store, kA, 0, 51'000);
  const SumRanges query{
      std::make_shared<NodeList>(kThree), core::ClusterMap(kThree, "ws1").list_hash(), 0, "ws1", {}, {}};
  ASSERT_FALSE(std::get<RangesSummed>(store->ask(query)).is_ready);
  draw(*store, kB, 50'000, 52'000);
  expect_right_sums(*store, kThree);
  expect_right_sums(*store, kInZones);
  draw(*store, kB, 0, 100);
  expect_right_sums(*store, kThree);
}

}  // namespace
}  // namespace inkmesh::store::index_test
