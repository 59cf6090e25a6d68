// The addresses of nodes, as people write them and as nodes and proxies report them.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "http_client/site.h"
#include "inkmesh/config.h"

namespace inkmesh::cli {

/// Where a node, or a load balancer, answers.
struct NodeUrl : http_client::Site {
  NodeUrl() = default;
  /// For an address of the cluster file. It is reached without a proxy, as nodes reach each other.
  NodeUrl(Address given_address, bool encrypted = false, std::string given_path = {})
      : Site{std::move(given_address), encrypted}, path(std::move(given_path)) {}

  /// Without the password.
  std::string text() const;

  std::string path;   ///< in front of /ws and /status, percent-encoded, without a slash at its end
  std::string login;  ///< "user:password" for a proxy in front of the node; empty: none
};

/// Parses "http://127.0.0.1:8081", "wss://ann:secret@example.org/draw/ws" or "ws1.example.org:8081". The name of a node's page, the
/// query and the fragment are ignored, so that an address can be copied from a browser. The default port is that of the scheme. A
/// proxy may be used unless the host is this machine. Throws UsageError.
NodeUrl parse_url(const std::string& url);

/// An address as a person wrote it, for messages: without password, query and fragment, which may have a token.
std::string without_secrets(const std::string& url);

/// Another node's address as /status has it: a host and port, or a URL. `current`: the node that was asked. Nothing if it is
/// neither. A proxy may be used only if that is so for `current`.
std::optional<NodeUrl> advertised_url(const std::string& text, const NodeUrl& current);

/// The new address of a node that has redirected a request for `target`, such as "/status", to the URL `location`. Throws
/// std::runtime_error if that is another page, such as a login form, if it gives up TLS, or if a token or a password would reach
/// another server.
NodeUrl redirected_url(const NodeUrl& from, const std::string& target, const std::string& location, bool has_token);

}  // namespace inkmesh::cli
