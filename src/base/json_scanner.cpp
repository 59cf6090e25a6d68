#include "base/json_scanner.h"

#include <endian.h>

#include <charconv>
#include <cstring>

#include "base/utf8.h"

namespace inkmesh {
namespace {

constexpr std::uint64_t repeat(unsigned char byte) {
  return 0x0101010101010101ULL * byte;
}

/// How many of the 8 bytes at `at` come before the first quote, backslash, control character or byte that is not ASCII.
int plain_bytes(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  word = le64toh(word);
  const auto zero_byte = [](std::uint64_t x) { return (x - repeat(1)) & ~x; };
  const std::uint64_t special =
      word | (word - repeat(0x20)) | zero_byte(word ^ repeat('"')) | zero_byte(word ^ repeat('\\'));
  // A borrow can mark a plain byte, but only after a special one.
  const std::uint64_t marks = special & repeat(0x80);
  return marks == 0 ? 8 : __builtin_ctzll(marks) / 8;
}

bool plain_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x20 && byte < 0x80 && c != '"' && c != '\\';
}

const char* end_of_plain_bytes(const char* at, const char* end) {
  for (; end - at >= 8; at += 8) {
    if (const int count = plain_bytes(at); count < 8) return at + count;
  }
  while (at != end && plain_byte(*at))
    ++at;
  return at;
}

bool digit(char c) {
  return c >= '0' && c <= '9';
}

/// The end of an array such as `[12.5,-3]`, which begins at `at`. Most of a pen stroke consists of these. Null for anything else,
/// including whitespace, exponents and errors, which are left to the general code.
const char* end_of_number_array(const char* at, const char* end) {
  const auto skip_digits = [&] {
    const char* const first = at;
    while (at != end && digit(*at))
      ++at;
    return at != first;
  };
  const auto skip = [&](char c) {
    if (at == end || *at != c) return false;
    ++at;
    return true;
  };
  if (!skip('[')) return nullptr;
  do {
    skip('-');
    if (!skip('0') && !skip_digits()) return nullptr;
    if (skip('.') && !skip_digits()) return nullptr;
  } while (skip(','));
  return skip(']') ? at : nullptr;
}

/// The number that four hexadecimal digits stand for. Nothing: there are other characters.
std::optional<unsigned> hex4(const char* at) {
  unsigned value = 0;
  return std::from_chars(at, at + 4, value, 16).ptr == at + 4 ? std::optional(value) : std::nullopt;
}

/// The character that a short escape stands for.
char short_escape(char c) {
  const std::size_t at = std::string_view("bfnrt").find(c);
  return at == std::string_view::npos ? c : "\b\f\n\r\t"[at];
}

JsonKind kind_of(char first) {
  if (first == '"') return JsonKind::string;
  if (first == '{') return JsonKind::object;
  if (first == '[') return JsonKind::array;
  if (first == 't' || first == 'f') return JsonKind::boolean;
  return first == 'n' ? JsonKind::null : JsonKind::number;
}

}  // namespace

JsonScanner::JsonScanner(std::string_view text, unsigned depth_max)
    : begin_(text.data()), at_(text.data()), end_(text.data() + text.size()), depth_max_(depth_max) {}

bool JsonScanner::fail(const char* what) {
  if (fault_ == nullptr) fault_ = what;
  return false;
}

inline void JsonScanner::skip_space() {
  while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t'))
    ++at_;
}

bool JsonScanner::begin_object() {
  return begin('{', "expected an object");
}

bool JsonScanner::begin_array() {
  return begin('[', "expected an array");
}

bool JsonScanner::begin(char bracket, const char* expected) {
  skip_space();
  if (peek() != bracket) return fail(expected);
  ++at_;
  first_member_ = true;
  return true;
}

bool JsonScanner::next_element() {
  return next_of(']', "expected ',' or ']' after an element");
}

/// Reads up to the next member or element, or the closing bracket (false).
bool JsonScanner::next_of(char closing, const char* expected) {
  skip_space();
  if (peek() == closing) {
    ++at_;
    return false;
  }
  if (!first_member_) {
    if (peek() != ',') return fail(expected);
    ++at_;
    skip_space();
  }
  first_member_ = false;
  return true;
}

bool JsonScanner::next_member(std::string_view& key) {
  return next_of('}', "expected ',' or '}' after a member") && key_and_colon(key);
}

bool JsonScanner::end() {
  skip_space();
  return at_ == end_ || fail("expected the end of the text");
}

bool JsonScanner::value(JsonSlice& slice) {
  skip_space();
  const char* const begin = at_;
  slice.kind = kind_of(peek());
  depth_ = 0;
  bool done = false;
  while (!done) {
    const char c = peek();
    if (const char* const after = depth_ < depth_max_ ? end_of_number_array(at_, end_) : nullptr) {
      at_ = after;
    } else if (c == '{' || c == '[') {
      bool empty = false;
      if (!open(c, empty)) return false;
      if (!empty) continue;
    } else if (!scalar()) {
      return false;
    }
    if (!close_or_next(done)) return false;
  }
  slice.text = {begin, static_cast<std::size_t>(at_ - begin)};
  return true;
}

/// Enters an object or array and reads up to its first value; `empty`: it has none.
bool JsonScanner::open(char bracket, bool& empty) {
  if (depth_ == depth_max_) {
    too_deep_ = true;
    return fail("nested too deeply");
  }
  const bool object = bracket == '{';
  go_down(object);
  ++at_;
  skip_space();
  empty = peek() == (object ? '}' : ']');
  std::string_view key;
  return empty || !object || key_and_colon(key);
}

