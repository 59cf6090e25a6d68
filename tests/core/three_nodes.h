// The core of the node "me" with the peers ws1 and ws2, which send heartbeats and nothing else.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/core.h"
#include "two_nodes.h"

namespace inkmesh {

class ThreeNodes {
 public:
  explicit ThreeNodes(const std::vector<StoredHead>& heads = {}, std::map<std::string, std::string> meta = {}) {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me", "ws1", "ws2"};
    settings.meta = std::move(meta);
    core = std::make_unique<IndexedCore>(settings, heads);
  }

  /// The first channel whose homes are these, in this order.
  Channel channel_of(const std::vector<NodeId>& homes) const {
    for (int number = 0;; ++number) {
      Channel channel = "drawing_" + std::to_string(number);
      if (core->homes(channel) == homes) return channel;
    }
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : events)
      core->step(std::move(event), now, effects);
    core->end_turn(now, effects);
    for (const SendFrame& frame : all<SendFrame>(effects))
      sent_[frame.peer].insert(sent_[frame.peer].end(), frame.frame.messages.begin(), frame.frame.messages.end());
    return effects;
  }

  /// Returns the effects of all turns.
  Effects run(MonotonicMs duration_ms) {
    Effects effects;
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      std::vector<Event> events;
      for (const NodeId& peer : up) {
        Heartbeat beat;
        beat.wall_us = ms_ * 1000;
        events.emplace_back(GossipReceived{GossipMessage{peer, "aaaaaaaa", beat}});
        PeerAnswered answer = answer_of(peer, core->hello().list_hash);
        events.emplace_back(answer);
        events.emplace_back(PeerDialled{answer.hello, {}, false});
      }
      events.emplace_back(Tick{});
      for (Effect& effect : turn(std::move(events)))
        effects.push_back(std::move(effect));
    }
    return effects;
  }

  /// The messages of one type that the peer was sent since the last call for it.
  template <typename Message>
  std::vector<Message> take(const NodeId& peer) {
    std::vector<Message> found;
    for (const LinkMessage& message : std::exchange(sent_[peer], {})) {
      if (const auto* one = std::get_if<Message>(&message)) found.push_back(*one);
    }
    return found;
  }

  std::unique_ptr<IndexedCore> core;
  std::vector<NodeId> up{"ws1", "ws2"};

 private:
  MonotonicMs ms_ = 1000;
  std::map<NodeId, std::vector<LinkMessage>> sent_;
};

}  // namespace inkmesh
