// The handlers for /document-history (see server::ReadRequest).
#pragma once

#include <cstdint>
#include <string>

#include "inkmesh/types.h"
#include "server/routes.h"

namespace inkmesh::node {

struct HistoryCall {
  enum class Kind { versions, document, recorded, erasure, expiry };

  Kind kind = Kind::versions;
  Channel drawing;
  ConnId conn = 0;          ///< 0: the node's own call
  std::uint64_t share = 0;  ///< see ConnOpened
  std::string room = {};    ///< as the app names it
  TimeUs ts = kNumberMax;   ///< of the document, or before which the versions are
  std::string user = {};    ///< see Publish
  std::string caller = {};
};

server::HttpAction read_document_history(server::HttpRequest& request, const server::RouteAddress& address);
server::HttpAction read_history_erasure(server::HttpRequest& request, const server::RouteAddress& address);

}  // namespace inkmesh::node
