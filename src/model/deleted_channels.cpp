#include "model/deleted_channels.h"

#include <array>
#include <charconv>
#include <string_view>
#include <utility>

#include <openssl/sha.h>

#include "base/hex.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kDigestBytes = 16;
constexpr std::size_t kNameBytes = sizeof(std::uint64_t) + kDigestBytes;

}  // namespace

DeletedName DeletedChannels::name_of(const Channel& channel) {
  const std::string_view drawing = drawing_of(channel);
  const std::uint64_t hash = channel_hash(drawing);
  DeletedName name;
  for (int shift = 56; shift >= 0; shift -= 8)
    name.push_back(static_cast<char>(hash >> static_cast<unsigned>(shift)));
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(drawing.data()), drawing.size(), digest.data());
  return name.append(reinterpret_cast<const char*>(digest.data()), kDigestBytes);
}

std::optional<DeletedName> DeletedChannels::name_in(const Stroke& deletion) {
  const std::string& text = deletion.data;
  if (text.size() != 1 + 2 * kNameBytes + 1) return std::nullopt;
  DeletedName name;
  for (const char* digits = text.data() + 1; name.size() < kNameBytes; digits += 2) {
    std::uint8_t byte = 0;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
    name.push_back(static_cast<char>(byte));
  }
  // No correct peer sends this. Without that channel, the node would forget every deletion.
  static const DeletedName of_deletions = name_of(kDeletionsChannel);
  if (name == of_deletions) return std::nullopt;
  return name;
}

std::uint64_t DeletedChannels::hash_in(std::string_view name) {
  std::uint64_t hash = 0;
  for (const char byte : name.substr(0, sizeof hash))
    hash = hash << 8U | static_cast<unsigned char>(byte);
  return hash;
}

std::string DeletedChannels::deletion_with(std::string_view name) {
  return '"' + hex_of(name) + '"';
}

std::optional<DeletionPlace> DeletedChannels::find(const Channel& channel) const {
  const auto found = deletions_.empty() ? deletions_.end() : deletions_.find(name_of(channel));
  return found == deletions_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace inkmesh::core
