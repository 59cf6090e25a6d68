// A WebSocket and HTTP client on a blocking socket that sends any bytes, also invalid ones.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "support/patience.h"

namespace inkmesh::server::test {

using Millis = std::chrono::milliseconds;

constexpr std::uint8_t kText = 1;
constexpr std::uint8_t kBinary = 2;
constexpr std::uint8_t kClose = 8;
constexpr std::uint8_t kPing = 9;
constexpr std::uint8_t kPong = 10;
constexpr std::uint8_t kFin = 0x80;
constexpr std::uint8_t kRsv1 = 0x40;

struct Frame {
  std::uint8_t first = 0;  ///< FIN, RSV and opcode
  std::string payload;
  std::uint8_t opcode() const {
    return first & 0x0FU;
  }
};

/// A frame as a client sends it. The mask is fixed.
std::string client_frame(std::uint8_t first, std::string_view payload, bool masked = true);

/// An upgrade request with more header lines, each ending in CR LF.
std::string upgrade_request(std::string_view path = "/ws", std::string_view more = "");

class RawClient {
 public:
  /// Connects from the address `from`. `receive_buffer`: bytes of the socket, 0: the default. Throws when it cannot.
  explicit RawClient(std::uint16_t port, const char* from = "127.0.0.1", int receive_buffer = 0);
  /// A socket that is not connected yet.
  static RawClient unconnected();
  void connect_to(std::uint16_t port);
  ~RawClient();
  RawClient(RawClient&& other) noexcept;
  RawClient& operator=(RawClient&&) = delete;

  /// False: the server has closed.
  bool send_raw(std::string_view bytes);
  /// Sends what the socket takes without waiting. Returns the bytes sent; -1: the server has closed.
  long send_some(std::string_view bytes);
  bool send_text(std::string_view text) {
    return send_raw(client_frame(kFin | kText, text));
  }

  /// Reads the head of an HTTP answer. read_frame() gets what follows.
  std::string read_head();
  /// Sends an upgrade request and reads the head of the answer.
  std::string upgrade(std::string_view path = "/ws", std::string_view more = "");
  /// Like upgrade(); throws unless it succeeds.
  RawClient& open(std::string_view more = "");

  /// Nothing after `timeout`, or when the server has closed.
  std::optional<Frame> read_frame(Millis timeout = kPatience);
  /// The next text message, without the control frames before it; empty: none.
  std::string read_text(Millis timeout = kPatience);
  /// Reads until a close frame and returns its code. 1005: it has none; 1006: the connection ended without a close
  /// frame; 0: timeout.
  unsigned read_close(Millis timeout = kPatience);
  /// The next bytes. Empty: the server has closed, or none came within `timeout`.
  std::string read_some(Millis timeout = kPatience);
  /// Reads until the server closes, or for `timeout`.
  std::string read_all(Millis timeout = kPatience);
  /// Reads and drops; true when the server closed or reset the connection within `timeout`.
  bool closed_within(Millis timeout = kPatience);
  /// Reads and drops at most `bytes`. Returns how many there were.
  std::size_t drop(std::size_t bytes);

  /// Sends {"type":"ping"}; true when the answer has come.
  bool round_trip();

  int fd() const {
    return fd_;
  }
  void close_now();

 private:
  explicit RawClient(int fd) : fd_(fd) {}
  bool fill(RealClock::time_point deadline);

  int fd_ = -1;
  bool ended_ = false;
  std::string in_;
};

}  // namespace inkmesh::server::test
