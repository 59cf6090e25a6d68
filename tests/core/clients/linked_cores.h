// A fixture of cores that exchange their messages in memory.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/indexed_core.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::linked_cores {

constexpr MonotonicMs kStepMs = 50;

/// Nodes that hear each other at once.
class LinkedCores : public testing::Test {
 protected:
  struct Node {
    std::unique_ptr<IndexedCore> core;
    std::vector<Event> inbox;
    std::vector<TakeClients> takes;
    std::vector<std::pair<MonotonicMs, ConnId>> sent_away;
    std::string reason;  ///< of the last one that was sent away
    bool up = true;
    std::int64_t clock_error_ms = 0;

    bool takes_clients() const {
      return takes.empty() || takes.back().takes;
    }
  };

  explicit LinkedCores(std::size_t size = 3) {
    for (std::size_t i = 1; i <= size; ++i)
      ids_.push_back("ws" + std::to_string(i));
    for (const NodeId& id : ids_)
      start(id);
    run(6000);
    for (const NodeId& id : ids_) {
      EXPECT_TRUE(nodes_[id].core->status().ready) << id;
      EXPECT_TRUE(nodes_[id].takes.empty()) << id << " has refused clients while the cluster started";
    }
  }

  void start(const NodeId& id) {
    CoreSettings settings;
    settings.self = id;
    settings.epoch = epoch_from_bits(++epochs_ * 1'000'003);
    settings.nodes = ids_;
    settings.replicas = settings.ack = static_cast<std::uint32_t>(std::min<std::size_t>(ids_.size(), 2));
    settings.seed = epochs_;
    Node& node = nodes_[id];
    node.core = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
    node.inbox.clear();
    node.takes.clear();
    node.up = true;
  }

  void run(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end; ms_ += kStepMs) {
      for (const NodeId& id : ids_) {
        if (nodes_[id].up) turn(id);
      }
    }
  }

  void turn(const NodeId& id) {
    Node& node = nodes_[id];
    const Now now{ms_, (ms_ + static_cast<MonotonicMs>(node.clock_error_ms) + 1'000'000'000) * 1000};
    std::vector<Event> events = std::exchange(node.inbox, {});
    for (const NodeId& peer : ids_) {
      if (peer == id || !nodes_[peer].up) continue;
      Hello hello = nodes_[peer].core->hello();
      hello.accepts = node.core->hello().epoch;
      events.emplace_back(PeerAnswered{hello});
    }
    events.emplace_back(Tick{});
    Effects effects;
    for (Event& event : events)
      node.core->step(std::move(event), now, effects);
    node.core->end_turn(now, effects);
    for (Effect& effect : effects)
      std::visit([&](auto& each) { apply(id, each); }, effect);
  }

  template <typename Other>
  void apply(const NodeId& /*id*/, Other& /*effect*/) {}
  void apply(const NodeId& id, TakeClients& take) {
    nodes_[id].takes.push_back(take);
  }
  void apply(const NodeId& id, SendGoAway& away) {
    nodes_[id].sent_away.emplace_back(ms_, away.conn);
    nodes_[id].reason = away.reason;
  }
  void apply(const NodeId& id, Append& append) {
    nodes_[id].inbox.emplace_back(Committed{append.ticket});
  }
  void apply(const NodeId& id, SendGossip& gossip) {
    for (auto& [peer, node] : nodes_) {
      if (peer != id && node.up) node.inbox.emplace_back(GossipReceived{gossip.message});
    }
  }
  void apply(const NodeId& id, SendFrame& frame) {
    Node& to = nodes_[frame.peer];
    if (!to.up) return;
    to.inbox.emplace_back(FrameReceived{id, nodes_[id].core->hello().epoch, std::move(frame.frame)});
  }

  void feed(const NodeId& id, Event event) {
    nodes_[id].inbox.push_back(std::move(event));
  }
  bool ready(const NodeId& id) const {
    return nodes_.at(id).core->status().ready;
  }
  std::vector<std::string> reasons(const NodeId& id) const {
    return texts_of(nodes_.at(id).core->status().not_ready_reasons);
  }

  std::vector<NodeId> ids_;
  std::map<NodeId, Node> nodes_;
  std::uint64_t epochs_ = 0;
  MonotonicMs ms_ = 100'000;
};

}  // namespace inkmesh::linked_cores
