// The protocol that a connection speaks at present. Each connection begins with HTTP:
//
//   HttpSession ---- handshake ----> WebSocketSession
//      |    ^
//      v    | a long poll has ended
//   EventSession
//
// WebSocketSession and EventSession are clients of the node, and share ClientSession.
#pragma once

#include <cstddef>

#include "inkmesh/types.h"
#include "server/http_messages.h"

namespace inkmesh::server {

/// A Connection owns one session at a time. One that has ended or was replaced lives until the present handler of the event loop returns,
/// so it may do either from its own functions. All functions run on the shard's thread.
class Session {
 public:
  Session() = default;
  virtual ~Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// The bytes that Transport::read() has asked for. It may overwrite them.
  virtual void on_input(char* data, std::size_t size) = 0;
  /// A stalled write has ended.
  virtual void on_written() = 0;
  /// Acts on missed deadlines, and names the next one with Connection::check_by(). It may be called at any time.
  virtual void check_deadlines(MonotonicMs now_ms) = 0;
  /// The node's answer to a request. It is dropped unless the session waits for one.
  virtual void answer(HttpResponse&& /*response*/) {}
  /// The connection has ended. No call follows.
  virtual void on_end() = 0;
};

}  // namespace inkmesh::server
