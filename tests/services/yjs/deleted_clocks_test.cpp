#include "services/yjs/deleted_clocks.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "parsed.h"
#include "samples.h"

namespace inkmesh::yjs::deleted_clocks_test {
namespace {

/// For each of the first `clocks` of the client: `d` if its deletion is derived, else `-`.
std::string derived(const std::vector<const char*>& hex_updates, YjsClient client, Clock clocks) {
  DeletedClocks deleted;
  for (const char* hex : hex_updates)
    deleted.add(test::shared(test::from_hex(hex)));
  std::string marks;
  for (Clock clock = 0; clock < clocks; ++clock)
    marks += deleted.has_all({{{client, clock}, clock + 1}}) ? 'd' : '-';
  return marks;
}

TEST(DeletedClocks, AllValuesOfAKeyButTheCurrentOne) {
  const char* const three_values_of_2 = "0101 0200 2801016d016b 03787878 00";
  EXPECT_EQ(derived({three_values_of_2}, 2, 4), "dd--");
  const char* const first_value_of_1 = "0101 0100 2801016d016b 0178 00";
  EXPECT_EQ(derived({three_values_of_2, first_value_of_1}, 1, 1), "d");
  EXPECT_EQ(derived({three_values_of_2, first_value_of_1}, 2, 3), "dd-");
  // These overwrite the first value of client 2, concurrently with its second one.
  const char* const of_1 = "0101 0100 880200 0178 00";
  const char* const of_3 = "0101 0300 880200 0178 00";
  EXPECT_EQ(derived({three_values_of_2, of_1}, 1, 1), "d");
  EXPECT_EQ(derived({three_values_of_2, of_1, of_3}, 2, 3), "ddd");
  EXPECT_EQ(derived({three_values_of_2, of_1, of_3}, 3, 1), "-");
  EXPECT_EQ(derived({three_values_of_2, "0101 0100 2801016d016c 0178 00"}, 1, 1), "-") << "another key";
}

TEST(DeletedClocks, ContentOfDeletedTypesAtAnyDepth) {
  // Client 1 makes an array at the key k. Client 2 puts a text with two letters into it.
  const char* const array = "0101 0100 2701016d016b00 00";
  const char* const text = "0102 0200 0700010002 04000200026162 00";
  EXPECT_EQ(derived({array, text}, 2, 3), "---");
  EXPECT_EQ(derived({array, text, "00 01 01010001"}, 2, 3), "ddd");
  EXPECT_EQ(derived({array, text, "0101 0300 2801016d016b 0178 00"}, 2, 3), "ddd") << "the array has lost";
  EXPECT_EQ(derived({"0101 0100 0001 00", text}, 2, 3), "ddd") << "the array is GC";
  EXPECT_EQ(derived({"00 01 01010001", text, array}, 2, 3), "ddd") << "in the reverse order";
  EXPECT_EQ(derived({text}, 2, 3), "---") << "the array is missing";
}

TEST(DeletedClocks, StructsWithoutContentButNoLetters) {
  EXPECT_EQ(derived({"01030100040101740161810100018401010163 00"}, 1, 3), "-d-");
  DeletedClocks deleted;
  deleted.add(test::shared(test::from_hex(test::kDeleted.hex)));
  EXPECT_TRUE(deleted.has_all({}));
  EXPECT_FALSE(deleted.has_all({{{1, 1}, 3}}));
}

TEST(DeletedClocks, TypesInACircleAreNotDeleted) {
  EXPECT_EQ(derived({"02 010200 0700010000 010100 0700020000 00"}, 1, 1), "-");
}

}  // namespace
}  // namespace inkmesh::yjs::deleted_clocks_test
