// Decides from the head of an HTTP request whether it may go on: by the server's limits, the page that sends it, its route and its token.
#pragma once

#include <optional>

#include "server/http_messages.h"
#include "server/http_reader.h"
#include "server/local_gate.h"

namespace inkmesh::server {

class ClientProtocol;
class Connection;
class Shard;

/// The methods that the node knows, for the headers `Allow` and `Access-Control-Allow-Methods`.
constexpr const char* kMethods = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";

/// A view of a connection and its present request, for one decision. An admitted request holds a place in the server's limits until
/// Connection::end_request().
class Admission {
 public:
  Admission(Connection& connection, const HttpReader& reader);

  /// For a request that is no WebSocket handshake. Returns the answer that needs neither its body nor the node. Otherwise `asked` has all
  /// that the node needs, but for the body.
  std::optional<HttpResponse> admit_request(HttpRequest& asked);
  /// For a handshake: returns its refusal. `protocol`: of the endpoint that it names; null: it names none.
  std::optional<HttpResponse> admit_websocket(const ClientProtocol* protocol);

  /// Adds the CORS headers with which the page that has sent the request may read the answer.
  void allow_origin(HttpResponse& response) const;

 private:
  bool allows_page() const;
  bool is_open_listing() const;
  RequestSource source() const;
  std::optional<HttpResponse> refusal_of_source() const;
  HttpResponse over_limit(int status, const char* reason);
  std::optional<HttpResponse> refusal_at_door();
  std::optional<HttpResponse> answer_by_route(const Route& route, HttpRequest& asked);
  std::optional<HttpResponse> check_proxy(const Route& route, HttpRequest& asked);
  std::optional<HttpResponse> check_token(const Route& route, HttpRequest& asked);

  Connection& connection_;
  Shard& shard_;
  const HttpReader& reader_;
  const HttpReader::Request& request_;
};

}  // namespace inkmesh::server
