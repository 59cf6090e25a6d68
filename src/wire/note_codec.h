// Notes to bytes and back. A note travels as a signal of the channel of deletions, which no client can open. The signal's key names
// the kind of note, and its data is a JSON string with the fields, separated by spaces: key `lacks`, data `"drawing_a ws1~5k2m9x1q 7"`.
// Release 0.3.0 reads and writes this form. New messages get a tag and a Capability instead (inkmesh/mesh_message.h).
#pragma once

#include <optional>

#include "inkmesh/mesh_message.h"

namespace inkmesh::wire {

SignalMessage signal_of(const Note& note);

/// Nothing unless `message` is exactly what signal_of() makes of a note with valid names. Never throws for what `message` holds.
std::optional<Note> note_of(const SignalMessage& message);

}  // namespace inkmesh::wire
