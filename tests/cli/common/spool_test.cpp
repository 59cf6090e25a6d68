#include "cli/common/spool.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <string>
#include <vector>

namespace inkmesh::cli::spool_test {
namespace {

std::string random_bytes(std::mt19937& random, std::size_t size_max) {
  std::string bytes(random() % (size_max + 1), '\0');
  std::generate(bytes.begin(), bytes.end(), [&] { return static_cast<char>(random()); });
  return bytes;
}

/// Sets TMPDIR while it exists.
class TemporaryFolder {
 public:
  explicit TemporaryFolder(const std::string& path) {
    if (const char* const old = std::getenv("TMPDIR")) old_ = old;
    ::setenv("TMPDIR", path.c_str(), 1);
  }
  ~TemporaryFolder() {
    old_ ? ::setenv("TMPDIR", old_->c_str(), 1) : ::unsetenv("TMPDIR");
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

 private:
  std::optional<std::string> old_;
};

void expect_records_back(Spool& spool) {
  std::mt19937 random(1);
  std::vector<std::string> records;
  std::vector<std::uint64_t> positions;
  while (spool.end() < 2'500'000) {
    positions.push_back(spool.end());
    spool.add(records.emplace_back(random_bytes(random, random() % 2 == 0 ? 2 : 50'000)));
  }
  Spool::Reader reader(spool);
  for (std::size_t i = 0; i < records.size(); ++i) {
    ASSERT_EQ(reader.next(), records[i]);
    ASSERT_EQ(spool.at(positions[i], records[i].size()), records[i]);
  }
  EXPECT_EQ(reader.next(), std::nullopt);
}

TEST(Spool, ReturnsItsRecordsAndLeavesNoFile) {
  std::string folder = ::testing::TempDir() + "/inkmesh_spool_XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const TemporaryFolder chosen(folder);
  Spool spool;
  expect_records_back(spool);
  EXPECT_TRUE(std::filesystem::remove(folder));
}

TEST(Spool, WorksWithoutAFile) {
  const TemporaryFolder chosen("/nowhere");
  Spool spool;
  expect_records_back(spool);
}

TEST(Sorter, SortsByUnsignedBytesWithAnyNumberOfRuns) {
  std::mt19937 random(2);
  for (const std::size_t run_bytes : {1U, 5'000U, 10'000'000U}) {
    Sorter sorter(run_bytes);
    for (const std::size_t count : {2'000U, 0U, 1U}) {
      std::vector<std::string> keys;
      while (keys.size() < count) {
        const std::string& key = keys.emplace_back(random_bytes(random, 3));
        sorter.add(key, key + std::string(600, 'v'));
      }
      std::vector<std::string> sorted;
      sorter.drain([&](std::string_view value) { sorted.emplace_back(value.substr(0, value.size() - 600)); });
      std::sort(keys.begin(), keys.end());
      EXPECT_EQ(sorted, keys);
    }
  }
}

}  // namespace
}  // namespace inkmesh::cli::spool_test
