#include "node/http/report_routes.h"

#include <algorithm>
#include <vector>

#include "inkmesh/core_status.h"
#include "server/http.h"
#include "wire/client_codec.h"

namespace inkmesh::node {

server::HttpAction ask_for_report(Report report, const server::HttpRequest& request,
                                  const server::QueryParameters& query) {
  // Empty values ask for nothing.
  if (const std::string node = query.text("node"); !node.empty() && !valid_node_id(node))
    throw server::BadRequest("node must be the id of a node, such as ws2");
  if (const std::string channel = query.text("channel"); !channel.empty() && !valid_channel(channel))
    throw server::BadRequest(wire::kChannelRule);
  return server::ServiceRequest::of(ReportWanted{request.conn, report, request.target});
}

std::variant<server::HttpResponse, GiveUpNodes> nodes_to_give_up(std::string_view target, const CoreStatus& core) {
  const std::string names = server::parameter_of(target, "nodes");
  GiveUpNodes event;
  for (std::size_t at = 0; at <= names.size();) {
    const NodeId& node = event.nodes.emplace_back(names.substr(at, names.find(',', at) - at));
    at += node.size() + 1;
    if (!valid_node_id(node)) return server::http_error(400, "name the lost nodes, as in /give-up?nodes=ws4,ws5");
    const std::vector<NodeId>& missing = core.list_change.missing;
    const auto is_it = [&node](const GivenUpNode& one) { return one.node == node; };
    if (std::count(missing.begin(), missing.end(), node) != 0 ||
        std::any_of(core.given_up.begin(), core.given_up.end(), is_it))
      continue;
    return server::http_error(
        409, core.self + " does not wait for " + node +
                 ". A node can be given up when it is down, and the other nodes have a cluster file without it");
  }
  return event;
}

}  // namespace inkmesh::node
