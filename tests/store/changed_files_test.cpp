// Files that are taken from a store: while it runs, and between a kill and the next start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>

#include "random_damage.h"

namespace inkmesh::store::changed_files_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

const Origin kA = "ws1~00000000";

std::unique_ptr<WalStore> open_at(const std::string& folder, std::size_t blocks = 16) {
  return std::make_unique<WalStore>(open_lmdb_store({folder, 16 * kMiB}),
                                    WalSettings{folder, blocks * kWalBlockBytes, std::chrono::hours(1)});
}

void draw(DiskStore& store, Seq first, Seq last) {
  for (Seq seq = first; seq <= last; ++seq)
    ASSERT_EQ(write(store, make_append("drawing", kA, seq, seq)).result, WriteResult::ok);
}

void expect_end(DiskStore& store, const std::string& reason) {
  EXPECT_THAT(refusal([&] { store.check_files(); }), HasSubstr(reason));
  EXPECT_THROW(store.check_part({}), StoreError);
  EXPECT_EQ(write(store, make_append("other", kA, 1, 1)).result, WriteResult::fatal);
}

TEST(ChangedFiles, ARunningStoreNoticesAFileOrFolderThatIsMovedOrReplaced) {
  for (const char* name : {"", "/data.mdb", "/journal.0", "/journal.1", "/wal.hint", "/inkmesh.lock"}) {
    for (const bool is_replaced : {false, true}) {
      SCOPED_TRACE(name);
      const TemporaryFolder root;
      const std::string folder = root.path() + "/store";
      const auto store = open_at(folder);
      store->check_files();
      fs::rename(folder + name, root.path() + "/moved");
      if (is_replaced) fs::copy(root.path() + "/moved", folder + name);
      expect_end(*store, is_replaced ? "was replaced" : "was deleted, moved or unmounted");
    }
  }
}

TEST(ChangedFiles, ARunningStoreNoticesARepointedSymlink) {
  const TemporaryFolder root;
  const TemporaryFolder first;
  const TemporaryFolder second;
  open_at(second.path());
  const std::string link = root.path() + "/store";
  fs::create_directory_symlink(first.path(), link);
  const auto store = open_at(link);
  fs::remove(link);
  fs::create_directory_symlink(second.path(), link);
  expect_end(*store, "was replaced");
}

TEST(ChangedFiles, ARunningStoreNoticesAMountAndALazyUnmount) {
  const TemporaryFolder folder;
  const char* const path = folder.path().c_str();
  if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    GTEST_SKIP() << "this user may not mount";
  auto store = open_at(path);
  ASSERT_EQ(mount("tmpfs", path, "tmpfs", 0, "size=8m"), 0);
  expect_end(*store, "unmounted");
  store.reset();
  store = open_at(path);
  ASSERT_EQ(umount2(path, MNT_DETACH), 0);
  expect_end(*store, "was replaced");
}

TEST(ChangedFiles, ARunningStoreNoticesAFileThatIsCutOrOverwrittenWithAnOlderCopy) {
  for (const std::string name : {"/data.mdb", "/journal.0"}) {
    for (const bool is_cut : {false, true}) {
      SCOPED_TRACE(name);
      const TemporaryFolder folder;
      auto store = open_at(folder.path());
      draw(*store, 1, 2);
      const std::string older = file_bytes(folder.path() + name);
      draw(*store, 3, 4);
      ASSERT_EQ(store->put_meta({{"note", "1"}}).result, WriteResult::ok);
      overwrite_at(folder.path() + name, 0, older);
      if (is_cut) fs::resize_file(folder.path() + name, older.size() - 1);
      expect_end(*store, is_cut ? "was cut short" : "was overwritten");
      store.reset();
      EXPECT_EQ(open_at(folder.path())->head("drawing", kA), 4U);
    }
  }
}

