#include "core/log/log_parts.h"

namespace inkmesh::core {

LogParts::LogParts(const CoreSettings& given, ClusterParts& nodes, Router& router)
    : witnessed(nodes.turn, given.meta),
      logs(nodes.turn, nodes.cluster, deleted, witnessed, make_origin(given.self, given.epoch), given.durability,
           given.limits),
      basics{nodes.turn,   nodes.cluster, logs,         nodes.interest, nodes.membership,
             nodes.clocks, nodes.links,   logs.store(), router,         nodes.client_limits},
      due(basics, witnessed) {}

void LogParts::tick() {
  witnessed.tick();
  logs.trim_quiet();
}

}  // namespace inkmesh::core
