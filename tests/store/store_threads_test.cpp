// The store's threads: groups, generations, answers and errors, with a store in memory and with one on disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "faults.h"
#include "fixture.h"
#include "store/store_threads.h"
#include "store/stroke_data.h"
#include "support/fake_tables.h"
#include "support/patience.h"

namespace inkmesh::store::store_threads_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Clock = std::chrono::steady_clock;

const Origin kA = "ws1~00000000";

/// The answers of a StoreThreads in order, for one thread that waits for them.
class Answers {
 public:
  StoreThreads::Answer on_answer() {
    return [this](Event&& event, bool /*more_follow*/) {
      const std::lock_guard lock(mutex_);
      events_.push_back(std::move(event));
      changed_.notify_all();
    };
  }
  StoreThreads::Fatal on_fatal() {
    return [this](const std::string& reason) {
      const std::lock_guard lock(mutex_);
      fatals_.push_back(reason);
      changed_.notify_all();
    };
  }

  /// The next answer; throws when none comes.
  Event next() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, kPatience, [this] { return !events_.empty(); })) throw std::runtime_error("no answer");
    Event event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  template <typename Kind>
  Kind next() {
    return std::get<Kind>(next());
  }
  std::string next_fatal() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, kPatience, [this] { return !fatals_.empty(); })) throw std::runtime_error("no end");
    return fatals_.front();
  }
  std::size_t waiting() {
    const std::lock_guard lock(mutex_);
    return events_.size();
  }
  std::size_t fatals() {
    const std::lock_guard lock(mutex_);
    return fatals_.size();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Event> events_;
  std::vector<std::string> fatals_;
};

Append numbered(Ticket ticket, Seq seq, std::uint64_t generation = 0, const std::string& data = "{}") {
  Append append = make_append("drawing", "ws1~00000000", seq, seq, data);
  append.ticket = ticket;
  append.generation = generation;
  return append;
}

Read read_numbered(Ticket ticket) {
  Read read = read_of("drawing");
  read.ticket = ticket;
  return read;
}

/// A memory store whose writes wait at a gate. It records the strokes of each write.
class GatedStore : public FakeTables {
 public:
  WriteOutcome append(const std::vector<const Append*>& groups) override {
    std::size_t strokes = 0;
    for (const Append* group : groups)
      strokes += group->items.size();
    pass(strokes);
    return FakeTables::append(groups);
  }
  WriteOutcome repair(const Repair& repair) override {
    pass(0);
    return FakeTables::repair(repair);
  }
  ReadDone read(const Read& read) override {
    if (broken) throw StoreError("a broken page");
    return FakeTables::read(read);
  }
  StoreUsage usage() override {
    StoreUsage usage = FakeTables::usage();
    const std::lock_guard lock(mutex_);
    usage.map_bytes = 1'000'000;
    usage.capacity_bytes = 1'000;
    usage.used_bytes = used_;
    usage.history_bytes = history_;
    return usage;
  }

  void close_gate() {
    const std::lock_guard lock(mutex_);
    open_ = false;
  }
  void open_gate() {
    const std::lock_guard lock(mutex_);
    open_ = true;
    changed_.notify_all();
  }
  /// Waits until a write is at the closed gate.
  void await_write() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, kPatience, [this] { return at_gate_; })) throw std::runtime_error("no write");
  }
  /// `history_bytes`: a part of them.
  void set_used(std::uint64_t bytes, std::uint64_t history_bytes = 0) {
    const std::lock_guard lock(mutex_);
    used_ = bytes;
    history_ = history_bytes;
  }
  std::vector<std::size_t> groups() {
    const std::lock_guard lock(mutex_);
    return groups_;
  }
  std::atomic<bool> broken{false};

 private:
  void pass(std::size_t strokes) {
    std::unique_lock lock(mutex_);
    groups_.push_back(strokes);
    at_gate_ = true;
    changed_.notify_all();
    changed_.wait(lock, [this] { return open_; });
    at_gate_ = false;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool open_ = true;
  bool at_gate_ = false;
  std::uint64_t used_ = 0;
  std::uint64_t history_ = 0;
  std::vector<std::size_t> groups_;
};

