// The handlers of the routes for a drawing's shapes: see server::ReadRequest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "access/token.h"
#include "inkmesh/types.h"
#include "server/routes.h"
#include "services/shapes/shape_steps.h"

namespace inkmesh::node {

constexpr std::size_t kShapeChangesBytesMax = std::size_t{2} << 20;
constexpr std::size_t kShapeChangesMax = 10'000;

struct ShapeRequest {
  ConnId conn = 0;
  Channel drawing;
  access::Access access;
  std::uint64_t share = 0;                                  ///< see ConnOpened
  std::string id = {};                                      ///< that the address names. Empty: none
  std::optional<std::vector<shapes::Change>> changes = {};  ///< nothing: it is a read
};

// The address's second parameter, if it has one, is the shape's id.
server::HttpAction read_shapes(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_shape_change(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_shape_changes(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
