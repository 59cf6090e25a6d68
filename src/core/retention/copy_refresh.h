// After each start, the node catches up once on every drawing that it holds without being a home.
//
// Notices of permanent removals (former_readers.h) are kept only in memory, and go only to listed nodes. A node misses them if their
// senders restart, if it is removed and added again, or if its disk goes back. It cannot tell, so it checks after every start.
#pragma once

#include <cstdint>
#include <vector>

#include "core/log/basics.h"
#include "core/log/channel_pass.h"
#include "core/sync/anti_entropy.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class CopyRefresh : Basics {
 public:
  CopyRefresh(const Basics& basics, const AntiEntropy& anti_entropy, CatchUp& catch_up)
      : Basics(basics), anti_entropy_(anti_entropy), catch_up_(catch_up) {
    pass_.add({});
  }

  void tick();
  /// Copies have yet to be refreshed, or catch-up still holds the last ones in memory. A copy that is dropped before its refresh
  /// leaves its strokes in the store's free pages, and no rewrite is scheduled for them.
  bool is_busy() const {
    return pass_.running() || turn_.ms() < held_until_ms_;
  }

 private:
  struct Copy {
    ChannelRef log;
    CatchUp::Round round = 0;
    MonotonicMs requested_ms = 0;
  };

  void request_next();
  void report();

  const AntiEntropy& anti_entropy_;
  CatchUp& catch_up_;
  ChannelPass pass_;
  std::vector<Copy> incomplete_;
  std::uint64_t requested_ = 0;  ///< copies so far
  MonotonicMs held_until_ms_ = 0;
  MonotonicMs report_ms_ = 0;  ///< when progress is logged next
};

}  // namespace inkmesh::core
