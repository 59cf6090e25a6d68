#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>

#include "base/fair_queue.h"

namespace inkmesh::fair_queue_test {
namespace {

struct Client : FairQueue::Member {
  explicit Client(std::string n) : name(std::move(n)) {}
  std::string name;
};

class FairQueueTest : public testing::Test {
 protected:
  Client& client(const std::string& name, std::uint64_t group) {
    clients_.emplace_back(name);
    queue_.enter(clients_.back(), group);
    return clients_.back();
  }
  /// The next client uses so much and waits again.
  Client& serve(std::uint64_t cost) {
    auto& next = static_cast<Client&>(queue_.take());
    queue_.charge(next, cost);
    used_[next.name] += cost;
    queue_.add(next);
    return next;
  }

  std::deque<Client> clients_;
  FairQueue queue_;
  std::map<std::string, std::uint64_t> used_;
};

TEST_F(FairQueueTest, ClientsGetEqualTimeWhateverTheirRequestsCost) {
  Client& cheap = client("cheap", 1);
  Client& dear = client("dear", 2);
  queue_.add(cheap);
  queue_.add(dear);
  for (int i = 0; i < 10'000; ++i) {
    auto& next = static_cast<Client&>(queue_.take());
    const std::uint64_t cost = &next == &cheap ? 3 : 70;
    queue_.charge(next, cost);
    used_[next.name] += cost;
    queue_.add(next);
  }
  EXPECT_NEAR(static_cast<double>(used_["cheap"]), static_cast<double>(used_["dear"]), 100);
}

TEST_F(FairQueueTest, AThousandClientsOfOneGroupGetAsMuchAsTheOnlyOneOfAnother) {
  for (int i = 0; i < 1000; ++i)
    queue_.add(client("many", 1));
  queue_.add(client("one", 2));
  for (int i = 0; i < 10'000; ++i)
    serve(10);
  EXPECT_NEAR(static_cast<double>(used_["many"]), static_cast<double>(used_["one"]), 20);
}

TEST_F(FairQueueTest, AClientThatWasIdleIsNextButHasSavedNothing) {
  Client& busy = client("busy", 1);
  Client& idle = client("idle", 1);
  queue_.add(busy);
  for (int i = 0; i < 100; ++i)
    serve(10);
  queue_.add(idle);
  EXPECT_EQ(serve(10).name, "idle");
  used_.clear();
  for (int i = 0; i < 100; ++i)
    serve(10);
  EXPECT_NEAR(static_cast<double>(used_["busy"]), static_cast<double>(used_["idle"]), 20);
}

TEST_F(FairQueueTest, ADebtIsRememberedWhileTheClientDoesNotWait) {
  Client& heavy = client("heavy", 1);
  Client& light = client("light", 1);
  queue_.add(heavy);
  EXPECT_EQ(&queue_.take(), &heavy);
  queue_.charge(heavy, 1000);
  queue_.add(heavy);
  queue_.add(light);
  for (int i = 0; i < 99; ++i)
    EXPECT_EQ(serve(10).name, "light") << i;
}

TEST_F(FairQueueTest, ClientsLeaveAndChangeTheirGroupWhileTheyWait) {
  Client& stays = client("stays", 1);
  Client& leaves = client("leaves", 1);
  queue_.add(leaves);
  queue_.add(stays);
  queue_.enter(stays, 2);
  EXPECT_TRUE(stays.waits());
  queue_.leave(leaves);
  queue_.leave(leaves);
  queue_.charge(leaves, 10);
  EXPECT_EQ(&queue_.take(), &stays);
  EXPECT_TRUE(queue_.empty());
}

TEST(FairQueue, GroupsOfOneNetworkShareItsPart) {
  FairQueue queue;
  std::vector<FairQueue::Member> members(11);
  for (std::size_t i = 0; i < members.size(); ++i) {
    queue.enter(members[i], i, i == 10 ? 2 : 1);
    queue.add(members[i]);
  }
  int alone = 0;
  for (int i = 0; i < 100; ++i) {
    FairQueue::Member& next = queue.take();
    alone += &next == &members[10] ? 1 : 0;
    queue.charge(next, 1);
    queue.add(next);
  }
  EXPECT_EQ(alone, 50);
  for (FairQueue::Member& member : members)
    queue.leave(member);
  EXPECT_TRUE(queue.empty());
}

TEST(FairQueue, AGroupWithCreditGoesFirst) {
  FairQueue queue(10);
  std::vector<FairQueue::Member> members(4);
  for (std::size_t i = 0; i < members.size(); ++i)
    queue.enter(members[i], i, i);
  for (std::size_t i = 0; i < 3; ++i)
    queue.add(members[i]);
  for (int i = 0; i < 30; ++i) {
    FairQueue::Member& next = queue.take();
    queue.charge(next, 5);
    queue.add(next);
  }
  for (int i = 0; i < 2; ++i) {
    queue.add(members[3]);
    EXPECT_EQ(&queue.take(), &members[3]) << i;
    queue.charge(members[3], 4);
  }
  for (FairQueue::Member& member : members)
    queue.leave(member);
}

}  // namespace
}  // namespace inkmesh::fair_queue_test
