// Collects the status of each node of a cluster, through any one address of the cluster.
#pragma once

#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "inkmesh/problem.h"

namespace inkmesh::cli {

/// An entry of `problems` or `notes` in a node's status.
struct ReportedProblem {
  std::optional<ProblemCode> code;  ///< nothing: it is a code of a later release
  std::string text;
  NodeId peer = {};  ///< the other node that it is about, or empty
};

/// A node's answer to `GET /status`. The node may run another release, so any member may be missing.
class NodeStatus : public JsonObject {
 public:
  /// Nothing if the text is not a JSON object.
  static std::optional<NodeStatus> parse(std::string json);

  const std::string& json() const {
    return *json_;
  }
  std::string id() const {
    return text("node");
  }
  /// A member that is an object; an empty object if it is missing.
  JsonObject object(std::string_view name) const;
  /// The objects in a member that is an array.
  std::vector<JsonObject> objects(std::string_view name) const;

  std::vector<ReportedProblem> problems() const;
  std::vector<ReportedProblem> notes() const;

  /// The node has handed off its strokes and is not in its cluster file: its server may be switched off.
  bool has_left() const;

 private:
  NodeStatus(std::shared_ptr<const std::string> json, JsonObject members);

  std::shared_ptr<const std::string> json_;  ///< the members refer to it
};

/// What asking one node has brought.
struct NodeAnswer {
  std::string id;
  std::string address;               ///< for clients, as advertised
  std::optional<NodeStatus> status;  ///< nothing: the node gave none, and the members below say why
  std::string failure;               ///< for a table: "no answer", "no status", "needs a token" or "not asked"
  std::string reason;                ///< for a sentence
  std::string problem;               ///< set if the failure shows a problem that clients have, too
  bool has_old_program = false;      ///< found on its server, for a node that does not report it
  bool is_service_changing = false;  ///< found on its server: systemd is stopping or starting it
};

/// The node shows its status only to an administrator. Asking again does not help.
struct StatusNeedsToken : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The status of the node that answers at `url`; behind a load balancer, of the first one that accepts the token.
/// Throws StatusNeedsToken, or std::runtime_error if no node answers.
NodeStatus ask_one_node(const NodeUrl& url, const std::string& token);

/// An answer for `first`, which came from `url`, and for each node that any answering node lists. The node at `url` passes the
/// questions on. Nodes that it does not reach are asked at their own addresses if `cluster` is known, and then at their advertised ones.
std::vector<NodeAnswer> ask_all_nodes(const NodeUrl& url, const std::string& token, const NodeStatus& first,
                                      const ClusterConfig* cluster = nullptr);

}  // namespace inkmesh::cli
