#include "cli/bench/crowd.h"

#include <sched.h>
#include <sys/prctl.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <future>
#include <utility>

#include "generator/clock.h"

namespace inkmesh::cli::measure {
namespace {

using bench::kMillisecond;
using bench::kSecond;
using bench::now_ns;

constexpr int kThreadsMax = 32;
/// Handshakes at a time, of all threads. A node allows 2,000, and gives each 3 s.
constexpr std::uint32_t kHandshakesMax = 128;
/// How often threads look at their flags.
constexpr std::uint64_t kSlice = 20 * kMillisecond;
/// For the threads to start, and for the nodes to tell each other of the last subscriptions.
constexpr std::uint64_t kBeforeRound = 300 * kMillisecond;
/// For a stroke that is repeated after the last delivery.
constexpr std::uint64_t kAfterRound = 100 * kMillisecond;

/// Ends a thread's task because of another thread's failure, or an interruption.
struct Cancelled {};

std::uint32_t usable_cores() {
  cpu_set_t cores;
  const int count = sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : kThreadsMax;
  return static_cast<std::uint32_t>(std::min(count, kThreadsMax));
}

/// The time for which this thread has run or has waited for a core. Not every kernel counts the latter.
std::uint64_t runnable_ns() {
  std::uint64_t ran = 0;
  std::uint64_t waited = 0;
  std::ifstream("/proc/thread-self/schedstat") >> ran >> waited;
  return bench::read_clock(CLOCK_THREAD_CPUTIME_ID) + waited;
}

std::string thread_prefix(const std::string& prefix, std::uint32_t thread) {
  return prefix + std::to_string(thread);
}

}  // namespace

double warm_up_s(const BenchArguments& arguments) {
  return std::min(5.0, arguments.seconds / 5.0);
}

Crowd::Crowd(const BenchArguments& arguments, const std::vector<bench::Target>& targets, const std::string& token,
             const std::string& prefix, ShowProgress show)
    : arguments_(arguments), prefix_(prefix), show_(std::move(show)), dialect_(bench::make_inkmesh_dialect(token)) {
  const std::uint32_t count = usable_cores();
  for (std::uint32_t thread = 0; thread < count; ++thread) {
    std::vector<bench::Target> own = targets;
    // Numbers the connections across threads.
    for (bench::Target& target : own)
      target.headers = [all = target.headers, count, thread](std::uint32_t index) {
        return all(index * count + thread);
      };
    drawings_.push_back(std::make_unique<bench::Drawing>(std::move(own), *dialect_, thread_prefix(prefix, thread)));
    drawings_.back()->fleet().set_opening(kHandshakesMax / count);
  }
}

/// A thread that has finished its task answers pings until all have.
void Crowd::on_all_threads(const Task& task, const std::function<void()>& show_progress) {
  std::atomic<std::uint32_t> working{threads()};
  const auto work = [&](std::uint32_t thread) {
    prctl(PR_SET_TIMERSLACK, 1UL);  // by default, a timer may be 50 microseconds late
    try {
      task(thread);
      for (--working; working != 0;)
        pass_time(*drawings_[thread], now_ns() + kSlice);
    } catch (const Cancelled&) {
      return;
    } catch (...) {
      cancelled_ = true;
      throw;
    }
  };
  std::vector<std::future<void>> running;
  running.reserve(threads());
  try {
    for (std::uint32_t thread = 0; thread < threads(); ++thread)
      running.push_back(std::async(std::launch::async, work, thread));
    for (std::future<void>& one : running) {
      while (one.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
        if (stop_asked()) throw Interrupted();
        show_progress();
      }
      one.get();
    }
  } catch (...) {
    cancelled_ = true;  // the futures wait for their threads
    throw;
  }
}

void Crowd::pass_time(bench::Drawing& drawing, std::uint64_t end_ns) const {
  for (std::uint64_t now = now_ns(); now < end_ns; now = now_ns()) {
    if (cancelled_) throw Cancelled();
    drawing.draw_until(std::min(end_ns, now + kSlice));
  }
}

/// Waits until nothing is missing. False if that number has not changed for kSilenceS.
bool Crowd::wait_for(bench::Drawing& drawing, const std::function<std::uint64_t()>& missing) const {
  // Counts slices, because nothing is proved by a time in which this process was stopped.
  std::uint64_t silent = 0;
  for (std::uint64_t before = missing(); before != 0 && silent < kSilenceS * kSecond;) {
    pass_time(drawing, now_ns() + kSlice);
    const std::uint64_t left = missing();
    silent = std::exchange(before, left) == left ? silent + kSlice : 0;
  }
  return missing() == 0;
}

std::optional<bench::Loss> Crowd::join(std::uint32_t thread, std::uint32_t wanted, std::atomic<std::uint32_t>& joined) {
  std::vector<bench::Member> members;
  for (std::uint32_t group = added_; group < wanted; ++group) {
    for (std::uint32_t person = 0; person < arguments_.group && group % threads() == thread; ++person)
      members.push_back({group + person, group / threads(), true, true, false});
  }
  bench::Drawing& drawing = *drawings_[thread];
  drawing.add(members);
  std::size_t reported = members.size();
  const bool has_ended = wait_for(drawing, [&] {
    joined += static_cast<std::uint32_t>(std::exchange(reported, drawing.joining()) - drawing.joining());
    return drawing.joining();
  });
  if (has_ended || drawing.refusal()) return drawing.refusal();
  drawing.fleet().cancel_waiting();
  return bench::Loss{"no answer for " + std::to_string(kSilenceS) + " s", ETIMEDOUT};
}

std::optional<bench::Loss> Crowd::grow(std::uint32_t wanted) {
  if (wanted <= added_) return std::nullopt;
  const std::uint32_t people = wanted * arguments_.group;
  std::atomic<std::uint32_t> joined{added_ * arguments_.group};
  std::vector<std::optional<bench::Loss>> refusals(threads());
  on_all_threads(
      [&](std::uint32_t thread) { refusals[thread] = join(thread, wanted, joined); },
      [&] { show_(static_cast<double>(joined) / people, "connecting " + std::to_string(people) + " people"); });
  const auto dismiss = [this](std::uint32_t group) {
    for (std::uint32_t person = 0; person < arguments_.group; ++person)
      drawing_of(group).dismiss(member(group, person));
  };
  const std::size_t before = complete_.size();
  for (; added_ < wanted; ++added_) {
    bool is_complete = true;
    for (std::uint32_t person = 0; person < arguments_.group; ++person)
      is_complete = is_complete && drawing_of(added_).is_in(member(added_, person));
    is_complete ? complete_.push_back(added_) : dismiss(added_);
  }
  const auto refusal = std::find_if(refusals.begin(), refusals.end(), [](const auto& one) { return one.has_value(); });
  if (refusal == refusals.end()) return std::nullopt;
  // Leaves room for the command's own requests.
  if (complete_.size() > std::max<std::size_t>(before, 1)) {
    dismiss(complete_.back());
    complete_.pop_back();
  }
  return *refusal;
}

bench::Round Crowd::round_of(std::uint32_t thread, std::uint32_t groups, std::uint64_t start_ns) const {
  bench::Round round;
  // By person, so that consecutive strokes go to different drawings.
  for (std::uint32_t person = 0; person < arguments_.group; ++person) {
    for (std::uint32_t i = 0; i < groups; ++i) {
      if (complete_[i] % threads() == thread) round.authors.push_back(member(complete_[i], person));
    }
  }
  round.rate = arguments_.rate * static_cast<double>(round.authors.size());
  // The threads take turns.
  round.start_ns =
      start_ns + bench::nanoseconds(std::min(thread, groups) / (arguments_.rate * groups * arguments_.group));
  round.begin_ns = start_ns + bench::nanoseconds(warm_up_s(arguments_));
  round.end_ns = round.begin_ns + arguments_.seconds * kSecond;
  return round;
}

void Crowd::draw_round(bench::Drawing& drawing, const bench::Round& round, double backlog_s,
                       std::atomic<bool>& overloaded) const {
  const auto waiting_max = static_cast<std::uint64_t>(round.rate * backlog_s) + round.authors.size();
  drawing.start(round);
  while (!overloaded && now_ns() < round.end_ns) {
    pass_time(drawing, std::min(round.end_ns, now_ns() + kSlice));
    if (std::max(drawing.unacknowledged(), drawing.ledger().awaited() / arguments_.group) > waiting_max)
      overloaded = true;
  }
  drawing.stop();
}

Step Crowd::draw(std::uint32_t groups, double backlog_s) {
  Step step;
  step.people = groups * arguments_.group;
  const std::uint64_t start_ns = now_ns() + kBeforeRound;
  std::atomic<bool> overloaded{false};
  std::vector<double> busy(threads());
  std::vector<std::uint64_t> round_trips(threads());
  const auto task = [&](std::uint32_t thread) {
    bench::Drawing& drawing = *drawings_[thread];
    const bench::Round round = round_of(thread, groups, start_ns);
    pass_time(drawing, start_ns);
    const std::uint64_t runnable = runnable_ns();
    draw_round(drawing, round, backlog_s, overloaded);
    busy[thread] = static_cast<double>(runnable_ns() - runnable) / static_cast<double>(now_ns() - start_ns);
    if (!round.authors.empty())
      round_trips[thread] = bench::round_trip_ns(drawing.fleet().at(round.authors.front()).fd);
    wait_for(drawing, [&drawing] { return drawing.ledger().awaited() + drawing.unacknowledged(); });
    pass_time(drawing, now_ns() + kAfterRound);
  };
  const double seconds = warm_up_s(arguments_) + arguments_.seconds;
  on_all_threads(task, [&] {
    const double done = static_cast<double>(std::max(now_ns(), start_ns) - start_ns) / kSecond / seconds;
    show_(done,
          done < 1 && !overloaded ? std::to_string(step.people) + " people draw" : "waiting for the last strokes");
  });
  for (const auto& drawing : drawings_)
    step.tally.add(drawing->tally());
  step.overloaded = overloaded;
  step.busy = *std::max_element(busy.begin(), busy.end());
  step.round_trip = *std::max_element(round_trips.begin(), round_trips.end());
  return step;
}

void Crowd::count(bool has_waited, Outcome& outcome) const {
  outcome.threads = threads();
  outcome.deliveries = outcome.unacknowledged = 0;
  outcome.faults = {};
  std::uint64_t skipped = 0;
  for (const auto& drawing : drawings_) {
    outcome.deliveries += drawing->ledger().delivered();
    outcome.faults.add(drawing->ledger().faults());
    skipped += drawing->ledger().skipped();
    if (has_waited) outcome.unacknowledged += drawing->unacknowledged();
  }
  // A cluster that stands still may yet deliver the last strokes.
  if (!has_waited || outcome.unacknowledged != 0) outcome.faults.lost = skipped;
}

std::vector<std::string> Crowd::drawings() const {
  std::vector<std::string> names;
  for (const std::uint32_t group : complete_) {
    // The first person draws first.
    if (drawing_of(group).sent_by(member(group, 0)) != 0)
      names.push_back(bench::drawing_name(thread_prefix(prefix_, group % threads()), group / threads()));
  }
  return names;
}

}  // namespace inkmesh::cli::measure
