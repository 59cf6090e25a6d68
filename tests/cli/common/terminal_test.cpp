#include "cli/common/terminal.h"

#include <gtest/gtest.h>

namespace inkmesh::cli::terminal_test {
namespace {

TEST(Table, AlignsItsColumns) {
  Table table({{"NODE"}, {"LAG", true}, {"NOTE"}});
  EXPECT_TRUE(table.empty());
  table.add({"ws1", "7", "ü"});
  table.add({"ws1000", "12345"});
  EXPECT_EQ(table.text(),
            "NODE      LAG  NOTE\n"
            "ws1         7  ü\n"
            "ws1000  12345\n");
}

}  // namespace
}  // namespace inkmesh::cli::terminal_test
