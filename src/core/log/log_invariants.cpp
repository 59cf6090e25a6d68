// The invariants of the channels in memory that take a walk over all of them: see Core::check_invariants().
#include "base/invariant.h"
#include "core/log/channel_log.h"
#include "model/gaps.h"

namespace inkmesh::core {

void ChannelCache::check_cache() const {
  require(awake_.size() == channels_.size(), "eviction visits each channel in memory");
  for (const auto& [key, log] : channels_) {
    ChannelLog* const* const named = by_name_.find(log->name);
    require(named != nullptr && *named == log.get(), "a channel in memory is found by its name");
    require(log->is_known() || log->origins.empty(), "a channel has no heads until it is loaded");
    std::uint64_t state_hash = 0;
    std::uint64_t strokes = 0;
    for (const auto& [origin, origin_log] : log->origins) {
      state_hash ^= head_hash(origin, origin_log.committed(), origin_log.running_hash());
      strokes += origin_log.committed();
      require(origin_log.is_active_ || origin_log.is_idle(), "an origin with unfinished work is listed as active");
    }
    log->view.check_invariants(*log);
    require(log->find_own() == log->find(own_), "a channel knows the log of this process");
    require(strokes == log->committed_strokes(), "a channel knows the sum of its committed heads");
    require(state_hash == log->state_hash(), "anti-entropy compares the hash of exactly the committed heads");
  }
}

std::uint64_t ChannelLogs::checked_recent_bytes(const OriginLog& origin_log) {
  require(origin_log.first_recent() <= origin_log.committed() + 1, "strokes stay in memory until they are committed");
  std::uint64_t bytes = 0;
  Seq next = origin_log.first_recent();
  for (std::size_t at = 0; at < origin_log.recent_.size(); ++at) {
    const Stroke& stroke = *origin_log.recent_.at(at);
    require(first_seq(stroke) == next, "the strokes in memory are consecutive");
    next = stroke.seq + 1;
    bytes += stroke_bytes(stroke);
  }
  require(next == origin_log.appended() + 1, "the strokes in memory end at the last appended one");
  return bytes;
}

void ChannelLogs::check_invariants() const {
  check_cache();
  std::uint64_t recent_bytes = 0;
  for (const auto& [key, log] : channels()) {
    for (const auto& [origin, origin_log] : log->origins) {
      require(origin_log.committed() <= origin_log.appended(), "committed <= appended");
      require(origin_log.committed() <= origin_log.visible(), "a committed stroke is visible");
      // Strokes that return from a home after the copy was dropped are visible at once, like those of any peer.
      require(origin != own_ || durability_ == Durability::async || log->given() ||
                  origin_log.visible() == origin_log.committed(),
              "with durability sync, nobody sees a client's stroke before it is on disk");
      require(!log->deleted() || origin_log.appended() == 0, "a deleted channel has no strokes");
      recent_bytes += checked_recent_bytes(origin_log);
    }
  }
  require(recent_bytes == recent_bytes_, "the memory limit counts exactly the strokes in memory");
  std::uint64_t waiting_bytes = 0;
  for (const AppendUnderWay& append : waiting_) {
    for (const Appended& appended : append.strokes)
      waiting_bytes += stroke_bytes(*appended.stroke);
  }
  require(appended_.empty(), "the end of a turn gives all its strokes to the store");
  require(waiting_bytes == waiting_bytes_, "backpressure counts exactly the strokes that wait for the store");
}

}  // namespace inkmesh::core
