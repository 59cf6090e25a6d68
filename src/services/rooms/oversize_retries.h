// Decides whether a Yjs client whose message is over the limit should reconnect, or gets a final refusal. A reconnect helps in two cases:
//   - A page sends its whole copy of the document if it reads that from IndexedDB while it is connected. The next connection begins with
//     the difference, so the first such message gets one retry.
//   - A node that is behind asks for edits that other nodes have, and asks for less once it has caught up. Clients reconnect at once, so
//     the node spaces these retries itself, by delaying the close.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "inkmesh/types.h"

namespace inkmesh::server {

class OversizeRetries {
 public:
  /// The client's address (see share_of()) and the drawing of its room.
  using Sender = std::pair<std::uint64_t, Channel>;

  struct Attempt {
    MonotonicMs connected_ms = 0;  ///< when its connection was opened
    bool is_difference = false;    ///< the message is known to hold only what the node has asked for
    bool may_be_behind = false;    ///< see Server::set_may_be_behind()
  };

  /// Counts a message over the limit. Returns how many ms to wait before the client is asked to reconnect. Nothing: the refusal is final.
  std::optional<std::uint32_t> allow(const Sender& sender, const Attempt& attempt, MonotonicMs now_ms) {
    if (refusals_.size() >= kSendersMax && refusals_.count(sender) == 0) forget_oldest();
    Refusals& refusals = refusals_[sender];
    // The time of the upload does not count, because it may be hours.
    if (attempt.connected_ms >= refusals.last_ms + kRememberMs) refusals = {};
    const bool is_first = std::exchange(refusals.last_ms, now_ms) == 0;
    if (!attempt.may_be_behind) refusals.while_behind = 0;
    if (is_first && !attempt.is_difference) return 0;
    if (!attempt.may_be_behind || refusals.while_behind == kRetriesWhileBehind) return std::nullopt;
    return kFirstDelayMs << refusals.while_behind++;
  }

  /// The sender's difference was within the limit.
  void forget(const Sender& sender) {
    refusals_.erase(sender);
  }

 private:
  static constexpr std::size_t kSendersMax = 1'000;
  static constexpr MonotonicMs kRememberMs = 600'000;  ///< between a refusal and the next connection
  /// The delay doubles with each retry: 32 s in all. The last one is below the 30 s after which clients give up a silent connection.
  static constexpr std::uint32_t kFirstDelayMs = 250;
  static constexpr std::uint32_t kRetriesWhileBehind = 7;

  struct Refusals {
    MonotonicMs last_ms = 0;  ///< 0: there was none
    std::uint32_t while_behind = 0;
  };

  void forget_oldest() {
    refusals_.erase(std::min_element(refusals_.begin(), refusals_.end(),
                                     [](const auto& a, const auto& b) { return a.second.last_ms < b.second.last_ms; }));
  }

  std::map<Sender, Refusals> refusals_;
};

}  // namespace inkmesh::server
