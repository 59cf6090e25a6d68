// How a node reads its store for the pulls of a peer.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::pull_server_test {
namespace {

constexpr std::size_t kChannels = 40;  // more than are read at once

Channel channel(std::size_t i) {
  return "drawing_" + std::to_string(i);
}

struct PullServerTest : testing::Test {
  IndexedCore core{two_nodes(), heads()};
  std::vector<Read> reads;      ///< that the store has not answered
  std::vector<PullDone> dones;  ///< sent to the peer
  std::uint64_t last_request = 0;

  static std::vector<StoredHead> heads() {
    std::vector<StoredHead> heads;
    for (std::size_t i = 0; i < kChannels; ++i)
      heads.push_back({channel(i), "ws9~cccccccc", 1, 1, 1});
    return heads;
  }
  PullServerTest() {
    step(answer_of("ws1"));
  }
  void step(Event event) {
    Effects effects;
    core.step(std::move(event), Now{1000, 1}, effects);
    core.end_turn(Now{1000, 1}, effects);
    for (Effect& effect : effects) {
      if (auto* read = std::get_if<Read>(&effect)) reads.push_back(std::move(*read));
      const auto* sent = std::get_if<SendFrame>(&effect);
      if (sent == nullptr) continue;
      for (const LinkMessage& message : sent->frame.messages) {
        if (const auto* done = std::get_if<PullDone>(&message)) dones.push_back(*done);
      }
    }
  }
  /// The number of the request.
  std::uint64_t pull(std::size_t i, Cursor cursor = {}) {
    step(frame_of("ws1", {Pull{++last_request, channel(i), std::move(cursor), false}}));
    return last_request;
  }
  void answer_reads() {
    for (const Read& read : std::exchange(reads, {})) {
      ReadDone done;
      done.ticket = read.ticket;
      step(std::move(done));
    }
  }
};

TEST_F(PullServerTest, ARepeatedPullIsReadOnceAndTheLatestRequestAnswered) {
  pull(0);
  pull(0);
  const std::uint64_t latest = pull(0);
  ASSERT_EQ(reads.size(), 1U);
  answer_reads();
  EXPECT_TRUE(reads.empty());
  ASSERT_EQ(dones.size(), 1U);
  EXPECT_EQ(dones[0].request, latest);
  pull(0);
  EXPECT_EQ(reads.size(), 1U) << "a pull after the answer is read";
}

TEST_F(PullServerTest, WaitingPullsThatNeedNoReadDoNotDelayTheOthers) {
  std::size_t next = 0;
  while (reads.size() == next)
    pull(next++);  // the last one waits
  ASSERT_LT(next, kChannels - 2);
  const std::size_t waiting = next - 1;
  // Now the peer has these strokes from another node.
  const Cursor all(Cursor::Map{{"ws9~cccccccc", 1}});
  pull(waiting, all);
  for (; next < kChannels - 1; ++next)
    pull(next, all);
  pull(next++);
  answer_reads();
  answer_reads();
  EXPECT_EQ(dones.size(), kChannels);
}

}  // namespace
}  // namespace inkmesh::pull_server_test
