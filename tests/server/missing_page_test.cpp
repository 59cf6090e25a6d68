#include "server/missing_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace inkmesh::server::test::missing_page_test {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(MissingPage, IsForBrowsersAndNotForPrograms) {
  EXPECT_TRUE(asks_for_page("text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"));
  EXPECT_TRUE(asks_for_page("text/html"));
  for (const char* accept : {"", "*/*", "application/json", "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"})
    EXPECT_FALSE(asks_for_page(accept)) << accept;
}

TEST(MissingPage, LeadsToTheStartPageFromAnyDepthAndDoesNotRepeatThePath) {
  EXPECT_THAT(missing_page(404, "/bords").body, HasSubstr("href=\"./boards\""));
  EXPECT_THAT(missing_page(404, "/a/b/").body, HasSubstr("href=\"./../../boards\""));
  EXPECT_THAT(missing_page(401, "/<script>").body, Not(HasSubstr("<script>")));
}

}  // namespace
}  // namespace inkmesh::server::test::missing_page_test
