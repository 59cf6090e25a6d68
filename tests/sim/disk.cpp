#include "disk.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "store/common/store_fill.h"

namespace inkmesh::sim {

Disk::Disk(Agenda& agenda, Random random, const Options& options, store::MemoryStore& store, Callbacks callbacks)
    : agenda_(agenda), random_(random), options_(options), store_(store), callbacks_(std::move(callbacks)) {}

Disk::~Disk() {
  *alive_ = false;
}

// ---- the writer thread

void Disk::submit(Append&& append) {
  submit(Write(std::move(append)));
}

void Disk::submit(Repair&& repair) {
  submit(Write(std::move(repair)));
}

void Disk::submit(const MetaEntry& note) {
  submit(Write(note));
}

void Disk::submit(Write&& write) {
  waiting_.push_back(std::move(write));
  given_at_.push_back(agenda_.now());
  start();
}

bool Disk::slow(SimUs given_at) const {
  const SimUs interval_us = options_.durability == Durability::async ? options_.commit_interval_us : 0;
  return agenda_.now() > given_at + interval_us + kSlowUs;
}

bool Disk::slow_since(SimUs since) const {
  return writes_hang_ || slow_until_ > since || (!given_at_.empty() && slow(given_at_.front()));
}

SimUs Disk::commit_delay() {
  if (random_.chance(options_.slow_commit_per_mille)) return random_.between(1000, options_.slow_commit_us);
  return random_.between(options_.commit_us_min, options_.commit_us_max);
}

void Disk::start() {
  if (busy_ || waiting_.empty()) return;
  busy_ = true;
  SimUs begin = std::max(agenda_.now(), stalled_until_);
  if (options_.durability == Durability::async) begin = std::max(begin, last_commit_ + options_.commit_interval_us);
  agenda_.at(begin, [this, alive = alive_] {
    if (!*alive) return;
    last_commit_ = agenda_.now();
    take_group();
    flush(commit_delay(), [this] { commit(); });
  });
}

void Disk::flush(SimUs duration, std::function<void()> then) {
  ++progress_.writes;
  auto end = [this, then = std::move(then)] {
    ++progress_.writes;
    then();
  };
  agenda_.after(duration + flush_delay_, [this, alive = alive_, end = std::move(end)] {
    if (!*alive) return;
    if (!writes_hang_) return end();
    hanging_write_ = end;
  });
}

void Disk::test_write() {
  if (busy_) return;
  // On a healthy disk it takes no time, so that it changes no run without such faults.
  if (!writes_hang_ && flush_delay_ == 0) {
    progress_.writes += 2;
    return;
  }
  busy_ = true;
  flush(0, [this] {
    busy_ = false;
    start();
  });
}

void Disk::hang(bool reads_too) {
  writes_hang_ = true;
  reads_hang_ = reads_hang_ || reads_too;
}

void Disk::resume() {
  if (!std::exchange(writes_hang_, false)) return;
  reads_hang_ = false;
  slow_until_ = std::max(slow_until_, agenda_.now());
  if (!hanging_reads_.empty()) ++progress_.reads[0];
  for (const std::function<void()>& read : std::exchange(hanging_reads_, {}))
    read();
  if (const std::function<void()> end = std::exchange(hanging_write_, nullptr)) end();
}

void Disk::hold_back(std::function<void()> read) {
  if (hanging_reads_.empty()) ++progress_.reads[0];
  hanging_reads_.push_back(std::move(read));
}

void Disk::take_group() {
  do {
    group_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    if (std::holds_alternative<Repair>(group_.front())) return;
  } while (!waiting_.empty() && waiting_.front().index() == group_.front().index() &&
           group_.size() < options_.appends_per_commit_max);
}

void Disk::commit() {
  const std::vector<Write> group = std::exchange(group_, {});
  if (slow(given_at_.front())) slow_until_ = agenda_.now();
  given_at_.erase(given_at_.begin(), given_at_.begin() + static_cast<std::ptrdiff_t>(group.size()));
  if (const auto* repair = std::get_if<Repair>(&group.front())) {
    const store::WriteOutcome outcome = store_.repair(*repair);
    if (outcome.result == store::WriteResult::ok) {
      answer_later(Committed{repair->ticket, {}, outcome.lost_deletions});
    } else {
      answer_later(AppendFailed{repair->ticket, AppendError::full});
    }
  } else if (std::holds_alternative<MetaEntry>(group.front())) {
    for (const Write& write : group)
      unwritten_meta_.push_back(std::get<MetaEntry>(write));
    write_meta();
  } else {
    commit_appends(group);
    if (!*alive_) return;
  }
  busy_ = false;
  check_fill();
  start();
}

store::WriteOutcome Disk::write_meta() {
  if (unwritten_meta_.empty()) return {};
  store::WriteOutcome outcome = store_.put_meta(unwritten_meta_);
  if (outcome.result == store::WriteResult::ok) unwritten_meta_.clear();
  return outcome;
}

void Disk::commit_appends(const std::vector<Write>& group) {
  std::vector<const Append*> appends;
  std::uint64_t generation_max = 0;
  for (const Write& write : group) {
    const auto& append = std::get<Append>(write);
    if (refused(append)) continue;
    appends.push_back(&append);
    generation_max = std::max(generation_max, append.generation);
  }
  store::WriteOutcome outcome;
  if (!appends.empty()) outcome = write_meta();
  if (!appends.empty() && outcome.result == store::WriteResult::ok) outcome = store_.append(appends);
  if (outcome.result == store::WriteResult::fatal) {
    *alive_ = false;
    callbacks_.fatal(outcome.detail);
    return;
  }
  const bool ok = outcome.result == store::WriteResult::ok;
  const auto alive = alive_;
  for (const Write& write : group) {
    const auto& append = std::get<Append>(write);
    if (refused(append)) {
      answer_later(AppendFailed{append.ticket, failure_->error});
    } else if (ok) {
      if (*alive) answer_later(Committed{append.ticket, std::exchange(outcome.duplicates, {}), {}, store_.position()});
      // This may crash the node between the commit and its report. The rest of the group is stored all the same.
      callbacks_.stored(append);
    } else {
      answer_later(AppendFailed{append.ticket, AppendError::full});
    }
  }
  if (!*alive) return;
  if (!ok) failure_ = Failure{generation_max, AppendError::full};
}

void Disk::answer_later(Event&& event) {
  last_answer_ = std::max(last_answer_, agenda_.now() + random_.below(300));
  agenda_.at(last_answer_, [this, alive = alive_, event = std::move(event)]() mutable {
    if (*alive) callbacks_.answer(std::move(event));
  });
}

void Disk::check_fill() {
  const StoreFill fill = store::fill_of(store_.usage(), fill_);
  if (fill == fill_) return;
  fill_ = fill;
  answer_later(fill);
}

void Disk::crash() {
  *alive_ = false;
  if (group_.empty() || !random_.chance(500)) return;
  std::vector<const Append*> appends;
  for (const Write& write : group_) {
    const auto* append = std::get_if<Append>(&write);
    if (append != nullptr && !refused(*append)) appends.push_back(append);
  }
  if (appends.empty() || !unwritten_meta_.empty() || store_.append(appends).result != store::WriteResult::ok) return;
  for (const Append* append : appends)
    callbacks_.stored(*append);
}

// ---- the reader thread

void Disk::read_later(std::function<Event()> look) {
  if (reads_hang_) return hold_back([this, look] { read_later(look); });
  last_read_ = std::max(last_read_, agenda_.now() + random_.below(options_.read_us_max / 2 + 1));
  if (last_read_ > agenda_.now() + kSlowUs) slow_until_ = last_read_;
  agenda_.at(last_read_, [this, alive = alive_, look = std::move(look)] {
    if (!*alive) return;
    // The read takes a snapshot. The answer comes later, and commits in between are not in it.
    Event answer = look();
    last_read_ = std::max(last_read_, agenda_.now() + random_.below(options_.read_us_max / 2 + 1));
    agenda_.at(last_read_, [this, alive, answer = std::move(answer)]() mutable {
      if (*alive) callbacks_.answer(std::move(answer));
    });
  });
}

void Disk::submit(const Read& read) {
  read_later([this, read]() -> Event { return withholding_.read(read); });
}

void Disk::submit(const FindOp& find) {
  read_later([this, find]() -> Event {
    return OpFound{find.ticket, store_.find_op(find.channel, find.client, find.op)};
  });
}

void Disk::submit(const Compact& compact) {
  read_later([this, compact]() -> Event { return store_.compact(compact); });
}

void Disk::submit(const Erase& erase) {
  read_later([this, erase]() -> Event { return store_.erase(erase.channel); });
}

// ---- the threads of the index

/// The answers come in any order, and commits since the snapshot are not in them.
void Disk::submit(const AskIndex& ask) {
  if (reads_hang_) return hold_back([this, ask] { submit(ask); });
  const SimUs half_us = options_.read_us_max / 2 + 1;
  agenda_.after(random_.below(half_us), [this, alive = alive_, ask, half_us] {
    if (!*alive) return;
    agenda_.after(random_.below(half_us), [this, alive, answer = store_.ask(ask.query), ticket = ask.ticket] {
      if (*alive) callbacks_.answer(IndexAnswered{ticket, answer});
    });
  });
}

}  // namespace inkmesh::sim
