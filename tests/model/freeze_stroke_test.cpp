#include "model/freeze_stroke.h"

#include <gtest/gtest.h>

#include "model/removal_notice.h"
#include "model/revocation_stroke.h"

namespace inkmesh::core::freeze_stroke_test {
namespace {

TEST(FreezeStroke, IsNoOtherKindOfStrokeAndNamesItsDrawingByADigest) {
  for (const bool frozen : {true, false}) {
    const Stroke stroke = freeze_stroke("plan", frozen, 0, 1000);
    EXPECT_FALSE(DeletedChannels::name_in(stroke));
    EXPECT_FALSE(revocation_in(stroke.data));
    EXPECT_TRUE(hashes_in_notice(stroke.data).empty());
    EXPECT_TRUE(valid_client(stroke.client));
    EXPECT_EQ(stroke.client, freeze_client(DeletedChannels::name_of(document_channel("plan"))));
    EXPECT_EQ(hash_in_freeze_client(stroke.client), channel_hash("plan"));
  }
  for (const char* const client : {"", "freeze:", "freeze:0123", "freeze:0123456789abcdeg", "ws1~aaaaaaaa"})
    EXPECT_FALSE(hash_in_freeze_client(client)) << client;
}

TEST(FreezeStroke, OutranksTheKnownOneWhateverTheClockSays) {
  for (const Op known : {0U, 1U, 2U, 999U, 1000U, 1001U, 5000U, 5001U}) {
    for (const bool frozen : {true, false}) {
      const Op op = freeze_stroke("plan", frozen, known, 1000).op;
      EXPECT_GT(op, known);
      EXPECT_GE(op, 1000U);
      EXPECT_EQ(is_frozen_by(op), frozen);
    }
  }
  EXPECT_LE(freeze_stroke("plan", true, kNumberMax, 1000).op, kNumberMax);
}

}  // namespace
}  // namespace inkmesh::core::freeze_stroke_test
