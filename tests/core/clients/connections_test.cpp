#include "core/clients/connections.h"

#include <gtest/gtest.h>

namespace inkmesh::core::connections_test {
namespace {

constexpr std::size_t kUnsentMax = 100'000;

/// Connections 1 and 2 are of one share, connection 3 is of another one.
Connections three_connections() {
  Connections connections(kUnsentMax);
  connections.open({1, "ann", 7});
  connections.open({2, "ben", 7});
  connections.open({3, "eve", 8});
  return connections;
}

TEST(Connections, AMessageNeedsAConnectionWithHalfItsRoomFree) {
  Connections connections = three_connections();
  EXPECT_TRUE(connections.take_room(1, kUnsentMax / 2));
  EXPECT_TRUE(connections.take_room(1, connections.part_bytes()));
  EXPECT_FALSE(connections.take_room(1, 1));
  EXPECT_TRUE(connections.take_room(2, 1)) << "each connection has room of its own";
  connections.on_credit({1, connections.part_bytes()});
  EXPECT_TRUE(connections.take_room(1, 1));
}

TEST(Connections, NewStrokesMayUseAllRoom) {
  Connections connections = three_connections();
  EXPECT_TRUE(connections.take_strokes(1, kUnsentMax / 2 + 1));
  EXPECT_FALSE(connections.take_room(1, 1));
  EXPECT_TRUE(connections.take_strokes(1, kUnsentMax / 2 - 1));
  EXPECT_FALSE(connections.take_strokes(1, 1));
}

TEST(Connections, AClosedConnectionHasNoRoom) {
  Connections connections = three_connections();
  connections.close(1);
  EXPECT_FALSE(connections.take_room(1, 1));
  EXPECT_FALSE(connections.take_strokes(1, 1));
  EXPECT_EQ(connections.on_credit({1, 1}), nullptr);
  EXPECT_EQ(connections.share(1), 0U);
}

TEST(Connections, ConnectionsOfOneShareTakeTheLastMemoryTogether) {
  Connections connections = three_connections();
  connections.set_free_memory(0);
  const auto open_channels = [&](ConnId conn) {
    int opened = 0;
    for (; connections.lacks_memory(*connections.find(conn), 0) == nullptr; ++opened)
      connections.add_subscription(*connections.find(conn), 0);
    return opened;
  };
  const int opened = open_channels(1);
  EXPECT_GT(opened, 0);
  EXPECT_EQ(open_channels(2), 0);
  EXPECT_EQ(open_channels(3), opened);
  EXPECT_EQ(connections.channels_of_share(2), static_cast<std::size_t>(opened));
  connections.remove_subscription(*connections.find(1));
  EXPECT_EQ(open_channels(2), 1);
}

TEST(Connections, ACursorTakesMemoryUntilItIsDropped) {
  Connections connections = three_connections();
  Connection& ann = *connections.find(1);
  connections.set_free_memory(0);
  const std::size_t cursor_bytes = 20'000;
  ASSERT_EQ(connections.lacks_memory(ann, cursor_bytes), nullptr);
  connections.add_subscription(ann, cursor_bytes);
  EXPECT_NE(connections.lacks_memory(ann, cursor_bytes), nullptr);
  connections.drop_cursor(ann, cursor_bytes);
  EXPECT_EQ(connections.lacks_memory(ann, cursor_bytes), nullptr);
}

}  // namespace
}  // namespace inkmesh::core::connections_test
