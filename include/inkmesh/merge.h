// What `inkmesh restore` gives a running cluster, and the node's receipts. They travel as a question of a survey (survey.h), so any node
// can relay them to a home of the channels. core/sync/merges.h has the rules.
#pragma once

#include <cstdint>
#include <vector>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// A place in the log that a folder has of one origin in a channel.
struct GivenLog {
  Channel channel;
  Origin origin;
  Seq after = 0;
  std::uint64_t running_hash = 0;  ///< at `after`; core::kUnknownHash if the folder does not have it
  /// Those that follow `after`, without a hole. None: the log ends there, and the sender asks whether a quorum has it.
  Strokes strokes = {};

  Seq last() const {
    return strokes.empty() ? after : strokes.back()->seq;
  }
};

struct LogsGiven {
  std::vector<GivenLog> logs = {};  ///< up to kEntriesMax, and about kBackupPageBytes
  TimeUs resolves_loss_us = 0;      ///< DiskLoss::since_us of the loss whose warning ends; 0: none
};

struct LogReceipt {
  /// The numbers are sent.
  enum class State : std::uint8_t {
    waiting,    ///< the node has not decided, or the strokes have too few copies yet: ask again
    stored,     ///< a quorum has the log up to GivenLog::last()
    lacking,    ///< the node needs the strokes past `head`. If there are none, it may have lost more than `lost` names
    deleted,    ///< the cluster has deleted the channel
    forked,     ///< the cluster has, or will have, other strokes under these numbers, and has taken nothing
    elsewhere,  ///< give it to `home`
  };

  State state = State::waiting;
  Seq head = 0;                ///< of the origin at this node
  NodeId home = {};            ///< with `lacking`: the origin's node if that process may still run. Ask it first
  RangeSet::Ranges lost = {};  ///< strokes that the cluster has lost to damage, and takes back if they are given
};

struct Receipts {
  /// Why the node takes nothing now. The numbers are sent.
  enum class Refusal : std::uint8_t {
    none,
    resyncing,  ///< it may not know yet what the cluster has removed
    excluded,   ///< it is joining, leaving or stopping, or its peers do not count it
    full,
  };

  Refusal refusal = Refusal::none;
  std::vector<LogReceipt> logs = {};  ///< in the order of the question. Empty after a refusal
  TimeUs unresolved_loss_us = 0;      ///< DiskLoss::since_us of the loss of which the node warns; 0: none
};

}  // namespace inkmesh
