// The names of Yjs rooms within the names of channels.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/hex.h"
#include "base/percent_encoding.h"
#include "base/reserved_names.h"

namespace inkmesh {

/// `yjs:` and the room. Bytes other than `A-Z a-z 0-9 _ . -` become `:` and two digits. The result may be too long for a channel.
inline std::string escaped_room(std::string_view room) {
  constexpr std::string_view marks = "_.-";
  std::string drawing(kRoomPrefix);
  for (const char c : room) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    drawing += letter || marks.find(c) != std::string_view::npos ? std::string(1, c) : ':' + hex_of({&c, 1});
  }
  return drawing;
}

/// The reverse of escaped_room(). Nothing if the drawing is no room's, or has only the digest of a long name.
inline std::optional<std::string> room_in(std::string_view drawing) {
  if (!has_room_prefix(drawing)) return std::nullopt;
  std::string encoded(drawing.substr(kRoomPrefix.size()));
  std::replace(encoded.begin(), encoded.end(), ':', '%');
  std::string room;
  return append_percent_decoded(room, encoded) ? std::optional(room) : std::nullopt;
}

}  // namespace inkmesh
