#define XXH_INLINE_ALL
#include <xxhash.h>

#include "inkmesh/stroke.h"
#include "model/gaps.h"
#include "model/keyed_hash.h"
#include "model/unproven_removals.h"

namespace inkmesh {
namespace {

std::uint64_t hash(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace

std::uint64_t keyed_hash(std::string_view bytes, std::uint64_t seed) {
  return hash(bytes, seed);
}

std::uint64_t channel_hash(std::string_view channel) {
  return hash(drawing_of(channel), 0);
}

std::uint64_t data_hash(std::string_view data, const RangeSet* removes) {
  if (const auto original = removes == nullptr ? std::nullopt : core::original_hash(*removes)) return *original;
  const std::uint64_t of_data = hash(data, 1);
  return removes == nullptr ? of_data : hash(removes->to_bytes(), of_data);
}

StrokePtr rest_of_gap(const Stroke& whole, Seq seq) {
  Gap gap = *whole.gap;
  gap.first = seq + 1;
  Stroke rest = whole;
  rest.gap = std::make_shared<const Gap>(std::move(gap));
  return std::make_shared<const Stroke>(std::move(rest));
}

std::uint64_t next_running_hash(std::uint64_t previous, const Stroke& stroke) {
  if (stroke.gap != nullptr) return stroke.gap->running_hash;
  if (previous == core::kUnknownHash) return previous;
  const std::uint64_t fields[] = {
      previous, stroke.seq, stroke.ts, stroke.op, hash(stroke.origin, 2), hash(stroke.client, 3), hash(stroke.data, 4)};
  // Strokes without a user or `removes` keep the hash that earlier releases gave them.
  std::uint64_t running_hash = XXH3_64bits(fields, sizeof fields);
  if (!stroke.user.empty()) running_hash ^= hash(stroke.user, 5);
  if (stroke.removes != nullptr) running_hash ^= hash(stroke.removes->to_bytes(), 6);
  return running_hash;
}

}  // namespace inkmesh
