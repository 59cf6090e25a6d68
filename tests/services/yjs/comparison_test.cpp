#include "services/yjs/comparison.h"

#include <gtest/gtest.h>

#include <string>

#include "parsed.h"

namespace inkmesh::yjs::comparison_test {
namespace {

using News = Comparison::News;

TEST(Comparison, TellsWhatIsNewAndWhatStaysDeleted) {
  Update abcd = test::typed(1, 0, "abcd");
  abcd.deletions = {{{1, 1}, 2}};
  const std::string update = write(abcd);
  struct Case {
    const char* name;
    Outline document;
    News news;
    bool has_deleted_content;
  };
  const Case cases[] = {
      {"an empty document", {}, News::all, false},
      {"another client", {{{{2, 0}, 9}}, {{{2, 0}, 9}}}, News::all, false},
      {"the start of the text", {{{{1, 0}, 1}}, {}}, News::some, false},
      {"all but the deletion", {{{{1, 0}, 4}}, {}}, News::some, false},
      {"the same", {{{{1, 0}, 4}}, {{{1, 1}, 2}}}, News::none, false},
      {"later text that was deleted", {{{{1, 0}, 9}}, {{{1, 1}, 2}, {{1, 4}, 9}}}, News::none, false},
      {"one more letter is deleted", {{{{1, 0}, 4}}, {{{1, 1}, 3}}}, News::none, true},
      {"the start of the text, deleted", {{{{1, 0}, 1}}, {{{1, 0}, 1}}}, News::some, true},
  };
  for (const Case& each : cases) {
    const Comparison comparison = compare(update, test::outlined(update), each.document);
    EXPECT_EQ(comparison.news, each.news) << each.name;
    EXPECT_EQ(comparison.has_deleted_content, each.has_deleted_content) << each.name;
  }
}

}  // namespace
}  // namespace inkmesh::yjs::comparison_test
