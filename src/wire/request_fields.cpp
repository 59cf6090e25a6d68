#include "wire/request_fields.h"

#include "base/nearest_word.h"
#include "base/text.h"

namespace inkmesh::wire {

std::vector<std::string> Names::texts() const {
  std::vector<std::string> all;
  for (const std::string_view name : *this)
    all.emplace_back(name);
  return all;
}

std::string shown_name(std::string_view name) {
  constexpr std::size_t random_bytes_min = 20;  // for 120 bits
  constexpr std::size_t bytes_max = 64;
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  const auto is_of_words = [](char c) { return (c >= 'a' && c <= 'z') || c == '_' || c == '-'; };
  const bool is_shown = name.size() < random_bytes_min
                            ? std::all_of(name.begin(), name.end(), is_printable)
                            : name.size() <= bytes_max && std::all_of(name.begin(), name.end(), is_of_words);
  return is_shown && !name.empty() ? std::string(name) : "(name not shown)";
}

bool is_free_name(std::string_view name) {
  if (name.size() >= 2 && name[0] == 'x') return name[1] == '_' || name[1] == '-';
  return name == "_" || name == "org.htmx.cache-buster";
}

std::string unknown_name(const char* noun, std::string_view name, const Names& known) {
  const std::vector<std::string> names = known.texts();
  const std::string start = std::string("unknown ") + noun + " " + shown_name(name) + ": ";
  if (const std::string near = nearest(name, names); !near.empty()) return start + "did you mean " + near + "?";
  return start + "this request takes " + (names.empty() ? "none" : joined(names)) +
         ". Begin a name of your own with x_";
}

}  // namespace inkmesh::wire
