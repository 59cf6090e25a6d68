// The thread that checks the store: its pace, its progress, and how it ends.
#include "store/verifier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "fixture.h"
#include "support/fake_tables.h"
#include "support/patience.h"

namespace inkmesh::store::verifier_test {
namespace {

using Clock = std::chrono::steady_clock;
using testing::ElementsAre;
using testing::IsEmpty;

/// A store of 100 parts. Part 50 has a damaged stroke.
class CheckedStore : public FakeTables {
 public:
  std::optional<Checked> check_part(const std::string& from) override {
    if (broken) throw StoreError("a broken page");
    const int part = from.empty() ? 0 : std::stoi(from);
    {
      const std::lock_guard lock(mutex_);
      parts_.push_back(part);
    }
    std::this_thread::sleep_for(part_time);
    Checked checked;
    checked.bytes = 1'000;
    if (part == 50) {
      checked.damaged = 1;
      checked.missing.push_back({"drawing", {{"ws1~00000000", 7}}});
    }
    if (part < 99) checked.next = std::to_string(part + 1);
    return checked;
  }
  StoreUsage usage() override {
    StoreUsage usage = FakeTables::usage();
    usage.used_bytes = 100'000;
    return usage;
  }
  std::vector<int> parts() {
    const std::lock_guard lock(mutex_);
    return parts_;
  }
  std::atomic<bool> broken{false};
  std::chrono::milliseconds part_time{0};

 private:
  std::mutex mutex_;
  std::vector<int> parts_;
};

class VerifierTest : public testing::Test {
 protected:
  void start() {
    verifier_ = std::make_unique<Verifier>(
        store_, [this](DamageFound&& found) { found_.push_back(std::move(found)); },
        [this](const std::string& reason) {
          reason_ = reason;
          has_failed_ = true;
        });
  }
  void end() {
    verifier_.reset();
  }
  template <typename Condition>
  static bool soon(const Condition& condition) {
    const auto end = Clock::now() + kPatience;
    while (!condition()) {
      if (Clock::now() > end) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
    return true;
  }
  /// As an earlier process has left it.
  void set_progress(TimeUs whole, TimeUs began, std::uint64_t checked, const std::string& place_in_hex) {
    store_.put_meta({{"verify", std::to_string(whole) + " " + std::to_string(began) + " " + std::to_string(checked) +
                                    " 0 " + place_in_hex}});
  }

  static constexpr TimeUs kDay = TimeUs{24} * 3600 * 1'000'000;
  CheckedStore store_;
  std::vector<DamageFound> found_;
  std::string reason_;
  std::atomic<bool> has_failed_{false};
  std::unique_ptr<Verifier> verifier_;
};

TEST_F(VerifierTest, APassThatIsAskedForChecksEverythingNow) {
  const TimeUs before = wall_us();
  start();
  verifier_->verify();
  const VerifyProgress running = verifier_->progress();
  EXPECT_TRUE(running.asked || running.whole_us >= before);
  ASSERT_TRUE(soon([&] { return verifier_->progress().whole_us >= before; }));
  const VerifyProgress done = verifier_->progress();
  EXPECT_FALSE(done.asked);
  EXPECT_EQ(done.began_us, 0U);
  EXPECT_EQ(done.damaged, 1U);
  EXPECT_EQ(done.checked_bytes, 100'000U);
  end();
  ASSERT_EQ(found_.size(), 1U);
  EXPECT_EQ(found_[0].channel, "drawing");
  EXPECT_EQ(found_[0].damaged.at(0).seq, 7U);
}

TEST_F(VerifierTest, TheContinuousPassIsSlow) {
  start();
  ASSERT_TRUE(soon([&] { return !store_.parts().empty(); }));
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  end();
  EXPECT_THAT(store_.parts(), ElementsAre(0)) << "the next part is due in 43 minutes";
}

TEST_F(VerifierTest, ARestartedNodeGoesOnAndMakesUpForLostTime) {
  const TimeUs now = wall_us();
  set_progress(now - 6 * kDay, now - 2 * kDay, 40'000, "3430");
  start();
  ASSERT_TRUE(soon([&] { return store_.parts().size() == 27; })) << "two thirds of the pass are due";
  EXPECT_EQ(store_.parts().front(), 40);
  EXPECT_EQ(verifier_->progress().whole_us, now - 6 * kDay);
  end();
  start();
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  EXPECT_EQ(verifier_->progress().checked_bytes, 67'000U);
  EXPECT_EQ(store_.parts().size(), 27U);
}

/// It runs for a minute each day.
TEST_F(VerifierTest, APassEndsWithinSevenDaysAlsoIfTheNodeIsMostlyDown) {
  const TimeUs now = wall_us();
  set_progress(now - 5 * kDay, now - 4 * kDay, 10'000, "3130");
  start();
  EXPECT_TRUE(soon([&] { return verifier_->progress().whole_us >= now; }));
}

TEST_F(VerifierTest, AFinishedPassRestsForADay) {
  set_progress(wall_us() - kDay / 2, 0, 100'000, "");
  start();
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  end();
  EXPECT_THAT(store_.parts(), IsEmpty());
}

TEST_F(VerifierTest, AClockThatWasWrongDoesNotStopIt) {
  set_progress(wall_us() + 90 * kDay, wall_us() + 90 * kDay, 0, "3130");
  start();
  EXPECT_TRUE(soon([&] { return !store_.parts().empty(); }));
}

TEST_F(VerifierTest, ItLeavesMostOfTheTimeToClients) {
  store_.part_time = std::chrono::milliseconds(2);
  start();
  const auto begin = Clock::now();
  verifier_->verify();
  ASSERT_TRUE(soon([&] { return verifier_->progress().whole_us != 0; }));
  EXPECT_GT(Clock::now() - begin, std::chrono::milliseconds(100 * 2 * 3));
}

TEST_F(VerifierTest, ItEndsInTheMiddleOfAPass) {
  store_.part_time = std::chrono::milliseconds(200);  // with its rests, the pass takes more than a minute
  start();
  verifier_->verify();
  ASSERT_TRUE(soon([&] { return !store_.parts().empty(); }));
  end();
  EXPECT_LT(store_.parts().size(), 100U);
}

TEST_F(VerifierTest, ABrokenStoreIsReported) {
  store_.broken = true;
  start();
  verifier_->verify();
  ASSERT_TRUE(soon([&] { return has_failed_.load(); }));
  EXPECT_EQ(reason_, "a broken page");
}

TEST(VerifierWithoutADisk, HasNothingToCheck) {
  FakeTables store;
  {
    Verifier verifier(
        store, [](DamageFound&&) {}, [](const std::string&) {});
    verifier.verify();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_THAT(store.meta(), IsEmpty());
}

}  // namespace
}  // namespace inkmesh::store::verifier_test
