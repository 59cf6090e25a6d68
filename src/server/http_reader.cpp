#include "server/http_reader.h"

#include <strings.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>
#include <utility>

#include <websocketpp/http/constants.hpp>
#include <websocketpp/utilities.hpp>

#include "base/text.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::server {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kBlankLine = "\r\n\r\n";
/// websocketpp refuses requests without a Host, which HTTP/1.0 does not require.
constexpr std::string_view kHost = "Host: localhost\r\n";

/// Some servers end a line at a lone CR or LF, or a value at a zero byte (RFC 9110, section 5.5).
bool has_stray_ends(std::string_view head) {
  constexpr std::string_view ends("\r\n\0", 3);
  for (std::size_t at = 0; (at = head.find_first_of(ends, at)) != std::string_view::npos; at += kLineEnd.size())
    if (head.substr(at, kLineEnd.size()) != kLineEnd) return true;
  return false;
}

/// What websocketpp does not tell about headers: it drops spaces around their names, and joins those with one name.
struct HeaderNames {
  explicit HeaderNames(std::string_view headers) {
    for (std::size_t end = 0; (end = headers.find(kLineEnd)) != std::string_view::npos;) {
      const std::string_view name = headers.substr(0, headers.find_first_of(":\r"));
      if (name.find_first_of(" \t") != std::string_view::npos) have_spaces = true;
      if (is(name, "Host")) ++hosts;
      if (is(name, "Content-Length")) ++lengths;
      if (is(name, "Transfer-Encoding")) ++codings;
      headers.remove_prefix(end + kLineEnd.size());
    }
  }
  static bool is(std::string_view name, std::string_view wanted) {
    return name.size() == wanted.size() && strncasecmp(name.data(), wanted.data(), name.size()) == 0;
  }

  bool have_spaces = false;
  std::size_t hosts = 0;
  std::size_t lengths = 0;
  std::size_t codings = 0;
};

/// `draw.example.org:8081`, `[::1]`: the characters of RFC 3986, section 3.2.2.
bool is_host(std::string_view text) {
  constexpr std::string_view marks = "-._~!$&'()*+,;=%[]:";
  return std::all_of(text.begin(), text.end(), [marks](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           marks.find(c) != std::string_view::npos;
  });
}

/// `HTTP/1.1`, with any digits.
bool is_version(std::string_view text) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return text.size() == 8 && text.substr(0, 5) == "HTTP/" && is_digit(text[5]) && text[6] == '.' && is_digit(text[7]);
}

/// RFC 9112, section 3.2, without the form of CONNECT.
bool is_target(std::string_view target, std::string_view method) {
  return origin_form(target).substr(0, 1) == "/" || (target == "*" && method == "OPTIONS");
}

/// True if a list of codings has one that changes the bytes. Some clients put their charset into this header.
bool has_content_coding(std::string_view codings) {
  constexpr std::array<std::string_view, 3> plain = {"identity", "utf-8", "utf8"};
  while (!codings.empty()) {
    const std::string_view coding = codings.substr(0, codings.find(','));
    const auto is_it = [coding](std::string_view name) {
      return trim(coding).empty() || HeaderNames::is(trim(coding), name);
    };
    if (std::none_of(plain.begin(), plain.end(), is_it)) return true;
    codings.remove_prefix(std::min(codings.size(), coding.size() + 1));
  }
  return false;
}

bool is_form(std::string_view content_type) {
  return HeaderNames::is(trim(content_type.substr(0, content_type.find(';'))), "multipart/form-data");
}

}  // namespace

HttpReader::State HttpReader::read(std::string_view bytes) {
  if (state_ == State::head) {
    // Some clients send an empty line before a request (RFC 9112, section 2.2).
    if (head_.empty()) bytes.remove_prefix(std::min(bytes.find_first_not_of(kLineEnd), bytes.size()));
    const std::size_t searched = head_.size() - std::min(head_.size(), kBlankLine.size() - 1);
    head_ += bytes;
    const std::size_t end = head_.find(kBlankLine, searched);
    const std::size_t size = end == std::string::npos ? head_.size() : end + kBlankLine.size();
    find_query();
    if (query_bytes() > kCursorRequestBytesMax)
      return refuse(431, "the request's query has more than " + std::to_string(kCursorRequestBytesMax) + " bytes");
    if (size - query_bytes() > websocketpp::http::max_header_size) {
      return refuse(431, "the request's line and headers have more than " +
                             std::to_string(websocketpp::http::max_header_size) + " bytes");
    }
    if (end == std::string::npos) return state_;
    rest_ = head_.substr(size);
    head_.resize(size);
    if (parse_head() == State::refused) return state_;
    const std::string after = std::exchange(rest_, {});
    return read(after);
  }
  if (state_ == State::body) {
    const std::string_view part = bytes.substr(0, body_left_);
    body_ += part;
    body_left_ -= part.size();
    bytes.remove_prefix(part.size());
    if (body_left_ == 0) state_ = State::complete;
  }
  rest_ += bytes;
  return state_;
}

