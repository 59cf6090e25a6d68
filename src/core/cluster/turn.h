// The running turn: its time, and the effects that the parts of the core ask for.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "inkmesh/effect.h"
#include "inkmesh/types.h"
#include "model/repeated_lines.h"

namespace inkmesh::core {

class Turn {
 public:
  /// See CoreSettings for both.
  explicit Turn(std::uint32_t timer_scale = 1, std::uint64_t hash_seed = 0)
      : timer_scale_(timer_scale), hash_seed_(hash_seed) {}

  void begin(const Now& now, Effects& effects) {
    now_ = now;
    effects_ = &effects;
  }

  const Now& now() const {
    return now_;
  }
  MonotonicMs ms() const {
    return now_.monotonic_ms;
  }
  /// The period of a background timer: one that neither clients nor failure detection depend on.
  MonotonicMs scaled(MonotonicMs period_ms) const {
    return period_ms / timer_scale_;
  }

  std::uint64_t hash_seed() const {
    return hash_seed_;
  }

  template <typename E>
  void emit(E&& effect) {
    effects_->emplace_back(std::forward<E>(effect));
  }

  void log(Severity severity, std::string text) {
    emit(LogLine{severity, std::move(text)});
  }
  /// A line that a lasting fault repeats. Of one cause, the first line is logged at once. After that the latest one is logged
  /// every ten seconds, with the number of lines that were left out. `cause`: a few words, and the peer's id if peers differ.
  void log_repeated(Severity severity, const std::string& cause, std::string text);
  /// Logs the latest of the lines that were left out, when their time has come. With each tick.
  void log_left_out();
  Ticket next_ticket() {
    return ++ticket_;
  }

 private:
  std::uint32_t timer_scale_;
  std::uint64_t hash_seed_;
  Now now_;
  Effects* effects_ = nullptr;
  Ticket ticket_ = 0;
  /// A few causes for each of up to 1,000 peers.
  static constexpr std::size_t kCausesMax = 10'000;
  RepeatedLines repeated_{1, kCausesMax};
};

}  // namespace inkmesh::core
