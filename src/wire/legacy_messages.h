// The forms in which release 0.3.0 sends and expects some mesh messages. Only the codec sees them. Delete this file and its callers
// when clusters no longer include that release.
//
// - Ten short messages are signals of the channel of deletions, which no client can open. The signal's key names the message, and its
//   data is a JSON string with the fields, separated by spaces: key `lacks`, data `"drawing_a ws1~5k2m9x1q 7"`.
// - HistoryPull, HistoryRun and HistoryDone are a Pull, a StrokeRun and a PullDone for a file of the drawing. The file's name is the
//   number of the request, in place of a SHA-256.
// - The question for a status and its answer have their own tags, and are not part of a survey.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "inkmesh/mesh_message.h"

namespace inkmesh::wire {

class BoundedReader;
class ByteWriter;

namespace legacy {

/// The message that carries `message` to release 0.3.0. Nothing if it needs none.
std::optional<LinkMessage> wrap(const LinkMessage& message);
/// Reverses wrap(), and leaves any other message unchanged. Throws Malformed if that exceeds the memory limit of `ar`.
void unwrap(BoundedReader& ar, LinkMessage& message);

/// Writes the tag and body of a question for a status, or of its answer. For other messages, writes nothing and returns false.
bool write_status(ByteWriter& ar, const LinkMessage& message);
/// Reads the body that write_status() has written after `tag`. For other tags, reads nothing and returns false. Throws Malformed.
bool read_status(BoundedReader& ar, std::uint8_t tag, LinkMessage& message);

/// The number of the HistoryPull that this channel name stands for. Nothing for a real channel.
std::optional<std::uint64_t> history_request_of(std::string_view channel);

}  // namespace legacy
}  // namespace inkmesh::wire