void HttpReader::find_query() {
  if (query_begin_ == 0) {
    constexpr std::string_view channels = " /channels/";
    // Enough for a method and a path with a percent-encoded channel.
    const std::string_view start = std::string_view(head_).substr(0, 4 * kChannelBytesMax);
    const std::size_t space = start.find_first_of(" \r");
    if (space == std::string_view::npos || start.substr(space, channels.size()) != channels) return;
    const std::size_t mark = start.find_first_of("? \r", space + 1);
    if (mark == std::string_view::npos || start[mark] != '?') return;
    query_begin_ = query_end_ = mark + 1;
  }
  query_end_ = std::min(head_.find_first_of(" \r", query_end_), head_.size());
}

/// websocketpp would count the query towards its fixed limit.
void HttpReader::parse_line(std::string line) {
  line.erase(query_begin_, query_bytes());
  request_.consume(line.data(), line.size());
  request_.set_uri(request_.get_uri() + head_.substr(query_begin_, query_bytes()));
}

HttpReader::State HttpReader::parse_head() {
  const std::size_t line = head_.find(kLineEnd) + kLineEnd.size();
  const HeaderNames names(std::string_view(head_).substr(line));
  try {
    // The length of the body is checked below.
    request_.set_max_body_size(SIZE_MAX);
    parse_line(head_.substr(0, line));
    if (has_stray_ends(head_)) return refuse(400, "a line of the head has a CR, an LF or a zero byte");
    const std::string& version = request_.get_version();
    if (!is_version(version)) return refuse(400, "the request's line must be as in: GET /path HTTP/1.1");
    if (version[5] != '1') return refuse(505, "this server speaks HTTP/1.1");
    if (names.have_spaces) return refuse(400, "the name of a header has a space");
    if (names.hosts > 1 || names.lengths > 1) return refuse(400, "Host and Content-Length may be there only once");
    if (version == "HTTP/1.0" && names.hosts == 0) request_.consume(kHost.data(), kHost.size());
    request_.consume(head_.data() + line, head_.size() - line);
  } catch (const websocketpp::http::exception&) {
    return refuse(400, "this is no HTTP/1.1 request with a Host");
  }
  if (!is_host(request_.get_header("Host"))) return refuse(400, "Host must be a name or an address");
  if (!is_target(request_.get_uri(), request_.get_method())) {
    return refuse(400, "the request's address must begin with a slash");
  }
  if (names.codings > 0) {
    return refuse(411, "a body must come with Content-Length, and without Transfer-Encoding");
  }
  const std::string& length = request_.get_header("Content-Length");
  const bool is_number = std::all_of(length.begin(), length.end(), [](char c) { return c >= '0' && c <= '9'; });
  if (!is_number || (names.lengths > 0 && length.empty())) {
    return refuse(400, "Content-Length must be a whole number");
  }
  const auto parsed = std::from_chars(length.data(), length.data() + length.size(), body_left_);
  const std::string_view path = path_of(request_.get_uri());
  const SizeLimit limit = body_limit(path, document_bytes_max_);
  if (parsed.ec == std::errc::result_out_of_range || body_left_ > limit.bytes) {
    const char* const advice = is_document_path(path) ? ": send it as several smaller updates, or raise the limit" : "";
    return refuse(413, over_limit("the body", limit) + advice);
  }
  if (body_left_ == 0) return state_ = State::body;
  // No route unpacks a body. It would be stored as it is, or refused for a wrong reason.
  if (has_content_coding(request_.get_header("Content-Encoding"))) {
    return refuse(415, "the node does not decompress a body: send it uncompressed, without Content-Encoding");
  }
  if (is_form(request_.get_header("Content-Type"))) {
    return refuse(415,
                  "the node does not unpack forms: send the content itself as the body, as curl --data-binary does");
  }
  if (!request_.get_header("Content-Range").empty()) {
    return refuse(400, "the node does not join parts: send the whole body in one request, without Content-Range");
  }
  return state_ = State::body;
}

HttpReader::State HttpReader::refuse(int status, std::string reason) {
  status_ = status;
  reason_ = std::move(reason);
  return state_ = State::refused;
}

HttpReader::State HttpReader::next() {
  const std::string after = std::exchange(rest_, {});
  document_bytes_max_ = std::exchange(*this, HttpReader()).document_bytes_max_;
  return read(after);
}

bool keeps_connection(const HttpReader::Request& request) {
  constexpr std::string_view close = "close";
  const std::string& connection = request.get_header("Connection");
  return request.get_version() == "HTTP/1.1" &&
         websocketpp::utility::ci_find_substr(connection, close.data(), close.size()) == connection.end();
}

bool awaits_continue(const HttpReader::Request& request) {
  return request.get_version() != "HTTP/1.0" && HeaderNames::is(request.get_header("Expect"), "100-continue");
}

}  // namespace inkmesh::server
