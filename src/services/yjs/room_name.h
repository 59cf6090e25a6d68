// The names of rooms, as apps of Yjs choose them: any text. A room's document belongs to the drawing with this name.
#pragma once

#include <string>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::yjs {

/// `yjs:` and the room. Bytes other than `A-Z a-z 0-9 _ . -` become `:` and two digits. If that is too long for a channel, it is
/// `yjs:::` and the room's SHA-256, which no other room can have: two digits follow each `:` of theirs.
Channel drawing_of_room(std::string_view room);

}  // namespace inkmesh::yjs
