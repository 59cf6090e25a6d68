// For tests of handlers, which they reach through the program's table of routes.
#pragma once

#include <stdexcept>
#include <utility>
#include <variant>

#include "wiring/routes.h"

namespace inkmesh::node {

inline server::HttpAction route(server::HttpRequest&& request) {
  return server::dispatch(wiring::routes(), std::move(request));
}

/// Null if the request became something else.
template <typename Request>
Request* for_service(server::HttpAction& action) {
  auto* const request = std::get_if<server::ServiceRequest>(&action);
  return request == nullptr ? nullptr : request->as<Request>();
}

template <typename Request>
bool is_for_service(server::HttpAction action) {
  return for_service<Request>(action) != nullptr;
}

/// Throws if the request became something else.
template <typename Request>
Request service_request(server::HttpAction action) {
  Request* const request = for_service<Request>(action);
  if (request == nullptr) throw std::logic_error("the request is not for that service");
  return std::move(*request);
}

}  // namespace inkmesh::node
