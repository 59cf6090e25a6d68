// When refused tokens are worth a note and a line in the log.
#include "node/status/token_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace inkmesh::node::token_watch_test {
namespace {

using server::TokenFault;
using ::testing::HasSubstr;

std::uint64_t& refused(server::TokenCounts& counts, TokenFault fault) {
  return counts.refused.at(static_cast<std::size_t>(fault));
}

TEST(TokenWatch, GarbageAndUsualRenewalsAreNotWorthAWord) {
  server::TokenCounts counts;
  refused(counts, TokenFault::missing) = refused(counts, TokenFault::malformed) = 100'000;
  counts.accepted = refused(counts, TokenFault::expired) = 500;
  refused(counts, TokenFault::signature) = 9;
  EXPECT_EQ(TokenWatch().update(counts, 1000), "");
}

TEST(TokenWatch, AFloodIsLoggedOnceInFiveMinutesAndItsNoteEnds) {
  TokenWatch watch;
  server::TokenCounts counts;
  unsigned lines = 0;
  MonotonicMs now_ms = 1000;
  for (; now_ms < 900'000; now_ms += 1000) {
    refused(counts, TokenFault::signature) += 20;
    if (!watch.update(counts, now_ms).empty()) ++lines;
  }
  EXPECT_EQ(lines, 3U);
  EXPECT_THAT(watch.describe(counts), HasSubstr("fit none of the node's keys"));
  // As after a pause of the process.
  watch.update(counts, now_ms + 400'000);
  EXPECT_EQ(watch.describe(counts), "");
}

}  // namespace
}  // namespace inkmesh::node::token_watch_test
