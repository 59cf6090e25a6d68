#include "server/http.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <stdexcept>
#include <utility>

#include "base/clock.h"
#include "base/ip_network.h"
#include "base/json_writer.h"
#include "base/query.h"
#include "base/text.h"
#include "config/config_values.h"
#include "server/http_semantics.h"
#include "server/http_syntax.h"
#include "server/limits.h"
#include "wire/client_codec.h"

namespace inkmesh::server {
namespace {

bool is_base64(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '+' || c == '/';
}

bool is_mapped(const IpAddress& address) {
  static const IpNetwork all_of_ipv4 = *parse_network("0.0.0.0/0");
  return all_of_ipv4.contains(address);
}

std::optional<IpAddress> parse_bare(std::string_view text) {
  const auto network = text.find('/') == std::string_view::npos ? parse_network(text) : std::nullopt;
  return network ? std::optional(network->first) : std::nullopt;
}

/// `:80`, or nothing.
bool is_port(std::string_view text) {
  if (text.empty()) return true;
  if (text.front() != ':' || text.size() == 1) return false;
  std::uint16_t port = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data() + 1, end, port);
  return error == std::errc{} && stop == end;
}

/// True if a page at `origin` comes from `place`: a URL, or a host with or without its port.
bool comes_from(const config::UrlParts& origin, std::string_view place) {
  const char* const scheme = place.find("://") != std::string_view::npos ? "" : origin.tls ? "https://" : "http://";
  const std::optional<config::UrlParts> url = config::split_url(scheme + std::string(place));
  return url && url->tls == origin.tls && url->address.host == origin.address.host &&
         url->address.port == origin.address.port;
}

/// Development servers often print their address as 0.0.0.0, which leads to this machine too.
bool is_local_page(std::string_view origin) {
  const std::optional<config::UrlParts> page = config::split_url(origin);
  if (!page) return false;
  const std::optional<IpAddress> address = parse_bare(page->address.host);
  return address ? is_loopback_ip(*address) || config::is_wildcard(page->address) : is_localhost(page->address.host);
}

/// A page asks for itself as one file when its others could not be loaded: `/?board=plan&whole=1`.
bool wants_whole(std::string_view target) {
  return parameter_of(target, "whole") == "1";
}

/// Where the host begins in `http://host/path`; 0: the target is no whole address.
std::size_t host_at(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (equal_in_any_case(target.substr(0, scheme.size()), scheme)) return scheme.size();
  }
  return 0;
}

}  // namespace

// ---- requests -------------------------------------------------------------------------------------------------------

std::string_view origin_form(std::string_view target) {
  const std::size_t host = host_at(target);
  if (host == 0) return target;
  const std::size_t path = target.find_first_of("/?", host);
  return path == std::string_view::npos || target[path] == '?' ? "/" : target.substr(path);
}

std::string_view host_of(std::string_view target, std::string_view host) {
  const std::size_t at = host_at(target);
  return at == 0 ? host : target.substr(at, target.find_first_of("/?", at) - at);
}

std::string_view path_of(std::string_view target) {
  target = origin_form(target);
  return target.substr(0, target.find('?'));
}

std::string parameter_of(std::string_view target, std::string_view name) {
  target = target.substr(0, target.find('#'));
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return {};
  for (std::string_view query = target.substr(mark + 1); !query.empty();) {
    const QueryParameter parameter = take_parameter(query);
    std::string decoded;
    append_percent_decoded(decoded, parameter.name);
    if (decoded == name) return parameter.value.value_or(std::string());
  }
  return {};
}

bool valid_websocket_key(std::string_view key) {
  return key.size() == 24 && key.substr(22) == "==" && std::all_of(key.begin(), key.begin() + 22, is_base64);
}

std::string error_json(int status, std::string_view message, std::string_view problem) {
  constexpr std::array<std::pair<int, const char*>, 12> codes = {{
      {401, "unauthorized"},
      {403, "forbidden"},
      {404, "not_found"},
      {405, "bad_method"},
      {410, "deleted"},
      {411, "length_required"},
      {412, "precondition_failed"},
      {413, "too_large"},
      {426, "upgrade_required"},
      {429, "rate_limited"},
      {431, "too_large"},
      {501, "bad_method"},
  }};
  const auto* found = std::find_if(codes.begin(), codes.end(), [&](const auto& code) { return code.first == status; });
  const char* code = found != codes.end() ? found->second : status >= 500 ? "unavailable" : "bad_message";
  JsonWriter json;
  json.begin_object().member("type", "error").member("code", code).member("message", message);
  if (!problem.empty()) json.member("problem", problem);
  return json.end_object().take();
}

HttpResponse http_error(int status, std::string_view message) {
  HttpResponse response;
  response.status = status;
  response.body = error_json(status, message);
  if (status == 503) response.headers.emplace_back("Retry-After", "1");
  if (status == 415) response.headers.emplace_back("Accept-Encoding", "identity");
  if (status == 401) response.headers.emplace_back("WWW-Authenticate", "Bearer");
  return response;
}

