// The handlers of the routes for a drawing's files: see server::ReadRequest.
#pragma once

#include <string>

#include "inkmesh/types.h"
#include "server/routes.h"

namespace inkmesh::node {

struct StoreFile {
  ConnId conn = 0;
  Channel drawing;
  std::string name;  ///< that the bytes must have; empty: any
  std::string type;  ///< for Content-Type
  std::string body;
  std::string user;          ///< see Stroke
  std::uint64_t share = 0;   ///< see ConnOpened
  bool lacks_admin = false;  ///< see Publish
  bool asks_homes = false;   ///< see LoadFile
};

struct LoadFile {
  ConnId conn = 0;
  Channel drawing;
  std::string name;
  bool is_public = false;   ///< everybody may read it
  bool asks_homes = false;  ///< this node is no home of the drawing, so its copy may lack the file's removal
  std::uint64_t share = 0;  ///< see ConnOpened
};

struct RemoveFile {
  ConnId conn = 0;
  Channel drawing;
  std::string name;
  std::string user;    ///< see Stroke
  std::string caller;  ///< see Publish
};

// The address's second parameter is the file's name. A file can be stored without one.
server::HttpAction read_load_file(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_store_file(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_remove_file(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
