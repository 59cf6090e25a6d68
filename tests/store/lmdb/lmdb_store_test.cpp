// The LMDB store: restarts, refused folders, damaged files and failing disks.
#include <dlfcn.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <random>
#include <thread>

#include "base/network_file_system.h"
#include "store/disk.h"
#include "store/faults.h"
#include "store/lmdb/lmdb_env.h"
#include "store/stroke_data.h"

namespace {

std::atomic<std::size_t> cursor_steps{0};

}  // namespace

/// In place of LMDB's, to count the calls.
extern "C" int mdb_cursor_get(MDB_cursor* cursor, MDB_val* key, MDB_val* data, MDB_cursor_op op) {
  static const auto original = reinterpret_cast<decltype(&mdb_cursor_get)>(dlsym(RTLD_NEXT, "mdb_cursor_get"));
  ++cursor_steps;
  return original(cursor, key, data, op);
}

namespace inkmesh::store::lmdb_store_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

TEST(LmdbStore, ARestartKeepsEverything) {
  const TemporaryFolder folder;
  const Append append = make_append("drawing", kA, 1, 500, "[1,2]");
  {
    const auto store = open_lmdb(folder);
    ASSERT_EQ(write(*store, append).result, WriteResult::ok);
    ASSERT_EQ(store->put_meta({{"met ws2", "5k2m9x1q"}}).result, WriteResult::ok);
  }
  const auto store = open_lmdb(folder);
  EXPECT_EQ(store->meta(), (std::map<std::string, std::string>{{"met ws2", "5k2m9x1q"}}));
  const auto heads = store->heads();
  ASSERT_EQ(heads.size(), 1U);
  EXPECT_EQ(heads[0].seq, 500U);
  EXPECT_EQ(heads[0].running_hash, append.items.back().running_hash);
  const ReadDone done = store->read(read_of("drawing"));
  ASSERT_EQ(done.strokes.size(), 500U);
  for (std::size_t i = 0; i < 500; ++i)
    ASSERT_TRUE(same_content(*done.strokes[i], *append.items[i].stroke));
  EXPECT_TRUE(store->find_op("drawing", "client-of-ws1", 500));
  EXPECT_EQ(store->usage().channels, 1U);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 501, 501)).result, WriteResult::ok);
}

/// Writes strokes until the process is killed. Reports each seq after its append has returned.
[[noreturn]] void write_until_killed(const TemporaryFolder& folder, int out) {
  const auto store = open_lmdb(folder);
  for (Seq seq = 1;; ++seq) {
    if (write(*store, make_append("drawing", kA, seq, seq, "[1]")).result != WriteResult::ok) _exit(1);
    if (::write(out, &seq, sizeof seq) != sizeof seq) _exit(2);
  }
}

TEST(LmdbStore, AKilledProcessLosesNothingAcknowledged) {
  for (const Seq enough : {Seq{1}, Seq{20}, Seq{137}}) {
    const TemporaryFolder folder;
    int pipe_ends[2];
    ASSERT_EQ(pipe2(pipe_ends, O_CLOEXEC), 0);
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) write_until_killed(folder, pipe_ends[1]);
    close(pipe_ends[1]);
    Seq told = 0;
    while (told < enough && ::read(pipe_ends[0], &told, sizeof told) == sizeof told) {
    }
    kill(child, SIGKILL);
    int status = 0;
    waitpid(child, &status, 0);
    ASSERT_TRUE(WIFSIGNALED(status));
    while (::read(pipe_ends[0], &told, sizeof told) == sizeof told) {
    }
    close(pipe_ends[0]);

    ASSERT_GE(told, enough);
    const auto store = open_lmdb(folder);
    ASSERT_EQ(store->heads().size(), 1U);
    const Seq head = store->heads()[0].seq;
    EXPECT_GE(head, told);
    EXPECT_LE(head, told + 1) << "one more may be stored but not reported";
    const ReadDone done = store->read(read_of("drawing"));
    EXPECT_EQ(done.strokes.size(), head);
    EXPECT_THAT(done.damaged, IsEmpty());
    EXPECT_EQ(write(*store, make_append("drawing", kA, head + 1, head + 1)).result, WriteResult::ok);
  }
}

TEST(LmdbStore, ASecondOpenIsRefusedNamingTheProcess) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  EXPECT_THAT(refusal([&] { open_lmdb(folder); }),
              AllOf(HasSubstr(folder.path()), HasSubstr("in use by process " + std::to_string(getpid())),
                    HasSubstr("storage.path")));
  EXPECT_EQ(write(*store, make_append("drawing", kA, 1, 1)).result, WriteResult::ok);
}

