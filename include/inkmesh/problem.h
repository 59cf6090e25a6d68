// A problem as a value. Headers include this file and not the catalogue, so that a new code compiles only the sources that name codes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh {

/// A row of the catalogue in problem_codes.h.
enum class ProblemCode : std::uint8_t;

/// A health problem, a note, or a reason why a node accepts no clients. Programs decide by `code`, and only show `text`.
struct Problem {
  ProblemCode code;
  std::string text;  ///< for operators: what happened, what it means for users, and what to do
  NodeId peer = {};  ///< the other node that it is about; empty: it is about the reporting node, or about several nodes
};

inline std::vector<std::string> texts_of(const std::vector<Problem>& problems) {
  std::vector<std::string> texts;
  texts.reserve(problems.size());
  for (const Problem& problem : problems)
    texts.push_back(problem.text);
  return texts;
}

}  // namespace inkmesh