TEST(ChangedFiles, TheStoresOwnRewriteIsNoChange) {
  const TemporaryFolder folder;
  const auto store = open_at(folder.path());
  draw(*store, 1, 2);
  const auto go_on = [&](const RewriteProgress&) {
    store->check_files();
    return true;
  };
  ASSERT_EQ(store->rewrite(go_on), "");
  EXPECT_NO_THROW(store->check_files());
  fs::remove(folder.file());
  expect_end(*store, "was deleted");
}

/// Leaves three entries in journal.0.
void draw_and_die(const TemporaryFolder& folder) {
  const pid_t child = fork();
  if (child == 0) {
    const auto store = open_at(folder.path());
    draw(*store, 1, 3);
    _exit(0);
  }
  waitpid(child, nullptr, 0);
}

void expect_loss(const TemporaryFolder& folder) {
  EXPECT_TRUE(open_at(folder.path())->wal_damaged());
  const auto store = open_at(folder.path());
  EXPECT_FALSE(store->wal_damaged()) << "a loss is reported once";
  EXPECT_EQ(store->meta()[kCompleteMark], "lost_records");
  EXPECT_LT(store->position(), 3U);
}

TEST(ChangedFiles, AStartNoticesAJournalThatWasZeroedAfterAKill) {
  for (const std::size_t kept : {0U, 2U}) {
    const TemporaryFolder folder;
    draw_and_die(folder);
    overwrite_at(folder.path() + "/journal.0", kept * kWalBlockBytes, std::string(3 * kWalBlockBytes, '\0'));
    expect_loss(folder);
  }
}

TEST(ChangedFiles, AStartNoticesAShortOrMissingJournalEvenAfterAPowerCut) {
  for (const std::size_t kept : {0U, 1U, 2U}) {
    const TemporaryFolder folder;
    draw_and_die(folder);
    fs::resize_file(folder.path() + "/wal.hint", 0);  // it was never flushed
    fs::resize_file(folder.path() + "/journal.0", kept * kWalBlockBytes);
    if (kept == 1) fs::remove(folder.path() + "/journal.0");
    expect_loss(folder);
  }
}

TEST(ChangedFiles, TheJournalOfAnotherStoreDoesNotHideALoss) {
  // Exchanged, so that one store gets later generations than its own, and the other earlier ones.
  for (const bool with_hint : {false, true}) {
    const std::array<TemporaryFolder, 2> folders;
    for (const TemporaryFolder& folder : folders)
      draw_and_die(folder);
    for (const std::string name : {"/journal.0", "/journal.1", "/wal.hint"}) {
      if (name == "/wal.hint" && !with_hint) continue;
      const std::string first = file_bytes(folders[0].path() + name);
      overwrite_at(folders[0].path() + name, 0, file_bytes(folders[1].path() + name));
      overwrite_at(folders[1].path() + name, 0, first);
    }
    for (const TemporaryFolder& folder : folders) {
      const auto store = open_at(folder.path());
      const bool peers_notice = store->position() < 3;
      EXPECT_TRUE(store->wal_damaged() || (with_hint && peers_notice));
    }
  }
}

TEST(ChangedFiles, APowerCutAnotherSegmentSizeAndUnneededJournalsAreNoLoss) {
  for (const std::size_t blocks : {8U, 16U, 32U}) {
    const TemporaryFolder folder;
    draw_and_die(folder);
    if (blocks == 16) fs::resize_file(folder.path() + "/wal.hint", 0);
    EXPECT_FALSE(open_at(folder.path(), blocks)->wal_damaged());
    for (const char* name : {"/journal.0", "/journal.1"})
      fs::remove(folder.path() + name);
    const auto store = open_at(folder.path());
    EXPECT_FALSE(store->wal_damaged()) << "the shutdown has moved all strokes to the tables";
    EXPECT_EQ(store->position(), 3U);
  }
}

}  // namespace
}  // namespace inkmesh::store::changed_files_test
