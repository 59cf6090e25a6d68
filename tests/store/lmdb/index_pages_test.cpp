// A store's change feed and its lists: their contract with every store, and what happens to them on a disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/room_escape.h"
#include "base/text.h"
#include "model/deleted_channels.h"
#include "model/feed.h"
#include "store/common/listings.h"
#include "store/disk.h"
#include "store/each_store.h"
#include "store/file_repair.h"
#include "store/lmdb/index_records.h"

namespace inkmesh::store::index_pages_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

template <typename Kind>
using FeedContract = EachStore<Kind>;
TYPED_TEST_SUITE(FeedContract, Kinds, KindNames);

const Origin kA = "ws1~00000000";
const std::string kFile(kFileNameBytes, 'a');

Channel document(const std::string& room) {
  return document_channel(escaped_room(room));
}

/// One more stroke in each channel.
void draw(DiskStore& store, const std::vector<Channel>& channels) {
  Strokes strokes;
  for (const Channel& channel : channels)
    strokes.push_back(make_stroke(channel, kA, store.head(channel, kA) + 1));
  ASSERT_EQ(write(store, append_of(std::move(strokes))).result, WriteResult::ok);
}

void delete_drawing(DiskStore& store, const Channel& channel) {
  const Seq seq = store.head(kDeletionsChannel, kA) + 1;
  const StrokePtr deletion = make_stroke(kDeletionsChannel, kA, seq, core::DeletedChannels::deletion_of(channel));
  ASSERT_EQ(write(store, append_of({deletion})).result, WriteResult::ok);
}

std::string deletion_of(const Channel& channel) {
  return "-" + core::id_text({channel});
}

struct Reader {
  /// The rest of the feed: channels, and deletion_of() for deletions.
  std::vector<std::string> follow(DiskStore& store) {
    // Otherwise a drawing could come twice, before and after a checkpoint.
    EXPECT_TRUE(store.await_tables(monotonic_ms()));
    std::vector<std::string> found;
    for (bool more = true; more;) {
      const ChangePage page = list_changes(store, wanted, monotonic_ms()).page.value();
      EXPECT_LE(page.entries.size(), wanted.limit);
      for (const DrawingEntry& entry : page.entries)
        found.push_back(entry.channel.empty() ? "-" + core::id_text(entry) : entry.channel);
      wanted.after = page.reached;
      more = page.more;
      was_reset = was_reset || page.is_reset;
    }
    return found;
  }

  ChangesWanted wanted{{}, {}, 2};
  bool was_reset = false;
};

std::vector<Channel> listed(DiskStore& store, NamesWanted wanted) {
  std::vector<Channel> found;
  do {
    const NamePage page = store.names(wanted).value();
    for (const DrawingEntry& entry : page.entries)
      found.push_back(entry.channel);
    wanted.after = page.reached;
  } while (!wanted.after.empty());
  return found;
}

TYPED_TEST(FeedContract, HasEachChangedDrawingOnceAlsoAfterARestart) {
  Reader reader;
  EXPECT_THAT(reader.follow(this->store()), IsEmpty());
  draw(this->store(), {"a", "b", file_channel("b", kFile), document("plan")});
  draw(this->store(), {"a"});
  EXPECT_THAT(reader.follow(this->store()), UnorderedElementsAre("a", "b", document("plan")));
  DiskStore& store = this->restarted();
  EXPECT_THAT(reader.follow(store), IsEmpty());
  draw(store, {"b"});
  EXPECT_THAT(reader.follow(store), ElementsAre("b"));
  EXPECT_FALSE(reader.was_reset);
}

TYPED_TEST(FeedContract, AnEntryHasTheVersionOfItsCursor) {
  draw(this->store(), {"a"});
  draw(this->store(), {"a"});
  const DrawingEntry entry = list_changes(this->store(), {}, monotonic_ms()).page.value().entries.at(0);
  EXPECT_EQ(entry.version, core::version_of(Cursor({{kA, 2}})));
  EXPECT_EQ(entry.ts, make_stroke("a", kA, 2)->ts);
}

