#include "server/request_memory.h"

#include "server/limits.h"

namespace inkmesh::server {
namespace {

/// A client's speed is measured over this time.
constexpr MonotonicMs kSpeedWindowMs = 2'000;
/// While a poorer address waits, a client must be fast enough to move all that it holds within this time.
constexpr MonotonicMs kContendedHoldMs = 20'000;

}  // namespace

bool RequestMemory::hold(std::uint64_t share, std::size_t bytes, std::size_t bytes_max) {
  return hold_.resize(
      {share, ClientMemory::lane_for(bytes_max), bytes > kHttpSmallBytes ? bytes : 0, bytes < bytes_max});
}

bool RequestMemory::hold_answer(std::uint64_t share, HttpResponse& response) {
  const std::size_t bytes = response.body.size();
  if (response.shared_body == nullptr) body_ = nullptr;
  if (bytes <= kCopiedBodyBytesMax) return hold(share, bytes, bytes);
  body_ = memory_.share_body(response.body, share, hold_);
  if (body_ == nullptr) return false;
  std::string().swap(response.body);
  response.shared_body = SharedBytes(body_, &body_->bytes);
  return true;
}

void RequestMemory::release() {
  hold_.release();
  body_ = nullptr;
}

bool RequestMemory::is_in_the_way(const Progress& progress, bool is_upload) {
  if (progress.at_ms < measured_.at_ms + kSpeedWindowMs) return false;
  const Progress before = std::exchange(measured_, progress);
  const std::size_t moved = progress.bytes - before.bytes;
  const MonotonicMs passed_ms = progress.at_ms - before.at_ms;
  const ClientMemory::Hold& hold = body_ != nullptr ? body_->hold : hold_;
  const ClientMemory::Rival rival = hold.rival();
  // A download this slow ends by kHttpWriteMs.
  if (is_upload && rival != ClientMemory::Rival::none && moved < passed_ms * kMessageBytesPerMs) return true;
  // A socket reports room in steps of about one piece, so the speed of a smaller holder is unknown.
  return rival == ClientMemory::Rival::poorer_address && hold.bytes() > kPieceBytesMin &&
         moved < hold.bytes() / kContendedHoldMs * passed_ms;
}

}  // namespace inkmesh::server
