#include "server/http_reader.h"

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>
#include <vector>

#include <websocketpp/http/constants.hpp>

#include "base/text.h"
#include "inkmesh/problem_codes.h"
#include "server/http.h"
#include "server/http_syntax.h"
#include "server/limits.h"

namespace inkmesh::server {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kBlankLine = "\r\n\r\n";
constexpr const char* kNoRequest = "this is no HTTP/1.1 request with a Host";

/// Some servers end a line at a lone CR or LF, or a value at a zero byte (RFC 9110, section 5.5).
bool has_stray_ends(std::string_view head) {
  constexpr std::string_view ends("\r\n\0", 3);
  for (std::size_t at = 0; (at = head.find_first_of(ends, at)) != std::string_view::npos; at += kLineEnd.size())
    if (head.substr(at, kLineEnd.size()) != kLineEnd) return true;
  return false;
}

/// What websocketpp does not tell about headers: it has no reason for a space in a name, and joins those with one name.
struct HeaderNames {
  explicit HeaderNames(std::string_view headers) {
    for (std::size_t end = 0; (end = headers.find(kLineEnd)) != std::string_view::npos;) {
      const std::string_view name = headers.substr(0, headers.find_first_of(":\r"));
      if (name.find_first_of(" \t") != std::string_view::npos) have_spaces = true;
      if (equal_in_any_case(name, "Host")) ++hosts;
      if (equal_in_any_case(name, "Content-Length")) ++lengths;
      if (equal_in_any_case(name, "Transfer-Encoding")) ++codings;
      headers.remove_prefix(end + kLineEnd.size());
    }
  }

  bool have_spaces = false;
  std::size_t hosts = 0;
  std::size_t lengths = 0;
  std::size_t codings = 0;
};

/// Not by consume(), which counts a byte too many for each line, and so refuses a head just within the limit. False: a line has no colon.
bool add_headers(std::string_view lines, HttpReader::Request& request) {
  for (std::size_t end = 0; (end = lines.find(kLineEnd)) != 0; lines.remove_prefix(end + kLineEnd.size())) {
    const std::string_view line = lines.substr(0, end);
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) return false;
    request.append_header(std::string(line.substr(0, colon)), std::string(trim(line.substr(colon + 1))));
  }
  return true;
}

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
  const std::vector<std::string_view> elements = list_elements(codings);
  return std::any_of(elements.begin(), elements.end(),
                     [](std::string_view coding) { return !has_token("identity, utf-8, utf8", coding); });
}

