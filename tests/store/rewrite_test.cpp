// The two ways in which data.mdb gets replaced. A rewrite removes deleted bytes, and a repair drops damaged records. All other records stay,
// whatever interrupts them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <string>
#include <thread>

#include "disk.h"
#include "faults.h"
#include "store/file_repair.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/map_access.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"
#include "support/patience.h"

namespace inkmesh::store::rewrite_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";
const Channel kKept = "drawing_kept";
const Channel kDeleted = "drawing_deleted";
const std::string kSecret = "a-secret-of-ink";
constexpr TimeUs kNow = 1'700'000'000'000'000;

using Records = std::map<std::string, std::string>;

/// All records by table, without the index and the entries of the table meta that a start may change.
std::map<std::string, Records> records_of(const TemporaryFolder& folder) {
  std::map<std::string, Records> tables;
  with_tables(folder, [&](MDB_txn* txn) {
    const auto read = [&](const char* name, Records& records) {
      MDB_dbi table = 0;
      ASSERT_EQ(mdb_dbi_open(txn, name, 0, &table), 0);
      TableCursor cursor(txn, table);
      for (auto record = cursor.find(MDB_FIRST); record; record = cursor.find(MDB_NEXT))
        records.emplace(record->key, record->value);
    };
    Records names;
    read(nullptr, names);
    names.erase("index");
    for (const auto& [name, ignored] : names)
      read(name.c_str(), tables[name]);
  });
  for (const char* changed :
       {"checksums", "feed", "index", "inode", "note:deleted", "note:journal", "packed removed", "packed strokes"})
    tables["meta"].erase(changed);
  return tables;
}

/// Deletes a channel's records in all tables, in a transaction that marks the store.
void delete_channel(const TemporaryFolder& folder, const Channel& channel) {
  with_tables(folder, [&](MDB_txn* txn) {
    for (const char* name : {"strokes", "heads", "ops"}) {
      MDB_dbi table = 0;
      ASSERT_EQ(mdb_dbi_open(txn, name, 0, &table), 0);
      TableCursor cursor(txn, table);
      while (cursor.has_prefix(channel + '\0'))
        ASSERT_EQ(mdb_cursor_del(cursor.get(), 0), 0);
    }
    MDB_dbi meta = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "meta", 0, &meta), 0);
    mark_deleted(txn, meta, kNow);
  });
}

/// The files in the folder that have the text.
std::vector<std::string> files_with(const TemporaryFolder& folder, const std::string& text) {
  std::vector<std::string> found;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder.path())) {
    if (!entry.is_regular_file()) continue;
    if (holds_text(file_bytes(entry.path()), text)) found.push_back(entry.path().filename());
  }
  std::sort(found.begin(), found.end());
  return found;
}

