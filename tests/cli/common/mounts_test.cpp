#include "cli/common/mounts.h"

#include <gtest/gtest.h>

#include <sstream>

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

TEST(Mounts, OnlyPointsWithADiskOfTheirOwnCountAsMounted) {
  std::istringstream mountinfo(R"(20 1 0:30 /@ / rw - btrfs /dev/sda2 rw,subvolid=256,subvol=/@
21 20 0:30 /@/var /var rw - btrfs /dev/sda2 rw,subvolid=257,subvol=/@/var
22 20 0:30 /@/mnt/missing /mnt/missing rw - btrfs /dev/sda2 rw,subvolid=256,subvol=/@
23 20 8:17 / /mnt/my\040disk\134 rw shared:5 - ext4 /dev/sdb1 rw
24 23 8:17 / /mnt/my\040disk\134 rw - ext4 /dev/sdb1 rw
25 24 8:17 /inner /mnt/my\040disk\134/inner rw - ext4 /dev/sdb1 rw
26 20 0:30 /@/srv/data /data rw - btrfs /dev/sda2 rw,subvolid=256,subvol=/@
27 20 0:41 / /waits rw - autofs systemd-1 rw
28 20 0:42 / /share rw - autofs systemd-1 rw
29 28 0:43 / /share rw - nfs4 server:/export rw
)");
  EXPECT_EQ(mounted_points(mountinfo), (std::vector<std::string>{"/", "/var", "/mnt/my disk\\", "/data", "/share"}));
}

}  // namespace
}  // namespace inkmesh::cli