TYPED_TEST(FeedContract, ADeletionTakesThePlaceOfItsDrawingAndPassesEveryFilter) {
  DiskStore& store = this->store();
  draw(store, {"a1", "b1", document("a/2"), document("b/2")});
  delete_drawing(store, "b1");
  delete_drawing(store, "b1");
  EXPECT_THAT(listed(store, {}), ElementsAre("a1"));
  EXPECT_THAT(Reader{}.follow(store), UnorderedElementsAre("a1", document("a/2"), document("b/2"), deletion_of("b1")));
  EXPECT_THAT((Reader{{{}, "a"}}.follow(store)), UnorderedElementsAre("a1", document("a/2"), deletion_of("b1")));
}

TYPED_TEST(FeedContract, ACopyThatIsDroppedIsNoChangeAndOneThatReturnsIs) {
  DiskStore& store = this->store();
  Reader reader;
  draw(store, {"a"});
  reader.follow(store);
  store.ask(GiveAway{{{"a", {}}}});
  EXPECT_THAT(reader.follow(store), IsEmpty());
  draw(store, {"a"});
  EXPECT_THAT(reader.follow(store), ElementsAre("a"));
}

TYPED_TEST(FeedContract, ListsHaveTheNamesWithThePrefixInOrder) {
  std::mt19937 random(7);
  std::set<Channel> all;
  while (all.size() < 150) {
    std::string name;
    for (auto bytes = random() % 3 + 1; bytes > 0; --bytes)
      name += "a-.0:"[random() % 5];
    const std::vector<Channel> kinds{name, file_channel(name, kFile), document(name), escaped_room(name)};
    all.insert(kinds.at(random() % kinds.size()));
  }
  // In a node's store, some are only in the tables, some only in the log, and some in both.
  std::vector<Channel> shuffled(all.begin(), all.end());
  std::shuffle(shuffled.begin(), shuffled.end(), random);
  draw(this->store(), {shuffled.begin(), shuffled.begin() + 100});
  draw(this->restarted(), {shuffled.begin() + 50, shuffled.end()});
  for (const std::string prefix : {"", "a", "a.", ":", "yjs:a", "b"}) {
    std::vector<Channel> drawings;
    std::vector<Channel> documents;
    for (const Channel& channel : all) {
      if (drawing_of(channel) == channel && starts_with(channel, prefix)) drawings.push_back(channel);
      if (is_document(channel) && starts_with(room_in(drawing_of(channel)).value(), prefix))
        documents.push_back(channel);
    }
    EXPECT_EQ(listed(this->store(), {false, prefix, {}, 3}), drawings) << prefix;
    EXPECT_EQ(listed(this->store(), {true, prefix, {}, 3}), documents) << prefix;
  }
}

TEST(FeedOnDisk, APageWithFewMatchesEndsEarly) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  std::vector<Channel> channels{"z"};
  for (std::size_t i = 0; i <= core::kRecordsPerPageMax; ++i)
    channels.push_back(document(std::to_string(i)));
  draw(*store, channels);
  const ChangePage changes = store->changes({{}, "z"}).value();
  EXPECT_TRUE(changes.entries.empty() && changes.more);
  EXPECT_THAT((Reader{{{}, "z"}}.follow(*store)), ElementsAre("z"));
  const NamePage names = store->names({}).value();
  EXPECT_TRUE(names.entries.empty() && !names.reached.empty());
  EXPECT_THAT(listed(*store, {}), ElementsAre("z"));
}

TEST(FeedOnDisk, StrokesThatOnlyTheLogHasGetNoNumbers) {
  const TemporaryFolder folder;
  const auto store = open_wal_store(folder);
  draw(*store, {"a"});
  EXPECT_EQ(store->changes({}).value().reached.number, 0U);
  EXPECT_THAT(Reader{}.follow(*store), ElementsAre("a"));
}

