#include "server/routes.h"

#include <algorithm>
#include <utility>

#include "base/percent_encoding.h"
#include "server/http.h"

namespace inkmesh::server {
namespace {

/// Path and query of a target. A fragment, which no client should send, is dropped.
std::pair<std::string_view, std::string_view> split_target(std::string_view target) {
  target = origin_form(target);
  target = target.substr(0, target.find('#'));
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return {target, {}};
  return {target.substr(0, mark), target.substr(mark + 1)};
}

/// Calls `visit` with the text of each `{name}`. Returns the text of the `*`, or nothing if the path does not fit.
template <typename Visit>
std::optional<std::string_view> match(std::string_view pattern, std::string_view path, const Visit& visit) {
  for (;;) {
    const std::string_view literal = pattern.substr(0, pattern.find_first_of("{*"));
    if (path.substr(0, literal.size()) != literal) return std::nullopt;
    pattern.remove_prefix(literal.size());
    path.remove_prefix(literal.size());
    if (pattern == "*" || (pattern.empty() && path.empty())) return path;
    if (pattern.empty()) return std::nullopt;
    const std::string_view segment = path.substr(0, path.find('/'));
    visit(segment);
    path.remove_prefix(segment.size());
    pattern.remove_prefix(pattern.find('}') + 1);
  }
}

HttpAction not_found(HttpRequest& /*request*/, const RouteAddress& /*address*/) {
  return http_error(404, "there is nothing at this address");
}

/// Returns the refusal of an address that cannot be read.
std::optional<HttpResponse> read_address(const Route& route, HttpRequest& request, RouteAddress& address) {
  const std::string_view path = split_target(request.target).first;
  bool is_valid = true;
  const auto decode = [&](std::string_view segment) {
    is_valid = append_percent_decoded(address.parameters.emplace_back(), segment) && is_valid;
  };
  address.rest = match(route.pattern, path, decode).value_or("");
  if (!is_valid) return http_error(ErrorCode::bad_channel, "the channel is not valid percent-encoding");
  return route.right.find_room != nullptr ? route.right.find_room(request, address) : std::nullopt;
}

/// Returns the refusal of a caller who lacks the route's right.
std::optional<HttpResponse> check_right(const Route& route, const HttpRequest& request, RouteAddress& address) {
  const RouteRight& needed = route.right;
  const std::string_view verb = needed.verb != nullptr ? needed.verb : verb_of(needed.right);
  bool is_allowed = false;
  switch (needed.kind) {
    case RouteRight::Kind::anyone:
      return std::nullopt;
    case RouteRight::Kind::on_channel:
      address.drawing = address.parameters.at(0);
      if (!valid_client_channel(address.drawing))
        return http_error(ErrorCode::bad_channel, "a channel is 1 to 128 bytes of A-Z a-z 0-9 _ . : -");
      [[fallthrough]];
    case RouteRight::Kind::on_room:
      if (request.access.may(needed.right, address.drawing)) return std::nullopt;
      return request.denied(verb, address.drawing);
    case RouteRight::Kind::on_all:
      is_allowed = request.access.may(needed.right, {});
      break;
    case RouteRight::Kind::listing:
      is_allowed = request.may_list;
      break;
    case RouteRight::Kind::signed_in:
      if (auto refusal = refusal_without_sign_in(request)) return refusal;
      is_allowed = request.access.token != nullptr;
      break;
  }
  if (is_allowed) return std::nullopt;
  return request.denied(verb, needed.object != nullptr ? needed.object : route.pattern);
}

HttpAction call(const Route& route, HttpRequest& request, RouteAddress& address) {
  try {
    address.query = QueryParameters(split_target(request.target).second, route.fields);
    check_body(request.body, route.fields);
    return std::get<ReadRequest>(route.handler)(request, address);
  } catch (const BadRequest& error) {
    return http_error(400, error.what());
  }
}

}  // namespace

const Route kNoRoute{"", "", kAnyone, TokenFrom::header, kRequestBody, wire::takes::kAnything, not_found};

const Route& find_route(const Routes& routes, std::string_view method, std::string_view target) {
  const std::string_view path = split_target(target).first;
  const auto first = std::find_if(routes.begin(), routes.end(), [path](const Route& route) {
    return match(route.pattern, path, [](std::string_view /*segment*/) {}).has_value();
  });
  if (first == routes.end()) return kNoRoute;
  const auto own = std::find_if(
      first, routes.end(), [&](const Route& route) { return route.pattern == first->pattern && route.takes(method); });
  return own == routes.end() ? *first : *own;
}

HttpResponse wrong_method(const Routes& routes, const Route& route) {
  std::string methods;
  for (const Route& row : routes) {
    if (row.pattern != route.pattern || methods.find(row.method) != std::string::npos) continue;
    methods.append(methods.empty() ? "" : ", ").append(row.method == "GET" ? "GET, HEAD" : row.method);
  }
  return wrong_method(methods);
}

std::optional<HttpResponse> refusal_without_sign_in(const HttpRequest& request) {
  if (request.tokens != nullptr && request.tokens->sign_in()) return std::nullopt;
  return http_error(409, "this cluster signs no tokens and links: its cluster file has no auth.sign_in");
}

std::optional<HttpResponse> refusal_of_query(const Route& route, std::string_view target) {
  try {
    static_cast<void>(QueryParameters(split_target(target).second, route.fields));
  } catch (const BadRequest& error) {
    return http_error(400, error.what());
  }
  return std::nullopt;
}

HttpAction dispatch(const Routes& routes, HttpRequest&& request) {
  const Route& found = find_route(routes, request.method, request.target);
  RouteAddress address;
  // The server has answered its own routes, so what is left of them is a page that it does not have.
  if (&found == &kNoRoute || !std::holds_alternative<ReadRequest>(found.handler)) return not_found(request, address);
  if (auto refusal = read_address(found, request, address)) return std::move(*refusal);
  std::optional<HttpResponse> refusal;
  for (const Route& route : routes) {
    if (route.pattern != found.pattern || !route.takes(request.method)) continue;
    refusal = check_right(route, request, address);
    if (!refusal) return call(route, request, address);
  }
  return refusal ? std::move(*refusal) : wrong_method(routes, found);
}

}  // namespace inkmesh::server
