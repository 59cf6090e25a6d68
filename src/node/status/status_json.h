// GET /status and GET /readyz: the node's state for people, clients and load balancers.
#pragma once

#include <string>
#include <string_view>

#include "inkmesh/config.h"
#include "node/status/snapshot.h"

namespace inkmesh::node {

/// Clients rely on `node`, `epoch` and `nodes`. docs/reference/status.md explains the rest. `channel`: the person knows this one;
/// empty: none.
std::string status_json(const ClusterConfig& config, const Snapshot& now, std::string_view channel = {});

/// The members `node`, `epoch` and `nodes` of the status: all that clients need.
std::string nodes_json(const ClusterConfig& config, const CoreStatus& core);

/// GET /verify: the progress of the store's check, and what became of damaged strokes.
std::string verify_json(const Snapshot& now);

/// `{"ready":false,"reasons":["..."],"reason_codes":["starting"]}`
std::string ready_json(const CoreStatus& core);

}  // namespace inkmesh::node