TEST(LmdbStore, AClosedStoreUnlocksItsFolder) {
  const TemporaryFolder folder;
  for (int i = 0; i < 3; ++i)
    EXPECT_NE(open_lmdb(folder), nullptr);
}

TEST(LmdbStore, ASecondProcessIsRefused) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  const pid_t child = fork();
  if (child == 0) _exit(refusal([&] { open_lmdb(folder); }).find("in use by") == std::string::npos ? 1 : 0);
  int status = 0;
  waitpid(child, &status, 0);
  EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

TEST(LmdbStore, AMissingFolderIsCreatedAndAnImpossibleOneIsRefused) {
  const TemporaryFolder folder;
  EXPECT_NE(open_lmdb_store({folder.path() + "/a/b/ws1", kMiB}), nullptr);
  std::ofstream(folder.path() + "/file") << "x";
  EXPECT_THAT(refusal([&] {
                open_lmdb_store({folder.path() + "/file/ws1", kMiB});
              }),
              AllOf(HasSubstr("/file/ws1"), HasSubstr("cannot be made"), HasSubstr("storage.path")));
  EXPECT_THAT(refusal([&] { open_lmdb_store({folder.path() + "/c", 0}); }), HasSubstr("storage.map_size"));
}

TEST(LmdbStore, NetworkFileSystemsAreDistinguishedFromLocalOnes) {
  EXPECT_STREQ(network_file_system(0x6969), "NFS");
  EXPECT_STREQ(network_file_system(0xff534d42), "SMB");
  EXPECT_STREQ(network_file_system(0x65735546), "FUSE");
  for (const unsigned long local : {0xef53UL, 0x58465342UL, 0x9123683eUL, 0x01021994UL, 0x794c7630UL, 0x2fc12fc1UL}) {
    EXPECT_EQ(network_file_system(local), nullptr) << local;
  }
}

void put(MDB_txn* txn, const char* table, std::string key, std::string value) {
  MDB_dbi dbi = 0;
  ASSERT_EQ(mdb_dbi_open(txn, table, MDB_CREATE, &dbi), 0);
  MDB_val k{key.size(), key.data()};
  MDB_val v{value.size(), value.data()};
  ASSERT_EQ(mdb_put(txn, dbi, &k, &v, 0), 0);
}

std::string get(MDB_txn* txn, const char* table, std::string key) {
  MDB_dbi dbi = 0;
  MDB_val k{key.size(), key.data()};
  MDB_val v{};
  if (mdb_dbi_open(txn, table, 0, &dbi) != 0 || mdb_get(txn, dbi, &k, &v) != 0) return "nothing";
  return {static_cast<const char*>(v.mv_data), v.mv_size};
}

TEST(LmdbStore, ANewerFormatIsRefused) {
  const TemporaryFolder folder;
  open_lmdb(folder);
  with_tables(folder, [](MDB_txn* txn) { put(txn, "meta", "format", std::string("\x09\0\0\0", 4)); });
  EXPECT_THAT(refusal([&] { open_lmdb(folder); }),
              AllOf(HasSubstr("written in format 9 by a newer inkmesh"), HasSubstr("knows formats up to 5")));
  with_tables(folder, [](MDB_txn* txn) { put(txn, "meta", "format", std::string("\x01\0\0\0", 4)); });
  EXPECT_NE(open_lmdb(folder), nullptr) << "a refusal leaves the file unchanged and the folder unlocked";
  with_tables(folder, [](MDB_txn* txn) {
    EXPECT_EQ(get(txn, "meta", "format"), std::string("\x05\0\0\0", 4)) << "an older inkmesh must refuse it";
  });
}

