#include "server/http_syntax.h"

#include <gtest/gtest.h>

namespace inkmesh::server::test::http_syntax_test {
namespace {

TEST(HttpSyntax, GzipIsChosenByItsWeight) {
  for (const char* list : {"GZIP", "x-gzip", ",br ,\tgzip ; Q=0.001", "identity;q=0, *", "*;q=0, gzip"})
    EXPECT_TRUE(accepts_gzip(list)) << list;
  for (const char* list : {"gzip;Q=0", "notgzip", "gzip;q=0, *", "gzip;q=0.5, identity", "br;a=\",gzip,\"", "*"})
    EXPECT_FALSE(accepts_gzip(list)) << list;
}

TEST(HttpSyntax, TagsAreComparedWithTheirQuotes) {
  EXPECT_TRUE(names_tag(R"("b,c", W/"a")", R"("a")"));
  EXPECT_FALSE(names_tag(R"("b,*,c", "A")", R"("a")"));
  EXPECT_FALSE(names_tag("W/", ""));
  EXPECT_FALSE(names_tag(R"("a-gzip")", R"("a")"));
  EXPECT_TRUE(names_tag(R"("a")", R"(W/"a")"));
}

TEST(HttpSyntax, ATargetIsNeverDecodedTwice) {
  EXPECT_EQ(normal_target("/%73tatus?%6eode=%7E"), "/status?node=~");
  for (const char* target : {"/a%2Fb%3f%26%C3%BC", "/%2541", "/%%34%31", "/%4%31", "/%"})
    EXPECT_EQ(normal_target(target), target);
}

}  // namespace
}  // namespace inkmesh::server::test::http_syntax_test
