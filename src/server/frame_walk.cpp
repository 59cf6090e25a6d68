#include "server/frame_walk.h"

#include <algorithm>
#include <utility>

#include "base/websocket_frame.h"

namespace inkmesh::server {
namespace {

constexpr std::uint8_t kFin = 0x80;
constexpr std::uint8_t kCompressed = 0x40;
constexpr std::uint8_t kControl = 0x08;
constexpr std::uint8_t kOpcode = 0x0F;

/// Longer fragments cost no more than other bytes. Browsers send long messages in fragments of 4 to 128 KiB.
constexpr std::uint64_t kShortFragmentBytes = 1'000;

}  // namespace

FrameWalk::Verdict FrameWalk::feed(const char* data, std::size_t size, MonotonicMs now_ms, const FrameLimits& limits) {
  Verdict worst = Verdict::fine;
  std::size_t at = 0;
  while (at < size) {
    if (payload_left_ > 0) {
      const std::uint64_t step = std::min<std::uint64_t>(payload_left_, size - at);
      payload_left_ -= step;
      if ((header_[0] & kControl) == 0) unfinished_bytes_ += static_cast<std::size_t>(step);
      at += static_cast<std::size_t>(step);
      if (payload_left_ == 0) on_frame_end();
      continue;
    }
    const bool is_close =
        header_size_ == 0 && static_cast<websocket::Opcode>(data[at] & kOpcode) == websocket::Opcode::close;
    if (is_close && limits.stops_before_close && !std::exchange(saw_close_, true)) break;
    header_[header_size_++] = static_cast<std::uint8_t>(data[at++]);
    if (header_size_ == 2) header_need_ = static_cast<std::uint8_t>(websocket::header_bytes(header_[1]));
    if (header_size_ < header_need_) continue;
    worst = std::max(worst, on_header(now_ms, limits));
    if (worst >= Verdict::abuse) {
      accepted_bytes_ = at - 1;
      return worst;
    }
    payload_left_ = websocket::payload_bytes(header_.data());
    if (payload_left_ == 0) on_frame_end();
  }
  accepted_bytes_ = at;
  return worst;
}

FrameWalk::Verdict FrameWalk::on_header(MonotonicMs now_ms, const FrameLimits& limits) {
  header_size_ = 0;
  header_need_ = 2;
  const unsigned form = header_[1] & 0x7FU;
  const std::uint64_t bytes = websocket::payload_bytes(header_.data());
  if ((form == 126 && bytes < 126) || (form == 127 && bytes <= 0xFFFF)) return Verdict::broken;
  if ((header_[0] & kControl) != 0) {
    return extras_.take(limits.extras, now_ms) ? Verdict::fine : Verdict::abuse;
  }
  if (in_message_ && (header_[0] & kCompressed) != 0) return Verdict::broken;
  if (!in_message_) compressed_ = (header_[0] & kCompressed) != 0;
  const std::uint64_t bytes_max =
      compressed_ ? compressed_bytes_max(limits.message_bytes_max) : limits.message_bytes_max;
  const auto exceeds = [&](std::uint64_t max) { return bytes > max - std::min<std::uint64_t>(unfinished_bytes_, max); };
  if (exceeds(std::max(bytes_max, limits.skipped_bytes_max))) return Verdict::too_large;
  // websocketpp reserves the announced length of each further fragment.
  if (in_message_ && bytes > bytes_max) return Verdict::too_large;
  if (exceeds(bytes_max)) skips_ = true;
  if (unfinished_since_ms_ == 0) unfinished_since_ms_ = now_ms;
  if ((header_[0] & kFin) != 0) return messages_.take(limits.messages, now_ms) ? Verdict::fine : Verdict::slow_down;
  in_message_ = true;
  if (++fragments_ > limits.fragments_max) return Verdict::abuse;
  return bytes > kShortFragmentBytes || extras_.take(limits.extras, now_ms) ? Verdict::fine : Verdict::abuse;
}

void FrameWalk::on_frame_end() {
  if ((header_[0] & kControl) != 0 || (header_[0] & kFin) == 0) return;
  in_message_ = skips_ = false;
  fragments_ = 0;
  unfinished_since_ms_ = 0;
  unfinished_bytes_ = 0;
}

}  // namespace inkmesh::server
