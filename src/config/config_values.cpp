#include "config/config_values.h"

#include <regex.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <limits>
#include <stdexcept>
#include <utility>
#include <vector>

#include "access/board_name.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "inkmesh/access.h"

namespace inkmesh::config {
namespace {

constexpr std::size_t kHostBytesMax = 253;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

/// The groups of a POSIX extended expression that matches all of `text`, after the whole text. Empty if it does not match.
/// std::regex would take longer to compile than the rest of this file.
std::vector<std::string> groups_of(const char* expression, std::string_view text) {
  regex_t form;
  if (regcomp(&form, expression, REG_EXTENDED) != 0)
    throw std::logic_error(std::string("cannot compile ") + expression);
  std::vector<regmatch_t> spans(form.re_nsub + 1);
  const bool is_found = regexec(&form, std::string(text).c_str(), spans.size(), spans.data(), 0) == 0;
  regfree(&form);
  std::vector<std::string> groups;
  if (!is_found || static_cast<std::size_t>(spans[0].rm_eo - spans[0].rm_so) != text.size()) return groups;
  for (const regmatch_t& span : spans)
    groups.push_back(span.rm_so < 0 ? std::string()
                                    : std::string(text.begin() + span.rm_so, text.begin() + span.rm_eo));
  return groups;
}

/// True for labels of letters, digits, hyphens and underscores (which container networks use), joined by dots.
bool is_host_name(std::string_view text) {
  // "300.1.1.1" and "8081" are wrong addresses, not names.
  if (text.size() > kHostBytesMax || text.find_first_not_of("0123456789.") == std::string_view::npos) return false;
  constexpr std::size_t label_bytes_max = 63;
  std::size_t label_bytes = 0;
  for (const char c : text) {
    const bool is_word = is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    if (!is_word && (label_bytes == 0 || (c != '-' && c != '.'))) return false;
    label_bytes = c == '.' ? 0 : label_bytes + 1;
    if (label_bytes > label_bytes_max) return false;
  }
  return label_bytes != 0;
}

constexpr std::int64_t kDayS = 86'400;

}  // namespace

std::optional<Address> parse_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto port = parse_whole(text.substr(colon + 1));
  if (!port || *port < 1 || *port > std::numeric_limits<std::uint16_t>::max()) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const bool has_brackets = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (has_brackets) host = host.substr(1, host.size() - 2);
  const bool is_ipv6 = host.find(':') != std::string_view::npos;
  const auto ip = host.find('/') == std::string_view::npos ? parse_network(host) : std::nullopt;
  Address address{std::string(host), static_cast<std::uint16_t>(*port)};
  if (ip && is_ipv6 == has_brackets) {
    address.host = format_network(*ip);
    return address;
  }
  if (has_brackets || !is_host_name(host)) return std::nullopt;
  for (char& c : address.host) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return address;
}

std::vector<std::string> hosts_meant(const std::string& host) {
  if (host == "localhost") return {"127.0.0.1", "::1"};
  return {host};
}

Address direct_client_address(const NodeSettings& node) {
  const Address& address = node.client.advertise;
  return is_wildcard(address) ? Address{node.mesh.advertise.host, address.port} : address;
}

std::optional<Address> direct_admin_address(const NodeSettings& node) {
  if (!node.admin || !is_wildcard(*node.admin)) return node.admin;
  return Address{node.mesh.advertise.host, node.admin->port};
}

std::optional<UrlParts> split_url(std::string_view url) {
  const bool tls = starts_with(url, "https://");
  if (!tls && !starts_with(url, "http://")) return std::nullopt;
  url.remove_prefix(url.find("//") + 2);
  const std::string place(url.substr(0, url.find_first_of("/?#")));
  std::optional<Address> address = parse_address(place);
  if (!address) address = parse_address(place + (tls ? ":443" : ":80"));
  if (!address) return std::nullopt;
  return UrlParts{tls, *address, std::string(url.substr(place.size()))};
}

bool is_wildcard(const Address& address) {
  return address.host == "0.0.0.0" || address.host == "::";
}

