// What the node gives the server to send.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::server {

class CompressedFrames;

/// What the events for a stream are.
enum class EventKind : std::uint8_t {
  other,
  strokes,
  live,
  signal,
  end,  ///< the subscription has ended, and so does the stream
};

/// Frames for one or more connections. All of them share the buffer. If they are of several kinds, each kind needs an Outgoing of
/// its own, with the same list.
struct Outgoing {
  std::shared_ptr<const std::vector<ConnId>> to;  ///< ascending, of any shards
  SharedBytes frames;                  ///< whole WebSocket frames (wire/frames.h), or whole events (wire/events.h)
  std::size_t credit_bytes = 0;        ///< returned for each connection with SendCredit once `frames` are sent; 0: none
  std::uint32_t messages = 1;          ///< number of frames
  std::uint32_t mistakes = 0;          ///< number of frames that refuse what a correct client does not send
  ConnKind kind = ConnKind::text;      ///< the frames are for those of `to` that are of this kind
  EventKind event = EventKind::other;  ///< for streams
  std::shared_ptr<CompressedFrames> compressed = {};  ///< set by the server, if the frames are long enough
};

}  // namespace inkmesh::server