TEST(StoreThreads, MetaEntriesInARowShareACommit) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    threads.submit(numbered(1, 1));
    store.await_write();
    for (int peer = 0; peer < 200; ++peer)
      threads.submit(MetaEntry{"met ws" + std::to_string(peer), "5k2m9x1q"});
    threads.submit(numbered(2, 2));
    store.open_gate();
    EXPECT_EQ(answers.next<Committed>().ticket, 1U);
    EXPECT_EQ(answers.next<Committed>().ticket, 2U);
    EXPECT_EQ(threads.stats().commits, 3U);
  }
  EXPECT_EQ(store.meta().size(), 200U);
}

TEST(StoreThreads, AMetaEntryWaitsForRoomAndNoAppendOvertakesIt) {
  struct NoRoomForMeta : FakeTables {
    WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override {
      return is_full ? WriteOutcome{WriteResult::full, "no room"} : FakeTables::put_meta(entries);
    }
    std::atomic<bool> is_full{true};
  } store;
  Answers answers;
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  for (const Ticket ticket : {1U, 2U}) {
    threads.submit(MetaEntry{"note", std::to_string(ticket)});
    threads.submit(numbered(ticket, 1, ticket));
    EXPECT_EQ(answers.next<AppendFailed>().ticket, ticket);
  }
  EXPECT_EQ(threads.stats().meta.submitted, 2U);
  EXPECT_EQ(threads.stats().meta.flushed, 0U);
  store.is_full = false;
  for (const auto end = Clock::now() + kPatience; store.meta().empty() && Clock::now() < end;)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(store.meta()["note"], "2");
  threads.submit(numbered(3, 1, 3));
  EXPECT_EQ(answers.next<Committed>().ticket, 3U);
  EXPECT_EQ(store.memory.position(), 1U);
  EXPECT_EQ(threads.stats().meta.flushed, 2U);
}

TEST(StoreThreads, AppendsDoNotWaitForAMetaEntryThatMayWait) {
  struct LockedTables : FakeTables {
    WriteOutcome put_meta(const std::vector<MetaEntry>& entries) override {
      if (written.empty()) waiting.set_value();
      is_unlocked.wait();
      written = entries.back().value;
      return {};
    }
    std::promise<void> waiting;
    std::promise<void> unlock;
    std::shared_future<void> is_unlocked = unlock.get_future();
    std::string written;
  } store;
  Answers answers;
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    threads.submit(MetaEntry{"state", "old", true});
    store.waiting.get_future().wait();
    threads.submit(numbered(1, 1));
    EXPECT_EQ(answers.next<Committed>().ticket, 1U);
    threads.submit(MetaEntry{"state", "new"});
    store.unlock.set_value();
  }
  EXPECT_EQ(store.written, "new");
}

TEST(StoreThreads, TheLastValueOfAMetaEntryIsStoredWhicheverMayWait) {
  for (unsigned may_wait = 0; may_wait < 8; ++may_wait) {
    FakeTables store;
    Answers answers;
    {
      StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
      for (const unsigned bit : {1U, 2U, 4U})
        threads.submit(MetaEntry{"state", std::to_string(bit), (may_wait & bit) != 0});
    }
    EXPECT_EQ(store.meta()["state"], "4") << may_wait;
  }
}

TEST(StoreThreads, ASpareCopyWaitsForOtherWritesAndIsStoredWithoutThem) {
  GatedStore store;
  Answers answers;
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  Append spare = numbered(1, 1);
  spare.awaited_by = AwaitedBy::nobody;
  const Clock::time_point submitted = Clock::now();
  threads.submit(std::move(spare));
  EXPECT_EQ(answers.next<Committed>().ticket, 1U);
  EXPECT_GE(Clock::now() - submitted, std::chrono::milliseconds(20));
}

