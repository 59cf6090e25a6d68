// Tells programs on the node's own machine from other machines, proxies and pages. That is all the protection of a cluster without an
// `auth` key. With `auth: none`, it still protects the names of drawings.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "server/http.h"

namespace inkmesh::server {

/// Where a request comes from.
struct RequestSource {
  bool is_at_admin_address = false;
  std::optional<IpAddress> peer = {};  ///< the other end of the TCP connection. Nothing: not known
  std::optional<IpAddress> own = {};   ///< this end
  bool has_proxy_header = false;       ///< of the PROXY protocol
  std::string_view version = {};       ///< as in the request line: `HTTP/1.1`
  std::string_view host = {};          ///< see host_of()
  std::function<std::string_view(const char*)> header = {};  ///< of the request; empty: it is missing
};

/// Why a cluster without an `auth` key does not serve the request, and what to do. Nothing: it does. `is_allowed_page`: by Pages.
std::optional<HttpResponse> refusal_without_auth(const RequestSource& source, bool is_allowed_page);

/// Why the caller gets no names on a cluster without tokens, and what to do. Null: it gets them.
const char* refusal_of_listing(const RequestSource& source);

}  // namespace inkmesh::server
