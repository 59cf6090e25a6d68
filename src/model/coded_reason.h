// Close frames and the denials of the Yjs protocols have only a text. A refusal's code follows that text in brackets:
//
//   the token has expired [token_expired]
//   the drawing is full: its size limit is 1MiB [drawing_full 1048576]
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/problem_codes.h"

namespace inkmesh {

/// The text alone if there is no code. `limit`: see SendError::limit.
inline std::string coded_reason(std::string_view text, std::optional<ProblemCode> problem, std::uint64_t limit = 0) {
  std::string reason(text);
  if (!problem) return reason;
  reason.append(" [").append(name_of(*problem));
  if (limit != 0) reason.append(" ").append(std::to_string(limit));
  return reason += ']';
}

/// What coded_reason() has added to the text, or nothing.
inline std::string_view code_suffix_of(std::string_view reason) {
  const std::size_t start = reason.rfind(" [");
  if (start == std::string_view::npos || reason.back() != ']') return {};
  const std::string_view suffix = reason.substr(start);
  const std::size_t name_end = suffix.find_first_of(" ]", 2);
  constexpr std::size_t limit_bytes_max = sizeof(" 18446744073709551615");
  const bool is_code = problem_named(suffix.substr(2, name_end - 2)) && suffix.size() - name_end <= limit_bytes_max;
  return is_code ? suffix : std::string_view();
}

}  // namespace inkmesh
