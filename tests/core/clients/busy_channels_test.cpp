#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/clients/busy_channels.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core::busy_channels_test {
namespace {

using testing::UnorderedElementsAre;

TEST(BusyChannels, KeepsTheMostUsedOfMany) {
  BusyChannels busy;
  MonotonicMs ms = 1;
  for (int i = 0; i < 20'000; ++i) {
    const Channel often = "often" + std::to_string(i % 3);
    ++busy.use(often, channel_hash(often), ms).signals;
    const Channel once = "once" + std::to_string(i);
    busy.use(once, channel_hash(once), ms);
    ++ms;
  }
  EXPECT_EQ(busy.entries().size(), 24U);
  std::vector<std::uint64_t> counted;
  for (const auto& entry : busy.entries()) {
    if (entry.name.rfind("often", 0) == 0) counted.push_back(entry.signals);
  }
  EXPECT_THAT(counted, UnorderedElementsAre(6667, 6667, 6666)) << "they were never replaced";
}

TEST(BusyChannels, ForgetsWhatWasBusyLongAgo) {
  BusyChannels busy;
  for (int i = 0; i < 1'000; ++i)
    busy.use("old", channel_hash("old"), 1);
  for (int i = 0; i < 30 * 60; ++i) {
    const Channel now = "now" + std::to_string(i % 30);
    busy.use(now, channel_hash(now), 1 + i * 100);
  }
  EXPECT_EQ(std::count_if(busy.entries().begin(), busy.entries().end(),
                          [](const auto& entry) { return entry.name == "old"; }),
            0);
}

}  // namespace
}  // namespace inkmesh::core::busy_channels_test
