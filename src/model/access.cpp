#include "inkmesh/access.h"

#include <algorithm>
#include <array>

#include "base/utf8.h"
#include "inkmesh/types.h"

namespace inkmesh {
namespace {

constexpr std::array<std::string_view, 4> kRightNames = {"none", "read", "write", "admin"};

}  // namespace

bool matches(std::string_view pattern, std::string_view channel) {
  if (pattern.empty() || pattern.back() != '*') return pattern == channel;
  pattern.remove_suffix(1);
  return channel.substr(0, pattern.size()) == pattern;
}

Right Rights::on(std::string_view channel) const {
  Right highest = Right::none;
  for (const auto& [pattern, right] : patterns_) {
    if (right > highest && matches(pattern, channel)) highest = right;
  }
  return highest;
}

bool Rights::none() const {
  return std::all_of(patterns_.begin(), patterns_.end(), [](const auto& entry) { return entry.second == Right::none; });
}

std::string_view name_of(Right right) {
  return kRightNames[static_cast<std::size_t>(right)];
}

std::optional<Right> right_of(std::string_view name) {
  const auto found = std::find(kRightNames.begin(), kRightNames.end(), name);
  if (found == kRightNames.end()) return std::nullopt;
  return static_cast<Right>(found - kRightNames.begin());
}

bool valid_pattern(std::string_view pattern) {
  if (pattern == "*") return true;
  if (!pattern.empty() && pattern.back() == '*') pattern.remove_suffix(1);
  return valid_client_channel(pattern);
}

bool valid_text(std::string_view text, std::size_t bytes_max) {
  if (text.size() > bytes_max) return false;
  const char* at = text.data();
  const char* const end = at + text.size();
  while (at < end) {
    const auto byte = static_cast<unsigned char>(*at);
    if (byte < 0x20 || byte == 0x7F) return false;
    const std::size_t size = byte < 0x80 ? 1 : utf8_multibyte(at, end);
    if (size == 0) return false;
    at += size;
  }
  return true;
}

}  // namespace inkmesh
