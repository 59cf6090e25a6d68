// Reads the frame headers of a WebSocket client before websocketpp does, and counts frames, which websocketpp does not:
// this detects floods of empty fragments, pings or tiny messages. websocketpp checks the frames themselves, except for
// lengths that are not in their shortest form, which it would close with 1011, an error of the server, and for the bit of
// compressed messages, which only their first frame may have.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "inkmesh/types.h"
#include "server/limits.h"

namespace inkmesh::server {

struct FrameLimits {
  Rate messages;                     ///< messages; over it the client is read more slowly
  Rate extras;                       ///< control frames and short fragments; over it the connection is closed
  std::uint32_t fragments_max = 64;  ///< of one message
  std::uint64_t message_bytes_max = UINT32_MAX;  ///< of one message; see also compressed_bytes_max()
  std::uint64_t skipped_bytes_max = 0;  ///< a longer message is not refused up to this size, see FrameWalk::skips()
  bool stops_before_close = false;      ///< once. The caller feeds the rest again later
};

/// The most that a compressed message may have on the wire. Deflate makes random bytes longer: by up to a seventh, says zlib.
constexpr std::uint64_t compressed_bytes_max(std::uint64_t message_bytes_max) {
  return message_bytes_max + message_bytes_max / 7 + 64;
}

class FrameWalk {
 public:
  enum class Verdict { fine, slow_down, abuse, broken, too_large };

  /// Reads the next bytes behind the handshake.
  Verdict feed(const char* data, std::size_t size, MonotonicMs now_ms, const FrameLimits& limits);

  /// How many bytes of the last feed() the reader may have. After `abuse` or worse, they end within the refused frame's header. Otherwise
  /// they are all, or those before the first close frame, see FrameLimits::stops_before_close.
  std::size_t accepted_bytes() const {
    return accepted_bytes_;
  }

  /// The client was not read for that time, so the current message counts as that much younger.
  void postpone(MonotonicMs stalled_ms) {
    if (unfinished_since_ms_ != 0) unfinished_since_ms_ += stalled_ms;
  }

  /// After `slow_down`: true when reading may resume.
  bool may_go_on(MonotonicMs now_ms, const FrameLimits& limits) {
    return messages_.ready(limits.messages, now_ms);
  }

  /// When the current message began that is not complete; 0: there is none.
  MonotonicMs unfinished_since_ms() const {
    return unfinished_since_ms_;
  }
  /// How much of it has arrived.
  std::size_t unfinished_bytes() const {
    return unfinished_bytes_;
  }
  /// It is over the limit, and the caller must drop its bytes.
  bool skips() const {
    return skips_;
  }

 private:
  Verdict on_header(MonotonicMs now_ms, const FrameLimits& limits);
  void on_frame_end();

  TokenBucket messages_;
  TokenBucket extras_;
  MonotonicMs unfinished_since_ms_ = 0;
  std::uint64_t payload_left_ = 0;
  std::size_t unfinished_bytes_ = 0;
  std::size_t accepted_bytes_ = 0;
  std::uint32_t fragments_ = 0;
  std::uint8_t header_size_ = 0;
  std::uint8_t header_need_ = 2;
  bool in_message_ = false;
  bool skips_ = false;
  bool saw_close_ = false;
  bool compressed_ = false;  // the current message
  std::array<std::uint8_t, 14> header_{};
};

}  // namespace inkmesh::server
