// The size of a drawing, and its limit. Stores and the core count alike, so all homes of a drawing arrive at the same size.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/config.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

/// What each stroke counts besides its contents: its numbers, and its share of the store's keys.
constexpr std::uint64_t kStrokeOverheadBytes = 128;
/// When a client should try again to add to a full drawing.
constexpr std::uint32_t kFullRetryMs = 5000;
/// Smaller drawings are not ranked by size.
constexpr std::uint64_t kRankedBytesMin = std::uint64_t{64} << 10;

/// What a stroke adds to the size of its drawing, uncompressed, while it is in the log or in the history. A gap adds nothing, because nobody
/// can remove it.
inline std::uint64_t counted_bytes(const Stroke& stroke) {
  if (stroke.gap != nullptr) return 0;
  std::uint64_t bytes = kStrokeOverheadBytes + stroke.client.size() + stroke.user.size() + stroke.data.size();
  if (stroke.removes == nullptr) return bytes;
  for (const auto& [name, ranges] : stroke.removes->entries())
    bytes += name.size() + ranges.size() * sizeof(NumberRange);
  return bytes;
}

/// In bytes, by the first rule that matches; 0: the drawing has none.
inline std::uint64_t size_limit_of(const std::vector<SizeRule>& rules, std::string_view drawing) {
  const auto rule = std::find_if(rules.begin(), rules.end(),
                                 [drawing](const SizeRule& each) { return matches(each.channels, drawing); });
  return rule == rules.end() || drawing == kDeletionsChannel ? 0 : rule->bytes;
}

}  // namespace inkmesh::core
