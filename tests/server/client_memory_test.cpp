// The ledger of the memory that clients make the server hold.
#include <gtest/gtest.h>

#include <deque>
#include <random>
#include <string>
#include <vector>

#include "server/client_memory.h"

namespace inkmesh::server::test::client_memory_test {
namespace {

using Hold = ClientMemory::Hold;
using Lane = ClientMemory::Lane;
using Rival = ClientMemory::Rival;

constexpr std::size_t kOneMib = std::size_t{1} << 20;

class ClientMemoryTest : public ::testing::Test {
 protected:
  /// A lane then has 100 MiB, and an address half of that.
  ClientMemoryTest() {
    memory.set_headroom(200 * kOneMib);
  }

  /// Takes 1 MiB after 1 MiB. Returns how many have fitted.
  std::size_t fill(std::uint64_t share, Lane lane) {
    std::size_t count = 0;
    while (holds.emplace_back(memory).resize({share, lane, kOneMib}))
      ++count;
    return count;
  }
  Hold& await(std::uint64_t share, std::size_t bytes, char name) {
    Hold& hold = holds.emplace_back(memory);
    hold.await({share, Lane::small, bytes}, [this, name] { granted += name; });
    return hold;
  }

  ClientMemory memory;
  std::string granted;
  std::deque<Hold> holds;
};

TEST_F(ClientMemoryTest, AnAddressLeavesRoomForOthersAndALaneForOtherLanes) {
  EXPECT_EQ(fill(1, Lane::large), 50U);
  EXPECT_EQ(fill(2, Lane::large), 25U);
  EXPECT_EQ(fill(1, Lane::small), 31U);
  EXPECT_EQ(fill(1, Lane::messages), 24U);
}

TEST_F(ClientMemoryTest, ThePoorestAddressIsServedFirstAndNobodyPassesIt) {
  fill(1, Lane::small);
  await(1, kOneMib, 'a');
  await(1, kOneMib, 'b');
  EXPECT_EQ(holds.front().rival(), Rival::same_address);
  await(2, 60 * kOneMib, 'c');
  EXPECT_EQ(holds.front().rival(), Rival::poorer_address);
  EXPECT_FALSE(Hold(memory).resize({3, Lane::small, 1}));
  for (std::size_t i = 0; i < 9; ++i)
    holds[i].release();
  EXPECT_EQ(granted, "");
  for (std::size_t i = 9; i < 50; ++i)
    holds[i].release();
  EXPECT_EQ(granted, "cab");
}

TEST_F(ClientMemoryTest, AddressesThatHoldNothingTakeTurns) {
  Hold& first = await(9, 100 * kOneMib, '.');
  for (const char name : {'a', 'b', 'c', 'd'})
    await(name == 'd' ? 2 : 1, 100 * kOneMib, name);
  first.release();
  for (const std::size_t next : {1, 4, 2})
    holds[next].release();
  EXPECT_EQ(granted, ".adbc");
}

TEST_F(ClientMemoryTest, HaltedUploadsLeaveMostOfTheLane) {
  std::uint64_t share = 0;
  while (holds.emplace_back(memory).resize({++share, Lane::large, kOneMib, true})) {
  }
  EXPECT_EQ(share, 26U);
}

TEST_F(ClientMemoryTest, OnlyHttpMayExceedItsLaneAndOnlyAlone) {
  Hold first(memory);
  Hold second(memory);
  EXPECT_FALSE(first.resize({1, Lane::messages, 150 * kOneMib}));
  EXPECT_TRUE(first.resize({1, Lane::large, 150 * kOneMib}));
  EXPECT_FALSE(second.resize({2, Lane::large, kOneMib}));
  EXPECT_TRUE(second.resize({2, Lane::small, kOneMib}));
}

TEST_F(ClientMemoryTest, EqualBodiesAreHeldOnce) {
  memory.set_headroom(0);
  Hold reserved(memory);
  const auto share = [&](char last) {
    std::string bytes = std::string(9 * kOneMib, 'x') + last;
    return memory.share_body(bytes, 1, reserved);
  };
  auto first = share('a');
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(share('a'), first);
  EXPECT_EQ(share('b'), nullptr);
  first = nullptr;
  EXPECT_NE(share('b'), nullptr);
}

/// Each upload grows until it must wait, and then asks for all that it needs. Some are given up.
TEST_F(ClientMemoryTest, RandomUploadsStayWithinTheBoundAndAllEnd) {
  constexpr std::size_t kUploads = 60;
  constexpr std::size_t kUploadMibMax = 40;
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::minstd_rand random(seed + 1);
    std::vector<ClientMemory::Claim> wanted;
    holds.clear();
    for (std::size_t i = 0; i < kUploads; ++i) {
      holds.emplace_back(memory);
      wanted.push_back({random() % 5, Lane::large, (1 + random() % kUploadMibMax) * kOneMib});
    }
    for (std::size_t left = kUploads; left > 0;) {
      std::vector<std::size_t> running;
      std::size_t held = 0;
      for (std::size_t i = 0; i < kUploads; ++i) {
        held += holds[i].bytes();
        if (wanted[i].bytes != 0 && !holds[i].waits()) running.push_back(i);
      }
      ASSERT_LE(held, (100 + kUploadMibMax) * kOneMib) << seed;
      ASSERT_FALSE(running.empty()) << "all wait for each other, with seed " << seed;
      const std::size_t next = running[random() % running.size()];
      Hold& hold = holds[next];
      if (hold.bytes() < wanted[next].bytes &&
          !hold.resize({wanted[next].share, Lane::large, hold.bytes() + kOneMib, true}))
        hold.await(wanted[next], [] {});
      if (hold.bytes() < wanted[next].bytes && random() % 30 != 0) continue;
      hold.release();
      wanted[next].bytes = 0;
      --left;
    }
  }
}

}  // namespace
}  // namespace inkmesh::server::test::client_memory_test
