// Checks JSON (RFC 8259) and returns its values as slices of the text, without converting them.
//
// A stroke's data must be delivered byte for byte. Parsers that convert values refuse some valid JSON (RapidJSON:
// 1e400, an integer of 400 digits, "\ud800"). The scanner does not recurse: a level of nesting takes one bit, and the
// first 64 levels need no allocation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh {

enum class JsonKind { null, boolean, number, string, array, object };

/// The text of one value, without the whitespace around it. Empty: there is no value.
struct JsonSlice {
  std::string_view text;
  JsonKind kind = JsonKind::null;

  bool absent() const {
    return text.empty();
  }
};

/// To read an object, call begin_object(), then next_member() and value() in turn until next_member() returns false,
/// then end(). For an array: begin_array(), next_element() and value(), end(). For any single value: value(), end().
/// After a false, fault() is the error, if there was one.
class JsonScanner {
 public:
  /// `text` outlives the scanner and its slices. Each value() may be nested `depth_max` levels deep.
  JsonScanner(std::string_view text, unsigned depth_max);

  /// Reads the opening brace.
  bool begin_object();
  /// Reads a member's key and colon, or the closing brace (false). `key` keeps its quotes and escapes.
  bool next_member(std::string_view& key);
  /// Reads the opening bracket.
  bool begin_array();
  /// Reads up to the next element, or the closing bracket (false).
  bool next_element();
  /// Reads one value.
  bool value(JsonSlice& slice);
  /// True when only whitespace is left.
  bool end();

  /// The error, as text for people; null: none.
  const char* fault() const {
    return fault_;
  }
  /// The position of the error, in bytes from the start.
  std::size_t fault_at() const {
    return static_cast<std::size_t>(at_ - begin_);
  }
  bool too_deep() const {
    return too_deep_;
  }

 private:
  bool fail(const char* what);
  bool begin(char bracket, const char* expected);
  char peek() const {
    return at_ == end_ ? '\0' : *at_;
  }
  void skip_space();
  bool scalar();
  bool string();
  bool escape();
  bool number();
  bool digits(const char* what);
  bool literal(std::string_view word);
  bool key_and_colon(std::string_view& key);
  bool open(char bracket, bool& empty);
  bool close_or_next(bool& done);
  void go_down(bool object);
  void go_up();
  bool next_of(char closing, const char* expected);

  const char* const begin_;
  const char* at_;
  const char* const end_;
  const unsigned depth_max_;
  unsigned depth_ = 0;
  std::uint64_t objects_ = 0;         ///< a bit for each open level, the innermost lowest: 1 is an object, 0 an array
  std::vector<std::uint64_t> outer_;  ///< the same of the levels further out, 64 each
  bool first_member_ = true;
  bool too_deep_ = false;
  const char* fault_ = nullptr;
};

/// The characters of a string that a JsonScanner has read, as UTF-8. Nothing if an escape is half of a surrogate pair:
/// that is valid JSON, but no text.
std::optional<std::string> json_unescape(std::string_view quoted);

/// The characters between the quotes, without a copy. Nothing if there are escapes.
std::optional<std::string_view> json_plain(std::string_view quoted);

}  // namespace inkmesh