TEST(LmdbStore, AStoreOfFormat3IsOpenedAndCompacted) {
  const TemporaryFolder folder;
  const OfFormat3 old;
  open_lmdb(folder);
  with_tables(folder, [&](MDB_txn* txn) {
    const std::string drawing("drawing\0", 8);
    put(txn, "meta", "format", std::string("\x03\0\0\0", 4));
    put(txn, "heads", drawing + kA, old.head);
    put(txn, "strokes", drawing + kA + std::string("\0\0\0\0\0\0\0\0\1", 9), old.record);
    put(txn, "ops", drawing + "ann" + std::string("\0\0\0\0\0\0\0\0\7", 9), old.op);
  });
  const auto store = open_lmdb(folder);
  const ReadDone done = store->read(read_of("drawing"));
  ASSERT_EQ(done.strokes.size(), 1U);
  EXPECT_TRUE(same_content(*done.strokes[0], old.stroke));
  ASSERT_EQ(store->heads().size(), 1U);
  EXPECT_EQ(store->heads()[0].running_hash, old.running_hash);
  EXPECT_FALSE(store->heads()[0].has_removals);
  EXPECT_FALSE(store->find_op("drawing", "ann", 7)->removed);
  ASSERT_EQ(write(*store, append_of({removing(make_stroke("drawing", kB, 1), RangeSet({{kA, {{1, 1}}}}))})).result,
            WriteResult::ok);
  EXPECT_TRUE(store->compact({1, "drawing", Cursor(Cursor::Map{{kA, 1}, {kB, 1}})}).done);
  const ReadDone compacted = store->read(read_of("drawing"));
  ASSERT_EQ(compacted.strokes.size(), 2U);
  ASSERT_NE(compacted.strokes[0]->gap, nullptr);
  EXPECT_EQ(compacted.strokes[0]->gap->running_hash, old.running_hash);
  EXPECT_TRUE(store->find_op("drawing", "ann", 7)->removed);
}

TEST(LmdbStore, TheShortLogsOfManyOriginsAreCompactedInFewCommits) {
  constexpr std::uint64_t origins = 600;
  const TemporaryFolder folder;
  Strokes strokes;
  Cursor upto;
  for (std::uint64_t start = 0; start < origins; ++start) {
    const Origin origin = make_origin("ws1", epoch_from_bits(start));
    const ClientName client = "client" + std::to_string(start);
    strokes.push_back(with_op(make_stroke("drawing", origin, 1), client, 1));
    strokes.push_back(
        removing(with_op(make_stroke("drawing", origin, 2), client, 2), RangeSet({{origin, {{1, 1}}}}), false));
    upto.set(origin, 2);
  }
  ASSERT_EQ(write(*open_lmdb(folder), append_of(strokes)).result, WriteResult::ok);
  const auto commits = [&folder] {
    std::size_t number = 0;
    with_tables(folder, [&number](MDB_txn* txn) { number = mdb_txn_id(txn); });
    return number;
  };
  const std::size_t before = commits();
  EXPECT_EQ(open_lmdb(folder)->compact({1, "drawing", upto}).removed, origins);
  EXPECT_LT(commits() - before, 20U);
  const Strokes left = open_lmdb(folder)->read(read_of("drawing")).strokes;
  ASSERT_EQ(left.size(), strokes.size());
  for (const StrokePtr& stroke : left)
    EXPECT_EQ(stroke->gap != nullptr, stroke->seq == 1);
}

TEST(LmdbStore, TheStoreOfAnotherNodeIsRefused) {
  const TemporaryFolder folder;
  open_lmdb(folder);
  EXPECT_NE(open_lmdb_store({folder.path(), kMiB, "ws2"}), nullptr) << "a store without a node id gets one";
  EXPECT_NE(open_lmdb_store({folder.path(), kMiB, "ws2"}), nullptr);
  EXPECT_THAT(refusal([&] {
                open_lmdb_store({folder.path(), kMiB, "ws1"});
              }),
              AllOf(HasSubstr("is the store of node ws2, and this is node ws1"), HasSubstr("storage.path")));
  EXPECT_NE(open_lmdb(folder), nullptr);
}

TEST(LmdbStore, ARestoredCopyIsMarkedAsCopied) {
  const TemporaryFolder folder;
  const TemporaryFolder backup;
  {
    const auto store = open_lmdb(folder);
    ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
  }
  EXPECT_EQ(open_lmdb(folder)->meta()[kCompleteMark], "7");
  std::filesystem::copy_file(folder.file(), backup.file());
  {
    const auto store = open_lmdb(backup);
    EXPECT_EQ(store->meta()[kCompleteMark], "copied") << "strokes that came after the copy are missing";
    ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
  }
  EXPECT_EQ(open_lmdb(backup)->meta()[kCompleteMark], "7");
}

TEST(LmdbStore, ACopyWithTheInodeOfTheOriginalIsDetected) {
  const TemporaryFolder folder;
  const TemporaryFolder backup;
  {
    const auto store = open_lmdb(folder);
    ASSERT_EQ(store->put_meta({{kCompleteMark, "7"}}).result, WriteResult::ok);
  }
  std::filesystem::copy_file(folder.file(), backup.file());
  std::filesystem::remove(folder.file());
  std::filesystem::copy_file(backup.file(), folder.file());
  EXPECT_EQ(open_lmdb(folder)->meta()[kCompleteMark], "copied");
}

