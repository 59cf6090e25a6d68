#include "yjs/room_name.h"

#include "access/encoding.h"
#include "base/reserved_names.h"

namespace inkmesh::yjs {

Channel drawing_of_room(std::string_view room) {
  constexpr std::string_view digits = "0123456789abcdef";
  constexpr std::string_view marks = "_.-";
  Channel drawing(kRoomPrefix);
  for (const char c : room) {
    if (drawing.size() > kChannelBytesMax) break;
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (letter || marks.find(c) != std::string_view::npos) {
      drawing += c;
      continue;
    }
    const auto byte = static_cast<unsigned char>(c);
    drawing += ':';
    drawing += digits[byte >> 4U];
    drawing += digits[byte & 15U];
  }
  return drawing.size() <= kChannelBytesMax ? drawing : Channel(kRoomPrefix) + "::" + access::sha256(room);
}

}  // namespace inkmesh::yjs
