// Splits JSON text into its members and elements without changing their bytes: a stroke's data is printed as it came.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::cli {

/// The members of a JSON object in their order, each value as raw JSON.
class JsonObject {
 public:
  struct Member {
    std::string name;
    std::string_view raw;
  };

  explicit JsonObject(std::vector<Member> members) : members_(std::move(members)) {}

  const std::vector<Member>& members() const {
    return members_;
  }

  /// A member's JSON; empty if there is none. If a name is there several times, the last one counts.
  std::string_view raw(std::string_view name) const;
  /// A string; empty if the member is missing or something else.
  std::string text(std::string_view name) const;
  /// The strings in a member that is an array.
  std::vector<std::string> texts(std::string_view name) const;
  /// A whole number from 0; nothing if the member is missing or something else.
  std::optional<std::uint64_t> number(std::string_view name) const;
  /// True if the member is `true`.
  bool flag(std::string_view name) const;

 private:
  std::vector<Member> members_;
};

// These functions accept the same JSON as nodes do, nested to any depth, and check the whole text. Their results refer
// to the text.

/// The members of a JSON object; nothing if the text is not one.
std::optional<JsonObject> slice_object(std::string_view json);

/// The elements of a JSON array; nothing if the text is not one.
std::optional<std::vector<std::string_view>> slice_array(std::string_view json);

/// The characters of a JSON string; empty if the JSON is something else or has half of a surrogate pair.
std::string text_of(std::string_view raw);

/// Why a text is not a single JSON value; empty if it is one. `line`: is increased by the number of lines before the error.
std::string json_mistake(std::string_view json, std::size_t* line = nullptr);

/// The same JSON value on one line. JSON allows line ends between its tokens, but not in strings.
std::string on_one_line(std::string json);

}  // namespace inkmesh::cli