TEST(StoreThreads, AThousandWaitingAppendsShareACommit) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    threads.submit(numbered(1, 1));
    store.await_write();
    for (Seq seq = 2; seq <= 1'001; ++seq)
      threads.submit(numbered(seq, seq));
    EXPECT_EQ(threads.stats().queue_now, 1'000U);
    store.open_gate();
    for (Ticket ticket = 1; ticket <= 1'001; ++ticket)
      ASSERT_EQ(answers.next<Committed>().ticket, ticket);
    const StoreThreadStats stats = threads.stats();
    EXPECT_EQ(stats.commits, 2U);
    EXPECT_EQ(stats.strokes, 1'001U);
    EXPECT_EQ(stats.queue_now, 0U);
    EXPECT_GE(stats.commit_durations.sum_us, stats.commit_us_max);
  }
  EXPECT_THAT(store.groups(), ElementsAre(1, 1'000));
}

TEST(StoreThreads, AGroupHasAMaximumOfStrokesAndBytes) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  threads.submit(numbered(1, 1));
  store.await_write();
  Append large = make_append("drawing", kA, 2, 16'001);
  large.ticket = 2;
  threads.submit(std::move(large));
  Append next = make_append("drawing", kA, 16'002, 16'801);
  next.ticket = 3;
  threads.submit(std::move(next));
  const std::string data(60'000, 'x');
  for (Ticket ticket = 4; ticket < 204; ++ticket)
    threads.submit(numbered(ticket, 16'798 + ticket, 0, data));
  store.open_gate();
  for (Ticket ticket = 1; ticket < 204; ++ticket)
    ASSERT_EQ(answers.next<Committed>().ticket, ticket);
  const auto groups = store.groups();
  ASSERT_GE(groups.size(), 4U);
  EXPECT_EQ(groups[0], 1U);
  EXPECT_EQ(groups[1], 16'000U) << "an Append is never split, and the next one did not fit";
  for (std::size_t i = 2; i < groups.size(); ++i)
    EXPECT_LE(groups[i], 800U + (std::size_t{8} << 20) / 60'000);
}

TEST(StoreThreads, AfterAFailureAppendsFailUntilTheNextGeneration) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  threads.submit(numbered(1, 1, 5));
  store.await_write();
  threads.submit(numbered(2, 2, 5));
  store.memory.refuse_next(WriteResult::full);
  store.open_gate();
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 1U);
  const auto second = answers.next<AppendFailed>();
  EXPECT_EQ(second.ticket, 2U);
  EXPECT_EQ(second.error, AppendError::full) << "the error is that of the first failure";

  threads.submit(numbered(3, 1, 5));
  threads.submit(numbered(4, 1, 4));
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 3U);
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 4U);
  threads.submit(numbered(5, 1, 6));
  EXPECT_EQ(answers.next<Committed>().ticket, 5U);
  threads.submit(numbered(6, 2, 6));
  EXPECT_EQ(answers.next<Committed>().ticket, 6U);
  EXPECT_EQ(store.read(read_of("drawing")).strokes.size(), 2U);
  EXPECT_EQ(threads.stats().strokes, 2U);
  EXPECT_EQ(answers.fatals(), 0U);
}

TEST(StoreThreads, OldAndNewGenerationsInOneGroupGetDifferentAnswers) {
  GatedStore store;
  Answers answers;
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  store.memory.refuse_next(WriteResult::full);
  threads.submit(numbered(1, 1, 1));
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 1U);

  store.close_gate();
  Repair repair;
  repair.ticket = 2;
  threads.submit(std::move(repair));
  store.await_write();
  threads.submit(numbered(3, 2, 1));
  threads.submit(numbered(4, 1, 2));
  threads.submit(numbered(5, 3, 1));
  threads.submit(numbered(6, 2, 2));
  store.open_gate();
  EXPECT_EQ(answers.next<Committed>().ticket, 2U) << "a repair has no generation";
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 3U);
  EXPECT_EQ(answers.next<Committed>().ticket, 4U);
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 5U);
  EXPECT_EQ(answers.next<Committed>().ticket, 6U);
  EXPECT_EQ(store.read(read_of("drawing")).strokes.size(), 2U);
}

TEST(StoreThreads, ARepairKeepsItsPlaceBetweenAppends) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  threads.submit(numbered(1, 1));
  store.await_write();
  threads.submit(numbered(2, 2));
  Repair repair;
  repair.ticket = 3;
  repair.strokes = {make_stroke("drawing", kA, 2, "repaired")};
  threads.submit(std::move(repair));
  threads.submit(numbered(4, 3));
  store.open_gate();
  for (Ticket ticket = 1; ticket <= 4; ++ticket)
    EXPECT_EQ(answers.next<Committed>().ticket, ticket);
  EXPECT_THAT(store.groups(), ElementsAre(1, 1, 0, 1));
  EXPECT_EQ(store.read(read_of("drawing")).strokes[1]->data, "repaired");
}

TEST(StoreThreads, TheDestructorCommitsAndAnswersAllRequests) {
  GatedStore store;
  Answers answers;
  store.close_gate();
  std::thread opener;
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    for (Seq seq = 1; seq <= 50; ++seq)
      threads.submit(numbered(seq, seq));
    threads.submit(read_numbered(99));
    store.await_write();
    opener = std::thread([&] { store.open_gate(); });
  }
  opener.join();
  EXPECT_EQ(store.heads()[0].seq, 50U);
  EXPECT_EQ(answers.waiting(), 51U);
}

