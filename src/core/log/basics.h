// The objects that nearly all parts of the core use. They inherit it, so their constructors name only what is special to them.
#pragma once

#include "core/cluster/clocks.h"
#include "core/cluster/cluster_map.h"
#include "core/cluster/interest.h"
#include "core/cluster/links.h"
#include "core/cluster/membership.h"
#include "core/cluster/turn.h"
#include "core/log/channel_log.h"

namespace inkmesh::core {

/// Lets a part continue work that has waited, in parts that it may not include. Core::Parts implements it.
class Router {
 public:
  /// Takes an event to its part. `log`: the channel that the event names, which is loaded; null if it needs none.
  virtual void take(Event& event, ChannelLog* log) = 0;
  /// Takes an event as if it had just arrived, so it may have to wait for the store first.
  virtual void admit(Event& event) = 0;
  /// `deletion`: a stroke of kDeletionsChannel. `is_stored`: false if the store has refused it.
  virtual void on_deletion(const Stroke& deletion, bool is_stored) = 0;

 protected:
  ~Router() = default;
};

struct Basics {
  Turn& turn_;
  const ClusterMap& cluster_;
  ChannelLogs& logs_;
  const Interest& interest_;
  const Membership& membership_;
  const Clocks& clocks_;
  Links& links_;
  StoreRequests& store_;
  Router& router_;
  const LimitSettings& client_limits_;  ///< `limits` of the cluster file, as of the last reload
};

}  // namespace inkmesh::core