std::string data_of(const std::string& text, Seq seq) {
  // One in fifty is so long that it gets pages of its own.
  return text + std::to_string(seq) + pen_data(seq % 50 == 0 ? 18'000 : 400, seq);
}

bool go_on(const RewriteProgress&) {
  return true;
}

struct Rewritten {
  std::unique_ptr<WalStore> store;
  bool is_rewritten = false;
  std::string rewrite_failure;
};

/// As a node does after its start.
Rewritten open_rewritten(const TemporaryFolder& folder) {
  Rewritten opened;
  opened.store = open_repaired_store({folder.path(), 64 * kMiB}, go_on).store;
  if (opened.store->usage().deleted_since_us == 0) return opened;
  opened.rewrite_failure = opened.store->rewrite(go_on);
  opened.is_rewritten = opened.rewrite_failure.empty();
  return opened;
}

/// As a node does after its last process has found damage.
OpenedStore open_repaired(const TemporaryFolder& folder, const ContinueRewrite& continues = go_on) {
  mark_damaged(folder.path().c_str());
  return open_repaired_store({folder.path(), 64 * kMiB}, continues);
}

class Rewrite : public testing::Test {
 protected:
  /// A store with a channel that stays and one that is deleted. Bytes of the second are in data.mdb and the WAL.
  void SetUp() override {
    fill(folder_);
  }

  static void fill(const TemporaryFolder& folder) {
    {
      const auto store = open_store({folder.path(), 64 * kMiB});
      for (Seq first = 1; first <= 1'000; first += 20) {
        Append kept;
        Append deleted;
        for (Seq seq = first; seq < first + 20; ++seq) {
          kept.items.push_back({make_stroke(kKept, kA, seq, data_of("kept", seq)), seq});
          deleted.items.push_back({make_stroke(kDeleted, kB, seq, data_of(kSecret, seq)), seq});
        }
        ASSERT_EQ(store->append({&kept, &deleted}).result, WriteResult::ok);
      }
      ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
    }
    delete_channel(folder, kDeleted);
  }

  std::uint64_t inode() const {
    struct stat file {};
    EXPECT_EQ(stat(folder_.file().c_str(), &file), 0);
    return file.st_ino;
  }

  /// The rewrite is given up for this reason, and the store is as before and still due.
  void expect_given_up(const testing::Matcher<const std::string&>& reason) {
    const auto before = records_of(folder_);
    const std::uint64_t file = inode();
    {
      const Rewritten opened = open_rewritten(folder_);
      EXPECT_FALSE(opened.is_rewritten);
      EXPECT_THAT(opened.rewrite_failure, reason);
      EXPECT_EQ(opened.store->usage().deleted_since_us, kNow);
    }
    EXPECT_EQ(inode(), file);
    EXPECT_EQ(records_of(folder_), before);
    EXPECT_FALSE(std::filesystem::exists(folder_.path() + "/data.new"));
  }

  TemporaryFolder folder_;
  FaultsEnd at_the_end_;
};

TEST_F(Rewrite, DeletedBytesLeaveAllFiles) {
  ASSERT_TRUE(holds_text_only_compressed(file_bytes(folder_.file()), kSecret + "500")) << "in a free page";
  ASSERT_THAT(files_with(folder_, kSecret), testing::Contains("data.mdb"));
  ASSERT_THAT(files_with(folder_, kSecret), testing::Contains(testing::StartsWith("journal.")));
  const Rewritten opened = open_rewritten(folder_);
  EXPECT_TRUE(opened.is_rewritten) << opened.rewrite_failure;
  EXPECT_THAT(files_with(folder_, kSecret), IsEmpty());
  EXPECT_THAT(files_with(folder_, kDeleted), IsEmpty());
  EXPECT_THAT(files_with(folder_, "kept500"), testing::ElementsAre("data.mdb"));
}

TEST_F(Rewrite, AllOtherRecordsStay) {
  const auto before = records_of(folder_);
  ASSERT_TRUE(open_rewritten(folder_).is_rewritten);
  EXPECT_EQ(records_of(folder_), before);
}

TEST_F(Rewrite, ARepairKeepsAllRecordsAlsoThoseOfALaterRelease) {
  with_tables(folder_, [](MDB_txn* txn) {
    MDB_dbi table = 0;
    MDB_val key = to_val("name");
    MDB_val value = to_val("text");
    ASSERT_EQ(mdb_dbi_open(txn, "a table of a later release", MDB_CREATE, &table), 0);
    ASSERT_EQ(mdb_put(txn, table, &key, &value, 0), 0);
  });
  auto before = records_of(folder_);
  before["meta"]["note:whole"] = "lost_records";
  ASSERT_EQ(before.size(), 7U);
  ASSERT_THAT(before.at("given"), IsEmpty());
  ASSERT_TRUE(open_repaired(folder_).is_repaired);
  EXPECT_EQ(records_of(folder_), before);
  EXPECT_EQ(open_lmdb(folder_)->usage().strokes, 1'000U);
}

TEST_F(Rewrite, TheFileShrinks) {
  open_lmdb(folder_);  // makes the index anew, for which the file may grow
  const auto before = std::filesystem::file_size(folder_.file());
  const Rewritten opened = open_rewritten(folder_);
  EXPECT_LT(opened.store->usage().used_bytes, before * 6 / 10);
  // The file grows in steps of a MiB, and has room for two more.
  EXPECT_LE(opened.store->usage().file_bytes, before * 6 / 10 / kMiB * kMiB + 3 * kMiB);
  EXPECT_LE(opened.store->usage().file_bytes, before);
}

TEST_F(Rewrite, ItHappensOnceForEachDeletion) {
  const std::uint64_t first = inode();
  {
    const Rewritten opened = open_rewritten(folder_);
    EXPECT_TRUE(opened.is_rewritten);
    EXPECT_EQ(opened.store->usage().deleted_since_us, 0U);
  }
  const std::uint64_t second = inode();
  EXPECT_NE(second, first);
  {
    const Rewritten opened = open_rewritten(folder_);
    EXPECT_FALSE(opened.is_rewritten);
    EXPECT_THAT(opened.rewrite_failure, IsEmpty());
  }
  EXPECT_EQ(inode(), second);
  delete_channel(folder_, kKept);
  EXPECT_TRUE(open_rewritten(folder_).is_rewritten);
  EXPECT_THAT(files_with(folder_, kKept), IsEmpty());
}

TEST_F(Rewrite, AStartDoesNotWaitForIt) {
  const std::uint64_t file = inode();
  const OpenedStore opened = open_repaired_store({folder_.path(), 64 * kMiB}, go_on);
  EXPECT_EQ(inode(), file);
  EXPECT_EQ(opened.store->usage().deleted_since_us, kNow);
}

TEST_F(Rewrite, TheMarkKeepsTheFirstTime) {
  with_tables(folder_, [](MDB_txn* txn) {
    MDB_dbi meta = 0;
    ASSERT_EQ(mdb_dbi_open(txn, "meta", 0, &meta), 0);
    mark_deleted(txn, meta, kNow + 5);
    EXPECT_EQ(deleted_since(txn, meta), kNow);
  });
  const auto store = open_store({folder_.path(), 64 * kMiB});
  EXPECT_EQ(store->usage().deleted_since_us, kNow);
  EXPECT_EQ(store->meta(), (std::map<std::string, std::string>{{kCompleteMark, "7"}})) << "the core does not see it";
}

TEST_F(Rewrite, TheNewFileIsNoCopyAndACopyOfItIsDetected) {
  EXPECT_EQ(open_rewritten(folder_).store->meta()[kCompleteMark], "7");
  EXPECT_EQ(open_rewritten(folder_).store->meta()[kCompleteMark], "7");
  const TemporaryFolder backup;
  std::filesystem::copy_file(folder_.file(), backup.file());
  EXPECT_EQ(open_rewritten(backup).store->meta()[kCompleteMark], "copied");
}

TEST_F(Rewrite, ARestoredCopyIsDetectedBeforeItsRewrite) {
  const TemporaryFolder backup;
  std::filesystem::copy_file(folder_.file(), backup.file());
  const Rewritten opened = open_rewritten(backup);
  EXPECT_TRUE(opened.is_rewritten);
  EXPECT_EQ(opened.store->meta()[kCompleteMark], "copied");
}

/// Appends strokes to the WAL and dies before their checkpoint.
void append_and_die(const TemporaryFolder& folder, Seq first, Seq last) {
  const pid_t child = fork();
  if (child == 0) {
    const auto store = open_store({folder.path(), 64 * kMiB});
    _exit(write(*store, make_append(kKept, kA, first, last, "[1]")).result == WriteResult::ok ? 0 : 1);
  }
  int status = 0;
  waitpid(child, &status, 0);
  ASSERT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

TEST_F(Rewrite, StrokesInTheWalStay) {
  append_and_die(folder_, 1'001, 1'020);
  {
    const Rewritten opened = open_rewritten(folder_);
    EXPECT_TRUE(opened.is_rewritten);
    EXPECT_FALSE(opened.store->wal_damaged());
    EXPECT_EQ(opened.store->read(read_of(kKept)).strokes.size(), 1'020U);
  }
  append_and_die(folder_, 1'021, 1'021);
  const Rewritten opened = open_rewritten(folder_);
  EXPECT_FALSE(opened.store->wal_damaged()) << "the zeros in the WAL are no missing entries";
  EXPECT_EQ(opened.store->read(read_of(kKept)).strokes.size(), 1'021U);
}

/// A process that is killed while it starts a repair leaves a child, which holds the lock for another moment.
Rewritten open_when_free(const TemporaryFolder& folder) {
  for (const auto end = RealClock::now() + kPatience; RealClock::now() < end;) {
    try {
      return open_rewritten(folder);
    } catch (const StoreError& error) {
      if (std::string(error.what()).find("is in use") == std::string::npos) throw;
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }
  return open_rewritten(folder);
}

TEST(RewriteKilled, NothingIsLostAndTheNextStartCompletesIt) {
  std::mt19937 random(from_environment("INKMESH_SEED", 1));
  std::chrono::microseconds whole{0};
  int unfinished = 0;
  constexpr int kills = 12;
  for (int i = 0; i <= kills; ++i) {
    const TemporaryFolder folder;
    {
      const auto store = open_store({folder.path(), 64 * kMiB});
      ASSERT_EQ(write(*store, make_noise(kKept, kA, 1, 2'000, 500)).result, WriteResult::ok);
      ASSERT_EQ(write(*store, make_pen_strokes(kDeleted, kA, 1, 2'000, kSecret)).result, WriteResult::ok);
    }
    delete_channel(folder, kDeleted);
    append_and_die(folder, 2'001, 2'010);
    ASSERT_TRUE(holds_text(file_bytes(folder.file()), kSecret));
    const auto begin = std::chrono::steady_clock::now();
    if (i == 0) {
      ASSERT_TRUE(open_rewritten(folder).is_rewritten);
      whole = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - begin);
      continue;
    }
    const pid_t child = fork();
    if (child == 0) {
      // One kill is early on any machine: right after the process that copies has started.
      if (i == 1)
        pthread_atfork(
            nullptr, [] { raise(SIGKILL); }, nullptr);
      if (i % 2 == 1) open_repaired(folder);
      open_rewritten(folder);
      _exit(0);
    }
    std::this_thread::sleep_for(whole * (random() % 1'000) / 1'000);
    kill(child, SIGKILL);
    int status = 0;
    waitpid(child, &status, 0);

    const Rewritten opened = open_when_free(folder);
    EXPECT_THAT(opened.rewrite_failure, IsEmpty());
    if (opened.is_rewritten) ++unfinished;
    EXPECT_FALSE(opened.store->wal_damaged());
    EXPECT_EQ(opened.store->usage().deleted_since_us, 0U);
    const ReadDone done = opened.store->read(read_of(kKept));
    EXPECT_EQ(done.strokes.size(), 2'010U);
    EXPECT_THAT(done.damaged, IsEmpty());
    EXPECT_THAT(files_with(folder, kSecret), IsEmpty());
    EXPECT_FALSE(std::filesystem::exists(folder.path() + "/data.new"));
  }
  EXPECT_GT(unfinished, 0) << "the kills come too late to test anything";
  RecordProperty("unfinished", unfinished);
}

TEST_F(Rewrite, AStopRequestPostponesARepair) {
  // The process that copies must not be done before it is asked to stop.
  static bool children_wait = false;
  pthread_atfork(nullptr, nullptr, [] {
    if (children_wait) std::this_thread::sleep_for(kPatience);
  });
  children_wait = true;
  EXPECT_THAT([this] { open_repaired(folder_, [](const RewriteProgress&) { return false; }); },
              testing::ThrowsMessage<StoreError>(HasSubstr("asked to stop")));
  children_wait = false;
  const OpenedStore opened = open_repaired_store({folder_.path(), 64 * kMiB}, go_on);
  EXPECT_TRUE(opened.is_repaired);
  EXPECT_EQ(opened.store->read(read_of(kKept)).strokes.size(), 1'000U);
}

// ---- failing disks --------------------------------------------------------------------------------------------------

TEST_F(Rewrite, AnExceededQuotaGivesItUp) {
  faults.fallocate_errno = EDQUOT;
  expect_given_up(AllOf(HasSubstr("quota exceeded"), HasSubstr("Free space")));
  faults.fallocate_errno = 0;
  EXPECT_TRUE(open_rewritten(folder_).is_rewritten);
}

TEST_F(Rewrite, ASmallDiskGivesItUp) {
  const pid_t child = fork();
  if (child == 0) {
    constexpr int cannot_mount = 2;
    const TemporaryFolder disk;
    if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        mount("tmpfs", disk.path().c_str(), "tmpfs", 0, "size=12m,nr_inodes=32") != 0) {
      _exit(cannot_mount);
    }
    std::filesystem::copy_file(folder_.file(), disk.file());
    open_store({disk.path(), 64 * kMiB});
    const std::uint64_t free_bytes = std::filesystem::space(disk.path()).available;
    std::ofstream(disk.path() + "/other") << std::string(free_bytes - kMiB / 4, 'x');
    const Rewritten opened = open_rewritten(disk);
    const auto names_space = [](const std::string& failure) { return failure.find("no space") != std::string::npos; };
    bool is_given_up = names_space(opened.rewrite_failure);
    // With one more free inode each time, every folder and file of the copy fails in turn.
    std::filesystem::remove(disk.path() + "/other");
    const auto filler = [&disk](int number) { return disk.path() + "/filler" + std::to_string(number); };
    int fillers = 0;
    while (std::ofstream(filler(fillers)))
      ++fillers;
    for (std::string failure; is_given_up && !(failure = opened.store->rewrite(go_on)).empty();)
      is_given_up = names_space(failure) && std::filesystem::remove(filler(--fillers));
    const bool is_whole = opened.store->read(read_of(kKept)).strokes.size() == 1'000;
    _exit(is_given_up && is_whole ? 0 : 1);
  }
  int status = 0;
  waitpid(child, &status, 0);
  ASSERT_TRUE(WIFEXITED(status));
  if (WEXITSTATUS(status) == 2) GTEST_SKIP() << "this user may not mount a small disk";
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

// ---- damaged files --------------------------------------------------------------------------------------------------

TEST_F(Rewrite, ADamagedStrokeStaysDamaged) {
  damage_record(folder_.file(), "strokes", kKept, kA, 500);
  const Rewritten opened = open_rewritten(folder_);
  EXPECT_TRUE(opened.is_rewritten) << opened.rewrite_failure;
  const ReadDone done = opened.store->read(read_of(kKept));
  EXPECT_EQ(done.strokes.size(), 499U);
  ASSERT_EQ(done.damaged.size(), 1U);
  EXPECT_EQ(done.damaged[0].seq, 500U);
  EXPECT_EQ(opened.store->meta()[kCompleteMark], "7");
}

TEST_F(Rewrite, OnlyTheStrokesOfADamagedPageAreMissing) {
  constexpr std::size_t page_bytes = 4'096;
  const std::string bytes = file_bytes(folder_.file());
  const int fd = open(folder_.file().c_str(), O_RDWR | O_CLOEXEC);
  const std::string garbage(page_bytes, '\xff');
  const std::string run = record_with(folder_.file(), "strokes", kKept, kA, 501).value;
  for (std::size_t at = bytes.find(run); at != std::string::npos; at = bytes.find(run, at + 1)) {
    const auto page = static_cast<off_t>(at / page_bytes * page_bytes);
    ASSERT_EQ(pwrite(fd, garbage.data(), garbage.size(), page), static_cast<ssize_t>(page_bytes));
  }
  close(fd);
  const OpenedStore opened = open_repaired(folder_);
  EXPECT_EQ(opened.store->meta()[kCompleteMark], "lost_records");
  const ReadDone done = opened.store->read(read_of(kKept));
  EXPECT_GT(done.strokes.size(), 450U);
  ASSERT_FALSE(done.damaged.empty());
  EXPECT_LT(done.damaged.size(), 40U);
  Cursor behind;
  behind.set(kA, done.damaged.back().seq);
  EXPECT_EQ(opened.store->read(read_of(kKept, behind)).strokes.size(), 1'000U - done.damaged.back().seq);
}

/// The strokes below it are on pages that nothing refers to any more. Pages of deleted strokes are like them.
TEST_F(Rewrite, ADamagedBranchPageLosesNoStrokeAndBringsNoneBack) {
  constexpr std::size_t page_bytes = 4'096;
  std::string bytes = file_bytes(folder_.file());
  int damaged = 0;
  for (std::size_t at = 2 * page_bytes; at < bytes.size(); at += page_bytes) {
    std::uint64_t number = 0;
    std::memcpy(&number, bytes.data() + at, sizeof number);
    if (number != at / page_bytes || bytes[at + 10] != 1) continue;
    bytes.replace(at, page_bytes, page_bytes, '\xff');
    ++damaged;
  }
  ASSERT_GT(damaged, 0);
  std::ofstream(folder_.file(), std::ios::binary) << bytes;
  const OpenedStore opened = open_repaired(folder_);
  const ReadDone done = opened.store->read(read_of(kKept));
  EXPECT_EQ(done.strokes.size(), 1'000U);
  EXPECT_THAT(done.damaged, IsEmpty());
  EXPECT_THAT(opened.store->read(read_of(kDeleted)).strokes, IsEmpty());
  EXPECT_TRUE(opened.store->find_op(kKept, "client-of-ws1", 500));
}

TEST_F(Rewrite, ARandomDamagedByteNeverChangesARecord) {
  const auto truth = records_of(folder_);
  const std::string whole = file_bytes(folder_.file());
  const unsigned seed = from_environment("INKMESH_SEED", 1);
  std::mt19937 random(seed);
  int given_up = 0;
  for (int trial = 0; trial < 30; ++trial) {
    std::string bytes = whole;
    std::size_t at = 0;
    do {
      at = random() % bytes.size();
    } while (bytes[at] == 0);  // most of them are in pages that are not used
    bytes[at] = static_cast<char>(bytes[at] ^ static_cast<char>(1U + random() % 255U));
    const TemporaryFolder folder;
    std::ofstream(folder.file(), std::ios::binary) << bytes;
    const pid_t child = fork();
    if (child == 0) {
      alarm(kPatience.count());
      if (std::freopen("/dev/null", "w", stderr) == nullptr) _exit(3);
      try {
        _exit(open_repaired(folder).is_repaired ? 0 : 1);
      } catch (const StoreError&) {
        _exit(2);  // the store cannot be opened, with or without a repair
      }
    }
    int status = 0;
    waitpid(child, &status, 0);
    ASSERT_FALSE(WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM) << "byte " << at << ", seed " << seed;
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
      ++given_up;
      continue;
    }
    // Damaged records may be missing. All others are as they were.
    for (const auto& [table, records] : records_of(folder)) {
      if (table == "meta" || table == "heads") continue;
      for (const auto& [key, value] : records) {
        const auto right = truth.at(table).find(key);
        ASSERT_TRUE(right != truth.at(table).end() && right->second == value)
            << "table " << table << ", byte " << at << ", seed " << seed;
      }
      ASSERT_GT(records.size() + 50, truth.at(table).size()) << "byte " << at << ", seed " << seed;
    }
  }
  EXPECT_LT(given_up, 5) << "seed " << seed;
}

}  // namespace
}  // namespace inkmesh::store::rewrite_test
