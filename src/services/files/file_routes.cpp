#include "services/files/file_routes.h"

#include <utility>

#include "base/reserved_names.h"

namespace inkmesh::node {

using server::BadRequest;

namespace {

const std::string& file_name_in(const server::RouteAddress& address) {
  const std::string& name = address.parameters.at(1);
  if (valid_file_name(name) && !is_document(file_channel(address.drawing, name))) return name;
  throw BadRequest("the address must end with the SHA-256 of the file, 64 digits of 0-9 a-f");
}

}  // namespace

server::HttpAction read_load_file(server::HttpRequest& request, const server::RouteAddress& address) {
  return server::ServiceRequest::of(LoadFile{request.conn, address.drawing, file_name_in(address),
                                             request.access.token == nullptr, false, request.share});
}

server::HttpAction read_store_file(server::HttpRequest& request, const server::RouteAddress& address) {
  std::string name = address.parameters.size() > 1 ? file_name_in(address) : std::string();
  if (request.body.empty()) throw BadRequest("the request has no body");
  std::string type = request.content_type.empty() ? "application/octet-stream" : request.content_type;
  if (!valid_file_type(type)) throw BadRequest("Content-Type must be at most 100 characters without quotes");
  return server::ServiceRequest::of(StoreFile{request.conn, address.drawing, std::move(name), std::move(type),
                                              std::move(request.body), request.access.user_id(), request.share,
                                              !request.access.may(Right::admin, address.drawing)});
}

server::HttpAction read_remove_file(server::HttpRequest& request, const server::RouteAddress& address) {
  return server::ServiceRequest::of(RemoveFile{request.conn, address.drawing, file_name_in(address),
                                               request.access.user_id(), request.access.caller()});
}

}  // namespace inkmesh::node
