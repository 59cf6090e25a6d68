// Decides when an event stream with `once=1` ends. A proxy that holds a response back passes on nothing until then. No sockets.
#pragma once

#include <cstddef>
#include <cstdint>

#include "inkmesh/types.h"
#include "server/limits.h"
#include "server/outgoing.h"

namespace inkmesh::server {

class LongPoll {
 public:
  /// `wait_ms`: how long it may wait for strokes, at most kPollMs.
  LongPoll(MonotonicMs began_ms, std::uint32_t wait_ms) : began_ms_(began_ms), wait_ms_(wait_ms) {}

  /// Notes events that the response has got.
  void note(EventKind kind, std::size_t bytes) {
    if (kind == EventKind::strokes) stroke_bytes_ += bytes;
    // A second `live` is no news: in a cluster with distant zones each poll gets one.
    if (kind == EventKind::live) is_live_ = true;
  }

  /// When the response ends unless more events come. It may be in the past.
  MonotonicMs end_ms() const {
    if (stroke_bytes_ >= kPollBytesMax || (is_live_ && stroke_bytes_ > 0)) return began_ms_;
    return began_ms_ + (is_live_ ? wait_ms_ : kPollMs);
  }

 private:
  MonotonicMs began_ms_;
  std::uint32_t wait_ms_;
  bool is_live_ = false;
  std::size_t stroke_bytes_ = 0;
};

}  // namespace inkmesh::server
