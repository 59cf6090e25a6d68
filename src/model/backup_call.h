// The body of POST /backup, and that of its answer. wire/mesh_codec.h encodes both.
#pragma once

#include <cstdint>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/survey.h"

namespace inkmesh {

struct BackupRequest {
  std::vector<NodeId> nodes = {};  ///< that are asked; empty: all
  /// See is_for_backup(). Several nodes can only get the default, which asks for nothing: a roll call.
  Question question = StrokesWanted{};
};

struct BackupAnswer {
  struct Node {
    NodeId id;
    SurveyAnswer::Quality quality = SurveyAnswer::Quality::none;  ///< also none if the node was not asked
  };

  std::uint64_t cluster = 0;         ///< ClusterId::value; 0: the nodes have not agreed on one yet
  std::uint64_t list_hash = 0;       ///< of the node list in force
  std::vector<Node> nodes = {};      ///< all of the cluster
  bool complete = false;             ///< the nodes that have answered have all acknowledged strokes
  Findings findings = StrokePage{};  ///< of the first node that has answered
  std::vector<KeepRule> keep = {};   ///< only `channels`, `days` and `history_days` are sent
  std::uint64_t ack = 1;             ///< the fewest stores that have an acknowledged stroke
};

}  // namespace inkmesh
