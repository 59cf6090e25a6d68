// Tests of the bytes that a device writes, and of the CPU time for a stroke.
#include "load/usage.h"

#include <gtest/gtest.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <sstream>

#include "generator/clock.h"

namespace inkmesh::bench::usage_test {
namespace {

std::optional<std::uint64_t> written_by(dev_t device) {
  std::istringstream diskstats(
      " 254       0 vda 1 2 3 4 5 6 7 8 0 10 11\n"
      " 254       1 vda1 1 2 3 4 5 6 100 8 0 10 11 12 13 14 15 16 17\n");
  return written_bytes(diskstats, device);
}

double figure(const JsonObject& figures, const std::string& key) {
  const std::string text = figures.text();
  return std::stod(text.substr(text.find(':', text.find(key)) + 1));
}

TEST(UsageTest, ReadsTheSectorsThatOneDeviceHasWritten) {
  EXPECT_EQ(written_by(makedev(254, 1)), 51'200U);
  EXPECT_EQ(written_by(makedev(0, 1)), std::nullopt);
}

TEST(UsageTest, WrittenBytesAreThoseOfTheProcessesOnlyWithoutADevice) {
  Moment begin;
  Moment end;
  end.at_ns = kSecond;
  end.usage["ws1"].written_kib = 900;
  Result without;
  add_usage(begin, end, without);
  EXPECT_EQ(figure(without.figures, "written_kib_per_s"), 900);
  EXPECT_NE(without.figures.text().find(R"("written_by_device":false)"), std::string::npos);

  begin.device_bytes = 1024;
  end.device_bytes = 4096;
  Result with;
  add_usage(begin, end, with);
  EXPECT_EQ(figure(with.figures, "written_kib_per_s"), 3);
}

TEST(UsageTest, TheLoopsOfAllNodesAreSummed) {
  Moment begin;
  begin.usage["ws1"] = {.cpu_ns = 5000, .loop_ns = 1000};
  Moment end;
  end.usage["ws1"] = {.cpu_ns = 15'000, .loop_ns = 5000};
  end.usage["ws2"] = {.cpu_ns = 10'000, .loop_ns = 2000};
  JsonObject figures;
  add_cpu_per_stroke(begin, end, 2, figures);
  EXPECT_EQ(figure(figures, "cpu_us_per_stroke"), 10);
  EXPECT_EQ(figure(figures, "loop_us_per_stroke"), 3);
}

TEST(UsageTest, TheMachineIncludesProcessesThatStartInTheWindow) {
  Moment begin;
  begin.cpu_ns_by_process = {{1, 5000}, {2, 9000}};
  Moment end;
  end.cpu_ns_by_process = {{1, 6000}, {3, 2000}};
  JsonObject figures;
  add_cpu_per_stroke(begin, end, 1, figures);
  EXPECT_EQ(figure(figures, "machine_us_per_stroke"), 3);
}

TEST(UsageTest, TheMachineExcludesTheLoadGenerator) {
  const Moment moment = sample_moment(Processes());
  EXPECT_FALSE(moment.cpu_ns_by_process.contains(getpid()));
  EXPECT_TRUE(moment.cpu_ns_by_process.contains(getppid()));
}

}  // namespace
}  // namespace inkmesh::bench::usage_test
