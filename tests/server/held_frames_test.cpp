// Frames in the outbox that are still being compressed.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/outbox.h"

namespace inkmesh::server::held_frames_test {
namespace {

std::vector<std::string> next(const Outbox<std::string>& box) {
  std::vector<std::string> shown;
  box.next(10, 1'000, [&](const std::string& frame) { shown.push_back(frame); });
  return shown;
}

TEST(HeldFrames, WaitWithAllThatFollows) {
  Outbox<std::string> box;
  box.push("a", 10, 1);
  box.push("history", 100, 2, true);
  box.push("b", 10, 4);
  EXPECT_EQ(next(box), std::vector<std::string>{"a"});
  box.sent(10);
  EXPECT_FALSE(box.waiting());
  EXPECT_FALSE(box.empty());
  ASSERT_TRUE(box.release("history", "short", 20));
  EXPECT_EQ(next(box), (std::vector<std::string>{"short", "b"}));
  EXPECT_EQ(box.bytes(), 30U);
  box.sent(30);
  EXPECT_TRUE(box.empty());
  EXPECT_EQ(box.take_credit(), 7U) << "compression does not change the credit";
}

TEST(HeldFrames, AreReleasedInAnyOrder) {
  Outbox<std::string> box;
  box.push("one", 100, 0, true);
  box.push("two", 100, 0, true);
  ASSERT_TRUE(box.release("two", "2", 10));
  EXPECT_FALSE(box.waiting());
  ASSERT_TRUE(box.release("one", "1", 10));
  EXPECT_EQ(next(box), (std::vector<std::string>{"1", "2"}));
  EXPECT_EQ(box.creditless_bytes(), 20U);
  EXPECT_FALSE(box.release("one", "1", 10)) << "it is not held any more";
}

TEST(HeldFrames, MayBecomeLonger) {
  Outbox<std::string> box;
  box.push("one", 100, 0, true);
  ASSERT_TRUE(box.release("one", "stored", 105));
  EXPECT_EQ(box.bytes(), 105U);
  box.sent(105);
  EXPECT_EQ(box.bytes() + box.creditless_bytes(), 0U);
}

TEST(HeldFrames, OfAClosedConnectionAreDropped) {
  Outbox<std::string> box;
  box.push("one", 100, 0, true);
  box.clear();
  EXPECT_FALSE(box.release("one", "1", 10));
  EXPECT_EQ(box.bytes(), 0U);
}

}  // namespace
}  // namespace inkmesh::server::held_frames_test