HttpResponse http_error(ErrorCode code, std::string message) {
  HttpResponse response;
  response.status = wire::http_status_of(code);
  response.body = wire::encode(SendError{0, std::nullopt, code, std::move(message)});
  return response;
}

HttpResponse wrong_method(std::string_view allowed) {
  HttpResponse response = http_error(405, "this address accepts only " + std::string(allowed));
  response.headers.emplace_back("Allow", allowed);
  return response;
}

HttpResponse redirect_to(std::string_view target) {
  HttpResponse response;
  response.status = 302;
  response.headers = {{"Location", std::string(target)}};
  return response;
}

HttpResponse upgrade_required() {
  HttpResponse response = http_error(426, "this address accepts only WebSocket connections");
  response.headers.emplace_back("Upgrade", "websocket");
  response.headers.emplace_back("Sec-WebSocket-Version", "13");
  return response;
}

/// 401 asks for a token. With one, another answer would be the same.
HttpResponse HttpRequest::denied(std::string_view what, std::string_view on) const {
  const bool token_may_help = access.token == nullptr && !access.is_unknown_page;
  return http_refusal(token_may_help ? 401 : 403, denial_problem(access), denial(access, what, on));
}

HttpResponse HttpRequest::malformed(const char* fault) {
  return http_error(400, fault);
}

std::string http_date(std::int64_t seconds) {
  constexpr std::array<const char*, 7> days = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array<const char*, 12> months = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                  "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::time_t time = seconds;
  tm parts{};
  gmtime_r(&time, &parts);
  std::array<char, 64> text;
  std::snprintf(text.data(), text.size(), "%s, %02d %s %04d %02d:%02d:%02d GMT",
                days[static_cast<std::size_t>(parts.tm_wday)], parts.tm_mday,
                months[static_cast<std::size_t>(parts.tm_mon)], parts.tm_year + 1900, parts.tm_hour, parts.tm_min,
                parts.tm_sec);
  return text.data();
}

std::string head_of(const HttpResponse& response, bool keep, BodyEnd end) {
  std::string head = "HTTP/1.1 " + std::to_string(response.status) + ' ' + reason_of(response.status) + "\r\n";
  const auto add = [&head](std::string_view name, std::string_view value) {
    head.append(name).append(": ").append(value).append("\r\n");
  };
  add("Date", http_date(wall_s()));
  add("Server", "inkmesh");
  // Headers about the connection alone are named by it (RFC 9110, section 7.6.1).
  if (response.status == 426) {
    add("Connection", keep ? "upgrade" : "close, upgrade");
  } else if (keep) {
    // The client stops in time, so that no request crosses the end of the connection.
    add("Connection", "keep-alive");
    add("Keep-Alive", "timeout=" + std::to_string(kHttpIdleMs / 1000));
  } else {
    add("Connection", "close");
  }
  if (response.body_bytes() != 0) add("Content-Type", response.content_type);
  if (end == BodyEnd::last_chunk) add("Transfer-Encoding", "chunked");
  if (end == BodyEnd::length && response.status != 204 && response.status != 304)
    add("Content-Length", std::to_string(response.body_bytes()));
  for (const auto& [name, value] : response.headers)
    add(name, value);
  return head + cache_header_lines(response) + "\r\n";
}

const HttpResponse* find_page(std::string_view target, std::string_view accept_encoding, const HttpFiles& files) {
  if (!files) return nullptr;
  const std::string path(path_of(target));
  const bool gzip = accepts_gzip(accept_encoding);
  const HttpResponse* const whole = wants_whole(target) ? files(path + "?whole=1", gzip) : nullptr;
  return whole != nullptr ? whole : files(path, gzip);
}

