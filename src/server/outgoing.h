// What the node gives the server to send.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::server {

class CompressedFrames;

constexpr bool is_binary(ConnId conn) {
  return kind_of(conn) == ConnKind::binary;
}

/// Frames for one or more connections. All of them share the buffer. If some read text frames and others binary ones, each
/// kind needs an Outgoing of its own, with the same list.
struct Outgoing {
  std::shared_ptr<const std::vector<ConnId>> to;  ///< ascending, of any shards
  SharedBytes frames;                             ///< whole WebSocket frames, see wire/frames.h
  std::size_t credit_bytes = 0;  ///< returned for each connection with SendCredit once `frames` are sent; 0: none
  std::uint32_t messages = 1;    ///< number of frames
  std::uint32_t mistakes = 0;    ///< number of frames that refuse what a correct client does not send
  bool binary = false;           ///< the frames are for those of `to` that read binary ones
  std::shared_ptr<CompressedFrames> compressed = {};  ///< set by the server, if the frames are long enough
};

}  // namespace inkmesh::server
