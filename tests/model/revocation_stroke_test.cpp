#include "model/revocation_stroke.h"

#include <gtest/gtest.h>

#include "model/deleted_channels.h"

namespace inkmesh::core::revocation_stroke_test {
namespace {

const std::string kData = R"("r01ff0000000000000000000000000000000000006b36ec807fffffffffffffff")";

TEST(RevocationStroke, HasTheDocumentedForm) {
  const Revocation revocation{{1, 255}, 0x6b36ec80, INT64_MAX};
  EXPECT_EQ(revocation_data(revocation), kData);
  EXPECT_EQ(revocation_in(kData), revocation);
}

TEST(RevocationStroke, IsNoDeletionAndNoDeletionIsOne) {
  Stroke stroke;
  stroke.data = kData;
  EXPECT_FALSE(DeletedChannels::name_in(stroke));
  EXPECT_FALSE(revocation_in(DeletedChannels::deletion_of("drawing")));
}

TEST(RevocationStroke, OtherDataIsNoRevocation) {
  for (std::size_t at = 0; at < kData.size(); ++at) {
    EXPECT_FALSE(revocation_in(kData.substr(0, at))) << at;
    EXPECT_FALSE(revocation_in(std::string(kData).replace(at, 1, "F"))) << at;
  }
  EXPECT_FALSE(revocation_in(revocation_data({{}, -1, 1})));
  EXPECT_FALSE(revocation_in(revocation_data({{}, 1, -1})));
}

}  // namespace
}  // namespace inkmesh::core::revocation_stroke_test
