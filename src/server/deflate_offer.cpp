// The handshake of permessage-deflate (RFC 7692, section 7.1).
#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/deflate.h"

namespace inkmesh::server {
namespace {

/// Takes the text before the next separator off. Separators in quotes do not count.
std::string_view take_part(std::string_view& rest, char separator) {
  bool quoted = false;
  std::size_t end = 0;
  for (; end < rest.size() && (quoted || rest[end] != separator); ++end) {
    if (rest[end] == '"') quoted = !quoted;
  }
  const std::string_view part = rest.substr(0, end);
  rest.remove_prefix(std::min(rest.size(), end + 1));
  return trim(part);
}

/// A window of 2^8 to 2^15 bytes: `12` or `"12"`.
bool is_window(std::string_view value) {
  if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
  constexpr std::array<std::string_view, 8> windows = {"8", "9", "10", "11", "12", "13", "14", "15"};
  return std::find(windows.begin(), windows.end(), value) != windows.end();
}

/// Browsers of Apple with the version 15.0 to 15.3 compress their second message wrongly if nothing is kept of the first.
/// (On iOS, all browsers are of this kind.)
bool compresses_wrongly(std::string_view user_agent) {
  constexpr std::array<std::string_view, 2> names = {" Version/15.", " OS 15_"};
  return std::any_of(names.begin(), names.end(), [user_agent](std::string_view name) {
    const std::size_t at = user_agent.find(name);
    if (at == std::string_view::npos) return false;
    const std::string_view minor = user_agent.substr(at + name.size());
    return !minor.empty() && minor[0] >= '0' && minor[0] <= '3' &&
           (minor.size() == 1 || minor[1] < '0' || minor[1] > '9');
  });
}

/// An offer without its name: `server_no_context_takeover; client_max_window_bits=12`.
class Parameters {
 public:
  /// False: it is not valid, or it wants a shorter window than the one that all connections share.
  bool suit(std::string_view text) {
    while (!text.empty()) {
      std::string_view value = take_part(text, ';');
      const std::string_view name = take_part(value, '=');
      if (!take(name, value)) return false;
    }
    return true;
  }
  bool names_window() const {
    return seen_[2];
  }

 private:
  bool take(std::string_view name, std::string_view value) {
    constexpr std::array<std::string_view, 4> names = {"server_no_context_takeover", "client_no_context_takeover",
                                                       "server_max_window_bits", "client_max_window_bits"};
    const auto found = static_cast<std::size_t>(std::find(names.begin(), names.end(), name) - names.begin());
    if (found == names.size() || std::exchange(seen_[found], true)) return false;
    if (found < 2) return value.empty();
    if (found == 2) return is_window(value) && value.find("15") != std::string_view::npos;
    return value.empty() || is_window(value);
  }

  std::array<bool, 4> seen_{};
};

}  // namespace

std::string accept_deflate(std::string_view offers, std::string_view user_agent) {
  if (offers.empty() || compresses_wrongly(user_agent)) return {};
  while (!offers.empty()) {
    std::string_view offer = take_part(offers, ',');
    if (take_part(offer, ';') != "permessage-deflate") continue;
    Parameters parameters;
    if (!parameters.suit(offer)) continue;
    // Without a context no connection needs memory for one, and all can share a compressed message.
    std::string answer = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
    if (parameters.names_window()) answer += "; server_max_window_bits=15";
    return answer;
  }
  return {};
}

}  // namespace inkmesh::server
