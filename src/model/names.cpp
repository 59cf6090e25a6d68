#include <algorithm>
#include <array>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh {
namespace {

/// In place of a file's SHA-256. Nobody knows bytes with this one.
constexpr char kDocumentDigit = 'd';

/// For each byte, whether a name may have it.
using Alphabet = std::array<bool, 256>;

constexpr Alphabet alphanumeric_and(std::string_view marks) {
  Alphabet alphabet = {};
  for (std::size_t c = 0; c < alphabet.size(); ++c)
    alphabet[c] = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
  for (const char mark : marks)
    alphabet[static_cast<unsigned char>(mark)] = true;
  return alphabet;
}

constexpr Alphabet kOfNames = alphanumeric_and("_.:-");
constexpr Alphabet kOfNodeIds = alphanumeric_and("_-");

bool name_of(std::string_view name, std::size_t bytes_max, const Alphabet& alphabet) {
  if (name.empty() || name.size() > bytes_max) return false;
  bool is_valid = true;
  for (const char c : name)
    is_valid &= alphabet[static_cast<unsigned char>(c)];
  return is_valid;
}

}  // namespace

bool valid_channel(std::string_view name) {
  const std::string_view drawing = drawing_of(name);
  return name_of(drawing, kChannelBytesMax, kOfNames) &&
         (drawing.size() == name.size() || valid_file_name(name.substr(drawing.size() + 1)));
}

bool valid_client_channel(std::string_view name) {
  return name_of(name, kChannelBytesMax, kOfNames) && name != kDeletionsChannel;
}

bool valid_file_name(std::string_view name) {
  return name.size() == kFileNameBytes &&
         std::all_of(name.begin(), name.end(), [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

bool valid_file_type(std::string_view type) {
  constexpr std::size_t kTypeBytesMax = 100;
  return type.size() <= kTypeBytesMax &&
         std::all_of(type.begin(), type.end(), [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
}

Channel file_channel(std::string_view drawing, std::string_view file) {
  return Channel(drawing).append("/").append(file);
}

Channel document_channel(std::string_view drawing) {
  return file_channel(drawing, std::string(kFileNameBytes, kDocumentDigit));
}

bool is_document(std::string_view channel) {
  const std::size_t slash = channel.find('/');
  return slash != std::string_view::npos && channel.size() == slash + 1 + kFileNameBytes &&
         channel.find_first_not_of(kDocumentDigit, slash + 1) == std::string_view::npos;
}

bool is_file(std::string_view channel) {
  return drawing_of(channel).size() != channel.size() && !is_document(channel);
}

std::string_view drawing_of(std::string_view channel) {
  return channel.substr(0, channel.find('/'));
}

bool valid_client(std::string_view name) {
  return name_of(name, kClientBytesMax, kOfNames);
}

bool valid_author(std::string_view name) {
  return valid_client(name) || valid_origin(name);
}

bool valid_node_id(std::string_view id) {
  return name_of(id, kNodeIdBytesMax, kOfNodeIds);
}

bool valid_origin(std::string_view origin) {
  if (origin.size() < kEpochBytes + 2) return false;
  const std::size_t tilde = origin.size() - kEpochBytes - 1;
  if (origin[tilde] != '~' || !valid_node_id(origin.substr(0, tilde))) return false;
  const std::string_view epoch = origin.substr(tilde + 1);
  return std::all_of(epoch.begin(), epoch.end(),
                     [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); });
}

bool plausible_origin(std::string_view origin) {
  return !origin.empty() && origin.size() <= kForeignOriginBytesMax &&
         std::all_of(origin.begin(), origin.end(),
                     [](char c) { return c > ' ' && c < '\x7f' && c != '"' && c != '\\'; });
}

Epoch epoch_from_bits(std::uint64_t bits) {
  constexpr std::string_view alphabet = "0123456789abcdefghjkmnpqrstvwxyz";
  Epoch epoch(kEpochBytes, '0');
  for (char& c : epoch) {
    c = alphabet[bits & 31U];
    bits >>= 5U;
  }
  return epoch;
}

Origin make_origin(const NodeId& node, const Epoch& epoch) {
  return node + "~" + epoch;
}

std::string_view node_of(std::string_view origin) {
  return origin.substr(0, origin.rfind('~'));
}

}  // namespace inkmesh
