#include <gtest/gtest.h>

#include <set>

#include "core/sync/lost_strokes.h"
#include "core/three_nodes.h"
#include "inkmesh/core_status.h"

namespace inkmesh::lost_strokes_test {
namespace {

TEST(LostStrokesOfManyDrawings, AllAreReportedAndAskedForAtAPaceThatPeersTake) {
  constexpr std::size_t drawings = 30;
  std::map<std::string, std::string> meta;
  for (std::size_t slot = 0; slot < drawings; ++slot)
    meta["lost " + std::to_string(slot)] = "1000 3 drawing_" + std::to_string(slot) + " ws9~cccccccc 4 5 6";
  ThreeNodes nodes({}, meta);
  std::set<std::pair<Channel, Seq>> asked;
  for (int tick = 0; tick < 200; ++tick) {
    nodes.run(50);
    const std::vector<Fetch> fetches = nodes.take<Fetch>("ws1");
    EXPECT_LE(fetches.size(), 16U) << "a peer drops further ones";
    for (const Fetch& fetch : fetches)
      asked.emplace(fetch.channel, fetch.first);
  }
  EXPECT_EQ(asked.size(), 3 * drawings);
  EXPECT_EQ(nodes.core->status().lost_strokes.size(), drawings);
}

TEST(LostStrokesOfOneDrawing, RangesAreAskedForStrokeByStroke) {
  ThreeNodes nodes({}, {{"lost 0", "1000 22 drawing ws8~cccccccc 4 7-25 9-3 ws9~cccccccc 1-2"}});
  nodes.run(5000);
  std::set<std::pair<Origin, Seq>> asked;
  for (const Fetch& fetch : nodes.take<Fetch>("ws1"))
    asked.emplace(fetch.origin, fetch.first);
  EXPECT_EQ(asked.size(), 22U);
}

/// The list alone, with its meta entries.
struct LostStrokesTest : testing::Test {
  static constexpr TimeUs kDayUs = TimeUs{86'400} * 1'000'000;

  LostStrokesTest() {
    restart_on_day(100);
  }
  void restart_on_day(TimeUs day) {
    for (const MetaEntry& entry : all<MetaEntry>(std::exchange(effects, {})))
      meta[entry.name] = entry.value;
    turn.begin({1, day * kDayUs}, effects);
    lost = std::make_unique<core::LostStrokes>(turn, meta);
  }

  const Origin origin = "ws9~cccccccc";
  Effects effects;
  core::Turn turn;
  std::map<std::string, std::string> meta;
  std::unique_ptr<core::LostStrokes> lost;
};

TEST_F(LostStrokesTest, ALaterLossIsReportedForItsOwn30Days) {
  lost->add("drawing", origin, 1);
  restart_on_day(129);
  lost->add("drawing", origin, 5);
  restart_on_day(158);
  EXPECT_EQ(lost->report().at(0).since_us, 100 * kDayUs);
  EXPECT_EQ(lost->report().at(0).last_us, 129 * kDayUs);
  restart_on_day(159);
  EXPECT_TRUE(lost->report().empty());
}

TEST_F(LostStrokesTest, LossesThatDidNotFitAreStillCountedWhenTheOthersAreBack) {
  constexpr std::size_t drawings = core::LostStrokes::kChannelsMax + 3;
  for (std::size_t number = 0; number < drawings; ++number)
    lost->add("drawing_" + std::to_string(number), origin, 1);
  for (const LostStrokes& listed : lost->report())
    lost->remove(listed.channel, origin, 1);
  restart_on_day(129);
  EXPECT_TRUE(lost->report().empty());
  EXPECT_EQ(lost->unlisted(), 3U);
  restart_on_day(130);
  EXPECT_EQ(lost->unlisted(), 0U);
  EXPECT_TRUE(lost->has_unlisted("drawing_0"));
}

TEST_F(LostStrokesTest, StrokesWithoutARememberedPlaceEndOnlyWhenTheWholeDrawingIsErased) {
  for (Seq seq = 2; seq <= 2000; seq += 2)
    lost->add("drawing", origin, seq);
  const Origin own = "me~bbbbbbbb";
  core::ChannelLog log(own);
  log.name = "drawing";
  log.of(origin);
  const auto erase_up_to = [&](Seq last) {
    Stroke removal{"drawing", origin, 2001, 1, "ann", 1, {}};
    removal.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{origin, {{1, last}}}});
    lost->remove(log, removal);
    restart_on_day(101);
  };
  const Seq last_remembered = lost->of("drawing", origin).back().last;
  erase_up_to(last_remembered);
  EXPECT_EQ(lost->report().at(0).strokes, 1000 - last_remembered / 2);
  erase_up_to(2000);
  EXPECT_TRUE(lost->report().empty());
}

TEST(DiskLossReport, EndsAfter30Days) {
  constexpr TimeUs day_us = TimeUs{86'400} * 1'000'000;
  ThreeNodes nodes({}, {{"disk loss", "1000 0 ws1 ws2"}});
  for (const TimeUs days : {29U, 31U}) {
    Effects effects;
    nodes.core->step(Tick{}, Now{1000, days * day_us}, effects);
    EXPECT_EQ(nodes.core->status().disk_loss.has_value(), days == 29);
  }
}

}  // namespace
}  // namespace inkmesh::lost_strokes_test
