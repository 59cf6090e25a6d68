// Zones that are far apart: people of one zone do not wait for the other one, and distance is not taken for a fault.
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::zones_test {
namespace {

constexpr int kDrawings = 20;
/// Well below a round trip between the zones.
constexpr SimUs kNearUs = 30_ms;

/// Three machines in each of two zones, with two homes in each. Nodes with even numbers are in the first one.
Options two_zones(SimUs round_trip_us, unsigned loss_per_mille = 0) {
  Options options = calm(6, 4, 2);
  options.machines = 6;
  options.zones = 2;
  options.zone_us = round_trip_us / 2;
  options.zone_loss_per_mille = loss_per_mille;
  return options;
}

Channel drawing(int number) {
  return "drawing_" + std::to_string(number);
}

SimClient& connected(Scene& scene, const ClientName& name, NodeIndex node) {
  SimClient& client = scene.world.client(name, node);
  client.set_stay(true);
  EXPECT_TRUE(scene.world.run_until_true([&] { return client.connected(); }, 20_s));
  return client;
}

TEST(Zones, PeopleOfOneZoneDoNotWaitForTheOther) {
  Scene scene(two_zones(80_ms, 20));
  scene.world.run_for(10_s);
  SimClient& author = connected(scene, "author", 0);
  SimClient& reader = connected(scene, "reader", 2);
  for (int number = 0; number < kDrawings; ++number) {
    const Channel channel = drawing(number);
    author.publish(channel);
    EXPECT_TRUE(scene.acknowledged(author, kNearUs)) << channel;
    reader.subscribe(channel);
    ASSERT_TRUE(scene.live(reader, channel, kNearUs));
    EXPECT_EQ(reader.subscription(channel).strokes.size(), 1U);
    EXPECT_FALSE(reader.subscription(channel).complete) << "the other zone has not answered";
    reader.clear(channel);
    EXPECT_TRUE(scene.acknowledged(reader, kNearUs)) << channel;
    EXPECT_TRUE(scene.world.run_until_true([&] { return reader.subscription(channel).complete; }, 2_s));
  }
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(Zones, AZoneWithoutAHomeWaitsForTheHistory) {
  Options options = two_zones(80_ms);
  options.replicas = options.ack = 1;
  Scene scene(options);
  const NodeIndex home = scene.world.homes(drawing(1)).front();
  SimClient& author = connected(scene, "author", home);
  author.publish(drawing(1));
  ASSERT_TRUE(scene.acknowledged(author, kNearUs));
  SimClient& reader = connected(scene, "reader", (home + 1) % 6);
  reader.subscribe(drawing(1));
  ASSERT_TRUE(scene.live(reader, drawing(1)));
  EXPECT_EQ(reader.subscription(drawing(1)).strokes.size(), 1U);
}

TEST(Zones, RacksThatAreNearAnswerAsOneZone) {
  Scene scene(two_zones(1_ms));
  SimClient& reader = connected(scene, "reader", 0);
  reader.subscribe(drawing(1));
  ASSERT_TRUE(scene.live(reader, drawing(1), kNearUs));
  EXPECT_TRUE(reader.subscription(drawing(1)).complete);
}

TEST(Zones, AStandInIsOfTheSameZone) {
  Scene scene(two_zones(80_ms));
  SimClient& author = connected(scene, "author", 0);
  scene.world.node(2).crash(true);
  scene.world.run_for(3_s);
  for (int number = 0; number < kDrawings; ++number) {
    author.publish(drawing(number));
    EXPECT_TRUE(scene.acknowledged(author, kNearUs)) << drawing(number);
  }
}

TEST(Zones, TimeLimitsFollowTheRoundTrip) {
  Options options = two_zones(450_ms);
  options.ack_zones = 2;
  options.ack_us = 0;
  Scene scene(options);
  scene.world.run_for(10_s);
  EXPECT_NEAR(static_cast<double>(scene.peer(0, 1).round_trip_ms + scene.peer(0, 2).round_trip_ms +
                                  scene.peer(0, 3).round_trip_ms),
              900, 50)
      << "two peers are distant";
  for (const PeerStatus& peer : scene.world.node(0).core().status().peers)
    EXPECT_LT(std::abs(peer.clock_offset_ms), 50) << "a heartbeat's way is no error of a clock";
  SimClient& author = connected(scene, "author", 0);
  author.subscribe(drawing(1));
  EXPECT_TRUE(scene.world.run_until_true([&] { return author.subscription(drawing(1)).complete; }, 2_s));
  author.publish(drawing(1));
  scene.world.run_for(440_ms);
  EXPECT_EQ(author.outbox(), 1U) << "the acknowledgement waits for the second zone";
  EXPECT_EQ(scene.world.node(0).core().status().standins, 0U);
  EXPECT_TRUE(scene.acknowledged(author, 50_ms));
  EXPECT_TRUE(scene.converges(20_s));
}

}  // namespace
}  // namespace inkmesh::sim::zones_test
