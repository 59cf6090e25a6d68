#include "store/store_threads.h"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include "base/clock.h"
#include "store/common/store_fill.h"

namespace inkmesh::store {
namespace {

// The bounds of a group. A larger one gains nothing: its strokes already share one flush, and they wait longer.
constexpr std::size_t kGroupBytesMax = std::size_t{8} << 20;
constexpr std::size_t kGroupStrokesMax = 16'384;

// A group of this size is committed without a pause.
constexpr std::size_t kLargeGroupBytes = std::size_t{256} << 10;
constexpr std::size_t kLargeGroupStrokes = 128;

/// Without publishes there may be no commit after which the fill is checked.
constexpr std::chrono::seconds kFillCheckInterval{1};
/// For this long a node may confirm strokes to files that were deleted or replaced.
constexpr std::chrono::milliseconds kFileCheckInterval{500};

constexpr std::uint64_t kLargestNamed = 3;

/// Makes a counter of DiskProgress odd for its lifetime.
class DiskOperation {
 public:
  explicit DiskOperation(std::atomic<std::uint64_t>& progress) : progress_(progress) {
    ++progress_;
  }
  ~DiskOperation() {
    ++progress_;
  }
  DiskOperation(const DiskOperation&) = delete;
  DiskOperation& operator=(const DiskOperation&) = delete;