TEST(LmdbStore, AForeignFileIsRefused) {
  const TemporaryFolder folder;
  with_tables(folder, [](MDB_txn* txn) { put(txn, "recipes", "soup", "water"); });
  EXPECT_THAT(refusal([&] { open_lmdb(folder); }), HasSubstr("not an inkmesh store"));
  const TemporaryFolder text;
  std::ofstream(text.file()) << std::string(10'000, 'x');
  EXPECT_THAT(refusal([&] { open_lmdb(text); }), HasSubstr("data.mdb"));
}

TEST(LmdbStoreDeathTest, AGapOrARepeatedSeqAborts) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 3)).result, WriteResult::ok);
  EXPECT_DEATH(write(*store, make_append("drawing", kA, 5, 5)), "append of drawing ws1~00000000 5 where the head is 3");
  EXPECT_DEATH(write(*store, make_append("drawing", kA, 3, 3)), "append of drawing ws1~00000000 3 where the head is 3");
  EXPECT_DEATH(write(*store, make_append("drawing", kB, 2, 2)), "where the head is 0");
}

TEST(LmdbStore, ChildProgramsInheritNoDescriptor) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  ASSERT_EQ(write(*store, make_append("drawing", kA, 1, 1)).result, WriteResult::ok);
  int of_the_store = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code gone;
    const auto target = std::filesystem::read_symlink(entry.path(), gone).string();
    if (gone || target.rfind(folder.path(), 0) != 0) continue;
    ++of_the_store;
    const int flags = fcntl(std::stoi(entry.path().filename()), F_GETFD);
    EXPECT_TRUE(flags & FD_CLOEXEC) << target;
  }
  EXPECT_GE(of_the_store, 3) << "data.mdb, lock.mdb, inkmesh.lock";
}

