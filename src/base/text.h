// Text for people.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh {

/// "1 node", "2 nodes".
inline std::string counted(std::uint64_t count, const char* one) {
  return std::to_string(count) + " " + one + (count == 1 ? "" : "s");
}

/// "ws1, ws2".
inline std::string joined(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words)
    text += (text.empty() ? "" : ", ") + word;
  return text;
}

/// The first ten names: "a, b and 12 more". `is_cut`: there may be more than `names` has.
inline std::string some_of(std::vector<std::string> names, bool is_cut = false) {
  constexpr std::size_t named_max = 10;
  if (names.size() <= named_max) return joined(names);
  const std::size_t others = names.size() - named_max;
  names.resize(named_max);
  return joined(names) + (is_cut ? " and at least " : " and ") + std::to_string(others) + " more";
}

inline bool starts_with(std::string_view text, std::string_view start) {
  return text.substr(0, start.size()) == start;
}

inline bool ends_with(std::string_view text, std::string_view end) {
  return text.size() >= end.size() && text.substr(text.size() - end.size()) == end;
}

/// `from` must not be empty.
inline std::string replace_all(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

/// Without spaces and tabs at both ends.
inline std::string_view trim(std::string_view text) {
  const std::size_t from = text.find_first_not_of(" \t");
  if (from == std::string_view::npos) return {};
  return text.substr(from, text.find_last_not_of(" \t") - from + 1);
}

/// "0.7 s", rounded.
inline std::string tenths_of_seconds(std::uint64_t ms) {
  const std::uint64_t tenths = (ms + 50) / 100;
  return std::to_string(tenths / 10) + '.' + std::to_string(tenths % 10) + " s";
}

}  // namespace inkmesh
