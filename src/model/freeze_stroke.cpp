#include "model/freeze_stroke.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "base/hex.h"
#include "base/text.h"

namespace inkmesh::core {

ClientName freeze_client(const DeletedName& drawing) {
  return ClientName(kFreezeClientPrefix) + hex_of(drawing);
}

std::optional<std::uint64_t> hash_in_freeze_client(std::string_view client) {
  constexpr std::size_t hash_digits = 16;
  if (!starts_with(client, kFreezeClientPrefix) || client.size() < kFreezeClientPrefix.size() + hash_digits)
    return std::nullopt;
  const char* const digits = client.data() + kFreezeClientPrefix.size();
  std::uint64_t hash = 0;
  if (std::from_chars(digits, digits + hash_digits, hash, 16).ptr != digits + hash_digits) return std::nullopt;
  return hash;
}

Stroke freeze_stroke(const Channel& drawing, bool frozen, Op known_op, TimeUs now_us) {
  Stroke stroke;
  stroke.client = freeze_client(DeletedChannels::name_of(drawing));
  stroke.op = std::min(std::max(known_op + 2, now_us), kNumberMax) / 2 * 2 + (frozen ? 1 : 0);
  stroke.data = "true";
  return stroke;
}

}  // namespace inkmesh::core