void JsonScanner::go_down(bool object) {
  if (depth_ > 0 && depth_ % 64 == 0) outer_.push_back(objects_);
  objects_ = objects_ << 1U | (object ? 1U : 0U);
  ++depth_;
}

void JsonScanner::go_up() {
  --depth_;
  objects_ >>= 1U;
  if (depth_ > 0 && depth_ % 64 == 0) {
    objects_ = outer_.back();
    outer_.pop_back();
  }
}

/// After a value or an empty object or array: reads the closing brackets that follow, then up to the next value;
/// `done`: the outermost level is closed.
inline bool JsonScanner::close_or_next(bool& done) {
  for (; depth_ > 0; go_up()) {
    const bool object = (objects_ & 1U) != 0;
    skip_space();
    const char c = peek();
    if (c == ',') {
      ++at_;
      skip_space();
      std::string_view key;
      return !object || key_and_colon(key);
    }
    if (c != (object ? '}' : ']')) return fail(object ? "expected ',' or '}'" : "expected ',' or ']'");
    ++at_;
  }
  done = true;
  return true;
}

bool JsonScanner::key_and_colon(std::string_view& key) {
  const char* const begin = at_;
  if (peek() != '"') return fail("expected a key in double quotes");
  if (!string()) return false;
  key = {begin, static_cast<std::size_t>(at_ - begin)};
  skip_space();
  if (peek() != ':') return fail("expected ':' after a key");
  ++at_;
  skip_space();
  return true;
}

bool JsonScanner::scalar() {
  switch (peek()) {
    case '"':
      return string();
    case 't':
      return literal("true");
    case 'f':
      return literal("false");
    case 'n':
      return literal("null");
    default:
      return number();
  }
}

bool JsonScanner::literal(std::string_view word) {
  const std::string_view rest(at_, static_cast<std::size_t>(end_ - at_));
  if (rest.substr(0, word.size()) != word) return fail("expected a value");
  at_ += word.size();
  return true;
}

bool JsonScanner::digits(const char* what) {
  if (!digit(peek())) return fail(what);
  // With `at_` itself, the compiler would store it for each digit.
  const char* at = at_ + 1;
  while (at != end_ && digit(*at))
    ++at;
  at_ = at;
  return true;
}

bool JsonScanner::number() {
  const bool minus = peek() == '-';
  if (minus) ++at_;
  if (peek() == '0') {
    ++at_;
  } else if (!digits(minus ? "expected a digit after '-'" : "expected a value")) {
    return false;
  }
  if (peek() == '.') {
    ++at_;
    if (!digits("expected a digit after '.'")) return false;
  }
  if (peek() == 'e' || peek() == 'E') {
    ++at_;
    if (peek() == '+' || peek() == '-') ++at_;
    if (!digits("expected a digit in the exponent")) return false;
  }
  return true;
}

bool JsonScanner::string() {
  ++at_;
  for (;;) {
    at_ = end_of_plain_bytes(at_, end_);
    if (at_ == end_) return fail("a string without its closing quote");
    if (*at_ == '"') {
      ++at_;
      return true;
    }
    if (*at_ == '\\') {
      if (!escape()) return false;
    } else if (static_cast<unsigned char>(*at_) < 0x20) {
      return fail("a control character in a string");
    } else {
      const std::size_t length = utf8_multibyte(at_, end_);
      if (length == 0) return fail("a string that is not UTF-8");
      at_ += length;
    }
  }
}

bool JsonScanner::escape() {
  ++at_;
  const char c = peek();
  if (c == 'u') {
    if (end_ - at_ < 5 || !hex4(at_ + 1)) return fail("expected four hexadecimal digits");
    at_ += 5;
    return true;
  }
  if (c == '\0' || std::strchr("\"\\/bfnrt", c) == nullptr) return fail("an unknown escape in a string");
  ++at_;
  return true;
}

std::optional<std::string_view> json_plain(std::string_view quoted) {
  const std::string_view inside = quoted.substr(1, quoted.size() - 2);
  if (inside.find('\\') != std::string_view::npos) return std::nullopt;
  return inside;
}

std::optional<std::string> json_unescape(std::string_view quoted) {
  const std::string_view inside = quoted.substr(1, quoted.size() - 2);
  std::string out;
  out.reserve(inside.size());
  for (std::size_t i = 0; i < inside.size(); ++i) {
    if (inside[i] != '\\') {
      out.push_back(inside[i]);
      continue;
    }
    ++i;
    if (inside[i] != 'u') {
      out.push_back(short_escape(inside[i]));
      continue;
    }
    unsigned code = *hex4(inside.data() + i + 1);
    i += 4;
    const bool high = code >= 0xD800 && code < 0xDC00;
    const bool low = code >= 0xDC00 && code < 0xE000;
    if (low || (high && inside.substr(i + 1, 2) != "\\u")) return std::nullopt;
    if (high) {
      const unsigned second = *hex4(inside.data() + i + 3);
      if (second < 0xDC00 || second >= 0xE000) return std::nullopt;
      code = 0x10000 + ((code - 0xD800) << 10U) + (second - 0xDC00);
      i += 6;
    }
    append_utf8(out, code);
  }
  return out;
}

}  // namespace inkmesh
