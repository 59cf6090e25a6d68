// A node's refusal of a request for a drawing, as an exception.
#pragma once

#include <stdexcept>
#include <string>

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

}  // namespace inkmesh::cli