TEST(StoreThreads, TheDestructorLeavesWaitingErasuresToTheNextProcess) {
  struct SlowStore : FakeTables {
    Erased erase(const Channel& channel) override {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      return FakeTables::erase(channel);
    }
  } store;
  constexpr std::size_t erasures = 3'000;
  Answers answers;
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    for (std::size_t i = 0; i < erasures; ++i)
      threads.submit(Erase{"drawing_" + std::to_string(i)});
    threads.submit(AskIndex{7, PutToRest{}});
  }
  EXPECT_LT(answers.waiting(), erasures);
  while (answers.waiting() > 1)
    answers.next<Erased>();
  EXPECT_EQ(answers.next<IndexAnswered>().ticket, 7U);
}

TEST(StoreThreads, AsyncCommitsAtMostOneGroupInEachInterval) {
  GatedStore store;
  Answers answers;
  constexpr std::uint32_t interval_ms = 200;
  const auto begin = Clock::now();
  StoreThreads threads(store, Durability::async, interval_ms, answers.on_answer(), answers.on_fatal());
  threads.submit(numbered(1, 1));
  answers.next<Committed>();
  for (Seq seq = 2; seq <= 101; ++seq)
    threads.submit(numbered(seq, seq));
  for (Seq seq = 2; seq <= 101; ++seq)
    ASSERT_EQ(answers.next<Committed>().ticket, seq);
  const auto groups = store.groups();
  EXPECT_GE(groups.size(), 2U);
  EXPECT_GE(Clock::now() - begin, std::chrono::milliseconds((groups.size() - 1) * interval_ms));
}

