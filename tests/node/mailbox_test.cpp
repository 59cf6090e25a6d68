#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include "node/mailbox.h"
#include "support/patience.h"

namespace inkmesh::node::mailbox_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// Of the consumer; it has work, and so does not stop when it has run everything.
struct Loop {
  asio::io_context io;
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};

  bool woken() {
    return io.poll() > 0;
  }
};

TEST(Mailbox, GivesItemsInTheirOrder) {
  Loop loop;
  Mailbox<int> mailbox(loop.io, {8});
  for (int n = 1; n <= 3; ++n)
    EXPECT_TRUE(mailbox.try_push(int{n}));
  std::vector<int> items;
  mailbox.take(items);
  EXPECT_THAT(items, ElementsAre(1, 2, 3));
  mailbox.take(items);
  EXPECT_THAT(items, IsEmpty());
}

TEST(Mailbox, RefusesPastItsNumberButNotWhatMustNotBeLost) {
  Loop loop;
  Mailbox<int> mailbox(loop.io, {2});
  EXPECT_TRUE(mailbox.try_push(1));
  EXPECT_TRUE(mailbox.try_push(2));
  EXPECT_FALSE(mailbox.try_push(3));
  mailbox.push(4);
  EXPECT_EQ(mailbox.size(), 3U);
  std::vector<int> items;
  mailbox.take(items);
  EXPECT_THAT(items, ElementsAre(1, 2, 4));
  EXPECT_TRUE(mailbox.try_push(5));
}

TEST(Mailbox, RefusesPastItsBytes) {
  Loop loop;
  Mailbox<int> mailbox(loop.io, {100, 1000});
  EXPECT_TRUE(mailbox.try_push(1, 600));
  EXPECT_FALSE(mailbox.try_push(2, 401));
  EXPECT_TRUE(mailbox.try_push(3, 400));
  EXPECT_FALSE(mailbox.try_push(4, 1));
  std::vector<int> items;
  mailbox.take(items);
  EXPECT_THAT(items, ElementsAre(1, 3));
  // What is larger than the bound still gets through alone, and nothing beside it.
  EXPECT_TRUE(mailbox.try_push(5, 5000));
  EXPECT_FALSE(mailbox.try_push(6, 1));
}

TEST(Mailbox, LeavesARefusedItemWithItsOwner) {
  Loop loop;
  Mailbox<std::string> mailbox(loop.io, {0});
  std::string item = "a publish that is answered with unavailable";
  EXPECT_FALSE(mailbox.try_push(std::move(item)));
  EXPECT_EQ(item, "a publish that is answered with unavailable");
}

TEST(Mailbox, WakesItsConsumerForTheFirstItemOfEachBatch) {
  Loop loop;
  Mailbox<int> mailbox(loop.io, {8});
  EXPECT_FALSE(loop.woken());
  mailbox.push(1);
  EXPECT_TRUE(loop.woken());
  mailbox.push(2);
  EXPECT_FALSE(loop.woken());
  std::vector<int> items;
  mailbox.take(items);
  mailbox.push(3);
  EXPECT_TRUE(loop.woken());
}

TEST(Mailbox, LosesNothingBetweenManyThreads) {
  constexpr int kProducers = 4;
  constexpr int kItems = 4'000;
  Loop loop;
  Mailbox<std::pair<int, int>> mailbox(loop.io, {64});
  std::vector<std::thread> producers;
  for (int producer = 0; producer < kProducers; ++producer) {
    producers.emplace_back([&mailbox, producer] {
      for (int n = 0; n < kItems; ++n) {
        if (n % 7 == 0) {
          mailbox.push({producer, n});
        } else {
          while (!mailbox.try_push({producer, n}))
            std::this_thread::yield();
        }
      }
    });
  }
  std::vector<int> next(kProducers, 0);
  std::vector<std::pair<int, int>> items;
  int received = 0;
  bool in_order = true;
  while (received < kProducers * kItems) {
    ASSERT_EQ(loop.io.run_one_for(kPatience), 1U) << "a wake-up was lost after " << received;
    mailbox.take(items);
    for (const auto& [producer, n] : items) {
      in_order = in_order && n == next[static_cast<std::size_t>(producer)]++;
      ++received;
    }
  }
  for (std::thread& producer : producers)
    producer.join();
  EXPECT_TRUE(in_order);
}

}  // namespace
}  // namespace inkmesh::node::mailbox_test
