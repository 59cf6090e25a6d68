#include "services/yjs/compact.h"

#include <gtest/gtest.h>

#include <string>

#include "parsed.h"
#include "samples.h"
#include "services/yjs/merge_plan.h"

namespace inkmesh::yjs::compact_test {
namespace {

using test::from_hex;
using test::parsed;
using test::summary_of;
using test::to_hex;
using test::typed;

/// As written afterwards. Also checks that the summary stays, and that a second time changes nothing.
std::string compacted(const std::string& bytes) {
  Update update = parsed(bytes);
  const Summary before = summary_of(update);
  compact(update, before.deleted());
  EXPECT_TRUE(summary_of(update) == before);
  std::string once = write(update);
  Update again = parsed(once);
  compact(again, before.deleted());
  EXPECT_EQ(to_hex(write(again)), to_hex(once));
  return once;
}

struct Case {
  const char* name;
  const char* kept;       ///< as Yjs writes it without garbage collection
  const char* collected;  ///< and with it
};

TEST(Compact, DropsWhatTheGarbageCollectionOfYjsDrops) {
  const Case cases[] = {
      {"abc without b", "01030100040101740161840100016284010101630101010101", test::kDeleted.hex},
      {"an array whose text was deleted", "0104010007010161020400010001788401010179c401010102017a0101010004",
       "01020100010101610100030101010004"},
      {"an array whose map with an array was deleted",
       "010501000701016101880100017d0527000100016b0008000102027d017d02a80102017d0701010200010204",
       "010301000101016101880100017d05000401010200010204"},
      {"a map whose k was replaced", "010201002801016d016b0177046c6f6e67880100017d020101010001",
       "010201002101016d016b01880100017d020101010001"},
  };
  for (const Case& each : cases)
    EXPECT_EQ(to_hex(compacted(from_hex(each.kept))), each.collected) << each.name;
}

TEST(Compact, CutsWhereDeletionsBeginAndEnd) {
  Update update = typed(1, 0, "abcdefgh");
  update.deletions = {{{1, 0}, 1}, {{1, 3}, 5}, {{1, 7}, 9}};
  EXPECT_EQ(
      to_hex(compacted(write(update))),
      to_hex(from_hex("0105 0100 0101017401 840100026263 81010202 840104026667 81010601 01 0103 0001 0302 0702")));
}

TEST(Compact, UsesDeletionsOfOtherUpdates) {
  const Deletions deletions{{{1, 0}, 3}};
  const Summary document = summary_of({{}, deletions});
  Update update = typed(1, 0, "abc");
  EXPECT_EQ(weigh(write(update), deletions).waste_bytes, 3U);
  compact(update, document.deleted());
  EXPECT_EQ(weigh(write(update), deletions).waste_bytes, 0U);
  EXPECT_EQ(to_hex(write(update)), to_hex(from_hex("0101 0100 0101017403 00")));
}

TEST(Compact, ItemsThatABrokenClientPlacedInACircleAreInNoDeletedType) {
  // The left neighbour of client 1's letter is that of client 2, and the other way round. Client 4's letter is in client
  // 3's text.
  const std::string deletions = "04 04010001 03010001 02010001 01010001";
  const std::string circle = "04 0104000400030001 61 0103000701016102 0102008401000161 0101008402000161" + deletions;
  EXPECT_EQ(to_hex(compacted(from_hex(circle))),
            to_hex(from_hex("04 0104000001 0103000101016101 01020081010001 01010081020001" + deletions)));
}

}  // namespace
}  // namespace inkmesh::yjs::compact_test
