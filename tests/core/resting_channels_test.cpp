#include "core/resting_channels.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "core/turn.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core::resting_channels_test {
namespace {

const Origin kA = "ws1~aaaaaaaa";
const Origin kB = "ws2~bbbbbbbb";

RestingChannel channel_of(Channel name, Seq seq) {
  RestingChannel channel;
  channel.hash = channel_hash(name);
  channel.name = std::move(name);
  channel.heads = {{&kA, seq, UINT64_MAX - seq, 1'700'000'000'000'000}, {&kB, 1, 0, 5}};
  channel.last_ts = 1'700'000'000'000'001;
  return channel;
}

void expect_same(const RestingChannel& a, const RestingChannel& b) {
  EXPECT_EQ(a.name, b.name);
  EXPECT_EQ(a.hash, b.hash);
  EXPECT_EQ(a.last_ts, b.last_ts);
  EXPECT_EQ(a.last_removal_ts, b.last_removal_ts);
  ASSERT_EQ(a.heads.size(), b.heads.size());
  for (std::size_t i = 0; i < a.heads.size(); ++i) {
    EXPECT_EQ(*a.heads[i].origin, *b.heads[i].origin);
    EXPECT_EQ(a.heads[i].seq, b.heads[i].seq);
    EXPECT_EQ(a.heads[i].running_hash, b.heads[i].running_hash);
    EXPECT_EQ(a.heads[i].ts, b.heads[i].ts);
  }
  EXPECT_EQ(a.upkeep.unchecked, b.upkeep.unchecked);
  EXPECT_EQ(a.upkeep.has_duplicates, b.upkeep.has_duplicates);
  EXPECT_EQ(a.upkeep.compact_ms, b.upkeep.compact_ms);
  EXPECT_EQ(a.upkeep.expiry_ms, b.upkeep.expiry_ms);
  EXPECT_EQ(a.upkeep.history_ms, b.upkeep.history_ms);
  EXPECT_EQ(a.upkeep.history_from, b.upkeep.history_from);
  EXPECT_EQ(a.upkeep.removed_recently, b.upkeep.removed_recently);
  EXPECT_EQ(a.upkeep.added_recently, b.upkeep.added_recently);
}

TEST(RestingChannels, AChannelComesBackAsItWas) {
  RestingChannels channels;
  RestingChannel plain = channel_of("plain", 7);
  RestingChannel removed = channel_of("removed", kNumberMax);
  removed.last_removal_ts = removed.last_ts;
  removed.upkeep = {true, true, 1, 2, 3, 4, 5, 6};
  RestingChannel old = channel_of("old", 1);
  old.last_removal_ts = 1;
  old.upkeep.history_from = 1;
  for (const RestingChannel* channel : {&plain, &removed, &old})
    channels.put(*channel);
  EXPECT_EQ(channels.size(), 3U);
  for (const RestingChannel* channel : {&old, &plain, &removed}) {
    const auto taken = channels.take(channel->name, channel->hash);
    ASSERT_TRUE(taken);
    expect_same(*taken, *channel);
    EXPECT_FALSE(channels.take(channel->name, channel->hash)) << "it was taken";
  }
  EXPECT_EQ(channels.size(), 0U);
}

/// Compared with a map, while thousands come and leave.
TEST(RestingChannels, ManyComeAndLeave) {
  RestingChannels channels;
  std::map<Channel, Seq> expected;
  Random random(7);
  for (int i = 0; i < 60'000; ++i) {
    // Drawings, and files that have their drawing's hash.
    const std::uint64_t number = random.next() % 5000;
    const Channel name =
        number < 1500 ? file_channel("drawing", std::to_string(number)) : "drawing_" + std::to_string(number);
    const auto taken = channels.take(name, channel_hash(name));
    const auto known = expected.find(name);
    ASSERT_EQ(taken.has_value(), known != expected.end()) << name;
    if (taken) {
      expect_same(*taken, channel_of(name, known->second));
      expected.erase(known);
    }
    // First more come than leave, then the other way round.
    if (random.next() % 4 >= (i < 30'000 ? 1U : 3U)) {
      const Seq seq = random.next() % kNumberMax;
      channels.put(channel_of(name, seq));
      expected.emplace(name, seq);
    }
  }
  EXPECT_EQ(channels.size(), expected.size());
  const HashRange quarter{std::uint64_t{1} << 62U, (std::uint64_t{1} << 63U) - 1};
  for (const HashRange range : {HashRange(), quarter, HashRange{channel_hash("drawing"), channel_hash("drawing")}}) {
    std::map<Channel, Seq> found;
    channels.for_each(range, [&found](const RestingChannel& channel) {
      EXPECT_TRUE(found.emplace(channel.name, channel.heads.front().seq).second) << "visited twice: " << channel.name;
    });
    std::map<Channel, Seq> within;
    for (const auto& [name, seq] : expected) {
      if (channel_hash(name) >= range.first && channel_hash(name) <= range.last) within.emplace(name, seq);
    }
    EXPECT_FALSE(within.empty());
    EXPECT_EQ(found, within);
  }
}

TEST(RestingChannels, OneTakesLessThanAHundredBytes) {
  RestingChannels channels;
  for (int i = 0; i < 100'000; ++i)
    channels.put(channel_of("a-drawing-with-a-name-" + std::to_string(i), 1000));
  EXPECT_LT(channels.bytes() / channels.size(), 100U);
}

}  // namespace
}  // namespace inkmesh::core::resting_channels_test