bool is_form(std::string_view content_type) {
  return equal_in_any_case(without_parameters(content_type), "multipart/form-data");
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
    find_event_id(searched, size);
    if (query_.size() > kCursorRequestBytesMax)
      return refuse(431, "the request's query has more than " + std::to_string(kCursorRequestBytesMax) + " bytes");
    if (event_id_.size() > kCursorRequestBytesMax)
      return refuse(431, "Last-Event-ID has more than " + std::to_string(kCursorRequestBytesMax) + " bytes");
    if (size - cursor_bytes() > websocketpp::http::max_header_size) {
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
  if (state_ == State::body && chunks_) {
    read_chunks(bytes);
  } else if (state_ == State::body) {
    const std::string_view part = bytes.substr(0, body_left_);
    body_ += part;
    body_left_ -= part.size();
    bytes.remove_prefix(part.size());
    if (body_left_ == 0) state_ = State::complete;
  }
  rest_ += bytes;
  return state_;
}

void HttpReader::read_chunks(std::string_view& bytes) {
  switch (chunks_->read(bytes, body_)) {
    case ChunkedBody::Result::incomplete:
      break;
    case ChunkedBody::Result::complete:
      body_left_ = 0;
      state_ = State::complete;
      break;
    case ChunkedBody::Result::malformed:
      refuse(400, "the request has Transfer-Encoding: chunked, but its body is not a valid series of chunks");
      break;
    case ChunkedBody::Result::too_large:
      refuse_long_body();
      break;
    case ChunkedBody::Result::too_much_metadata:
      refuse(431, "the body's chunk extensions and trailers have more than " +
                      std::to_string(ChunkedBody::kMetadataBytesMax) + " bytes");
      break;
  }
}

void HttpReader::find_query() {
  if (query_.begin == 0) {
    constexpr std::string_view channels = " /channels/";
    // Enough for a method and a path with a percent-encoded channel.
    const std::string_view start = std::string_view(head_).substr(0, 4 * kChannelBytesMax);
    const std::size_t space = start.find_first_of(" \r");
    if (space == std::string_view::npos || start.substr(space, channels.size()) != channels) return;
    const std::size_t mark = start.find_first_of("? \r", space + 1);
    if (mark == std::string_view::npos || start[mark] != '?') return;
    query_ = {mark + 1, mark + 1};
  }
  query_.end = std::min(head_.find_first_of(" \r", query_.end), head_.size());
}

/// The bytes before `new_from` were searched already.
void HttpReader::find_event_id(std::size_t new_from, std::size_t head_size) {
  constexpr std::string_view name = "\r\nLast-Event-ID:";
  const std::string_view head = std::string_view(head_).substr(0, head_size);
  for (std::size_t at = new_from - std::min(new_from, name.size()); event_id_.begin == 0; ++at) {
    at = head.find('\r', at);
    if (at == std::string_view::npos) return;
    if (equal_in_any_case(head.substr(at, name.size()), name)) event_id_ = {at + name.size(), at + name.size()};
  }
  event_id_.end = std::min(head.find('\r', event_id_.end), head.size());
}

/// websocketpp would count the query towards its fixed limit.
void HttpReader::parse_line(std::string line) {
  line.erase(query_.begin, query_.size());
  request_.consume(line.data(), line.size());
  request_.set_uri(normal_target(request_.get_uri() + head_.substr(query_.begin, query_.size())));
}

HttpReader::State HttpReader::parse_head() {
  const std::size_t line = head_.find(kLineEnd) + kLineEnd.size();
  const HeaderNames names(std::string_view(head_).substr(line));
  try {
    parse_line(head_.substr(0, line));
    if (has_stray_ends(head_)) return refuse(400, "a line of the head has a CR, an LF or a zero byte");
    const std::string& version = request_.get_version();
    if (!is_version(version)) return refuse(400, "the request's line must be as in: GET /path HTTP/1.1");
    if (version[5] != '1') return refuse(505, "this server speaks HTTP/1.1");
    if (names.have_spaces) return refuse(400, "the name of a header has a space");
    if (names.hosts > 1 || names.lengths > 1) return refuse(400, "Host and Content-Length may be there only once");
    if (version == "HTTP/1.0" && names.hosts == 0) request_.append_header("Host", "localhost");
    if (!add_headers(std::string_view(head_).substr(line), request_) || request_.get_header("Host").empty())
      return refuse(400, kNoRequest);
  } catch (const websocketpp::http::exception&) {
    return refuse(400, kNoRequest);
  }
  if (!is_host(request_.get_header("Host"))) return refuse(400, "Host must be a name or an address");
  if (!is_target(request_.get_uri(), request_.get_method())) {
    return refuse(400, "the request's address must begin with a slash");
  }
  if (routes_ != nullptr) route_ = &find_route(*routes_, request_.get_method(), request_.get_uri());
  return begin_body(names.lengths > 0, names.codings > 0);
}

/// Finds out where the body ends (RFC 9112, section 6.3), and whether a route could use it.
HttpReader::State HttpReader::begin_body(bool has_length, bool has_coding) {
  const std::string& length = request_.get_header("Content-Length");
  const bool is_number = std::all_of(length.begin(), length.end(), [](char c) { return c >= '0' && c <= '9'; });
  if (!is_number || (has_length && length.empty())) {
    return refuse(400, "Content-Length must be a whole number");
  }
  const auto parsed = std::from_chars(length.data(), length.data() + length.size(), body_left_);
  const std::size_t bytes_max = body_limit().bytes;
  if (parsed.ec == std::errc::result_out_of_range || body_left_ > bytes_max) return refuse_long_body();
  if (has_coding) {
    // After a refusal so much is read and dropped, because many clients read the answer only when they have sent everything.
    body_left_ = std::max(bytes_max, kFileBytesMax);
    const std::vector<std::string_view> codings = list_elements(request_.get_header("Transfer-Encoding"));
    if (has_length) return refuse(400, "send either Content-Length or Transfer-Encoding, not both");
    if (request_.get_version() == "HTTP/1.0")
      return refuse(411, "in HTTP/1.0, a body must come with Content-Length, and without Transfer-Encoding");
    const bool ends_chunked = !codings.empty() && equal_in_any_case(codings.back(), "chunked");
    if (!ends_chunked || codings.size() > 1)
      return refuse(ends_chunked ? 501 : 400, "Transfer-Encoding may only be chunked");
    chunks_.emplace(bytes_max);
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

SizeLimit HttpReader::body_limit() const {
  const SizeLimit& size = route_->body.size;
  return {size.bytes != 0 ? size.bytes : document_bytes_max_, size.name};
}

HttpReader::State HttpReader::refuse_long_body() {
  return refuse(413, over_limit("the body", body_limit()) + route_->body.advice);
}

HttpReader::State HttpReader::refuse(int status, std::string reason) {
  status_ = status;
  reason_ = std::move(reason);
  return state_ = State::refused;
}

HttpResponse HttpReader::refusal() const {
  return status_ == 413 ? http_refusal(status_, ProblemCode::body_too_large, reason_) : http_error(status_, reason_);
}

HttpReader::State HttpReader::next() {
  const std::string after = std::exchange(rest_, {});
  const HttpReader former = std::exchange(*this, HttpReader());
  routes_ = former.routes_;
  document_bytes_max_ = former.document_bytes_max_;
  return read(after);
}

bool keeps_connection(const HttpReader::Request& request) {
  return request.get_version() == "HTTP/1.1" && !has_token(request.get_header("Connection"), "close");
}

bool awaits_continue(const HttpReader::Request& request) {
  return request.get_version() != "HTTP/1.0" && has_token(request.get_header("Expect"), "100-continue");
}

}  // namespace inkmesh::server
