// Parts of names that nodes and the commands give a meaning to.
#pragma once

#include <cstddef>
#include <string_view>

namespace inkmesh {

/// The drawing of a room of Yjs has a name that begins so (services/yjs/room_name.h).
constexpr std::string_view kRoomPrefix = "yjs:";
inline bool has_room_prefix(std::string_view channel) {
  return channel.substr(0, kRoomPrefix.size()) == kRoomPrefix;
}

/// Of a room's name, as the app writes it.
constexpr std::size_t kRoomBytesMax = 1'000;

constexpr std::string_view kReplacementMark = "~replaced";

/// True for `NAME~replaced` in the `removes` of a stroke. Of all strokes with the same name, clients show the last one. Gaps do not keep
/// these names.
inline bool is_replacement_mark(std::string_view name) {
  const std::size_t size = kReplacementMark.size();
  return name.size() >= size && name.substr(name.size() - size) == kReplacementMark;
}

}  // namespace inkmesh
