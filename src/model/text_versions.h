// The versions of a text that the text page of release 1.0.0 has recorded: strokes in the room's drawing, with deleted text in them.
#pragma once

#include "base/reserved_names.h"
#include "base/text.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

inline bool is_text_version(const Stroke& entry) {
  return has_room_prefix(entry.channel) &&
         (starts_with(entry.data, R"({"version":{"delta":)") || starts_with(entry.data, R"({"versionPart":)"));
}

}  // namespace inkmesh::core
