// The store threads of a simulated node, around its MemoryStore: group commit and reads by the rules of
// store::StoreThreads, and what a crash leaves of a running commit.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agenda.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "model/withholding_reader.h"
#include "options.h"
#include "random.h"
#include "support/memory_store.h"

namespace inkmesh::sim {

/// The threads of one process. The store outlives them.
class Disk {
 public:
  struct Callbacks {
    std::function<void(Event&&)> answer;
    std::function<void(const Append&)> stored;  ///< on disk; the core has no answer yet
    std::function<void(const std::string&)> fatal;
  };
  Disk(Agenda& agenda, Random random, const Options& options, store::MemoryStore& store, Callbacks callbacks);
  ~Disk();
  Disk(const Disk&) = delete;
  Disk& operator=(const Disk&) = delete;

  void submit(Append&& append);
  void submit(Repair&& repair);
  void submit(const MetaEntry& note);
  void submit(const Read& read);
  void submit(const FindOp& find);
  void submit(const Compact& compact);
  void submit(const Erase& erase);
  void submit(const AskIndex& ask);

  /// The process ends. A running commit reaches the disk or not, waiting writes are lost, and no answer follows.
  void crash();
  /// True when a request has waited for more than kSlowUs since then (asynchronous commits: kSlowUs after their
  /// interval).
  bool slow_since(SimUs since) const;
  /// Reports when the store becomes nearly full, or is no longer.
  void check_fill();
  /// Begins no commit for so long.
  void stall(SimUs duration) {
    stalled_until_ = agenda_.now() + duration;
  }
  /// No write ends until resume(). `reads_too`: no read does either.
  void hang(bool reads_too);
  void resume();
  /// It hangs, or its writes are delayed.
  bool is_impaired() const {
    return writes_hang_ || flush_delay_ != 0;
  }
  /// Each write takes so much longer.
  void set_flush_delay(SimUs delay) {
    flush_delay_ = delay;
  }
  const DiskProgress& progress() const {
    return progress_;
  }
  void test_write();

 private:
  using Write = std::variant<Append, Repair, MetaEntry>;
  static constexpr SimUs kSlowUs = 100_ms;

  bool refused(const Append& append) const {
    return failure_ && append.generation <= failure_->generation;
  }
  void submit(Write&& write);
  bool slow(SimUs given_at) const;
  void start();
  void take_group();
  /// Calls `then` after that time, or later if the disk is slow or hangs.
  void flush(SimUs duration, std::function<void()> then);
  /// Until resume().
  void hold_back(std::function<void()> read);
  void commit();
  /// Entries that the store has refused are written before any later stroke.
  store::WriteOutcome write_meta();
  void commit_appends(const std::vector<Write>& group);
  void answer_later(Event&& event);
  void read_later(std::function<Event()> look);
  SimUs commit_delay();

  Agenda& agenda_;
  Random random_;
  const Options& options_;
  store::MemoryStore& store_;
  core::WithholdingReader withholding_{[this](const Read& read) { return store_.read(read); }};
  const Callbacks callbacks_;
  /// False after a crash: scheduled actions then do nothing.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

  struct Failure {
    std::uint64_t generation = 0;
    AppendError error = AppendError::full;
  };
  std::deque<Write> waiting_;
  std::deque<SimUs> given_at_;  ///< beside waiting_ and group_: when each was submitted
  SimUs slow_until_ = 0;
  SimUs stalled_until_ = 0;
  SimUs flush_delay_ = 0;
  bool writes_hang_ = false;
  bool reads_hang_ = false;
  std::function<void()> hanging_write_;
  std::vector<std::function<void()>> hanging_reads_;
  DiskProgress progress_;
  std::vector<Write> group_;  ///< the running commit
  std::vector<MetaEntry> unwritten_meta_;
  bool busy_ = false;
  std::optional<Failure> failure_;
  StoreFill fill_;
  SimUs last_commit_ = 0;
  SimUs last_answer_ = 0;
  SimUs last_read_ = 0;
};

}  // namespace inkmesh::sim
