// Asks the URL that the node advertises once a minute, so that alerts cover the load balancer and its certificate. `inkmesh status` asks
// by itself, because it must not report an old result.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/worker.h"
#include "http_client/site.h"
#include "node/service.h"

namespace inkmesh::node {

class PublicAddressService : public Service {
 public:
  explicit PublicAddressService(Host& host);

  void report(Snapshot& now) const override;
  void reload(const ClusterConfig& next) override;

 private:
  struct Target {
    std::string url;  ///< empty: the node advertises none
    std::vector<std::string> balancers;
  };

  void watch();
  /// Nothing: the object ends.
  std::optional<Target> await_target();
  void ask(const Target& target);

  const NodeId self_;
  mutable Mutex mutex_;
  Target target_ GUARDED_BY(mutex_);
  std::optional<PublicAddressStatus> status_ GUARDED_BY(mutex_);
  Worker worker_{"public-address", mutex_};
};

}  // namespace inkmesh::node
