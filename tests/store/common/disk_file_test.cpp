#include "store/common/disk_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

namespace inkmesh::store::disk_file_test {
namespace {

/// mincore() of a kernel with larger pages, which has every second page in its cache. Its first call is for the file's start.
template <std::size_t PageBytes>
int find_even_pages(void* address, std::size_t size, unsigned char* pages) {
  static const char* const file = static_cast<char*>(address);
  const auto offset = static_cast<std::size_t>(static_cast<char*>(address) - file);
  if (offset % PageBytes != 0) return -1;
  for (std::size_t page = 0; page * PageBytes < size; ++page)
    pages[page] = (offset / PageBytes + page) % 2 == 0 ? 1 : 0;
  return 0;
}

template <std::size_t PageBytes>
void expect_blocks_of_even_pages() {
  constexpr std::size_t blocks_in_file = 50;
  const std::string path = testing::TempDir() + "inkmesh_pages_" + std::to_string(getpid());
  std::ofstream(path) << std::string(blocks_in_file * kDiskBlockBytes, 'x');
  DiskFile file(path, {PageBytes, find_even_pages<PageBytes>});
  std::remove(path.c_str());
  for (const std::size_t first : {0U, 3U, 17U, 45U}) {
    std::vector<unsigned char> blocks(20, 1);
    file.find_cached(first * kDiskBlockBytes, blocks);
    for (std::size_t block = first; block < first + blocks.size(); ++block) {
      const bool is_cached = block < blocks_in_file && block * kDiskBlockBytes / PageBytes % 2 == 0;
      EXPECT_EQ(blocks[block - first], is_cached ? 1 : 0) << "block " << block << " with pages of " << PageBytes;
    }
  }
}

TEST(DiskFile, FindsCachedBlocksWithPagesOfAnySize) {
  expect_blocks_of_even_pages<4096>();
  expect_blocks_of_even_pages<16'384>();
  expect_blocks_of_even_pages<65'536>();
}

}  // namespace
}  // namespace inkmesh::store::disk_file_test
