// A node's refusal of a request for a drawing, as an exception.
#pragma once

#include <stdexcept>
#include <string>

#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {

/// The drawing was deleted, so repeating the command cannot help.
struct DrawingDeleted : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Throws `text` as DrawingDeleted or std::runtime_error, depending on the protocol's error `code`.
[[noreturn]] inline void throw_refusal(const std::string& code, const std::string& text) {
  if (code == "deleted") throw DrawingDeleted(text);
  throw std::runtime_error(text);
}

/// True if the same request may succeed in a moment. A freeze lasts until somebody ends it.
inline bool is_passing(const std::string& code, const std::string& problem) {
  return (code == "rate_limited" || code == "unavailable") && problem_named(problem) != ProblemCode::drawing_frozen;
}

}  // namespace inkmesh::cli
