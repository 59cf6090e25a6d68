// Server-sent events (HTML Standard, section 9.2) as a node sends them. Each is one chunk of an HTTP/1.1 response, so that readers can
// share its bytes:
//
//   data: {"type":"stroke",…}
//   id: {"ws1~5k2m9x1q":43}
//
// The id comes last, because some clients take it before the event is complete. They would skip an event that a lost connection has cut.
//
// In the plain form, a stroke's event has only the stroke's data. Every other message is an event that is named by its type.
//
// Only an event ends with an empty line. Some clients dispatch a message at every empty line, whether or not they have data for it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::wire {

/// Ends a response.
constexpr std::string_view kLastChunk = "0\r\n\r\n";

/// Starts an event, and returns its position for end_event(). The caller appends the message's JSON text in between.
std::size_t begin_event(std::string& out);
/// `id`: the reader's cursor after the event. Null: the event has no id.
void end_event(std::string& out, std::size_t begin, const Cursor* id, ConnKind kind = ConnKind::stream);
/// Appends the event of a stroke in the plain form. `data`: the stroke's JSON text.
void append_plain_event(std::string& out, const std::string& data, const Cursor& id);

/// The event of one message, without an id.
SharedBytes event_of(std::string_view message, ConnKind kind = ConnKind::stream);
/// A chunk with one line that is no event, such as a comment. It belongs to the block of the next event. `text` is not empty, and has no
/// line break.
SharedBytes line_of(std::string_view text);
/// The contents of whole chunks that these functions have made, for a reader that speaks HTTP/1.0.
SharedBytes without_chunks(std::string_view chunks);

}  // namespace inkmesh::wire
