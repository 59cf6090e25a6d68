// Lets the cluster page start and stop the nodes of `inkmesh dev`. HTTP on a free port of 127.0.0.1:
//
//   GET  /              {"key":"…","nodes":[{"id":"ws1","pid":4711,"running":true,"cut_off":false}]}
//   POST /ws1/ACTION    stop, kill, cut, heal or start. Needs `Authorization: Bearer KEY`. Answers as GET does
//
// A browser tells with each request which page it comes from (Origin). Only pages of the cluster's nodes get an answer. A
// page elsewhere, also one whose host name was pointed at this machine, can neither read the key nor press a button.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli {

struct DevControlsReply {
  int status = 200;
  std::string body;  ///< JSON
};

class DevControls {
 public:
  /// Both are called on the thread that runs the io_context.
  struct Handlers {
    /// The list of nodes of the answer, as JSON.
    std::function<std::string()> nodes;
    /// Returns why the action is impossible; empty: it has begun.
    std::function<std::string(const NodeId& node, const std::string& action)> act;
  };

  /// Listens. `io` must outlive it. Throws std::runtime_error when it cannot.
  DevControls(asio::io_context& io, std::vector<std::string> origins, Handlers handlers);
  ~DevControls();

  /// "http://127.0.0.1:40123"
  const std::string& url() const {
    return url_;
  }

 private:
  struct Request {
    std::string method;
    std::string path;
    std::string origin;
    std::string authorization;
  };
  class Server;

  bool is_allowed(const std::string& origin) const;
  DevControlsReply answer(const Request& request);

  const std::vector<std::string> origins_;
  const Handlers handlers_;
  const std::string key_;
  std::string url_;
  std::unique_ptr<Server> server_;
};

/// The origins of pages that the cluster's nodes serve, at each name that this machine has for itself.
std::vector<std::string> origins_of(const ClusterConfig& cluster);

}  // namespace inkmesh::cli
