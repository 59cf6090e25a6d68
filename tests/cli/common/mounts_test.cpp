#include "cli/common/mounts.h"

#include <gtest/gtest.h>

namespace inkmesh::cli {
namespace {

TEST(Mounts, TheInnermostExpectedPointMustBeMounted) {
  const std::vector<std::string> expected{"/", "none", "/mnt/share/", "/mnt"};
  EXPECT_EQ(missing_mount("/mnt/share/inkmesh", expected, {"/", "/mnt"}), "/mnt/share");
  EXPECT_EQ(missing_mount("/mnt/share", expected, {"/", "/mnt"}), "/mnt/share");
  EXPECT_EQ(missing_mount("/mnt/share/inkmesh", expected, {"/", "/mnt/share"}), "");
  EXPECT_EQ(missing_mount("/mnt/shared", expected, {"/", "/mnt"}), "");
  EXPECT_EQ(missing_mount("/var/backups", expected, {}), "");
}

}  // namespace
}  // namespace inkmesh::cli
