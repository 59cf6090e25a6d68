#include "services/yjs/room_name.h"

#include "access/encoding.h"
#include "base/reserved_names.h"
#include "base/room_escape.h"

namespace inkmesh::yjs {

Channel drawing_of_room(std::string_view room) {
  const Channel drawing = escaped_room(room.substr(0, kChannelBytesMax));
  return drawing.size() <= kChannelBytesMax ? drawing : Channel(kRoomPrefix) + "::" + access::sha256(room);
}

}  // namespace inkmesh::yjs
