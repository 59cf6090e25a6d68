#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "server/outbox.h"

namespace inkmesh::server::outbox_test {
namespace {

using Box = Outbox<std::string>;

std::vector<std::string> next(const Box& box, std::size_t frames_max, std::size_t bytes_max) {
  std::vector<std::string> out;
  box.next(frames_max, bytes_max, [&](const std::string& frame) { out.push_back(frame); });
  return out;
}

TEST(Outbox, NextShowsBuffersInOrderUpToTheLimits) {
  Box box;
  for (const char* frame : {"a", "b", "c", "d"})
    box.push(frame, 10, 1);
  EXPECT_EQ(next(box, 3, 100), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(next(box, 3, 100), (std::vector<std::string>{"a", "b", "c"})) << "nothing was sent";
  EXPECT_EQ(box.sent(30), 0U);
  EXPECT_TRUE(box.waiting());
  EXPECT_EQ(next(box, 3, 100), (std::vector<std::string>{"d"}));
  EXPECT_EQ(box.sent(10), 0U);
  EXPECT_TRUE(box.empty());

  for (const char* frame : {"a", "b", "c"})
    box.push(frame, 40, 1);
  EXPECT_EQ(next(box, 10, 100), (std::vector<std::string>{"a", "b"})) << "120 bytes would be over the limit";
}

TEST(Outbox, NextShowsAtLeastOneBuffer) {
  Box box;
  box.push("large", 1'000'000, 1);
  box.push("small", 1, 1);
  EXPECT_EQ(next(box, 10, 100), (std::vector<std::string>{"large"}));
}

TEST(Outbox, APartlySentBufferIsInFlight) {
  Box box;
  for (const char* frame : {"a", "b", "c"})
    box.push(frame, 10, 1);
  EXPECT_EQ(box.sent(14), 4U) << "of b";
  EXPECT_EQ(box.take_credit(), 1U);
  EXPECT_EQ(box.bytes(), 20U) << "b counts until all of it is sent";
  EXPECT_EQ(box.take(), "b");
  EXPECT_TRUE(box.in_flight());
  EXPECT_FALSE(box.empty());
  EXPECT_EQ(box.bytes(), 20U);
  box.in_flight_sent();
  EXPECT_FALSE(box.in_flight());
  EXPECT_EQ(box.bytes(), 10U);
  EXPECT_EQ(next(box, 10, 100), (std::vector<std::string>{"c"}));
}

TEST(Outbox, CreditIsDueOnceAfterSending) {
  Box box;
  box.push("a", 10, 7);
  box.push("answer", 10, 0);
  box.push("b", 10, 5);
  EXPECT_EQ(box.bytes(), 30U);
  EXPECT_EQ(box.creditless_bytes(), 10U);
  EXPECT_EQ(box.sent(0), 0U);
  EXPECT_EQ(box.credit(), 0U);
  EXPECT_EQ(box.sent(20), 0U);
  EXPECT_EQ(box.bytes(), 10U);
  EXPECT_EQ(box.creditless_bytes(), 0U);
  EXPECT_EQ(box.take_credit(), 7U);
  EXPECT_EQ(box.take_credit(), 0U);
  EXPECT_EQ(box.take(), "b");
  EXPECT_EQ(box.take_credit(), 0U);
  box.in_flight_sent();
  EXPECT_EQ(box.take_credit(), 5U);
}

TEST(Outbox, AnswersCountWithTheMemoryThatTheyTake) {
  Box box;
  for (const char* answer : {"sent", "taken", "cleared"})
    box.push(answer, 10, 0, false, 100);
  EXPECT_EQ(box.bytes(), 30U);
  EXPECT_EQ(box.creditless_bytes(), 330U);
  box.sent(10);
  box.take();
  box.clear();
  box.in_flight_sent();
  EXPECT_EQ(box.creditless_bytes(), 0U);
}

TEST(Outbox, ClearKeepsTheBufferInFlight) {
  Box box;
  box.push("a", 10, 1);
  box.push("b", 20, 0);
  EXPECT_EQ(box.take(), "a");
  box.clear();
  EXPECT_FALSE(box.waiting());
  EXPECT_EQ(box.bytes(), 10U);
  EXPECT_EQ(box.creditless_bytes(), 0U);
  box.in_flight_sent();
  EXPECT_EQ(box.take_credit(), 1U);
  EXPECT_EQ(box.bytes(), 0U);
}

TEST(Outbox, BytesAndCreditAddUpInAnyOrderOfCalls) {
  std::mt19937 random(7);
  Box box;
  std::vector<std::string> in;
  std::vector<std::string> out;
  std::vector<std::size_t> sizes;
  std::size_t pushed_credit = 0;
  std::size_t reported = 0;
  // Sends a part of what is next, perhaps only a part of a buffer.
  const auto send_some = [&](std::size_t frames_max, std::size_t bytes_max) {
    if (box.in_flight()) return;
    const auto some = next(box, frames_max, bytes_max);
    std::size_t bytes = 0;
    for (const std::string& frame : some)
      bytes += sizes[static_cast<std::size_t>(std::stoul(frame))];
    if (some.empty()) return;
    const std::size_t left = random() % 2 == 0 ? bytes : random() % bytes;
    const std::size_t before = box.bytes();
    const std::size_t part = box.sent(left);
    ASSERT_EQ(before - box.bytes() + part, left);
    for (std::size_t whole = before - box.bytes(), at = 0; whole > 0; ++at) {
      out.push_back(some[at]);
      whole -= sizes[static_cast<std::size_t>(std::stoul(some[at]))];
    }
    if (left < bytes) out.push_back(box.take());
  };
  for (int i = 0; i < 5'000; ++i) {
    switch (random() % 3) {
      case 0: {
        const std::size_t burst = random() % 40;
        for (std::size_t k = 0; k < burst; ++k) {
          const std::size_t bytes = 1 + random() % 300;
          const std::size_t credit = random() % 4 == 0 ? 0 : bytes;
          in.push_back(std::to_string(in.size()));
          sizes.push_back(bytes);
          box.push(in.back(), bytes, credit);
          pushed_credit += credit;
        }
        break;
      }
      case 1:
        send_some(1 + random() % 30, 1 + random() % 5'000);
        break;
      default: {
        if (box.in_flight()) box.in_flight_sent();
        reported += box.take_credit();
      }
    }
    ASSERT_LE(box.creditless_bytes(), box.bytes());
  }
  while (!box.empty()) {
    if (box.in_flight()) box.in_flight_sent();
    send_some(100, 100'000);
  }
  reported += box.take_credit();
  EXPECT_EQ(out, in);
  EXPECT_EQ(reported, pushed_credit);
  EXPECT_EQ(box.bytes(), 0U);
  EXPECT_EQ(box.creditless_bytes(), 0U);
}

}  // namespace
}  // namespace inkmesh::server::outbox_test
