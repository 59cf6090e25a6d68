// CPU time and memory of processes and of the machine. The load generator samples them at the beginning and at the end
// of the measured window.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <istream>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "load/result.h"

namespace inkmesh::bench {

/// CPU time and memory of all processes with one label.
struct Usage {
  std::uint64_t cpu_ns = 0;       ///< user and system time of all threads since the start
  std::uint64_t loop_ns = 0;      ///< the part of cpu_ns of the threads named "loop"
  std::uint64_t rss_kib = 0;      ///< resident memory, including mapped files such as a store
  std::uint64_t anon_kib = 0;     ///< resident memory without mapped files
  std::uint64_t written_kib = 0;  ///< dirtied in the page cache since the start. A large folio counts whole
};

using UsageByLabel = std::map<std::string, Usage>;

class Processes {
 public:
  /// Adds a process as "label=PID". Several processes may have the same label. Throws std::runtime_error if it does not
  /// exist.
  void add(std::string_view text);
  /// Sets the folder in which the processes store strokes. Throws std::runtime_error if it does not exist.
  void set_stores(const std::string& folder);
  bool empty() const {
    return processes_.empty();
  }

  UsageByLabel sample() const;
  /// The bytes that the device of the stores has written for all processes. Empty if the device is unknown.
  std::optional<std::uint64_t> device_bytes() const;

 private:
  struct Process {
    std::string label;
    pid_t pid = 0;
    clockid_t clock = 0;
    std::vector<std::string> loops;  ///< the folders in /proc of its threads named "loop"
  };
  std::vector<Process> processes_;
  std::optional<dev_t> device_;
};

/// The bytes written by a device, from the text of /proc/diskstats. Empty if the device is not listed, as for tmpfs,
/// overlayfs and btrfs.
std::optional<std::uint64_t> written_bytes(std::istream& diskstats, dev_t device);

/// The values of all processes, of the load generator and of the machine at one time.
struct Moment {
  std::uint64_t at_ns = 0;
  std::uint64_t own_cpu_ns = 0;
  UsageByLabel usage;
  std::map<pid_t, std::uint64_t> cpu_ns_by_process;  ///< all processes and kernel threads but the load generator
  std::uint64_t machine_busy_ns = 0;                 ///< of all cores, with the precision of a clock tick
  std::uint64_t machine_stolen_ns = 0;
  std::optional<std::uint64_t> device_bytes;  ///< see Processes::device_bytes()
};

Moment sample_moment(const Processes& processes);

/// Adds the usage between two moments to a result: by label, of the load generator (`generator_busy`, in cores), and of
/// all other processes (`others_busy`, in cores), which disturb the measurement. Adds a failure if the generator used
/// more than 80 % of a core, because it may then have been the bottleneck.
void add_usage(const Moment& begin, const Moment& end, Result& outcome);

/// Adds the costs of one of `strokes` between two moments: the CPU time of the servers, of their threads named "loop",
/// and of the whole machine less the load generator.
void add_cpu_per_stroke(const Moment& begin, const Moment& end, std::uint64_t strokes, JsonObject& figures);

/// The CPU time of all labels between two moments.
std::uint64_t servers_cpu_ns(const Moment& begin, const Moment& end);

}  // namespace inkmesh::bench
