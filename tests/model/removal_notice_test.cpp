#include "model/removal_notice.h"

#include <gtest/gtest.h>

#include "model/deleted_channels.h"
#include "model/revocation_stroke.h"

namespace inkmesh::core::removal_notice_test {
namespace {

TEST(RemovalNotice, HasTheDocumentedForm) {
  const std::vector<std::uint64_t> hashes{0x1f, UINT64_MAX};
  EXPECT_EQ(notice_data(hashes), R"("p000000000000001fffffffffffffffff")");
  EXPECT_EQ(hashes_in_notice(notice_data(hashes)), hashes);
}

TEST(RemovalNotice, IsNoOtherKindOfStroke) {
  for (std::size_t drawings = 1; drawings < 8; ++drawings) {
    Stroke stroke;
    stroke.data = notice_data(std::vector<std::uint64_t>(drawings, 7));
    EXPECT_FALSE(DeletedChannels::name_in(stroke));
    EXPECT_FALSE(revocation_in(stroke.data));
  }
  EXPECT_TRUE(hashes_in_notice(DeletedChannels::deletion_of("plan")).empty());
  EXPECT_TRUE(hashes_in_notice(revocation_data({})).empty());
}

TEST(RemovalNotice, MalformedDataListsNothing) {
  for (const char* const data : {"", "\"p", "\"p\"", "\"p000000000000001f", "\"p000000000000001f0\"",
                                 "\"p00000000000000g1\"", "\"p-00000000000001f\"", "\"p000000000000001f'"})
    EXPECT_TRUE(hashes_in_notice(data).empty()) << data;
}

}  // namespace
}  // namespace inkmesh::core::removal_notice_test
