// Joins the frames of a WebSocket client into messages, and makes the server's control frames. websocketpp's processor does the work.
// No sockets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/websocket_frame.h"
#include "inkmesh/types.h"
#include "server/websocketpp_config.h"

namespace inkmesh::server {

/// The content of a close frame.
struct CloseFrame {
  std::uint16_t code = 0;  ///< 0: there is no such frame
  std::string reason;
};

class FrameReader : private Processor {
 public:
  struct Step {
    std::size_t bytes = 0;  ///< that were read
    Message::ptr message;   ///< a whole message or control frame that ends with them. Null: none does
    CloseFrame violation;   ///< the answer to bytes that break RFC 6455. Nothing more may be read after it
  };

  /// `compressed`: the handshake has agreed on permessage-deflate.
  explicit FrameReader(bool compressed);

  /// Reads up to the end of the next message or control frame. It unmasks the bytes in place. A message over `bytes_max` is a violation.
  Step read(char* data, std::size_t size, std::size_t bytes_max);
  /// The message of which a part has arrived. Null: there is none.
  Message* arriving() const {
    return m_data_msg.msg_ptr.get();
  }

  /// A ping or pong with up to 125 bytes.
  SharedBytes control_frame(websocket::Opcode opcode, const std::string& payload) const;
  /// The reason must be as close_reason_of() returns it. Null: RFC 6455 does not allow the code.
  SharedBytes close_frame(const CloseFrame& close) const;
};

/// The close frame that answers a client's one with this payload.
CloseFrame answer_to_close(const std::string& payload);

/// True for the codes of errors after which the client's close frame is not awaited.
bool ends_connection(std::uint16_t close_code);

}  // namespace inkmesh::server
