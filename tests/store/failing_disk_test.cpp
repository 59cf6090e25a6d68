// A store may end when a system call fails. But it must report that error, and must not take its intact file for damaged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "disk.h"
#include "faults.h"
#include "store/file_repair.h"
#include "store/lmdb/lmdb_env.h"
#include "store/lmdb/map_access.h"

namespace inkmesh::store::failing_disk_test {
namespace {

constexpr const char* kOrigin = "ws1~00000000";
constexpr const char* kTornCommit = "Update of meta page failed";

bool never_stop(const RewriteProgress& /*progress*/) {
  return true;
}

/// True if the write of a commit page has failed. LMDB undoes only a part of that write, so the page can really be damaged.
bool has_torn_commit(WalStore& store) {
  const auto panics = testing::ThrowsMessage<StoreError>(testing::HasSubstr(kTornCommit));
  return testing::Value([&] { store.usage(); }, panics);
}

void expect_success_or_io_error(const std::function<void()>& call) {
  try {
    call();
  } catch (const StoreError& error) {
    EXPECT_THAT(error.what(),
                testing::AnyOf(testing::HasSubstr("Input/output error"), testing::HasSubstr(kTornCommit)));
  }
}

/// What the node's other threads can do before it has stopped.
void keep_using(WalStore& store) {
  expect_success_or_io_error([&] { EXPECT_EQ(store.read(read_of("kept")).strokes.size(), 3U); });
  expect_success_or_io_error([&] { store.usage(); });
  expect_success_or_io_error([&] { store.check_part(""); });
  expect_success_or_io_error([&] { store.check_part("1"); });
  expect_success_or_io_error([&] { store.check_files(); });
  expect_success_or_io_error([&] { store.put_meta({{"later", "1"}}); });
}

/// Runs `work` on a new store for each of its system calls, and lets that call fail.
void fail_each_call_of(const std::function<void(WalStore&)>& work) {
  for (long call = 1;; ++call) {
    SCOPED_TRACE("call " + std::to_string(call) + " fails");
    const TemporaryFolder folder;
    auto store = open_wal_store(folder, std::chrono::hours(1), kMiB / 16);
    for (const char* channel : {"deleted", "kept"})
      ASSERT_EQ(write(*store, make_append(channel, kOrigin, 1, 3)).result, WriteResult::ok);
    {
      const FaultsEnd end;
      faults.calls_to_failure = call;
      expect_success_or_io_error([&] { work(*store); });
      if (faults.calls_to_failure > 0) {
        EXPECT_GT(call, 1);
        return;
      }
    }
    const bool is_torn = has_torn_commit(*store);
    keep_using(*store);
    store.reset();
    ASSERT_FALSE(is_marked_damaged(folder.path()));
    const OpenedStore restarted = open_repaired_store({folder.path(), kMiB}, never_stop);
    EXPECT_TRUE(is_torn || !restarted.is_repaired);
    EXPECT_FALSE(restarted.store->wal_damaged());
    EXPECT_EQ(restarted.store->read(read_of("kept")).strokes.size(), 3U);
  }
}

TEST(FailingDisk, DuringADeletionAndRewrite) {
  fail_each_call_of([](WalStore& store) {
    store.erase("deleted");
    store.rewrite(never_stop);
  });
}

TEST(FailingDisk, WhileAFullDiskMakesTheStoreReopenItsFile) {
  // LMDB gives up its environment when the last write of a commit is refused.
  for (int spared = 0; spared < 4; ++spared) {
    fail_each_call_of([spared](WalStore& store) {
      faults.spared_writes = spared;
      faults.write_errno = ENOSPC;
      store.put_meta({{"note", "1"}});
    });
  }
}

TEST(FailingDisk, DuringAStartOrARepairNoStrokeIsLost) {
  for (const bool repairs : {false, true}) {
    bool has_failed = true;
    for (long call = 1; has_failed; ++call) {
      SCOPED_TRACE("call " + std::to_string(call) + (repairs ? " of a repair fails" : " of a start fails"));
      const TemporaryFolder folder;
      const auto start = [&] { return open_repaired_store({folder.path(), kMiB}, never_stop).store; };
      ASSERT_EQ(write(*start(), make_append("kept", kOrigin, 1, 3)).result, WriteResult::ok);
      if (repairs) mark_damaged(folder.path().c_str());
      const FaultsEnd end;
      faults.calls_to_failure = call;
      expect_success_or_io_error(start);
      has_failed = faults.calls_to_failure.exchange(0) <= 0;
      EXPECT_EQ(start()->read(read_of("kept")).strokes.size(), 3U);
    }
  }
}

TEST(FailingDisk, ReadersGetTheErrorOfAFileThatCannotBeMappedAgain) {
  const TemporaryFolder folder;
  Env env(folder.path(), kMiB);
  const Tables tables;
  SnapshotPool snapshots(env, tables);
  const auto throws_the_reason = testing::ThrowsMessage<StoreError>(testing::HasSubstr("cannot set the map's size"));
  EXPECT_THAT([&] { snapshots.change_env([&] { env.set_map_bytes(std::uint64_t{1} << 62U); }); }, throws_the_reason);
  EXPECT_THAT([&] { snapshots.take(); }, throws_the_reason);
  EXPECT_THAT([&] { env.check_files(); }, throws_the_reason);
  EXPECT_THAT(refusal([&] { snapshots.take(); }), testing::HasSubstr("start the node again"));
}

}  // namespace
}  // namespace inkmesh::store::failing_disk_test
