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

/// Clients that cannot send PUT or PATCH send POST. Where a path takes POST, that is its one way to store something. But PUT and PATCH of
/// a shape differ.
bool has_same_effect(std::string_view method, std::string_view other) {
  const auto both_in = [=](std::string_view group) { return has_token(group, method) && has_token(group, other); };
  return equal_in_any_case(method, other) || both_in("POST, PUT") || both_in("POST, PATCH") || both_in("GET, HEAD");
}

/// The header with a condition that could forbid this write. Null: there is none.
const char* open_condition(const HttpReader::Request& request, const Route& route) {
  const bool deletes = request.get_method() == "DELETE";
  if (route.has(kNamedByContent)) return nullptr;
  for (const char* name : {"If-Match", "If-Unmodified-Since"}) {
    const std::string& value = request.get_header(name);
    // `*` is how many clients say "any version". An empty value may come from an unset variable, which must not widen a deletion.
    if (value.empty() ? deletes && request.get_headers().count(name) != 0 : value != "*") return name;
  }
  // A stroke or a revocation that exists already is not stored again.
  const std::string& tags = request.get_header("If-None-Match");
  return (route.has(kHasVersions) ? !tags.empty() : deletes && tags == "*") ? "If-None-Match" : nullptr;
}

}  // namespace

std::optional<HttpResponse> refusal_of_headers(const HttpReader::Request& request, const Route& route) {
  const std::string& method = request.get_header("X-HTTP-Method-Override");
  if (!method.empty() && !has_same_effect(method, request.get_method()))
    return http_error(400, "X-HTTP-Method-Override is not supported: send the request with that method");
  const std::string& key = request.get_header("Idempotency-Key");
  if (key == R"("")" || (key.empty() && request.get_headers().count("Idempotency-Key") != 0))
    return http_error(400, "Idempotency-Key is empty, so a retry would be stored again: give each message a key");
  const char* const name =
      is_get_or_head(request) || request.get_method() == "OPTIONS" ? nullptr : open_condition(request, route);
  if (name == nullptr) return std::nullopt;
  // Not 412, which would tell the caller that the resource exists, or that reading it again will help.
  return http_error(400, std::string(name) +
                             " cannot be checked for this write, because another node may accept a change at the "
                             "same moment. Nothing was changed");
}

// No resource has a modification date, so reads must ignore conditions on dates (sections 13.1.3 and 13.1.4).
void apply_conditions(const HttpReader::Request& request, HttpResponse& response) {
  if (!is_get_or_head(request) || (response.status != 200 && response.status != 304)) return;
  const auto header = find_header(response, "ETag");
  const std::string tag = header == response.headers.end() ? std::string() : header->second;
  const std::string& wanted = request.get_header("If-Match");
  // Weak tags match too, because a document has no other.
  if (!tag.empty() && !wanted.empty() && !names_tag(wanted, tag)) {
    response = http_error(412, "If-Match does not name the current ETag");
  } else if (response.may_become_304 && names_tag(request.get_header("If-None-Match"), tag)) {
    response.status = 304;
    response.drop_body();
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
