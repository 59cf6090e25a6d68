#include "store/lmdb/store_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <random>

#include "../fixture.h"
#include "base/file_text.h"
#include "store/common/disk_file.h"

namespace inkmesh::store::store_file_test {

constexpr unsigned kDrawings = 120;

Channel drawing(std::uint64_t number) {
  return "drawing_" + std::to_string(number);
}

/// What `read` visits; nothing if it reports damage.
std::optional<std::uint64_t> hash_of_visits(
    const std::string& path, const std::function<void(StoreFile&, const StoreFile::VisitStroke&)>& read) {
  std::uint64_t hash = 0;
  try {
    StoreFile file(path);
    read(file, [&hash](const StrokePtr& stroke) { hash = next_running_hash(hash, *stroke); });
  } catch (const FileDamaged&) {
    return std::nullopt;
  }
  return hash;
}

TEST(StoreFile, AChangedBitIsReportedOrChangesNothing) {
  const TemporaryFolder folder;
  Append all;
  for (unsigned number = 0; number < 2 * kDrawings; ++number) {
    const Append log = make_append(drawing(number / 2), number % 2 == 0 ? "ws1~00000000" : "ws2~00000000", 1, 2);
    all.items.insert(all.items.end(), log.items.begin(), log.items.end());
  }
  ASSERT_EQ(write(*open_lmdb(folder), all).result, WriteResult::ok);
  const auto check = [](StoreFile& file, const auto& visit) { file.check(visit, [](double) {}); };
  const auto read_each = [](StoreFile& file, const auto& visit) {
    for (unsigned number = 0; number < kDrawings; ++number)
      file.read(drawing(number), visit);
  };
  const std::uint64_t checked = hash_of_visits(folder.file(), check).value();
  std::uint64_t written = 0;
  for (const Append::Item& item : all.items)
    written = next_running_hash(written, *item.stroke);
  ASSERT_EQ(hash_of_visits(folder.file(), read_each), written);

  const std::string bytes = file_text(folder.file());
  const std::size_t end = bytes.find_last_not_of('\0') + 1;
  const Descriptor file(open(folder.file().c_str(), O_WRONLY | O_CLOEXEC));
  std::mt19937 random(1);
  unsigned reported = 0;
  for (unsigned tries = from_environment("INKMESH_SEEDS", 100); tries > 0; --tries) {
    const std::size_t at = random() % end;
    ASSERT_EQ(write_all(file.get(), std::string(1, static_cast<char>(bytes[at] ^ (1 << random() % 8))), at), 0);
    const auto of_check = hash_of_visits(folder.file(), check);
    const auto of_reads = hash_of_visits(folder.file(), read_each);
    EXPECT_EQ(of_check.value_or(checked), checked) << at;
    EXPECT_EQ(of_reads.value_or(of_check ? 0 : written), written) << at;
    if (!of_check) ++reported;
    ASSERT_EQ(write_all(file.get(), bytes.substr(at, 1), at), 0);
  }
  EXPECT_GT(reported, 10U);
}

}  // namespace inkmesh::store::store_file_test
