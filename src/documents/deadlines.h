// Connections, each with the time when it has something to do next.
#pragma once

#include <limits>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

#include "inkmesh/types.h"

namespace inkmesh::node {

constexpr MonotonicMs kNoDeadline = std::numeric_limits<MonotonicMs>::max();

class Deadlines {
 public:
  /// `conn` is due at that time, unless it is due earlier already.
  void set(ConnId conn, MonotonicMs due_ms) {
    if (due_ms == kNoDeadline) return;
    const auto [entry, is_new] = by_conn_.try_emplace(conn, due_ms);
    if (!is_new && entry->second <= due_ms) return;
    by_time_.erase({std::exchange(entry->second, due_ms), conn});
    by_time_.emplace(due_ms, conn);
  }
  void cancel(ConnId conn) {
    if (const auto entry = by_conn_.extract(conn); !entry.empty()) by_time_.erase({entry.mapped(), conn});
  }
  /// Removes and returns the connection that has been due for the longest time. Nothing: none is due.
  std::optional<ConnId> take_due(MonotonicMs now_ms) {
    if (next_ms() > now_ms) return std::nullopt;
    const ConnId conn = by_time_.begin()->second;
    cancel(conn);
    return conn;
  }
  MonotonicMs next_ms() const {
    return by_time_.empty() ? kNoDeadline : by_time_.begin()->first;
  }

 private:
  std::set<std::pair<MonotonicMs, ConnId>> by_time_;
  std::unordered_map<ConnId, MonotonicMs> by_conn_;
};

}  // namespace inkmesh::node
