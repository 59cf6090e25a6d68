// Text as editors and shells save it: UTF-8 or UTF-16 of either byte order, with or without a byte order mark.
#pragma once

#include <unistr.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/utf8.h"

namespace inkmesh {

/// Turns bytes into UTF-8 as they arrive. UTF-16 without a byte order mark must begin with an ASCII character, and its invalid parts
/// become U+FFFD. All other bytes pass unchanged, so the parser of the text must check them.
class TextDecoder {
 public:
  /// An incomplete character is returned by the next call. `is_last`: there is no next call.
  std::string take(std::string_view bytes, bool is_last) {
    pending_ += bytes;
    if (encoding_ == Encoding::unknown) {
      if (!is_last && pending_.size() < (pending_[0] == '\xEF' ? 3U : 2U)) return {};
      take_start();
    }
    return encoding_ == Encoding::utf8 ? std::exchange(pending_, {}) : take_utf16(is_last);
  }

 private:
  enum class Encoding { unknown, utf8, utf16_little, utf16_big };

  void take_start() {
    const auto take_mark = [this](std::string_view mark) {
      const bool has_mark = pending_.compare(0, mark.size(), mark) == 0;
      if (has_mark) pending_.erase(0, mark.size());
      return has_mark;
    };
    if (take_mark("\xEF\xBB\xBF")) {
      encoding_ = Encoding::utf8;
    } else if (take_mark("\xFE\xFF") || pending_.find('\0') == 0) {
      encoding_ = Encoding::utf16_big;
    } else {
      encoding_ = take_mark("\xFF\xFE") || pending_.find('\0') == 1 ? Encoding::utf16_little : Encoding::utf8;
    }
  }

  std::string take_utf16(bool is_last) {
    const std::size_t high = encoding_ == Encoding::utf16_little ? 1 : 0;
    const auto byte = [this](std::size_t at) { return static_cast<unsigned char>(pending_[at]); };
    std::vector<std::uint16_t> units;
    for (std::size_t at = 0; at + 1 < pending_.size(); at += 2)
      units.push_back(static_cast<std::uint16_t>(byte(at + high) << 8U | byte(at + 1 - high)));
    if (!is_last && !units.empty() && (units.back() & 0xFC00U) == 0xD800U) units.pop_back();  // half of a pair
    pending_.erase(0, 2 * units.size());
    std::string text;
    for (std::size_t at = 0; at < units.size();) {
      ucs4_t character = 0;
      at += static_cast<std::size_t>(u16_mbtouc(&character, &units[at], units.size() - at));
      append_utf8(text, character);
    }
    if (is_last && !pending_.empty()) text += "\uFFFD";
    return text;
  }

  Encoding encoding_ = Encoding::unknown;
  std::string pending_;
};

inline std::string as_utf8(std::string_view bytes) {
  return TextDecoder().take(bytes, true);
}

}  // namespace inkmesh
