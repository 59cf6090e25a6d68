#include "store/common/hint_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "store/disk.h"

namespace inkmesh::store::hint_file_test {
namespace {

TEST(HintFile, TheFileHasEachWriteAtOnce) {
  const TemporaryFolder folder;
  HintFile hint(folder.path() + "/wal.hint");
  EXPECT_EQ(hint.read(), HintFile::Numbers());
  for (std::uint64_t number = 1; number <= 3; ++number) {
    hint.write({number, 2, 3, ~number});
    EXPECT_EQ(hint.read(), (HintFile::Numbers{number, 2, 3, ~number}));
  }
}

/// The kernel answers a write to the map with SIGBUS, as on a full copy-on-write disk.
TEST(HintFile, AWriteRestoresAFileThatWasEmptied) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/wal.hint";
  HintFile hint(path);
  for (std::uint64_t number = 1; number <= 6; ++number) {
    if (number % 2 == 0) std::filesystem::resize_file(path, 0);
    // LMDB's handler of the signal is installed second.
    if (number == 4) open_lmdb(folder);
    hint.write({number, 0, 0, 0});
    EXPECT_EQ(hint.read()[0], number);
  }
}

}  // namespace
}  // namespace inkmesh::store::hint_file_test
