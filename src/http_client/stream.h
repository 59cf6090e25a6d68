// A connection to a site for another protocol than plain HTTP, such as WebSocket. It passes a proxy as a tunnel.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "http_client/site.h"

namespace inkmesh::http_client {

class Transfer;

/// For one thread at a time. The process must ignore SIGPIPE. All functions throw Failure.
class Stream {
 public:
  using Clock = std::chrono::steady_clock;

  /// Connects, with TLS if the site has it. Throws std::runtime_error if libcurl is missing.
  Stream(const Site& site, std::chrono::milliseconds timeout);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  /// Waits for poll()'s `events`. False at the deadline.
  bool wait(short events, Clock::time_point deadline) const;
  /// Sends what the socket takes now, and returns how many bytes that were. The next call must begin with the other bytes.
  std::size_t send_some(std::string_view bytes);
  /// Appends the bytes that have arrived to `bytes`. False at the end of the stream.
  bool receive_some(std::string& bytes);

  /// The socket, which does not block. It belongs to this object.
  int descriptor() const {
    return descriptor_;
  }

  /// Throws Failure with the site's address and the reason.
  [[noreturn]] void fail(const std::string& reason) const;

 private:
  std::unique_ptr<Transfer> transfer_;
  int descriptor_ = -1;
  /// libcurl may hold more bytes than it has returned, which poll() does not see.
  bool may_have_more_ = false;
};

}  // namespace inkmesh::http_client
