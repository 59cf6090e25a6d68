#include "core/log/channel_states.h"

#include <gtest/gtest.h>

namespace inkmesh::core::channel_states_test {
namespace {

struct Number : ChannelState {
  int value = 0;
};

TEST(ChannelStates, EachPartHasItsOwnStateOfAChannel) {
  Turn turn;
  const ClusterMap cluster({{"ws1"}, 1, 1}, "ws1");
  const DeletedChannels deleted;
  WitnessedTime witnessed(turn, {});
  ChannelLogs logs(turn, cluster, deleted, witnessed, "ws1~aaaaaaaa", Durability::sync, CoreLimits());
  const ChannelStates<Number> one(logs);
  const ChannelStates<Number> other(logs);
  ChannelLog& log = logs.wake("drawing_1", Urgency::urgent);
  EXPECT_EQ(one.find(log), nullptr);
  one.of(log).value = 7;
  EXPECT_EQ(one.of(log).value, 7);
  EXPECT_EQ(one.find(logs.wake("drawing_2", Urgency::urgent)), nullptr);
  EXPECT_EQ(other.find(log), nullptr);
  one.erase(log);
  EXPECT_EQ(one.find(log), nullptr);
}

}  // namespace
}  // namespace inkmesh::core::channel_states_test
