// The bytes of a WebSocket client. The result does not depend on how they are split, and nothing is allocated. The
// first byte is the length of the pieces.
#include <algorithm>

#include "server/frame_walk.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using server::FrameWalk;

/// Small, so that short inputs reach every verdict.
constexpr server::FrameLimits kLimits{{5, 4}, {5, 6}, 3};
/// As at /yjs: a message of over 8 bytes is skipped up to 300 bytes, and the walk stops once before a close frame.
constexpr server::FrameLimits kSkippingLimits{{5, 4}, {5, 6}, 3, 8, 300, true};
constexpr MonotonicMs kNow = 1'000;

struct Outcome {
  FrameWalk::Verdict verdict = FrameWalk::Verdict::fine;
  MonotonicMs unfinished_since_ms = 0;
  bool may_go_on = false;
  bool skips = false;

  bool operator==(const Outcome& other) const {
    return verdict == other.verdict && unfinished_since_ms == other.unfinished_since_ms &&
           may_go_on == other.may_go_on && skips == other.skips;
  }
};

/// Until the connection would be closed.
Outcome walk(std::string_view text, std::size_t piece, const server::FrameLimits& limits) {
  FrameWalk frames;
  Outcome outcome;
  while (!text.empty() && outcome.verdict < FrameWalk::Verdict::abuse) {
    const std::size_t size = std::min(piece, text.size());
    outcome.verdict = std::max(outcome.verdict, frames.feed(text.data(), size, kNow, limits));
    text.remove_prefix(frames.accepted_bytes());
  }
  outcome.unfinished_since_ms = frames.unfinished_since_ms();
  outcome.may_go_on = frames.may_go_on(kNow, limits);
  outcome.skips = frames.skips();
  return outcome;
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto text = fuzz::text_of(bytes + 1, size - 1);
  fuzz::within({0, 0}, size, [&] {
    for (const server::FrameLimits& limits : {kLimits, kSkippingLimits}) {
      const Outcome whole = walk(text, text.size(), limits);
      expect(walk(text, 1, limits) == whole);
      expect(walk(text, std::size_t{bytes[0]} + 1, limits) == whole);
      expect(whole.unfinished_since_ms == 0 || whole.unfinished_since_ms == kNow);
    }
    return 0;
  });
  return 0;
}
