// What a node has seen of its disk. It is one meta entry of the store, because a restart mends no disk and so must end no warning.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "inkmesh/effect.h"
#include "node/status/snapshot.h"
#include "node/status/trends.h"

namespace inkmesh::node {

class DiskWatch {
 public:
  /// `meta`: the store's meta entries.
  explicit DiskWatch(const std::map<std::string, std::string>& meta);

  /// What the caller of update() must do.
  struct Duties {
    std::optional<MetaEntry> entry;  ///< to be stored
    bool scrubs = false;             ///< call StoreThreads::verify() before the next update()
  };
  /// Reads `core`, `store` and `verify` of the snapshot, and sets the fields that name this class. Call it about once a minute at least.
  Duties update(Snapshot& now, MonotonicMs now_ms);

 private:
  void begin(const Snapshot& now, MonotonicMs now_ms);
  /// True: a scrub must begin.
  bool watch_damage(const Snapshot& now);
  MetaEntry entry() const;

  // Stored. The uptime and the repairs are sums over all processes, so neither downtime nor a wrong clock distorts them.
  MonotonicMs uptime_ms_ = 0;
  std::uint64_t repairs_ = 0;
  bool has_damage_ = false;          ///< listed or not
  TimeUs scrub_end_us_ = 0;          ///< the last VerifyProgress::whole_us,
  MonotonicMs scrub_uptime_ms_ = 0;  ///< and the uptime at which it was seen first
  TimeUs history_trimmed_us_ = 0;    ///< only old entries have it
  Trends trends_;

  // Of this process.
  std::optional<MonotonicMs> updated_ms_;
  MonotonicMs next_sample_ms_ = 0;    ///< as an uptime
  std::uint64_t core_repairs_ = 0;    ///< CoreStatus::repairs at the last update
  std::uint64_t core_overflows_ = 0;  ///< CoreStatus::damage_overflows at the last update
  bool needs_scrub_ = false;          ///< to find damage that the core does not know
  bool is_scrubbing_ = false;         ///< for that purpose
  bool is_changed_ = false;           ///< since the entry was stored
};

}  // namespace inkmesh::node
