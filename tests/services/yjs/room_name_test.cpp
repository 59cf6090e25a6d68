#include "services/yjs/room_name.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace inkmesh::yjs::room_name_test {
namespace {

TEST(RoomName, SaysTheRoomWhereAChannelCan) {
  EXPECT_EQ(drawing_of_room("plan_7.b-C"), "yjs:plan_7.b-C");
  EXPECT_EQ(drawing_of_room("a/b"), "yjs:a:2fb");
  EXPECT_EQ(drawing_of_room("\xc3\xa4"), "yjs::c3:a4");
}

TEST(RoomName, ALongRoomHasItsHash) {
  EXPECT_EQ(drawing_of_room(std::string(124, 'a')), "yjs:" + std::string(124, 'a'));
  const Channel hashed = drawing_of_room(std::string(125, 'a'));
  EXPECT_EQ(hashed.substr(0, 6), "yjs:::");
  EXPECT_EQ(hashed.size(), 6U + 64U);
  EXPECT_NE(hashed, drawing_of_room(std::string(126, 'a')));
}

TEST(RoomName, RoomsHaveDocumentsOfTheirOwn) {
  const std::set<std::string> rooms = {"a",    "A",  "a ",  " a", "a:", ":a",          "a/",
                                       "a%2f", "2f", ":2f", "/",  "//", "\xe8\xae\xa1"};
  std::set<Channel> drawings;
  for (const std::string& room : rooms) {
    drawings.insert(drawing_of_room(room));
    EXPECT_TRUE(valid_client_channel(drawing_of_room(room))) << room;
  }
  EXPECT_EQ(drawings.size(), rooms.size());
}

}  // namespace
}  // namespace inkmesh::yjs::room_name_test
