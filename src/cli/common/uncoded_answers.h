// Finds the codes that commands react to in the sentences of nodes up to release 0.5.0, which send no codes. Nothing else in the
// program reads a node's sentences. These patterns describe released programs, so they stay as they are when a text is reworded.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/problem.h"

namespace inkmesh::cli {

/// An entry of `problems` or `notes` in a node's status.
struct ReportedProblem {
  std::optional<ProblemCode>
      code;  ///< nothing: the node's release is earlier or later, and this program knows no code for it
  std::string text;
  NodeId peer = {};  ///< the other node that it is about, or empty
};

/// For an entry of `problems` or `notes`.
ReportedProblem recognize_problem(std::string text);

/// For the status and `message` of an HTTP error.
std::optional<ProblemCode> recognize_refusal(int status, std::string_view message);

}  // namespace inkmesh::cli
