#include "server/http_semantics.h"

#include <algorithm>
#include <string_view>

#include "server/http.h"
#include "server/http_syntax.h"

namespace inkmesh::server {
namespace {

auto find_header(const HttpResponse& response, std::string_view name) {
  return std::find_if(response.headers.begin(), response.headers.end(),
                      [name](const auto& header) { return header.first == name; });
}

bool is_get_or_head(const HttpReader::Request& request) {
  return request.get_method() == "GET" || request.get_method() == "HEAD";
}

/// Also true for an empty value, which is a condition that matches nothing.
bool has_header(const HttpReader::Request& request, const char* name) {
  return request.get_headers().count(name) != 0;
}

}  // namespace

std::optional<HttpResponse> refusal_of_headers(const HttpReader::Request& request) {
  for (const std::string_view expectation : list_elements(request.get_header("Expect"))) {
    if (!equal_in_any_case(expectation, "100-continue")) return http_error(417, "Expect may only be 100-continue");
  }
  const std::string& method = request.get_header("X-HTTP-Method-Override");
  if (!method.empty() && !equal_in_any_case(method, request.get_method()))
    return http_error(400, "X-HTTP-Method-Override is not supported: send the request with that method");
  if (is_get_or_head(request) || request.get_method() == "OPTIONS") return std::nullopt;
  for (const char* name : {"If-Match", "If-None-Match", "If-Unmodified-Since"}) {
    if (!has_header(request, name)) continue;
    // Not 412, which would tell the caller that the resource exists, or that reading it again will help.
    return http_error(400, std::string(name) +
                               " is not supported on writes, because another node may accept a change at the same "
                               "moment. Nothing was changed");
  }
  return std::nullopt;
}

// No resource has a modification date, so reads must ignore conditions on dates (sections 13.1.3 and 13.1.4).
void apply_conditions(const HttpReader::Request& request, HttpResponse& response) {
  if (!is_get_or_head(request) || (response.status != 200 && response.status != 304)) return;
  const auto header = find_header(response, "ETag");
  const std::string tag = header == response.headers.end() ? std::string() : header->second;
  if (has_header(request, "If-Match") && !names_tag(request.get_header("If-Match"), tag, TagComparison::strong)) {
    response = http_error(412, "If-Match does not name the current ETag. Weak tags, which begin with W/, never match");
  } else if (response.may_become_304 && names_tag(request.get_header("If-None-Match"), tag)) {
    response.status = 304;
    response.body.clear();
    if (const auto coding = find_header(response, "Content-Encoding"); coding != response.headers.end())
      response.headers.erase(coding);
  }
}

std::string cache_header_lines(const HttpResponse& response) {
  // Also if the request has no Origin: a browser would reuse the response to an <img>, which lacks CORS headers, for fetch().
  std::string lines = "Vary: Accept-Encoding, Origin";
  lines += response.status == 401 || response.status == 404 ? ", Accept\r\n" : "\r\n";  // see missing_page.h
  // Without this header, caches may keep a 200, 404, 405, 410 or 501 for as long as they like (RFC 9111, section 4.2.2).
  if (find_header(response, "Cache-Control") == response.headers.end()) lines += "Cache-Control: no-store\r\n";
  return lines;
}

}  // namespace inkmesh::server