std::optional<std::int64_t> parse_time(std::string_view text) {
  constexpr std::size_t bytes_max = 100;
  if (text.size() > bytes_max) return {};
  const std::vector<std::string> part = groups_of(
      "([0-9]{4})-([0-9]{2})-([0-9]{2})"
      R"(([Tt ]([0-9]{2}):([0-9]{2}):([0-9]{2})(\.[0-9]+)?([Zz]|([+-])([0-9]{2}):([0-9]{2})))?)",
      text);
  if (part.empty()) return {};
  const auto number = [&part](std::size_t at) { return part[at].empty() ? 0 : std::stoi(part[at]); };
  tm date{};
  date.tm_year = number(1) - 1900;
  date.tm_mon = number(2) - 1;
  date.tm_mday = number(3);
  const tm given = date;
  const std::int64_t midnight = timegm(&date);
  // timegm() turns February 30 into March 2.
  const bool is_date = date.tm_mon == given.tm_mon && date.tm_mday == given.tm_mday;
  const int second = number(7);
  if (!is_date || number(5) > 23 || number(6) > 59 || second > 60 || number(11) > 23 || number(12) > 59) return {};
  const int offset_minutes = (number(11) * 60 + number(12)) * (part[10] == "-" ? -1 : 1);
  const bool has_fraction = part[8].find_first_not_of(".0") != std::string::npos;
  const std::int64_t seconds =
      midnight + 60 * (number(5) * 60 + number(6) - offset_minutes) + second + (has_fraction ? 1 : 0);
  // A leap second ends a day in UTC. It has the number of the second after it.
  const bool ends_day = seconds % kDayS == 0 || (seconds - 1) % kDayS == 0;
  return second < 60 || ends_day ? std::optional(seconds) : std::nullopt;
}

std::string format_time(std::int64_t seconds) {
  std::array<char, 40> text{};
  tm parts{};
  const time_t time = seconds;
  std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&time, &parts));
  return text.data();
}

std::optional<std::string> parse_origin(std::string_view text) {
  if (text == "null" || text == "file://") return std::string(text);
  const std::size_t scheme = text.find("://");
  if (scheme == std::string_view::npos || scheme == 0 || text[0] < 'a' || text[0] > 'z') return std::nullopt;
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789.-";
  const std::string_view name = text.substr(0, scheme);
  const std::string_view host = text.substr(scheme + 3);
  if (name.find_first_not_of(std::string(letters) + "+") != std::string_view::npos || host.empty() ||
      host.find_first_not_of(std::string(letters) + "_:[]") != std::string_view::npos) {
    return std::nullopt;
  }
  for (const auto& [own_scheme, port] :
       {std::pair<std::string_view, std::string_view>("https", ":443"), {"http", ":80"}}) {
    if (name == own_scheme && host.size() > port.size() && host.substr(host.size() - port.size()) == port) {
      text.remove_suffix(port.size());
    }
  }
  return std::string(text);
}

std::optional<std::string> parse_pattern(std::string_view text) {
  if (valid_pattern(text)) return std::string(text);
  // The beginning of a board's name is not the beginning of its channel.
  if (text.empty() || text.find('*') != std::string_view::npos) return std::nullopt;
  // Commands call a document so. It is no board.
  if (text.substr(0, 4) == "yjs/") return std::nullopt;
  // People who know the channels of boards write the prefix before any name: "drawing_class 7b".
  const bool has_prefix = text.substr(0, board::kPrefix.size()) == board::kPrefix;
  return channel_of_board(has_prefix ? text.substr(board::kPrefix.size()) : text);
}

std::optional<std::uint64_t> parse_whole(std::string_view text) {
  if (text.empty() || !is_digit(text.front()) || (text.front() == '0' && text.size() > 1)) return std::nullopt;
  std::uint64_t number = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc{} || stop != end) return std::nullopt;
  return number;
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const auto* unit_begin = std::find_if_not(text.begin(), text.end(), is_digit);
  const auto digits = static_cast<std::size_t>(unit_begin - text.begin());
  const auto number = parse_whole(text.substr(0, digits));
  if (!number) return std::nullopt;
  for (const SizeUnit& unit : kSizeUnits) {
    if (text.substr(digits) != unit.name) continue;
    if (*number > (std::numeric_limits<std::uint64_t>::max() >> unit.shift)) return std::nullopt;
    return *number << unit.shift;
  }
  return std::nullopt;
}

}  // namespace inkmesh::config
