// The objects that nearly all parts of the core use. They inherit it, so their constructors name only what is special to them.
#pragma once

#include "core/cluster/cluster_map.h"
#include "core/cluster/interest.h"
#include "core/cluster/links.h"
#include "core/cluster/membership.h"
#include "core/cluster/turn.h"
#include "core/log/channel_log.h"

namespace inkmesh::core {

struct Basics {
  Turn& turn_;
  const ClusterMap& cluster_;
  ChannelLogs& logs_;
  const Interest& interest_;
  const Membership& membership_;
  Links& links_;
};

}  // namespace inkmesh::core
