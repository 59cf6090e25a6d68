// The threads of a store: a writer, a reader, one that compacts, one that checks (verifier.h), one that watches the files and
// stores the MetaEntries that may wait, and two for the index: one answers what clients wait for, the other one all else.
// Writes that arrive during a commit share the next one. No public function waits for the disk.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/mutex.h"
#include "base/worker.h"
#include "inkmesh/config.h"
#include "inkmesh/duration_histogram.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "model/withholding_reader.h"
#include "store/commit_schedule.h"
#include "store/common/disk_store.h"
#include "store/meta_writer.h"
#include "store/verifier.h"

namespace inkmesh::store {

/// MetaEntries since the start of the process, without those that may wait. They are flushed in the order in which they were submitted.
struct MetaCounts {
  std::uint64_t submitted = 0;
  std::uint64_t flushed = 0;
};

struct StoreThreadStats {
  MetaCounts meta;
  std::uint64_t commits = 0;
  std::uint64_t strokes = 0;
  DurationHistogram commit_durations;
  std::uint64_t commit_us_max = 0;
  std::uint64_t reads = 0;
  std::uint64_t queue_now = 0;  ///< requests that wait for a thread
};

class StoreThreads {
 public:
  /// Called with each answer (Committed, AppendFailed, ReadDone, OpFound, Compacted, Erased, IndexAnswered, DamageFound, StoreFill) on the
  /// thread that found it. Must not block or throw. `more_follow`: further answers of the same commit come at once, so nobody needs to be woken yet.
  using Answer = std::function<void(Event&&, bool more_follow)>;
  /// Called once, on the writer's thread, when the store can no longer be trusted. The process must end.
  using Fatal = std::function<void(const std::string& reason)>;

  /// `store` must outlive the object. With Durability::async a group is committed every `commit_interval_ms`.
  StoreThreads(DiskStore& store, Durability durability, std::uint32_t commit_interval_ms, Answer answer, Fatal fatal);
  /// Commits and answers all requests that wait, except erasures and compactions, then joins the threads.
  ~StoreThreads();
  StoreThreads(const StoreThreads&) = delete;
  StoreThreads& operator=(const StoreThreads&) = delete;

  // Any thread. The queues have no bound of their own: CoreLimits bounds the strokes and reads under way.
  void submit(Append&& append);
  void submit(Repair&& repair);
  /// A full store gets the entry when it has room again. Until then later appends fail as full.
  void submit(MetaEntry&& entry);
  void submit(Read&& read);
  void submit(FindOp&& find);
  void submit(Compact&& compact);
  void submit(Erase&& erase);
  void submit(AskIndex&& ask);

  /// Begins a pass of the check now, or makes the present one faster. Any thread.
  void verify() {
    verifier_.verify();
  }
  /// Any thread.
  VerifyProgress verify_progress() const {
    return verifier_.progress();
  }

  StoreThreadStats stats() const;
  DiskProgress progress() const;
  /// See DiskStore::test_write(). A commit that comes first takes its place.
  void test_write();
  /// A few of them, as of the last half second.
  std::vector<DrawingEntry> largest_drawings() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Query = std::variant<Read, FindOp, Compact, Erase, AskIndex>;
  /// Queries that one thread answers in order.
  struct Queue {
    explicit Queue(const char* name) : worker(name, mutex) {}

    mutable Mutex mutex;
    std::deque<Query> queries GUARDED_BY(mutex);
    std::atomic<std::uint64_t> progress{0};  ///< see DiskProgress
    Worker worker;
  };

  struct Write {
    std::variant<Append, Repair, MetaEntry> request;
    std::size_t bytes = 0;
    std::size_t strokes = 0;
    AwaitedBy awaited_by = AwaitedBy::subscribers;
  };
  struct Failure {
    std::uint64_t generation = 0;
    WriteResult result = WriteResult::full;
  };

  // Any thread.
  void enqueue(Write&& write);
  static void enqueue(Queue& queue, Query&& query);
  bool is_group_large() const REQUIRES(write_mutex_);
  Clock::time_point group_due() const REQUIRES(write_mutex_);

  // The writer's thread.
  void write_loop();
  bool next_group(std::vector<Write>& group);
  void take_group(std::vector<Write>& group) REQUIRES(write_mutex_);
  void commit(std::vector<Write>& group);
  WriteOutcome write_meta();
  void commit_appends(const std::vector<Write>& group);
  bool has_failed(const Append& append) const;
  WriteOutcome timed(std::size_t strokes, const std::function<WriteOutcome()>& write);
  void answer_write(Ticket ticket, WriteResult result, WriteOutcome news, bool more_follow = false);
  void check_fill();
  void run_test_write();

  void watch_files();
  void measure();
  void write_deferred_meta();

  // The threads with a Queue.
  void answer_loop(Queue& queue);
  void end_by_reader(const std::string& reason);
  static std::optional<Query> next_query(Queue& queue);
  Event look_up(const Query& query);

  DiskStore& store_;
  const Answer answer_;
  const Fatal fatal_;
  MetaWriter meta_writer_{store_};

  mutable Mutex write_mutex_;
  std::deque<Write> writes_ GUARDED_BY(write_mutex_);
  std::size_t waiting_bytes_ GUARDED_BY(write_mutex_) = 0;    ///< of writes_
  std::size_t waiting_strokes_ GUARDED_BY(write_mutex_) = 0;  ///< of writes_
  CommitSchedule schedule_ GUARDED_BY(write_mutex_);
  /// When the writer wakes by itself; the earliest time while it is awake.
  Clock::time_point writer_wakes_at_ GUARDED_BY(write_mutex_) = Clock::time_point::min();
  std::string read_error_ GUARDED_BY(write_mutex_);  ///< not empty: a thread that reads has ended
  bool is_test_wanted_ GUARDED_BY(write_mutex_) = false;

  mutable Mutex stats_mutex_;
  StoreThreadStats stats_ GUARDED_BY(stats_mutex_);
  std::vector<DrawingEntry> largest_ GUARDED_BY(stats_mutex_);
  std::uint64_t measured_bytes_ = 0;  ///< StoreUsage::used_bytes as of largest_; the watcher's thread only

  // See DiskProgress.
  std::atomic<std::uint64_t> write_progress_{0};
  std::atomic<std::uint64_t> fill_progress_{0};
  std::atomic<std::uint64_t> watch_progress_{0};

  /// The reader's thread only.
  core::WithholdingReader withholding_{[this](const Read& read) { return store_.read(read); }};

  // The writer's thread only.
  /// The latest value of each MetaEntry for which the store has had no room. No later append is stored before them.
  MetaWriter::Entries unwritten_meta_;
  std::vector<const Append*> appends_;  ///< of the running commit; a member, so that its memory is reused
  std::uint64_t meta_taken_ = 0;        ///< MetaEntries that have left writes_
  std::optional<Failure> failure_;      ///< appends up to its generation fail
  std::string fatal_error_;             ///< not empty: the writer ends
  StoreFill fill_;                      ///< what was last reported

  // The writer is destroyed last, because the others wake it when they fail.
  Worker writer_{"store-writer", write_mutex_};
  Queue reads_{"store-reader"};
  Queue compactions_{"store-compact"};
  Queue look_ups_{"store-look-up"};
  Queue surveys_{"store-survey"};
  Mutex watch_mutex_;
  Worker watcher_{"store-watch", watch_mutex_};
  Verifier verifier_;
};

}  // namespace inkmesh::store