 private:
  std::atomic<std::uint64_t>& progress_;
};

std::size_t bytes_of(const Append& append) {
  std::size_t bytes = 0;
  for (const Append::Item& item : append.items)
    bytes += stroke_bytes(*item.stroke);
  return bytes;
}

std::size_t bytes_of(const Repair& repair) {
  std::size_t bytes = 0;
  for (const StrokePtr& stroke : repair.strokes)
    bytes += stroke_bytes(*stroke);
  return bytes;
}

}  // namespace

StoreThreads::StoreThreads(DiskStore& store, Durability durability, std::uint32_t commit_interval_ms, Answer answer,
                           Fatal fatal)
    : store_(store),
      answer_(std::move(answer)),
      fatal_(std::move(fatal)),
      schedule_(std::chrono::milliseconds(durability == Durability::async ? commit_interval_ms : 0)),
      verifier_(
          store, [this](DamageFound&& found) { answer_(std::move(found), false); },
          [this](const std::string& reason) { end_by_reader(reason); }) {
  writer_.start([this] { write_loop(); });
  for (Queue* const queue : {&reads_, &compactions_, &look_ups_, &surveys_})
    queue->worker.start([this, queue] { answer_loop(*queue); });
  watcher_.start([this] { watch_files(); });
}

StoreThreads::~StoreThreads() {
  // The last commit need not wait for the other threads.
  writer_.stop();
}

// ---- requests -------------------------------------------------------------------------------------------------------

void StoreThreads::submit(Append&& append) {
  const std::size_t bytes = bytes_of(append);
  const std::size_t strokes = append.items.size();
  const AwaitedBy awaited_by = append.awaited_by;
  enqueue(Write{std::move(append), bytes, strokes, awaited_by});
}

void StoreThreads::submit(Repair&& repair) {
  const std::size_t bytes = bytes_of(repair);
  const std::size_t strokes = repair.strokes.size();
  enqueue(Write{std::move(repair), bytes, strokes});
}

void StoreThreads::submit(MetaEntry&& entry) {
  if (!entry.may_wait) {
    const MutexLock lock(stats_mutex_);
    ++stats_.meta.submitted;
  }
  enqueue(Write{std::move(entry), 0, 0});
}

void StoreThreads::submit(Read&& read) {
  enqueue(reads_, std::move(read));
}

void StoreThreads::submit(FindOp&& find) {
  enqueue(look_ups_, std::move(find));
}

void StoreThreads::submit(Compact&& compact) {
  enqueue(compactions_, std::move(compact));
}

void StoreThreads::submit(Erase&& erase) {
  enqueue(compactions_, std::move(erase));
}

void StoreThreads::submit(AskIndex&& ask) {
  const auto* const channels = std::get_if<LookUp>(&ask.query);
  const bool writes = std::holds_alternative<PutToRest>(ask.query) || std::holds_alternative<GiveAway>(ask.query) ||
                      std::holds_alternative<AddToHistory>(ask.query);
  // The filter takes long, and nobody waits for compactions soon after a start.
  const bool is_long = std::holds_alternative<FilterDrawings>(ask.query);
  Queue& of_reads = channels != nullptr && channels->is_urgent ? look_ups_ : surveys_;
  enqueue(writes || is_long ? compactions_ : of_reads, std::move(ask));
}

void StoreThreads::enqueue(Write&& write) {
  bool wake = false;
  {
    const MutexLock lock(write_mutex_);
    waiting_bytes_ += write.bytes;
    waiting_strokes_ += write.strokes;
    schedule_.add(write.awaited_by, [] { return Clock::now(); });
    writes_.push_back(std::move(write));
    const Clock::time_point due = group_due();
    wake = due < writer_wakes_at_;
    writer_wakes_at_ = std::min(writer_wakes_at_, due);
  }
  if (wake) writer_.wake();
}

void StoreThreads::enqueue(Queue& queue, Query&& query) {
  {
    const MutexLock lock(queue.mutex);
    queue.queries.push_back(std::move(query));
  }
  queue.worker.wake();
}

/// True when the waiting writes are committed without a pause.
bool StoreThreads::is_group_large() const {
  if (waiting_bytes_ >= kGroupBytesMax || waiting_strokes_ >= kGroupStrokesMax) return true;
  return !schedule_.has_interval() && (waiting_bytes_ >= kLargeGroupBytes || waiting_strokes_ >= kLargeGroupStrokes);
}

StoreThreads::Clock::time_point StoreThreads::group_due() const {
  return is_group_large() ? Clock::time_point() : schedule_.due();
}

StoreThreadStats StoreThreads::stats() const {
  StoreThreadStats stats;
  {
    const MutexLock lock(stats_mutex_);
    stats = stats_;
  }
  {
    const MutexLock lock(write_mutex_);
    stats.queue_now += writes_.size();
  }
  for (const Queue* const queue : {&reads_, &look_ups_}) {
    const MutexLock lock(queue->mutex);
    stats.queue_now += queue->queries.size();
  }
  return stats;
}

DiskProgress StoreThreads::progress() const {
  return {write_progress_, {reads_.progress, look_ups_.progress, fill_progress_}, watch_progress_};
}

void StoreThreads::test_write() {
  {
    const MutexLock lock(write_mutex_);
    is_test_wanted_ = true;
  }
  writer_.wake();
}

std::vector<DrawingEntry> StoreThreads::largest_drawings() const {
  const MutexLock lock(stats_mutex_);
  return largest_;
}

// ---- the writer -----------------------------------------------------------------------------------------------------

void StoreThreads::write_loop() {
  try {
    check_fill();
    std::vector<Write> group;
    while (fatal_error_.empty() && next_group(group)) {
      if (group.empty()) {
        write_meta();
        run_test_write();
      } else {
        commit(group);
      }
      if (fatal_error_.empty()) check_fill();
    }
    if (fatal_error_.empty()) write_meta();
    if (fatal_error_.empty()) write_deferred_meta();
  } catch (const std::exception& error) {
    fatal_error_ = error.what();
  }
  if (!fatal_error_.empty()) fatal_(fatal_error_);
}

/// Waits for the writes of the next commit. The group is empty when only the fill is to be checked or the disk to be tested.
/// Returns false at the end.
bool StoreThreads::next_group(std::vector<Write>& group) {
  group.clear();
  MutexLock lock(write_mutex_);
  const bool checks_fill = fill_.drawing_bytes_max != 0 || !unwritten_meta_.empty();
  const Clock::time_point check_at = checks_fill ? Clock::now() + kFillCheckInterval : Clock::time_point::max();
  for (auto now = Clock::now(); now < group_due() && !writer_.stopping() && read_error_.empty(); now = Clock::now()) {
    if (now >= check_at || is_test_wanted_) return true;
    writer_wakes_at_ = std::min(schedule_.wake_at(now), check_at);
    writer_.wait(lock, writer_wakes_at_);
    writer_wakes_at_ = Clock::time_point::min();
  }
  if (!read_error_.empty()) fatal_error_ = read_error_;
  if (writes_.empty() || !fatal_error_.empty()) return false;
  take_group(group);
  return true;
}

/// Takes one Repair, or as many Appends or MetaEntries in a row as the bounds allow.
void StoreThreads::take_group(std::vector<Write>& group) {
  std::size_t bytes = 0;
  std::size_t strokes = 0;
  do {
    Write& next = writes_.front();
    bytes += next.bytes;
    strokes += next.strokes;
    waiting_bytes_ -= next.bytes;
    waiting_strokes_ -= next.strokes;
    schedule_.take(next.awaited_by);
    group.push_back(std::move(next));
    writes_.pop_front();
    if (std::holds_alternative<Repair>(group.front().request)) return;
  } while (!writes_.empty() && writes_.front().request.index() == group.front().request.index() &&
           bytes + writes_.front().bytes <= kGroupBytesMax && strokes + writes_.front().strokes <= kGroupStrokesMax);
}

void StoreThreads::commit(std::vector<Write>& group) {
  Write& first = group.front();
  if (const auto* repair = std::get_if<Repair>(&first.request)) {
    const WriteOutcome outcome = timed(first.strokes, [&] { return store_.repair(*repair); });
    if (outcome.result != WriteResult::fatal) answer_write(repair->ticket, outcome.result, outcome);
  } else if (std::holds_alternative<MetaEntry>(first.request)) {
    for (Write& write : group) {
      auto& entry = std::get<MetaEntry>(write.request);
      if (!entry.may_wait) ++meta_taken_;
      if (entry.may_wait && unwritten_meta_.count(entry.name) == 0) {
        meta_writer_.defer(std::move(entry));
      } else {
        unwritten_meta_[entry.name] = std::move(entry.value);
      }
    }
    write_meta();
  } else {
    commit_appends(group);
  }
}

WriteOutcome StoreThreads::write_meta() {
  if (unwritten_meta_.empty()) return {};
  WriteOutcome outcome = timed(0, [this] { return meta_writer_.write(unwritten_meta_); });
  if (outcome.result != WriteResult::ok) return outcome;
  unwritten_meta_.clear();
  const MutexLock lock(stats_mutex_);
  stats_.meta.flushed = meta_taken_;
  return outcome;
}

void StoreThreads::commit_appends(const std::vector<Write>& group) {
  appends_.clear();
  std::size_t strokes = 0;
  std::uint64_t generation_max = 0;
  for (const Write& write : group) {
    const auto& append = std::get<Append>(write.request);
    if (has_failed(append)) continue;
    appends_.push_back(&append);
    strokes += write.strokes;
    generation_max = std::max(generation_max, append.generation);
  }
  WriteOutcome outcome;
  if (!appends_.empty()) outcome = write_meta();
  if (!appends_.empty() && outcome.result == WriteResult::ok)
    outcome = timed(strokes, [&] { return store_.append(appends_); });
  if (outcome.result == WriteResult::fatal) return;
  for (const Write& write : group) {
    const auto& append = std::get<Append>(write.request);
    const WriteResult result = has_failed(append) ? failure_->result : outcome.result;
    answer_write(append.ticket, result, {result, {}, std::exchange(outcome.duplicates, {})}, &write != &group.back());
  }
  if (outcome.result != WriteResult::ok) failure_ = Failure{generation_max, outcome.result};
}

/// After a failed append the later ones of its generation fail too: they do not follow what is stored.
bool StoreThreads::has_failed(const Append& append) const {
  return failure_ && append.generation <= failure_->generation;
}

WriteOutcome StoreThreads::timed(std::size_t strokes, const std::function<WriteOutcome()>& write) {
  const DiskOperation operation(write_progress_);
  const auto began = Clock::now();
  WriteOutcome outcome = write();
  const auto now = Clock::now();
  const std::uint64_t us = in_us(now - began);
  {
    const MutexLock lock(write_mutex_);
    schedule_.on_committed(began, now);
    is_test_wanted_ = false;
  }
  if (outcome.result == WriteResult::fatal) fatal_error_ = outcome.detail;
  if (outcome.result != WriteResult::ok) return outcome;
  const MutexLock lock(stats_mutex_);
  ++stats_.commits;
  stats_.strokes += strokes;
  stats_.commit_durations.add(us);
  stats_.commit_us_max = std::max(stats_.commit_us_max, us);
  return outcome;
}

void StoreThreads::answer_write(Ticket ticket, WriteResult result, WriteOutcome news, bool more_follow) {
  if (result == WriteResult::ok) {
    answer_(Committed{ticket, std::move(news.duplicates), std::move(news.lost_deletions), store_.position()},
            more_follow);
  } else {
    answer_(AppendFailed{ticket, result == WriteResult::full ? AppendError::full : AppendError::failed}, more_follow);
  }
}

void StoreThreads::run_test_write() {
  {
    const MutexLock lock(write_mutex_);
    if (!std::exchange(is_test_wanted_, false)) return;
  }
  const DiskOperation operation(write_progress_);
  if (WriteOutcome outcome = store_.test_write(); outcome.result == WriteResult::fatal) fatal_error_ = outcome.detail;
}

void StoreThreads::check_fill() {
  const DiskOperation operation(fill_progress_);
  const StoreFill fill = fill_of(store_.usage(), fill_);
  if (fill == fill_) return;
  fill_ = fill;
  answer_(fill_, false);
}

/// On a thread of its own, so that appends do not wait for the check, and long queries do not delay it.
void StoreThreads::watch_files() {
  const auto pause = [this] {
    MutexLock lock(watch_mutex_);
    return watcher_.sleep(lock, kFileCheckInterval);
  };
  try {
    while (pause()) {
      const DiskOperation operation(watch_progress_);
      store_.check_files();
      write_deferred_meta();
      measure();
    }
  } catch (const std::exception& error) {
    end_by_reader(error.what());
  }
}

/// For largest_drawings() and DiskStore::last_usage().
void StoreThreads::measure() {
  const std::uint64_t used_bytes = store_.usage().used_bytes;
  if (std::exchange(measured_bytes_, used_bytes) == used_bytes) return;
  const SizesWanted wanted{SizesWanted::Kind::largest, {false, {}, {}, kLargestNamed}};
  std::vector<DrawingEntry> largest = store_.sizes(wanted).value_or(SizePage()).names.entries;
  const MutexLock lock(stats_mutex_);
  largest_ = std::move(largest);
}

/// Any thread. A full store gets the entries at a later call.
void StoreThreads::write_deferred_meta() {
  const WriteOutcome outcome = meta_writer_.write();
  if (outcome.result == WriteResult::fatal) throw std::runtime_error(outcome.detail);
}

// ---- the reader -----------------------------------------------------------------------------------------------------

void StoreThreads::answer_loop(Queue& queue) {
  try {
    while (const auto query = next_query(queue)) {
      const DiskOperation operation(queue.progress);
      Event answer = look_up(*query);
      // Before the answer, so that last_usage() has its result by then.
      if (&queue == &compactions_) store_.usage();
      if (!std::holds_alternative<AskIndex>(*query)) {
        const MutexLock lock(stats_mutex_);
        ++stats_.reads;
      }
      answer_(std::move(answer), false);
    }
  } catch (const std::exception& error) {
    end_by_reader(error.what());
  }
}

/// The writer reports it, so that Fatal is called once and on one thread.
void StoreThreads::end_by_reader(const std::string& reason) {
  {
    const MutexLock lock(write_mutex_);
    read_error_ = reason;
  }
  writer_.wake();
}

/// Returns nothing at the end.
std::optional<StoreThreads::Query> StoreThreads::next_query(Queue& queue) {
  MutexLock lock(queue.mutex);
  while (queue.queries.empty() && !queue.worker.stopping())
    queue.worker.wait(lock);
  // Thousands may wait, each for a commit of its own. The next process finds them again, as it does after a crash.
  const auto can_wait = [](const Query& query) {
    return std::holds_alternative<Erase>(query) || std::holds_alternative<Compact>(query);
  };
  while (queue.worker.stopping() && !queue.queries.empty() && can_wait(queue.queries.front()))
    queue.queries.pop_front();
  if (queue.queries.empty()) return std::nullopt;
  std::optional<Query> query(std::move(queue.queries.front()));
  queue.queries.pop_front();
  return query;
}

Event StoreThreads::look_up(const Query& query) {
  if (const auto* read = std::get_if<Read>(&query)) return withholding_.read(*read);
  if (const auto* compact = std::get_if<Compact>(&query)) return store_.compact(*compact);
  if (const auto* erase = std::get_if<Erase>(&query)) return store_.erase(erase->channel);
  if (const auto* ask = std::get_if<AskIndex>(&query)) return IndexAnswered{ask->ticket, store_.ask(ask->query)};
  const auto& find = std::get<FindOp>(query);
  return OpFound{find.ticket, store_.find_op(find.channel, find.client, find.op)};
}

}  // namespace inkmesh::store
