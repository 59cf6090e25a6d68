// Connections, each with the time when it has something to do next.
#pragma once

#include <optional>
#include <unordered_map>
#include <utility>

#include "base/deadline_queue.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

class Deadlines {
 public:
  /// `conn` is due at that time, unless it is due earlier already.
  void set(ConnId conn, MonotonicMs due_ms) {
    if (due_ms == kNoDeadline) return;
    const auto [entry, is_new] = by_conn_.try_emplace(conn, due_ms);
    if (!is_new && entry->second <= due_ms) return;
    by_time_.remove(std::exchange(entry->second, due_ms), conn);
    by_time_.add(due_ms, conn);
  }
  void cancel(ConnId conn) {
    if (const auto entry = by_conn_.extract(conn); !entry.empty()) by_time_.remove(entry.mapped(), conn);
  }
  /// Removes and returns the connection that has been due for the longest time. Nothing: none is due.
  std::optional<ConnId> take_due(MonotonicMs now_ms) {
    const std::optional<ConnId> conn = by_time_.take_due(now_ms);
    if (conn) by_conn_.erase(*conn);
    return conn;
  }
  MonotonicMs next_ms() const {
    return by_time_.next_ms();
  }

 private:
  DeadlineQueue<ConnId> by_time_;
  std::unordered_map<ConnId, MonotonicMs> by_conn_;
};

}  // namespace inkmesh::node