const char* reason_of(int status) {
  constexpr std::array<std::pair<int, const char*>, 33> reasons = {{
      {200, "OK"},
      {201, "Created"},
      {202, "Accepted"},
      {204, "No Content"},
      {206, "Partial Content"},
      {301, "Moved Permanently"},
      {302, "Found"},
      {303, "See Other"},
      {304, "Not Modified"},
      {307, "Temporary Redirect"},
      {308, "Permanent Redirect"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {408, "Request Timeout"},
      {409, "Conflict"},
      {410, "Gone"},
      {411, "Length Required"},
      {412, "Precondition Failed"},
      {413, "Content Too Large"},
      {415, "Unsupported Media Type"},
      {422, "Unprocessable Content"},
      {426, "Upgrade Required"},
      {429, "Too Many Requests"},
      {431, "Request Header Fields Too Large"},
      {500, "Internal Server Error"},
      {501, "Not Implemented"},
      {503, "Service Unavailable"},
      {504, "Gateway Timeout"},
      {505, "HTTP Version Not Supported"},
      {507, "Insufficient Storage"},
  }};
  const auto* found = std::find_if(reasons.begin(), reasons.end(), [&](const auto& r) { return r.first == status; });
  return found != reasons.end() ? found->second : "Unknown";
}

bool Pages::allow(std::string_view origin, std::string_view host, std::string_view forwarded_host) const {
  if (origin.empty()) return true;
  if (origins_.empty()) {
    const bool is_file = origin == "null" || origin == "file://";
    return callers_ == Callers::any || (is_file && callers_ == Callers::local_and_files) || is_local_page(origin);
  }
  return std::find(origins_.begin(), origins_.end(), origin) != origins_.end() || is_own(origin, host, forwarded_host);
}

bool Pages::may_send_credentials(std::string_view origin) const {
  return origin != "null" && std::find(origins_.begin(), origins_.end(), origin) != origins_.end();
}

bool Pages::is_own(std::string_view origin, std::string_view host, std::string_view forwarded_host) const {
  const std::optional<config::UrlParts> page = config::split_url(origin);
  if (!page) return false;
  const auto is_there = [&page](std::string_view place) { return comes_from(*page, place); };
  const auto forwarded = list_elements(forwarded_host);
  return is_there(host) || std::any_of(forwarded.begin(), forwarded.end(), is_there) ||
         std::any_of(own_addresses_.begin(), own_addresses_.end(), is_there);
}

std::optional<std::string> bearer_token(const std::string& authorization) {
  constexpr std::string_view scheme = "bearer ";
  if (!equal_in_any_case(std::string_view(authorization).substr(0, scheme.size()), scheme)) return std::nullopt;
  return std::string(trim(std::string_view(authorization).substr(scheme.size())));
}

// ---- client addresses -----------------------------------------------------------------------------------------------

std::optional<IpAddress> parse_ip(std::string_view text) {
  if (const auto bare = parse_bare(text)) return bare;
  if (!text.empty() && text.front() == '[') {
    const auto close = text.find(']');
    if (close == std::string_view::npos || !is_port(text.substr(close + 1))) return std::nullopt;
    return parse_bare(text.substr(1, close - 1));
  }
  const auto colon = text.find(':');
  if (colon == std::string_view::npos || !is_port(text.substr(colon))) return std::nullopt;
  return parse_bare(text.substr(0, colon));
}

bool is_loopback_ip(const IpAddress& address) {
  static const std::array networks = {*parse_network("127.0.0.0/8"), *parse_network("::1")};
  return networks[0].contains(address) || networks[1].contains(address);
}

bool is_localhost(std::string_view name) {
  return equal_in_any_case(name.substr(name.rfind('.') + 1), "localhost");
}

TrustedProxies::TrustedProxies(const std::vector<std::string>& places) {
  for (const std::string& text : places) {
    const auto refuse = [&text](const std::string& why) {
      return std::runtime_error("trusted proxy \"" + text + "\": " + why);
    };
    const auto network = parse_network(text);
    if (!network) throw refuse("expected an IP address, or a network such as 172.16.0.0/12");
    const std::string address = text.substr(0, text.find('/'));
    if (parse_network(address)->first != network->first) {
      throw refuse("this is an address inside a network. Write " + format_network(*network) + " for the network, or " +
                   address + " for the address alone");
    }
    networks_.push_back(*network);
  }
}

bool TrustedProxies::contains(const IpAddress& address) const {
  return std::any_of(networks_.begin(), networks_.end(),
                     [&address](const IpNetwork& network) { return network.contains(address); });
}

IpAddress TrustedProxies::client_of(const IpAddress& peer, std::string_view forwarded_for) const {
  IpAddress client = peer;
  while (contains(client) && !forwarded_for.empty()) {
    const auto comma = forwarded_for.rfind(',');
    const auto hop = parse_ip(trim(comma == std::string_view::npos ? forwarded_for : forwarded_for.substr(comma + 1)));
    if (!hop) break;
    client = *hop;
    forwarded_for = comma == std::string_view::npos ? std::string_view{} : forwarded_for.substr(0, comma);
  }
  return client;
}

std::uint64_t share_of(const IpAddress& address) {
  std::uint64_t share = 0;
  std::memcpy(&share, address.data() + (is_mapped(address) ? sizeof share : 0), sizeof share);
  return share;
}

std::uint64_t network_of(std::uint64_t share) {
  std::array<unsigned char, sizeof share> bytes;
  std::memcpy(bytes.data(), &share, sizeof share);
  const bool is_ipv4 = bytes[0] == 0 && bytes[1] == 0 && bytes[2] == 0xFF && bytes[3] == 0xFF;
  bytes[7] = 0;
  if (!is_ipv4) bytes[6] = 0;
  std::memcpy(&share, bytes.data(), sizeof share);
  return share;
}

bool AddressCounts::enter(const IpAddress& address, std::uint32_t limit) {
  const MutexLock lock(mutex_);
  std::uint32_t& count = counts_[share_of(address)];
  if (count >= limit) return false;
  ++count;
  return true;
}

std::uint32_t AddressCounts::count(const IpAddress& address) {
  const MutexLock lock(mutex_);
  const auto found = counts_.find(share_of(address));
  return found == counts_.end() ? 0 : found->second;
}

void AddressCounts::leave(const IpAddress& address) {
  const MutexLock lock(mutex_);
  const auto found = counts_.find(share_of(address));
  if (found != counts_.end() && --found->second == 0) counts_.erase(found);
}

}  // namespace inkmesh::server
