// Decides who may list names on a cluster without `auth`, where the name of a drawing is its only protection.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "server/http.h"

namespace inkmesh::server {

/// Where a request comes from.
struct ListingCaller {
  bool is_at_admin_address = false;
  std::optional<IpAddress> peer = {};  ///< the other end of the TCP connection. Nothing: not known
  std::optional<IpAddress> own = {};   ///< this end
  bool has_proxy_header = false;       ///< of the PROXY protocol
  std::string_view version = {};       ///< as in the request line: `HTTP/1.1`
  std::string_view host = {};          ///< see host_of()
  std::function<std::string_view(const char*)> header = {};  ///< of the request; empty: it is missing
};

/// Why the caller gets no names, and what to do. Null: it gets them.
const char* refusal_of_listing(const ListingCaller& caller);

}  // namespace inkmesh::server
