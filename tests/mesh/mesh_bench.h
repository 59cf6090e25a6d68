// Meshes on loopback, run in turn on the test's thread until something has happened. Each stands for a node whose core
// accepts the latest process of every peer.
#pragma once

#include <algorithm>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/config.h"
#include "mesh/mesh.h"
#include "support/held_port.h"
#include "support/patience.h"
#include "support/test_clock.h"

namespace inkmesh::mesh {

inline ServiceAddress loopback() {
  const Address address{"127.0.0.1", free_port()};
  return {address, address};
}

inline ClusterConfig cluster_of(const std::vector<NodeId>& ids) {
  ClusterConfig config;
  for (const NodeId& id : ids)
    config.nodes.push_back({id, loopback(), loopback(), loopback()});
  return config;
}

const Epoch kEpoch = "5k2m9x1q";

inline GossipMessage heartbeat(const NodeId& node, std::uint64_t version) {
  Heartbeat beat;
  beat.interest_version = version;
  beat.wall_us = 1'763'890'000'000'000;
  return {node, kEpoch, beat};
}

/// A frame with one signal of that client, with that many bytes of data.
inline Frame frame_of(std::uint64_t client, std::size_t data_bytes = 16) {
  return {{SignalMessage{"drawing_a", {std::to_string(client), {}, '"' + std::string(data_bytes, 'x') + '"'}}}};
}

/// The clock of its meshes runs without stalls, until the test stops it. Then no timeout can end a connection.
class Bench {
 public:
  explicit Bench(const std::vector<NodeId>& ids) : config(cluster_of(ids)) {
    run_clock_without_stalls();
    for (const NodeId& id : ids)
      start(id);
  }
  ~Bench() {
    run_clock_without_stalls();
  }
  Bench(const Bench&) = delete;
  Bench& operator=(const Bench&) = delete;

  void start(const NodeId& id, const Epoch& epoch = kEpoch) {
    start_with(config, id, epoch, id);
  }
  /// A second process for a node, under another name in this bench.
  void start_with(const ClusterConfig& its_config, const NodeId& id, const Epoch& epoch, const std::string& name,
                  const access::NodeKey* key = nullptr) {
    auto process = std::make_unique<Process>();
    process->mesh = std::make_unique<Mesh>(process->io, its_config, Hello{id, epoch, 1}, key);
    processes[name] = std::move(process);
  }
  void stop(const NodeId& id) {
    processes.erase(id);
    seen.erase(id);
  }
  Mesh& mesh(const NodeId& id) {
    return *processes.at(id)->mesh;
  }
  const NodeSettings& settings(const NodeId& id) const {
    return *std::find_if(config.nodes.begin(), config.nodes.end(), [&](const auto& node) { return node.id == id; });
  }

  /// One turn of that node's loop.
  void turn(const NodeId& id, std::vector<Event>& events) {
    Process& process = *processes.at(id);
    if (!process.mesh->waits() && process.io.poll_one() == 0) std::this_thread::sleep_for(std::chrono::milliseconds(2));
    for (int n = 0; n < 100 && process.io.poll_one() > 0; ++n) {
    }
    const std::size_t before = events.size();
    process.mesh->take(events);
    for (std::size_t i = before; i < events.size(); ++i) {
      const auto* dialled = std::get_if<PeerDialled>(&events[i]);
      if (dialled != nullptr && answers) process.mesh->send(SendHello{dialled->hello.node, dialled->hello.epoch});
    }
  }
  /// Runs every mesh until `done`; false when that does not come.
  bool until(const std::function<bool()>& done) {
    const auto end = RealClock::now() + kPatience;
    while (!done()) {
      if (RealClock::now() > end) return false;
      for (auto& [id, process] : processes)
        turn(id, seen[id]);
    }
    return true;
  }

  /// Runs every mesh often enough for the messages on their way to be answered.
  void settle() {
    int rounds = 0;
    until([&] { return ++rounds > 10; });
  }
  void run_for(std::chrono::milliseconds time) {
    const auto end = std::chrono::steady_clock::now() + time;
    until([&] { return std::chrono::steady_clock::now() > end; });
  }

  template <typename What>
  std::vector<What> all(const NodeId& at) {
    std::vector<What> found;
    for (const Event& event : seen[at]) {
      if (const auto* what = std::get_if<What>(&event)) found.push_back(*what);
    }
    return found;
  }

  /// How often the link to that peer has come up.
  std::size_t connects(const NodeId& at, const NodeId& peer) {
    std::size_t count = 0;
    bool up = false;
    for (const Event& event : seen[at]) {
      if (const auto* lost = std::get_if<PeerDisconnected>(&event)) up = up && lost->peer != peer;
      const auto* answered = std::get_if<PeerAnswered>(&event);
      if (answered != nullptr && answered->hello.node == peer && !std::exchange(up, true)) ++count;
    }
    return count;
  }
  /// How many Hellos `at` has got from processes that dialled it, and for which `counts` is true.
  std::size_t hellos(const NodeId& at, const std::function<bool(const Hello&)>& counts) {
    std::size_t count = 0;
    for (const PeerDialled& event : all<PeerDialled>(at))
      count += counts(event.hello) ? 1 : 0;
    return count;
  }
  std::size_t disconnects(const NodeId& at, const NodeId& peer) {
    std::size_t count = 0;
    for (const PeerDisconnected& event : all<PeerDisconnected>(at))
      count += event.peer == peer ? 1 : 0;
    return count;
  }
  /// Numbers of the frames (see frame_of()) that `at` got from `from`, as they came.
  std::vector<std::uint64_t> numbers(const NodeId& at, const NodeId& from) {
    std::vector<std::uint64_t> found;
    for (const Event& event : seen[at]) {
      const auto* received = std::get_if<FrameReceived>(&event);
      if (received != nullptr && received->peer == from)
        found.push_back(std::stoull(std::get<SignalMessage>(received->frame.messages[0]).signal.client));
    }
    return found;
  }
  std::size_t heartbeats(const NodeId& at, const NodeId& from) {
    std::size_t count = 0;
    for (const GossipReceived& event : all<GossipReceived>(at))
      count += event.message.node == from ? 1 : 0;
    return count;
  }

  /// Gossips from one node until the other has heard it: a SUB that joins late misses what came before.
  bool gossip_arrives(const NodeId& from, const NodeId& at) {
    const std::size_t before = heartbeats(at, from);
    std::uint64_t version = 0;
    return until([&] {
      mesh(from).send(SendGossip{heartbeat(from, ++version)});
      return heartbeats(at, from) > before;
    });
  }

  struct Process {
    asio::io_context io{1};
    asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
    std::unique_ptr<Mesh> mesh;
  };

  ClusterConfig config;
  std::map<NodeId, std::unique_ptr<Process>> processes;
  std::map<NodeId, std::vector<Event>> seen;
  bool answers = true;  ///< those who dial
};

}  // namespace inkmesh::mesh
