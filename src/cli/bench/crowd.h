// The people of `inkmesh bench`. They stay connected from step to step, so that a ramp needs no more drawings than its largest step.
//
// Each core has a thread with a Drawing of its own, and all people of a group are on one thread. So threads share nothing but flags.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "cli/bench/outcome.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "generator/drawing.h"

namespace inkmesh::cli::measure {

/// By Ctrl-C or a signal.
struct Interrupted : std::runtime_error {
  Interrupted() : std::runtime_error("the run was interrupted") {}
};

/// For so long the crowd waits while nothing arrives. It is longer than the interval of anti-entropy, which repairs a lost message.
constexpr std::uint64_t kSilenceS = 15;

/// The seconds of drawing before the measured ones.
double warm_up_s(const BenchArguments& arguments);

/// Its functions throw Interrupted or bench::RunFailed. After that, only the const ones may be called.
class Crowd {
 public:
  /// `prefix`: of all names. `arguments` must outlive the crowd.
  Crowd(const BenchArguments& arguments, const std::vector<bench::Target>& targets, const std::string& token,
        const std::string& prefix, ShowProgress show);

  /// Connects people until there are so many groups. If somebody is refused, it returns why, and must not be called again.
  std::optional<bench::Loss> grow(std::uint32_t wanted);
  /// Those whose people are all connected.
  std::uint32_t groups() const {
    return static_cast<std::uint32_t>(complete_.size());
  }

  /// The first groups draw, and then wait for what is under way. They stop early once the strokes of `backlog_s` seconds are waiting.
  Step draw(std::uint32_t groups, double backlog_s);

  /// Sets the totals of all steps. `has_waited`: the last draw() has returned, so that nothing is under way.
  void count(bool has_waited, Outcome& outcome) const;
  /// The names of the drawings that have strokes.
  std::vector<std::string> drawings() const;

 private:
  using Task = std::function<void(std::uint32_t thread)>;

  void on_all_threads(const Task& task, const std::function<void()>& show_progress);
  void pass_time(bench::Drawing& drawing, std::uint64_t end_ns) const;
  bool wait_for(bench::Drawing& drawing, const std::function<std::uint64_t()>& missing) const;
  std::optional<bench::Loss> join(std::uint32_t thread, std::uint32_t wanted, std::atomic<std::uint32_t>& joined);
  bench::Round round_of(std::uint32_t thread, std::uint32_t groups, std::uint64_t start_ns) const;
  void draw_round(bench::Drawing& drawing, const bench::Round& round, double backlog_s,
                  std::atomic<bool>& overloaded) const;

  std::uint32_t threads() const {
    return static_cast<std::uint32_t>(drawings_.size());
  }
  bench::Drawing& drawing_of(std::uint32_t group) const {
    return *drawings_[group % threads()];
  }
  /// A person's number in the Drawing of her group.
  std::uint32_t member(std::uint32_t group, std::uint32_t person) const {
    return group / threads() * arguments_.group + person;
  }

  const BenchArguments& arguments_;
  const std::string prefix_;
  const ShowProgress show_;
  const std::unique_ptr<bench::Dialect> dialect_;
  std::vector<std::unique_ptr<bench::Drawing>> drawings_;  ///< by thread
  std::uint32_t added_ = 0;                                ///< groups, complete or not
  std::vector<std::uint32_t> complete_;                    ///< the numbers of groups
  std::atomic<bool> cancelled_{false};
};

}  // namespace inkmesh::cli::measure
