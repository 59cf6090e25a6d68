#include "node/http/other_pages.h"

#include <gtest/gtest.h>

#include <string_view>

namespace inkmesh::node::other_pages_test {
namespace {

bool asks(std::string_view parameter) {
  const std::size_t equals = parameter.find('=');
  return asks_for_other_page(parameter.substr(0, equals), parameter.substr(equals + 1), 1'800'000'000);
}

TEST(OtherPages, TheSpellingsOfOtherApisAreRecognized) {
  for (const char* const parameter : {"offset=50", "skip=50", "page=2", "until=1799999000", "until=1799999000000000",
                                      "before=abc", "olderThan=17", "max_id=7", "pageToken=x", "ending_before=m_1",
                                      "after={\"ws1~a\":1}", "to=2026-12-01T00:00:00Z", "page[number]=2"})
    EXPECT_TRUE(asks(parameter)) << parameter;
}

TEST(OtherPages, WhatGaveARightResultInEarlierReleasesIsIgnored) {
  for (const char* const parameter :
       {"offset=0", "offset=", "page=1", "page=home", "from=dashboard", "before=null", "before=undefined", "until=now",
        "until=1800000000", "before=1799999999123", "to=1799999999.5", "until=9007199254740991", "_=12345", "limit=50"})
    EXPECT_FALSE(asks(parameter)) << parameter;
}

}  // namespace
}  // namespace inkmesh::node::other_pages_test
