// Writes JSON text. Every string is escaped, so the result is valid JSON whatever bytes it is made of.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "base/utf8.h"

namespace inkmesh {

/// Appends `text` as a JSON string, with its quotes. A byte that is not UTF-8 becomes '?'.
inline void append_json_string(std::string& out, std::string_view text) {
  const char* const end = text.data() + text.size();
  out += '"';
  for (const char* at = text.data(); at != end; ++at) {
    const auto byte = static_cast<unsigned char>(*at);
    if (byte == '"' || byte == '\\') {
      out += '\\';
      out += *at;
    } else if (byte < 0x20 || byte == 0x7f) {
      out += "\\u" + hex_of(byte, 4);
    } else if (byte < 0x80) {
      out += *at;
    } else if (const std::size_t length = utf8_multibyte(at, end); length > 0) {
      out.append(at, length);
      at += length - 1;
    } else {
      out += '?';
    }
  }
  out += '"';
}

inline std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

/// Builds one JSON value from its beginning to its end; the commas come by themselves:
///
///     JsonWriter json;
///     json.begin_object();
///     json.member("node", "ws1");
///     json.key("peers").begin_array();
///     json.value("ws2");
///     json.end_array();
///     json.end_object();                 // json.take() == {"node":"ws1","peers":["ws2"]}
class JsonWriter {
 public:
  JsonWriter& begin_object() {
    return open('{');
  }
  JsonWriter& end_object() {
    return close('}');
  }
  JsonWriter& begin_array() {
    return open('[');
  }
  JsonWriter& end_array() {
    return close(']');
  }
  JsonWriter& key(std::string_view name) {
    separate();
    append_json_string(text_, name);
    text_ += ':';
    return *this;
  }

  JsonWriter& value(std::string_view text) {
    separate();
    append_json_string(text_, text);
    return *this;
  }
  JsonWriter& value(const std::string& text) {
    return value(std::string_view(text));
  }
  JsonWriter& value(const char* text) {
    return value(std::string_view(text));
  }
  JsonWriter& value(bool truth) {
    return raw(truth ? "true" : "false");
  }
  template <typename Integer, typename = std::enable_if_t<std::is_integral_v<Integer>>>
  JsonWriter& value(Integer number) {
    return raw(std::to_string(number));
  }
  JsonWriter& value(const std::vector<std::string>& texts) {
    begin_array();
    for (const std::string& text : texts)
      value(text);
    return end_array();
  }
  /// Text that is JSON already.
  JsonWriter& raw(std::string_view json) {
    separate();
    text_ += json;
    return *this;
  }

  template <typename Value>
  JsonWriter& member(std::string_view name, const Value& of) {
    return key(name).value(of);
  }

  std::string take() {
    return std::exchange(text_, {});
  }

 private:
  /// No value ends in one of these characters, so the last one tells whether a comma is due.
  void separate() {
    if (!text_.empty() && std::string_view("{[:").find(text_.back()) == std::string_view::npos) text_ += ',';
  }
  JsonWriter& open(char bracket) {
    separate();
    text_ += bracket;
    return *this;
  }
  JsonWriter& close(char bracket) {
    text_ += bracket;
    return *this;
  }

  std::string text_;
};

}  // namespace inkmesh
