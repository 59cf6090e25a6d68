// The channel in whose name a node asks another one for removed strokes. It looks like a file of the drawing, with a number instead
// of a SHA-256. So the question is a Pull and its answer StrokeRuns, which nodes of all releases can read. Those of earlier releases
// have no such channel, and answer so.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::core {

/// Each question has a channel of its own, so that answers cannot be mixed up.
Channel history_channel(std::string_view drawing, std::uint64_t question);
/// The number of the question; nothing for other channels.
std::optional<std::uint64_t> question_of(std::string_view channel);

}  // namespace inkmesh::core
