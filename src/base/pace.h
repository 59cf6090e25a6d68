// When the next batch of work may begin: a turn of the loop, a flush of the disk. Each has a fixed cost that its work shares.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <utility>

#include "base/descriptor.h"

namespace inkmesh {

/// A pause follows each batch. Idle time is saved, and shortens later pauses: rare work begins at once.
///
/// While processors are free, batches follow each other quickly: latency comes first. When they are busy, longer pauses make
/// larger batches, which cost less for each stroke. The measure is the time for which the thread itself is ready to run and has
/// no processor. So it takes account of other processes, and of the quota and the processors that the node may use.
///
/// Used by one thread. `now_us` is the time of a monotonic clock.
class Pace {
 public:
  /// `saved_us_max`: the most idle time that is saved. `idle_per_saved`: so much idle time saves one unit. With 1, all work up to one
  /// batch for each pause begins at once. With more, work is batched at lower rates already.
  explicit Pace(std::uint64_t saved_us_max, std::uint64_t idle_per_saved = 1)
      : saved_us_max_(saved_us_max), idle_per_saved_(idle_per_saved) {}

  /// How long the next batch must wait, in us.
  std::uint64_t wait_us(std::uint64_t now_us) const {
    return pause_us_ - std::min(pause_us_, now_us - began_us_);
  }

  /// A batch begins now. The next one must wait for `pause_us`, less the saved idle time.
  void begin(std::uint64_t now_us, std::uint64_t pause_us) {
    const std::uint64_t passed_us = now_us - std::exchange(began_us_, now_us);
    const std::uint64_t idle_us = passed_us - std::min(passed_us, pause_us_);
    saved_us_ = std::min(saved_us_ + idle_us / idle_per_saved_, saved_us_max_);
    const std::uint64_t used_us = std::min(saved_us_, pause_us);
    saved_us_ -= used_us;
    pause_us_ = pause_us - used_us;
  }

  /// A pause in us: `shortest_us` while the thread waits for a processor for less than kFreeUs each time, `longest_us` from
  /// kBusyUs on.
  std::uint64_t pause_us(std::uint64_t now_us, std::uint64_t shortest_us, std::uint64_t longest_us) {
    if (now_us >= measured_at_us_ + kMeasureUs) measure(now_us);
    const std::uint64_t busy_us = std::clamp(delay_us_, kFreeUs, kBusyUs) - kFreeUs;
    return shortest_us + (longest_us - shortest_us) * busy_us / (kBusyUs - kFreeUs);
  }

  /// How busy the processors are for this thread: from 1 on, pauses grow. 0 where the kernel does not count the time.
  double processors_busy() const {
    return static_cast<double>(delay_us_) / kFreeUs;
  }

 private:
  static constexpr std::uint64_t kMeasureUs = 100'000;
  static constexpr std::uint64_t kFreeUs = 300;
  static constexpr std::uint64_t kBusyUs = 1'000;

  void measure(std::uint64_t now_us) {
    measured_at_us_ = now_us;
    // The kernel's numbers of this thread since its start: ns on a processor, ns ready without one, and how often it got one.
    if (!kernel_) kernel_ = Descriptor(open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC));
    char text[80] = {};
    if (pread(kernel_.get(), text, sizeof text - 1, 0) <= 0) return;
    std::uint64_t waited_ns = 0;
    std::uint64_t runs = 0;
    if (std::sscanf(text, "%*u %" SCNu64 " %" SCNu64, &waited_ns, &runs) != 2 || runs == runs_) return;
    const std::uint64_t latest_us = (waited_ns - waited_ns_) / (runs - runs_) / 1'000;
    if (runs_ != 0) delay_us_ = (3 * delay_us_ + latest_us) / 4;
    waited_ns_ = waited_ns;
    runs_ = runs;
  }

  const std::uint64_t saved_us_max_;
  const std::uint64_t idle_per_saved_;
  std::uint64_t saved_us_ = 0;
  std::uint64_t pause_us_ = 0;  ///< what is left of the pause
  std::uint64_t began_us_ = 0;  ///< when the last batch began

  Descriptor kernel_;
  std::uint64_t measured_at_us_ = 0;
  std::uint64_t waited_ns_ = 0;
  std::uint64_t runs_ = 0;
  std::uint64_t delay_us_ = 0;  ///< how long the thread has waited each time: the average of the last half second or so
};

}  // namespace inkmesh
