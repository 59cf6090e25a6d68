#include "server/sign_in_gate.h"

#include <algorithm>
#include <vector>

#include "base/query.h"
#include "base/text.h"
#include "server/http.h"
#include "server/http_syntax.h"

namespace inkmesh::server {
namespace {

/// One for each header line with this name. The parsed request has joined them.
std::vector<std::string_view> header_values(std::string_view head, std::string_view name) {
  std::vector<std::string_view> values;
  for (std::size_t end = 0; (end = head.find("\r\n")) != std::string_view::npos; head.remove_prefix(end + 2)) {
    const std::string_view line = head.substr(0, end);
    const std::size_t colon = line.find(':');
    if (colon != std::string_view::npos && equal_in_any_case(line.substr(0, colon), name))
      values.push_back(trim(line.substr(colon + 1)));
  }
  return values;
}

/// Browsers say it themselves. Old ones send only Origin.
bool is_from_other_site(const SignInCaller& caller) {
  const std::vector<std::string_view> sites = header_values(caller.head, "Sec-Fetch-Site");
  return sites.empty() ? !caller.is_from_own_page : sites != std::vector<std::string_view>{"same-origin"};
}

/// As web/pages/common/address.js reads it.
bool wants_to_stay(std::string_view target) {
  for (std::string_view query = target.substr(std::min(target.find('?'), target.size() - 1) + 1); !query.empty();) {
    const QueryParameter parameter = take_parameter(query);
    const std::string value = parameter.value.value_or("no");
    if (parameter.name == "stay") return value == "1" || value == "true" || value.empty();
  }
  return false;
}

/// What follows `%23` in an address of the start page, up to the first character that no token has. The page decodes it.
std::optional<std::string_view> escaped_fragment(std::string_view path) {
  constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-=&%";
  if (path.rfind('/') != 0) return std::nullopt;  // a relative redirect would go wrong
  for (const std::string_view begin : {"/boards%23", "/boards%2523", "/%23", "/%2523"}) {
    if (!starts_with(path, begin)) continue;
    path.remove_prefix(begin.size());
    return path.substr(0, path.find_first_not_of(allowed));
  }
  return std::nullopt;
}

}  // namespace

std::optional<HttpResponse> front_door(std::string_view method, std::string_view target) {
  if (method != "GET" && method != "HEAD") return std::nullopt;
  if (const auto fragment = escaped_fragment(path_of(target))) return redirect_to("boards#" + std::string(*fragment));
  if (path_of(target) != "/" || !parameter_of(target, "board").empty()) return std::nullopt;
  // Only the page sees whether a token follows the `#`. With one, this address has always opened the board `demo`.
  return redirect_to(wants_to_stay(target) ? "boards?door=1&stay=1" : "boards?door=1");
}

std::variant<HttpResponse, std::string> vouched_user(const SignInCaller& caller, const std::string& user_header,
                                                     const access::ProxySecret& secret) {
  const std::vector<std::string_view> proofs = header_values(caller.head, access::kProxySecretHeader);
  if (proofs.size() != 1 || !secret.matches(proofs.front())) {
    return http_error(403, std::string("the proxy that sets ") + user_header + " must also send the text of " +
                               access::kProxySecretName + " as " + access::kProxySecretHeader +
                               ": see 'Single sign-on' in docs/operating/whiteboard.md");
  }
  // A proxy may not recognize another spelling as the path that it guards, and then passes the client's own header on.
  const std::string path(caller.path);
  if (!starts_with(caller.head, "POST " + path + " HTTP/"))
    return http_error(400, "the address must be exactly " + path + ", without a query or escapes");
  if (is_from_other_site(caller)) return http_error(403, "pages of other sites may not sign people in");
  const std::vector<std::string_view> users = header_values(caller.head, user_header);
  if (users.size() > 1)
    return http_error(400, "the request has " + user_header + " twice: the proxy must replace the client's header");
  if (users.empty() || users.front().empty()) return http_error(403, "the proxy has named no user in " + user_header);
  if (!valid_user(users.front()))
    return http_error(400, user_header + " must be 1 to 128 bytes of UTF-8 without control characters");
  return std::string(users.front());
}

}  // namespace inkmesh::server