TEST(LmdbStore, TheMapGrowsWithTheFileWhileOthersRead) {
  constexpr std::uint64_t limit = std::uint64_t{1} << 60;  // more than any address space
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, limit);
  std::mt19937_64 random(1);
  std::vector<std::uint64_t> noise(8'000);
  const auto strokes = [&](Seq first, Seq last) {
    Strokes made;
    for (Seq seq = first; seq <= last; ++seq) {
      std::generate(noise.begin(), noise.end(), std::ref(random));
      made.push_back(make_stroke("drawing", kA, seq, {reinterpret_cast<const char*>(noise.data()), 8 * noise.size()}));
    }
    return append_of(std::move(made));
  };
  ASSERT_EQ(write(*store, strokes(1, 1)).result, WriteResult::ok);
  std::atomic<bool> is_writing{true};
  std::thread reader([&] {
    while (is_writing) {
      EXPECT_EQ(store->read(read_of("drawing", {}, 1)).strokes.size(), 1U);
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  });
  // One transaction of 104 MiB, which exceeds the first map.
  EXPECT_EQ(write(*store, strokes(2, 1'700)).result, WriteResult::ok);
  EXPECT_EQ(store->rewrite([](const RewriteProgress&) { return true; }), "");
  is_writing = false;
  reader.join();
  EXPECT_EQ(store->usage().strokes, 1'700U);
  EXPECT_EQ(store->usage().map_bytes, limit);
}

TEST(LmdbStore, AFullMapRefusesTheWholeGroupAndReadsContinue) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, kMiB);
  Seq head = 0;
  WriteOutcome outcome;
  while (outcome.result == WriteResult::ok) {
    ASSERT_LT(head, 10'000U);
    outcome = write(*store, make_noise("drawing", kA, head + 1, head + 10, 2'000));
    if (outcome.result == WriteResult::ok) head += 10;
  }
  ASSERT_EQ(outcome.result, WriteResult::full);
  EXPECT_THAT(outcome.detail, AllOf(HasSubstr(folder.path()), HasSubstr("storage.map_size")));
  EXPECT_GT(head, 100U);
  EXPECT_EQ(store->heads()[0].seq, head);
  EXPECT_EQ(store->read(read_of("drawing")).strokes.size(), head);
  EXPECT_EQ(store->usage().strokes, head);
  EXPECT_GT(store->usage().used_bytes, kMiB * 7 / 10);
  EXPECT_LE(store->usage().used_bytes, kMiB);

  for (Seq seq = head + 1;; ++seq) {
    outcome = write(*store, make_noise("drawing", kA, seq, seq, 100));
    if (outcome.result != WriteResult::ok) break;
    head = seq;
  }
  EXPECT_EQ(outcome.result, WriteResult::full) << "smaller strokes still fit, until the map is full";
  EXPECT_EQ(store->read(read_of("drawing")).strokes.size(), head);
}

TEST(LmdbStore, ALargerMapHasRoomAfterARestart) {
  const TemporaryFolder folder;
  Seq head = 0;
  {
    const auto store = open_lmdb(folder, kMiB);
    while (write(*store, make_noise("drawing", kA, head + 1, head + 1, 9'000)).result == WriteResult::ok) {
      ++head;
    }
  }
  const auto store = open_lmdb(folder, 4 * kMiB);
  EXPECT_EQ(store->usage().map_bytes, 4 * kMiB);
  EXPECT_EQ(write(*store, make_noise("drawing", kA, head + 1, head + 20, 9'000)).result, WriteResult::ok);
}

TEST(LmdbStore, UsageCountsStrokesChannelsAndBytes) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 64 * kMiB);
  const auto before = store->usage();
  EXPECT_EQ(before.map_bytes, 64 * kMiB);
  EXPECT_LE(before.capacity_bytes, before.map_bytes);
  EXPECT_GT(before.capacity_bytes, 0U);
  EXPECT_LT(before.used_bytes, kMiB / 4);
  for (Seq seq = 1; seq <= 1'000; seq += 100) {
    const Append a = make_noise("drawing", kA, seq, seq + 99, 1'000);
    const Append b = make_noise("other", kA, seq, seq + 99, 1'000);
    ASSERT_EQ(store->append({&a, &b}).result, WriteResult::ok);
  }
  const auto after = store->usage();
  EXPECT_EQ(after.strokes, 2'000U);
  EXPECT_EQ(after.channels, 2U);
  EXPECT_GT(after.used_bytes, 2'000'000U);
  EXPECT_LT(after.used_bytes, 6'000'000U) << "pages are well filled";
  EXPECT_GE(after.file_bytes, after.used_bytes);
}

TEST(LmdbStore, DeletedStrokesUseNoSpace) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 256 * kMiB);
  for (Seq seq = 1; seq <= 20'000; seq += 1'000)
    ASSERT_EQ(write(*store, make_noise("drawing", kA, seq, seq + 999, 3'000)).result, WriteResult::ok);
  ASSERT_GT(store->usage().used_bytes, 60'000'000U);
  ASSERT_TRUE(store->erase("drawing").done);
  EXPECT_LT(store->usage().used_bytes, 65'536U);
}

TEST(LmdbStore, ReadersDoNotMakeTheFileGrow) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 64 * kMiB);
  ASSERT_EQ(write(*store, make_noise("drawing", kA, 1, 2'000, 500)).result, WriteResult::ok);
  Repair repair;
  repair.strokes = {make_stroke("drawing", kA, 1'000, std::string(500, 'y'))};
  std::uint64_t early = 0;
  for (int i = 0; i < 500; ++i) {
    ASSERT_EQ(store->repair(repair).result, WriteResult::ok);
    store->read(read_of("drawing", {}, 10));
    if (i == 20) early = store->usage().file_bytes;
  }
  EXPECT_EQ(store->usage().file_bytes, early);
}

std::size_t steps_of(const std::function<void()>& body) {
  const std::size_t before = cursor_steps;
  body();
  return cursor_steps - before;
}

TEST(LmdbStore, TheWorkOfAReadDependsOnItsAnswerAndNotOnTheChannel) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 64 * kMiB);
  constexpr Seq many = 10'000;
  for (Seq seq = 1; seq <= many; seq += 1'000) {
    const Append a = make_noise("drawing", kA, seq, seq + 999, 1'500);
    const Append b = make_noise("drawing", kB, seq, seq + 999, 1'500);
    ASSERT_EQ(store->append({&a, &b}).result, WriteResult::ok);
  }
  Cursor near_the_end;
  near_the_end.set(kA, many - 10);
  near_the_end.set(kB, many);
  const auto whole = steps_of([&] { ASSERT_EQ(store->read(read_of("drawing")).strokes.size(), 2 * many); });
  const auto delta = steps_of([&] { ASSERT_EQ(store->read(read_of("drawing", near_the_end)).strokes.size(), 10U); });
  const auto first = steps_of([&] { ASSERT_EQ(store->read(read_of("drawing", {}, 10)).strokes.size(), 10U); });
  const auto since = steps_of([&] { store->read(read_since("drawing", 1'000'000 + many * 5, 1)); });
  EXPECT_LT(delta, whole / 100);
  EXPECT_LT(first, whole / 100);
  EXPECT_LT(since, whole / 100);
}

// ---- failing disks --------------------------------------------------------------------------------------------------

class LmdbStoreFaults : public testing::Test {
 protected:
  void SetUp() override {
    store_ = open_lmdb(folder_);
    ASSERT_EQ(write(*store_, make_append("drawing", kA, 1, 10)).result, WriteResult::ok);
  }

  /// The store has the strokes from before the fault and none of the failed write.
  void expect_untouched() {
    EXPECT_EQ(store_->heads()[0].seq, 10U);
    EXPECT_EQ(store_->read(read_of("drawing")).strokes.size(), 10U);
    EXPECT_FALSE(store_->find_op("drawing", "client-of-ws1", 11));
  }

  void expect_full_then_room() {
    const WriteOutcome outcome = write(*store_, more());
    EXPECT_EQ(outcome.result, WriteResult::full) << outcome.detail;
    expect_untouched();
    end_faults();
    EXPECT_EQ(write(*store_, more()).result, WriteResult::ok);
    EXPECT_EQ(store_->heads()[0].seq, 20U);
  }

  static Append more() {
    return make_noise("drawing", kA, 11, 20, 60'000);
  }
  void reopen() {
    store_.reset();
    store_ = open_lmdb(folder_);
  }
  static void end_faults() {
    FaultsEnd();
  }

  TemporaryFolder folder_;
  std::unique_ptr<DiskStore> store_;
  FaultsEnd at_the_end_;
};

TEST_F(LmdbStoreFaults, ACommitIsFlushed) {
  const unsigned before = faults.fdatasync_calls;
  ASSERT_EQ(write(*store_, more()).result, WriteResult::ok);
  EXPECT_GT(faults.fdatasync_calls, before) << "the faults of this program reach LMDB";
}

TEST_F(LmdbStoreFaults, AFailedFlushIsFatalUntilARestart) {
  faults.fdatasync_errno = EIO;
  const WriteOutcome outcome = write(*store_, more());
  EXPECT_EQ(outcome.result, WriteResult::fatal);
  EXPECT_THAT(outcome.detail, HasSubstr("Input/output error"));
  end_faults();
  EXPECT_EQ(write(*store_, more()).result, WriteResult::fatal) << "a later flush can succeed without the lost data";
  EXPECT_EQ(store_->repair({}).result, WriteResult::fatal);
  reopen();
  expect_untouched();
  EXPECT_EQ(write(*store_, more()).result, WriteResult::ok);
}

TEST_F(LmdbStoreFaults, AFailedWriteIsFatal) {
  faults.write_errno = EIO;
  EXPECT_EQ(write(*store_, more()).result, WriteResult::fatal);
  end_faults();
  reopen();
  expect_untouched();
}

TEST_F(LmdbStoreFaults, AFullDiskIsDetectedBeforeTheCommit) {
  reopen();
  faults.fallocate_errno = ENOSPC;
  expect_full_then_room();
}

TEST_F(LmdbStoreFaults, AnExceededQuotaCountsAsAFullDisk) {
  reopen();
  faults.fallocate_errno = EDQUOT;
  expect_full_then_room();
}

TEST_F(LmdbStoreFaults, WithoutFallocateAFullDiskIsDetectedAtTheCommit) {
  reopen();
  faults.fallocate_errno = EOPNOTSUPP;
  faults.write_errno = ENOSPC;
  expect_full_then_room();
}

TEST_F(LmdbStoreFaults, WithoutFallocateAShortWriteIsFatal) {
  reopen();
  faults.fallocate_errno = EOPNOTSUPP;
  faults.write_short = true;
  EXPECT_EQ(write(*store_, more()).result, WriteResult::fatal);
  end_faults();
  reopen();
  expect_untouched();
}

TEST_F(LmdbStoreFaults, AStoreIsNotOpenedWithoutAFlush) {
  store_.reset();
  const TemporaryFolder fresh;
  faults.fdatasync_errno = EIO;
  EXPECT_THROW(open_lmdb(fresh), StoreError);
  end_faults();
  EXPECT_NE(open_lmdb(fresh), nullptr);
}

}  // namespace
}  // namespace inkmesh::store::lmdb_store_test
