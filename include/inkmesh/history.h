// The history of a drawing on its way to a home, from another node or from a folder, and the home's receipt. They travel as a question
// of a survey (survey.h), so any node can relay them. core/retention/history_intake.h has the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// A removed stroke. Each store has a clock of its own, so stores tell each other ages instead of times.
struct AgedStroke {
  StrokePtr stroke;               ///< never a gap
  std::uint64_t age_minutes = 0;  ///< how much of `history_days` has passed
};

/// A page ends at either limit, so that new strokes on the same link hardly wait for it.
constexpr std::size_t kHistoryPageStrokes = 1000;
constexpr std::size_t kHistoryPageBytes = std::size_t{128} << 10;

/// One page. It may be repeated, and pages may come in any order.
struct HistoryGiven {
  std::vector<AgedStroke> strokes = {};  ///< 1 to kHistoryPageStrokes, of one channel, in any order
  bool is_from_folder = false;           ///< false: a node hands off its own history

  const Channel& channel() const {
    return strokes.front().stroke->channel;
  }
};

struct HistoryReceipt {
  /// The numbers are sent.
  enum class State : std::uint8_t {
    waiting,  ///< the node has yet to get the log that these strokes belong to: ask again
    stored,   ///< the node has each stroke on its disk, unless that has expired, was removed permanently or was deleted
    full,     ///< the node lacks some of the strokes, and its store has no room for history
    elsewhere,  ///< only for a folder: the node is not a home of the channel
    unsteady,   ///< only for a folder: the node is resyncing or stopping, or the node list is changing. Ask again
  };

  State state = State::waiting;
  std::vector<NodeId> homes = {};  ///< of the channel; none with `replicas: 0`
};

}  // namespace inkmesh
