// How the features that a cluster can run without plug into the main loop. wiring/wiring.cpp lists them, and Loop::turn() has the order of a
// turn.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "access/revocations.h"
#include "inkmesh/config.h"
#include "inkmesh/core.h"
#include "mesh/mesh.h"
#include "node/inbox.h"
#include "node/rewriter.h"
#include "node/status/snapshot.h"
#include "server/server.h"
#include "store/store_threads.h"
#include "store/wal/wal_store.h"

namespace inkmesh::node {

/// The objects of a running node. They outlive the loop and its services.
struct NodeParts {
  ClusterConfig config;            ///< in use
  std::uint64_t memory_max_bytes;  ///< that the process may take
  Inbox& inbox;
  Core& core;            ///< services pass events to it only through Host::step()
  asio::io_context& io;  ///< run by the loop alone
  mesh::Mesh& mesh;
  store::WalStore& store;
  store::StoreThreads& store_threads;
  server::Server& server;
  Rewriter& rewriter;
  std::string dev_controls;  ///< see RunOptions
  LoopbackListening loopback;
  access::Revocations& revocations;  ///< those of the store are in it
};

/// The loop, as its services see it. Only for the loop's thread, and for their constructors.
class Host {
 public:
  virtual const NodeParts& parts() const = 0;
  /// When the turn began.
  virtual const Now& now() const = 0;
  /// Passes an event to the core. Its effects follow later in the same turn.
  virtual void step(Event&& event) = 0;
  virtual void send_to_clients(std::vector<server::Outgoing>&& frames) = 0;
  virtual Snapshot snapshot() = 0;

  MonotonicMs now_ms() const {
    return now().monotonic_ms;
  }
  void answer(ConnId conn, server::HttpResponse&& response) const {
    parts().server.answer(conn, std::move(response));
  }
  /// answer() as a function.
  std::function<void(ConnId, server::HttpResponse&&)> answerer() const {
    return [this](ConnId conn, server::HttpResponse&& response) { answer(conn, std::move(response)); };
  }

 protected:
  ~Host() = default;
};

constexpr MonotonicMs kNoDeadline = std::numeric_limits<MonotonicMs>::max();
/// How long a stopping node may hold back Drain, to store what its clients have left.
constexpr MonotonicMs kDrainMs = 10'000;

/// A service overrides what it needs. All but reload() run on the loop's thread, and must not block.
///
/// The loop offers each input to the services in their order, until one returns true. Only that one may move from it.
class Service {
 public:
  Service() = default;
  virtual ~Service() = default;
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  /// From a route's handler, from a WebSocket client, or from the service's own thread by Inbox::put(). Some service must take it.
  virtual bool take_request(server::ServiceRequest& /*request*/) {
    return false;
  }
  /// The server wants the next piece of an answer, or no more of it. Each service gets each demand.
  virtual void on_demand(const server::AnswerDemand& /*demand*/) {}
  /// Before the core gets ConnClosed, FreeMemory, LimitsChanged, Drain, or the SendCredit of a binary connection. The core does not get
  /// a credit that is taken. A Drain that is taken is offered again in each turn.
  virtual bool take_event(const Event& /*event*/) {
    return false;
  }
  /// The core's answers to HTTP requests and to the node's own connections, SendDeleted, RelayFromPeer, LogsMerged and MetaEntry. The core takes no
  /// event meanwhile.
  virtual bool take_effect(Effect& /*effect*/) {
    return false;
  }

  /// The loop waits no longer than until then. 0: the service has work now.
  virtual MonotonicMs next_ms() const {
    return kNoDeadline;
  }
  /// In each turn, before the core's effects.
  virtual void run() {}
  /// In each turn, after them. An event with effects must wait for run().
  virtual void end_turn() {}

  /// Adds its figures for /status and /metrics. Those of the core are there already.
  virtual void report(Snapshot& /*now*/) const {}
  /// On the main thread, as the last step of a reload that can fail. If it throws std::exception, nothing may have changed.
  virtual void reload(const ClusterConfig& /*next*/) {}
};

using Services = std::vector<std::unique_ptr<Service>>;

/// What a node serves besides its peers. Only `routes` is required.
struct Wiring {
  server::Routes routes;
  server::HttpFiles pages = {};
  /// Throws std::runtime_error if a file that the services need is wrong. It runs before the store is opened, which can take minutes.
  void (*check_files)(const ClusterConfig&) = nullptr;
  /// Runs while the store still shows whether it was restored or copied.
  void (*on_store_opened)(store::Store&) = nullptr;
  Services (*services)(Host&) = nullptr;
};

}  // namespace inkmesh::node