TEST(StoreThreads, AsyncDoesNotWaitAtTheEndOrWithAFullGroup) {
  GatedStore store;
  Answers answers;
  {
    // Far longer than next() waits.
    constexpr std::uint32_t interval_ms = 3'600'000;
    StoreThreads threads(store, Durability::async, interval_ms, answers.on_answer(), answers.on_fatal());
    threads.submit(numbered(1, 1));
    answers.next<Committed>();
    Append large = make_append("drawing", kA, 2, 16'385);
    large.ticket = 2;
    threads.submit(std::move(large));
    EXPECT_EQ(answers.next<Committed>().ticket, 2U);
    threads.submit(numbered(3, 16'386));
  }
  EXPECT_EQ(answers.next<Committed>().ticket, 3U);
}

TEST(StoreThreads, ReadsAreAnsweredInOrderDuringACommit) {
  GatedStore store;
  Answers answers;
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  threads.submit(numbered(1, 1));
  answers.next<Committed>();
  store.close_gate();
  threads.submit(numbered(2, 2));
  store.await_write();
  threads.submit(read_numbered(10));
  const auto read = answers.next<ReadDone>();
  EXPECT_EQ(read.ticket, 10U);
  EXPECT_EQ(read.strokes.size(), 1U);
  // Ops have a thread of their own.
  threads.submit(FindOp{12, "drawing", "client-of-ws1", 1});
  threads.submit(FindOp{13, "drawing", "client-of-ws1", 2});
  const auto known = answers.next<OpFound>();
  EXPECT_EQ(known.ticket, 12U);
  EXPECT_TRUE(known.known);
  EXPECT_FALSE(answers.next<OpFound>().known);
  EXPECT_EQ(threads.stats().reads, 3U);
  store.open_gate();
  EXPECT_EQ(answers.next<Committed>().ticket, 2U);
}

TEST(StoreThreads, LargeDrawingsAreRefusedAbove90PercentAndAcceptedBelow88) {
  GatedStore store;
  Answers answers;
  const StoreFill crowded{false, false, 64 * kKiB};
  store.set_used(901);
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  EXPECT_EQ(answers.next<StoreFill>(), crowded) << "reported at the start, before any commit";
  store.set_used(881);
  threads.submit(numbered(1, 1));
  EXPECT_EQ(answers.next<Committed>().ticket, 1U);
  threads.submit(numbered(2, 2));
  EXPECT_EQ(answers.next<Committed>().ticket, 2U) << "between the marks nothing changes";
  store.set_used(879);
  EXPECT_EQ(answers.next<StoreFill>(), StoreFill{}) << "detected without a commit";
  store.set_used(900);
  threads.submit(numbered(3, 3));
  EXPECT_EQ(answers.next<Committed>().ticket, 3U);
  threads.submit(numbered(4, 4));
  EXPECT_EQ(answers.next<Committed>().ticket, 4U) << "90 % itself is not over it";
  store.set_used(901);
  threads.submit(numbered(5, 5));
  // The look at the fill that follows the commit before may already see the new one.
  Event first = answers.next();
  Event second = answers.next();
  if (std::holds_alternative<StoreFill>(first)) std::swap(first, second);
  EXPECT_EQ(std::get<Committed>(first).ticket, 5U);
  EXPECT_EQ(std::get<StoreFill>(second), crowded);
}

TEST(StoreThreads, AllPublishesAreRefusedAbove93PercentAndRemovalsAbove95HistoryIncluded) {
  GatedStore store;
  Answers answers;
  store.set_used(951, 600);
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  EXPECT_EQ(answers.next<StoreFill>(), (StoreFill{true, true, 64 * kKiB}));
  store.set_used(929);
  EXPECT_EQ(answers.next<StoreFill>(), (StoreFill{true, false, 64 * kKiB}));
  store.set_used(909);
  EXPECT_EQ(answers.next<StoreFill>(), (StoreFill{false, false, 64 * kKiB}));
  store.set_used(100);
  EXPECT_EQ(answers.next<StoreFill>(), (StoreFill{}));
}

TEST(StoreThreads, AFatalWriteIsReportedOnceAndNotAnswered) {
  GatedStore store;
  Answers answers;
  store.memory.refuse_next(WriteResult::fatal);
  {
    StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    threads.submit(numbered(1, 1));
    EXPECT_THAT(answers.next_fatal(), HasSubstr("the write failed"));
    threads.submit(numbered(2, 1, 9));
  }
  EXPECT_EQ(answers.fatals(), 1U);
  EXPECT_EQ(answers.waiting(), 0U);
  EXPECT_THAT(store.heads(), IsEmpty());
}

TEST(StoreThreads, AFailedReadIsFatal) {
  GatedStore store;
  Answers answers;
  store.broken = true;
  StoreThreads threads(store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  threads.submit(read_numbered(1));
  EXPECT_THAT(answers.next_fatal(), HasSubstr("a broken page"));
  EXPECT_EQ(answers.waiting(), 0U);
}

// ---- with the store on disk -----------------------------------------------------------------------------------------

TEST(StoreThreadsOnDisk, AReadSeesEveryEarlierCommit) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  Answers answers;
  StoreThreads threads(*store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  for (Seq seq = 1; seq <= 100; ++seq) {
    threads.submit(numbered(seq, seq));
    ASSERT_EQ(answers.next<Committed>().ticket, seq);
    threads.submit(read_numbered(seq));
    ASSERT_EQ(answers.next<ReadDone>().strokes.size(), seq);
    ASSERT_TRUE(store->find_op("drawing", "client-of-ws1", seq));
  }
}

TEST(StoreThreadsOnDisk, WritesThatWaitDuringAFlushShareTheNext) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder);
  Answers answers;
  StoreThreads threads(*store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  faults.fdatasync_waits = true;
  for (Seq seq = 1; seq <= 1'000; ++seq)
    threads.submit(numbered(seq, seq));
  faults.fdatasync_waits = false;
  for (Seq seq = 1; seq <= 1'000; ++seq)
    ASSERT_EQ(answers.next<Committed>().ticket, seq);
  EXPECT_LE(threads.stats().commits, 2U);
  EXPECT_EQ(threads.stats().strokes, 1'000U);
}

TEST(StoreThreadsOnDisk, ReadersAndTheWriterRunInParallel) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, 256 * kMiB);
  Answers answers;
  constexpr Seq strokes = 3'000;
  std::atomic<Seq> committed{0};
  std::atomic<bool> done{false};
  const auto look = [&] {
    do {
      const Seq at_least = committed;
      const ReadDone read = store->read(read_of("drawing"));
      if (read.strokes.size() < at_least || !read.damaged.empty()) throw std::runtime_error("a hole in a snapshot");
      for (std::size_t i = 0; i < read.strokes.size(); ++i) {
        if (read.strokes[i]->seq != i + 1) throw std::runtime_error("a gap in a snapshot");
      }
      store->read(read_since("drawing", 1'000'000 + at_least * 5, 1));
      if (at_least > 0 && !store->find_op("drawing", "client-of-ws1", at_least)) throw std::runtime_error("no op");
      store->usage();
    } while (!done);
  };
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i)
    readers.emplace_back(look);
  {
    StoreThreads threads(*store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    for (Seq seq = 1; seq <= strokes; ++seq)
      threads.submit(numbered(seq, seq, 0, std::string(1 + seq % 700, 'x')));
    for (Seq seq = 1; seq <= strokes; ++seq) {
      ASSERT_EQ(answers.next<Committed>().ticket, seq);
      committed = seq;
    }
  }
  done = true;
  for (std::thread& reader : readers)
    reader.join();
}

/// Fills a map with one drawing, and sets `told` to the last report before an append fails.
void fill_map(std::uint64_t map_bytes, StoreFill& told) {
  const TemporaryFolder folder;
  const auto store = open_lmdb(folder, map_bytes);
  Answers answers;
  StoreThreads threads(*store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
  const std::string data = noise(6'000, 1);
  Seq head = 0;
  for (;;) {
    threads.submit(numbered(head + 1, head + 1, 1, data));
    Event event = answers.next();
    while (std::holds_alternative<StoreFill>(event)) {
      told = std::get<StoreFill>(event);
      event = answers.next();
    }
    if (const auto* failed = std::get_if<AppendFailed>(&event)) {
      EXPECT_EQ(failed->error, AppendError::full);
      break;
    }
    ++head;
    ASSERT_LT(head, 1'000U);
  }
  threads.submit(read_numbered(1));
  EXPECT_EQ(answers.next<ReadDone>().strokes.size(), head);
  threads.submit(numbered(2, head + 1, 1, "1"));
  EXPECT_EQ(answers.next<AppendFailed>().ticket, 2U);
  threads.submit(numbered(3, head + 1, 2, "1"));
  EXPECT_EQ(answers.next<Committed>().ticket, 3U);
  EXPECT_EQ(answers.fatals(), 0U);
}

// Publishes are refused while replication still has room.
TEST(StoreThreadsOnDisk, AFullMapIsReportedBeforeAppendsFail) {
  StoreFill smallest{};
  fill_map(kMiB, smallest);
  EXPECT_NE(smallest.drawing_bytes_max, 0U) << "the drawing that fills it is stopped";
  StoreFill larger{};
  fill_map(4 * kMiB, larger);
  EXPECT_TRUE(larger.refuse_publishes) << "and then all others";
}

TEST(StoreThreadsOnDisk, AFailedFlushIsFatalAndLosesNothingAcknowledged) {
  const FaultsEnd at_the_end;
  const TemporaryFolder folder;
  Answers answers;
  {
    const auto store = open_lmdb(folder);
    StoreThreads threads(*store, Durability::sync, 100, answers.on_answer(), answers.on_fatal());
    threads.submit(numbered(1, 1));
    answers.next<Committed>();
    faults.fdatasync_errno = EIO;
    threads.submit(numbered(2, 2));
    EXPECT_THAT(answers.next_fatal(), HasSubstr("Input/output error"));
    faults.fdatasync_errno = 0;
  }
  EXPECT_EQ(answers.waiting(), 0U);
  EXPECT_EQ(answers.fatals(), 1U);
  EXPECT_EQ(open_lmdb(folder)->heads()[0].seq, 1U);
}

}  // namespace
}  // namespace inkmesh::store::store_threads_test
