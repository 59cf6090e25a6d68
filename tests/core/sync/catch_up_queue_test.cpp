// Clients can request rounds of catch-up faster than peers answer. A round that nobody waits for must not keep its channel in memory.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/cluster/timing.h"
#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::catch_up_queue_test {
namespace {

constexpr std::uint64_t kChannelsPerTick = 20;
/// A state is kept for kAnswerMs, and evicting its channel takes a few ticks more.
constexpr std::uint64_t kInMemoryMax = 3 * kChannelsPerTick * core::kAnswerMs / core::kTickMs;

CoreSettings one_pull_at_a_time() {
  CoreSettings settings = two_nodes();
  settings.limits.pulls = 1;
  return settings;
}

/// The peer has no strokes, and answers one pull in each tick.
struct CatchUpQueue : testing::Test {
  CatchUpQueue() {
    tick({ConnOpened{1, "ann"}});
    tick({frame_of("ws1", {InterestFull{}})});
  }

  void tick(std::vector<Event> events = {}) {
    ms += core::kTickMs;
    events.insert(events.begin(), {GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1")});
    for (const Pull& pull : std::exchange(unanswered, {}))
      events.emplace_back(frame_of("ws1", {PullDone{pull.request, pull.channel, {}, false, true}}));
    events.emplace_back(Tick{});
    const Now now{ms, ms * 1000};
    Effects effects;
    for (Event& event : events)
      core.step(std::move(event), now, effects);
    core.end_turn(now, effects);
    // The answer to a read may add the next read.
    for (std::size_t next = 0; next < effects.size(); ++next) {
      const auto* const read = std::get_if<Read>(&effects[next]);
      if (read != nullptr) core.step(ReadDone{read->ticket, {}, false, {}, {}}, now, effects);
    }
    unanswered = sent<Pull>(effects);
    for (const Pull& pull : unanswered)
      pulled.insert(pull.channel);
  }

  /// Each tick brings the events that `use(channel)` returns for kChannelsPerTick new channels. Returns the most channels in memory.
  template <typename Use>
  std::uint64_t flood(MonotonicMs duration_ms, const Use& use) {
    std::uint64_t most = 0;
    for (const MonotonicMs end_ms = ms + duration_ms; ms < end_ms;) {
      std::vector<Event> events;
      for (std::uint64_t count = 0; count < kChannelsPerTick; ++count) {
        for (Event& event : use("brief" + std::to_string(++channels)))
          events.push_back(std::move(event));
      }
      tick(std::move(events));
      most = std::max<std::uint64_t>(most, core.status().channels_in_memory);
    }
    return most;
  }

  static std::vector<Event> open_and_close(const Channel& channel) {
    return {Subscribe{1, 1, channel, {}}, Unsubscribe{1, 2, channel}};
  }

  /// Queues 100 open channels, which keep the peer busy for 5 s.
  void open_many() {
    std::vector<Event> events(100);
    for (std::size_t count = 0; count < events.size(); ++count)
      events[count] = Subscribe{1, 1, "open" + std::to_string(count), {}};
    tick(std::move(events));
  }
  void run(MonotonicMs duration_ms) {
    for (const MonotonicMs end_ms = ms + duration_ms; ms < end_ms;)
      tick();
  }

  IndexedCore core{one_pull_at_a_time(), {}};
  MonotonicMs ms = 1000;
  std::uint64_t channels = 0;
  std::vector<Pull> unanswered;
  std::set<Channel> pulled;
};

TEST_F(CatchUpQueue, ChannelsThatWereOpenedAndClosedDoNotPileUp) {
  EXPECT_LT(flood(8000, open_and_close), kInMemoryMax);
}

TEST_F(CatchUpQueue, ChannelsOfClosedConnectionsDoNotPileUp) {
  const auto visit = [](const Channel& channel) -> std::vector<Event> {
    return {ConnOpened{2, "bob"}, Subscribe{2, 1, channel, {}}, ConnClosed{2}};
  };
  EXPECT_LT(flood(8000, visit), kInMemoryMax);
}

TEST_F(CatchUpQueue, ChannelsOfAnsweredHistoryRequestsDoNotPileUp) {
  const auto ask = [](const Channel& channel) -> std::vector<Event> {
    return {HistoryRequest{conn_as(ConnKind::http, 0), channel, {}}};
  };
  EXPECT_LT(flood(8000, ask), kInMemoryMax);
}

TEST_F(CatchUpQueue, ANewSubscriberDoesNotWaitForClosedChannels) {
  flood(4000, open_and_close);
  tick({Subscribe{1, 3, "wanted", {}}});
  flood(core::kAnswerMs + 2 * core::kTickMs, open_and_close);
  EXPECT_EQ(pulled.count("wanted"), 1U);
}

TEST_F(CatchUpQueue, AnOpenChannelKeepsItsPlaceHoweverLongItWaits) {
  open_many();
  run(6000);
  for (int count = 0; count < 100; ++count)
    EXPECT_EQ(pulled.count("open" + std::to_string(count)), 1U) << count;
}

TEST_F(CatchUpQueue, StrokesThatAPeerOffersArePulledHoweverLongTheyWait) {
  open_many();
  tick(open_and_close("offered"));
  tick({frame_of("ws1", {offer_of("offered", "ws1~aaaaaaaa", 1, 1)})});
  run(6000);
  EXPECT_EQ(pulled.count("offered"), 1U);
}

TEST_F(CatchUpQueue, AChannelWhoseRoundWasDroppedIsPulledWhenItIsOpenedAgain) {
  open_many();
  tick(open_and_close("again"));
  run(6000);
  ASSERT_EQ(pulled.count("again"), 0U);
  tick({Subscribe{1, 3, "again", {}}});
  EXPECT_EQ(pulled.count("again"), 1U);
}

}  // namespace
}  // namespace inkmesh::catch_up_queue_test
