// Notices when many tokens are refused, as when a back end signs with the wrong secret.
//
// A stranger can send tokens that look the same, and a user can repeat an expired one. So this is only a note, which fails no check.
#pragma once

#include <deque>
#include <string>

#include "inkmesh/types.h"
#include "server/refusal_counts.h"

namespace inkmesh::node {

class TokenWatch {
 public:
  /// Call it about once a second. Returns describe() if that is due for the log, and else an empty text.
  std::string update(const server::TokenCounts& counts, MonotonicMs now_ms);
  /// "has refused tokens in the last 5 minutes: ...", with causes and remedies. Empty unless there were many.
  std::string describe(const server::TokenCounts& counts) const;

 private:
  struct Sample {
    MonotonicMs time_ms = 0;
    server::TokenCounts counts;
  };

  std::deque<Sample> samples_;  ///< of the last 5 minutes
  MonotonicMs next_log_ms_ = 0;
};

}  // namespace inkmesh::node