TEST(FeedOnDisk, ANewIndexListsEverythingAgainBehindTheOldNumbers) {
  const TemporaryFolder folder;
  Reader reader;
  {
    const auto store = open_lmdb(folder);
    for (int round = 0; round < 3; ++round)
      draw(*store, {"a", "b", "c", file_channel("a", kFile)});
    reader.follow(*store);
    draw(*store, {"a"});
    delete_drawing(*store, "c");
  }
  with_tables(folder, [](MDB_txn* txn) {
    MDB_dbi meta = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "meta", 0, &meta), 0);
    put(txn, meta, "written by", "another release");
  });
  EXPECT_THAT(reader.follow(*open_lmdb(folder)), UnorderedElementsAre("a", "b", deletion_of("c")));
  EXPECT_FALSE(reader.was_reset);
}

TEST(FeedOnDisk, AFileThatIsSetBackResetsReadersThatAreAhead) {
  const TemporaryFolder folder;
  Reader behind;
  Reader ahead;
  std::string backup;
  {
    const auto store = open_lmdb(folder);
    draw(*store, {"kept"});
    behind.follow(*store);
    backup = file_bytes(folder.file());
    draw(*store, {"lost"});
    ahead.follow(*store);
  }
  std::ofstream(folder.file(), std::ios::binary) << backup;
  const auto store = open_lmdb(folder);
  draw(*store, {"new1", "new2"});
  EXPECT_THAT(behind.follow(*store), ElementsAre("new1", "new2"));
  EXPECT_FALSE(behind.was_reset);
  EXPECT_THAT(ahead.follow(*store), ElementsAre("kept", "new1", "new2"));
  EXPECT_TRUE(ahead.was_reset);
}

TEST(FeedOnDisk, EachKnownLossResetsEveryReaderOnce) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  draw(*store, {"a", "b", "c"});
  Reader reader;
  reader.follow(*store);
  const std::string given_up(kGivenUpEntry);
  const std::string set_back(kSetBackEntry);
  for (const MetaEntry& loss :
       std::vector<MetaEntry>{{given_up + "ws3", "1"}, {given_up + "ws4", "1"}, {set_back, "a"}, {set_back, "b"}}) {
    ASSERT_EQ(store->put_meta({loss}).result, WriteResult::ok);
    EXPECT_THAT(reader.follow(*store), UnorderedElementsAre("a", "b", "c")) << loss.name;
    EXPECT_TRUE(std::exchange(reader.was_reset, false));
    ASSERT_EQ(store->put_meta({{"other", loss.name}}).result, WriteResult::ok);
    draw(*store, {"b"});
    EXPECT_THAT(reader.follow(*store), ElementsAre("b"));
    EXPECT_FALSE(reader.was_reset);
  }
}

TEST(FeedOnDisk, DamagedNumbersResetAllReaders) {
  const TemporaryFolder folder;
  Reader reader;
  {
    const auto store = open_lmdb(folder);
    draw(*store, {"a"});
    reader.follow(*store);
  }
  ASSERT_GT(flip(folder.file(), reader.wanted.after.process), 0);
  const OpenedStore opened =
      open_repaired_store({folder.path(), 64 * kMiB}, [](const RewriteProgress&) { return true; });
  EXPECT_THAT(reader.follow(*opened.store), ElementsAre("a"));
  EXPECT_TRUE(reader.was_reset);
}

TEST(FeedNumbers, KeepTheEndsOfTheLastProcesses) {
  core::FeedNumbers numbers;
  for (std::uint64_t process = 0; process <= core::FeedNumbers::kProcessesMax; ++process)
    EXPECT_EQ(numbers.next(epoch_from_bits(process)), process + 1);
  EXPECT_FALSE(numbers.has_passed({epoch_from_bits(0), 1}));
  EXPECT_TRUE(numbers.has_passed({epoch_from_bits(1), 2}));
  EXPECT_FALSE(numbers.has_passed({epoch_from_bits(1), 3}));
}

}  // namespace
}  // namespace inkmesh::store::index_pages_test
