#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "node/process/cgroup.h"
#include "node/process/memory.h"

namespace inkmesh::node::memory_test {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

class MemoryOfMachine : public testing::Test {
 protected:
  MemoryOfMachine() {
    write("/proc/meminfo", "MemTotal:        1048576 kB\nMemFree:  1 kB\n");
  }
  ~MemoryOfMachine() override {
    fs::remove_all(root_);
  }
  void write(const std::string& file, const std::string& text) const {
    fs::create_directories(fs::path(root_ + file).parent_path());
    std::ofstream(root_ + file) << text;
  }

  const std::string root_ = testing::TempDir() + "inkmesh_memory_" + std::to_string(getpid());
};

TEST_F(MemoryOfMachine, IsAllWithoutACgroup) {
  EXPECT_EQ(memory_of_machine(root_), 1024 * kMiB);
  EXPECT_EQ(memory_of_machine(root_, 4), 256 * kMiB);
}

TEST_F(MemoryOfMachine, IsTheLeastLimitOfTheCgroupsAbove) {
  write("/proc/self/cgroup", "0::/system.slice/inkmesh.service\n");
  write("/sys/fs/cgroup/system.slice/inkmesh.service/memory.max", "max\n");
  EXPECT_EQ(memory_of_machine(root_), 1024 * kMiB);
  write("/sys/fs/cgroup/system.slice/memory.max", "268435456\n");
  EXPECT_EQ(memory_of_machine(root_), 256 * kMiB);
  write("/sys/fs/cgroup/system.slice/inkmesh.service/memory.max", "134217728\n");
  EXPECT_EQ(memory_of_machine(root_), 128 * kMiB);
}

TEST_F(MemoryOfMachine, IsTheLimitOfAContainerWhosePathIsOutside) {
  write("/proc/self/cgroup", "0::/../../docker/0123\n");
  write("/sys/fs/cgroup/memory.max", "134217728\n");
  EXPECT_EQ(memory_of_machine(root_), 128 * kMiB);
}

TEST_F(MemoryOfMachine, IsTheLimitOfAnOldCgroup) {
  write("/proc/self/cgroup", "5:cpu:/a\n4:memory:/docker/0123\n");
  write("/sys/fs/cgroup/memory/docker/0123/memory.limit_in_bytes", "134217728\n");
  EXPECT_EQ(memory_of_machine(root_), 128 * kMiB);
}

TEST_F(MemoryOfMachine, EndsWhereTheKernelBeginsToThrottle) {
  write("/proc/self/cgroup", "0::/a/b\n");
  write("/sys/fs/cgroup/a/b/memory.max", "268435456\n");
  write("/sys/fs/cgroup/a/b/memory.high", "max\n");
  EXPECT_EQ(memory_of_machine(root_), 256 * kMiB);
  write("/sys/fs/cgroup/a/memory.high", "134217728\n");
  EXPECT_EQ(memory_of_machine(root_), 128 * kMiB);
}

using CoresOfCgroup = MemoryOfMachine;

TEST_F(CoresOfCgroup, AreTheLeastQuotaRoundedUp) {
  write("/proc/self/cgroup", "0::/a/b\n");
  write("/sys/fs/cgroup/a/b/cpu.max", "max 100000\n");
  EXPECT_EQ(cgroup_limits(root_).cores, UINT64_MAX);
  write("/sys/fs/cgroup/a/cpu.max", "250000 100000\n");
  EXPECT_EQ(cgroup_limits(root_).cores, 3U);
  write("/sys/fs/cgroup/a/b/cpu.max", "5000 10000\n");
  EXPECT_EQ(cgroup_limits(root_).cores, 1U);
}

TEST_F(CoresOfCgroup, AreTheQuotaOfAnOldCgroup) {
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/0123\n1:name=systemd:/\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(cgroup_limits(root_).cores, UINT64_MAX);
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "200000\n");
  EXPECT_EQ(cgroup_limits(root_).cores, 2U);
}

TEST(AnonymousBytes, GrowWithWhatIsAllocated) {
  const std::uint64_t before = anonymous_bytes();
  ASSERT_GT(before, 0U);
  const std::string block(64 * kMiB, 'x');
  EXPECT_GE(anonymous_bytes(), before + 60 * kMiB) << block.size();
}

}  // namespace
}  // namespace inkmesh::node::memory_test
