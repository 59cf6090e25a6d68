// Measures what a mesh costs each of its nodes, from the events and effects of the cores.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <ctime>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core_status.h"
#include "inkmesh/stroke.h"
#include "wire/mesh_codec.h"
#include "world.h"

namespace inkmesh::sim {

/// Rates are per node and second of virtual time, within the measured window.
struct ScaleFigures {
  double gossip_messages = 0;  ///< received
  double gossip_bytes = 0;     ///< received, as encoded
  double frames = 0;           ///< sent
  double link_bytes = 0;       ///< sent, as encoded
  double repair_messages = 0;  ///< sent by anti-entropy and resync
  double pulls = 0;            ///< sent
  double turns = 0;
  double cpu_us = 0;        ///< CPU time of the core
  double start_cpu_ms = 0;  ///< CPU time of a node's core from its start to the window
  double ready_ms = 0;      ///< time until the last node was ready
  double memory_kib = 0;    ///< heap of a node's core at the end

  std::uint64_t openings = 0;
  /// Time from a subscription until all other nodes with subscribers would forward strokes to the node.
  double known_p50_ms = 0;
  double known_p99_ms = 0;
  /// Time from a subscribe until the subscriber is live, and until its history is complete.
  double live_p50_ms = 0;
  double live_p99_ms = 0;
  double complete_p50_ms = 0;
  double complete_p99_ms = 0;

  std::uint64_t forwarded = 0;     ///< strokes sent between nodes
  std::uint64_t for_interest = 0;  ///< to a node with subscribers, or without them since a moment
  std::uint64_t for_copies = 0;    ///< to a home without subscribers
  std::uint64_t for_nothing = 0;   ///< to other nodes

  std::uint64_t unacknowledged = 0;  ///< publishes without an ack, 0.5 s after the last one
  double wall_s = 0;                 ///< real time of the whole run
  std::uint64_t events = 0;          ///< simulated events of the whole run
  std::string broken;                ///< the first broken promise; empty: none
};

constexpr SimUs kQuietUs = 500_ms;
/// The longest wait for a turn: about the time between two turns of a busy node.
constexpr SimUs kTurnUsMax = 3_ms;
/// The longest time until peers know of a closed channel: a turn at both ends and the delay of the link.
constexpr SimUs kNoticeUs = 2 * kTurnUsMax + 1_ms;
constexpr std::size_t kDataBytes = 150;

inline std::uint64_t thread_ns() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000U + static_cast<std::uint64_t>(time.tv_nsec);
}

/// The time that reading the clock takes.
inline std::uint64_t clock_cost_ns() {
  std::uint64_t least = UINT64_MAX;
  for (int i = 0; i < 1000; ++i) {
    const std::uint64_t begin = thread_ns();
    least = std::min(least, thread_ns() - begin);
  }
  return least;
}

inline double percentile_ms(std::vector<SimUs>& times, double share) {
  if (times.empty()) return 0;
  const auto place = static_cast<std::size_t>(std::ceil(share * static_cast<double>(times.size()))) - 1;
  std::nth_element(times.begin(), times.begin() + static_cast<std::ptrdiff_t>(place), times.end());
  return static_cast<double>(times[place]) / 1000;
}

inline bool is_anti_entropy(const LinkMessage& message) {
  return std::holds_alternative<Digest>(message) || std::holds_alternative<DigestReply>(message) ||
         std::holds_alternative<HandoverQuery>(message) || std::holds_alternative<HandoverDone>(message);
}

class Meter : public TurnObserver {
 public:
  explicit Meter(World& world)
      : world_(world), clock_ns_(clock_cost_ns()), ready_at_(world.size(), 0), pending_(world.size()) {
    for (NodeIndex node = 0; node < world.size(); ++node)
      world.node(node).set_observer(*this);
  }

  void begin_window() {
    start_cpu_ns_ = std::exchange(cpu_ns_, 0);
    measuring_ = true;
    begun_ = world_.now();
    turns_ = frames_ = link_bytes_ = repair_ = pulls_ = 0;
    heartbeats_ = deltas_ = Gossip{};
    forwarded_ = for_interest_ = for_copies_ = for_nothing_ = 0;
  }

  void end_window() {
    measuring_ = false;
    const double nodes_s = static_cast<double>(world_.size()) * static_cast<double>(world_.now() - begun_) / 1e6;
    const auto rate = [&](auto count) { return static_cast<double>(count) / nodes_s; };
    figures.gossip_messages = rate(heartbeats_.received + deltas_.received);
    figures.gossip_bytes = rate(heartbeats_.received_bytes() + deltas_.received_bytes());
    figures.frames = rate(frames_);
    figures.link_bytes = rate(link_bytes_);
    figures.repair_messages = rate(repair_);
    figures.pulls = rate(pulls_);
    figures.turns = rate(turns_);
    figures.cpu_us = rate(cpu_ns_) / 1000;
    figures.start_cpu_ms = static_cast<double>(start_cpu_ns_) / 1e6 / static_cast<double>(world_.size());
    figures.forwarded = forwarded_;
    figures.for_interest = for_interest_;
    figures.for_copies = for_copies_;
    figures.for_nothing = for_nothing_;
    figures.ready_ms = static_cast<double>(*std::max_element(ready_at_.begin(), ready_at_.end())) / 1000;
  }

  void summarize() {
    figures.openings = live_.size();
    figures.known_p50_ms = percentile_ms(known_, 0.5);
    figures.known_p99_ms = percentile_ms(known_, 0.99);
    figures.live_p50_ms = percentile_ms(live_, 0.5);
    figures.live_p99_ms = percentile_ms(live_, 0.99);
    figures.complete_p50_ms = percentile_ms(complete_, 0.5);
    figures.complete_p99_ms = percentile_ms(complete_, 0.99);
  }

  /// A client subscribes, receives `live`, or unsubscribes.
  void subscribed(NodeIndex node, const Channel& channel) {
    if (measuring_) subscribed_at_[{node, channel}] = world_.now();
  }
  void received(NodeIndex node, const SendLive& live) {
    const auto found = subscribed_at_.find({node, live.channel});
    if (found == subscribed_at_.end()) return;
    const SimUs took = world_.now() - found->second;
    if (already_live_.insert(found->first).second) live_.push_back(took);
    if (!live.complete) return;
    complete_.push_back(took);
    already_live_.erase(found->first);
    subscribed_at_.erase(found);
  }
  void unsubscribed(NodeIndex node, const Channel& channel) {
    subscribed_at_.erase({node, channel});
    already_live_.erase({node, channel});
  }

  void turn_begins(NodeIndex node, const std::vector<Event>& events) override {
    for (const Event& event : events) {
      if (const auto* gossip = std::get_if<GossipReceived>(&event)) {
        take(node, gossip->message);
      } else if (const auto* frame = std::get_if<FrameReceived>(&event)) {
        take(node, *frame);
      } else if (const auto* subscribe = std::get_if<Subscribe>(&event)) {
        open(node, subscribe->channel);
      } else if (const auto* unsubscribe = std::get_if<Unsubscribe>(&event)) {
        Interest& interest = interest_of(unsubscribe->channel);
        interest.open.erase(node);
        interest.closed[node] = world_.now();
      }
    }
    turn_began_ns_ = thread_ns();
  }

  void turn_ended(NodeIndex node, const Effects& effects) override {
    const std::uint64_t spent = thread_ns() - turn_began_ns_;
    cpu_ns_ += spent - std::min(spent, clock_ns_);
    ++turns_;
    for (const Effect& effect : effects) {
      if (const auto* gossip = std::get_if<SendGossip>(&effect)) {
        send_gossip(node, gossip->message);
      } else if (const auto* frame = std::get_if<SendFrame>(&effect)) {
        send(frame->peer, frame->frame);
      }
    }
    // An opening that the turn's gossip does not contain was no change of the node's interest.
    auto& pending = pending_[node];
    pending.erase(std::remove_if(pending.begin(), pending.end(), [](const auto& each) { return each.version == 0; }),
                  pending.end());
  }

  ScaleFigures figures;

 private:
  struct Gossip {
    std::uint64_t sent = 0;
    std::uint64_t sent_bytes = 0;
    std::uint64_t received = 0;

    double received_bytes() const {
      return sent == 0 ? 0
                       : static_cast<double>(sent_bytes) / static_cast<double>(sent) * static_cast<double>(received);
    }
  };
  /// The nodes with subscribers of a channel.
  struct Interest {
    std::set<NodeIndex> open;
    std::map<NodeIndex, SimUs> closed;  ///< the latest time
    std::vector<NodeIndex> homes;
  };
  /// A channel that was newly opened at a node, until all others know of it.
  struct Pending {
    SimUs at = 0;
    std::uint64_t hash = 0;
    std::uint64_t version = 0;  ///< of the node's interest, the first with the channel; 0: not sent yet
    std::set<NodeIndex> unaware;
  };

  Interest& interest_of(const Channel& channel) {
    const auto [found, fresh] = interests_.try_emplace(channel);
    if (fresh) found->second.homes = world_.homes(channel);
    return found->second;
  }

  NodeIndex index(const NodeId& id) {
    const auto [found, fresh] = indices_.try_emplace(id, 0);
    if (fresh) found->second = world_.index_of(id);
    return found->second;
  }

  void open(NodeIndex node, const Channel& channel) {
    Interest& interest = interest_of(channel);
    if (!interest.open.insert(node).second || !measuring_ || interest.open.size() < 2) return;
    Pending pending{world_.now(), channel_hash(channel), 0, interest.open};
    pending.unaware.erase(node);
    pending_[node].push_back(std::move(pending));
  }

  /// Node `at` has received that version of the interest of `from`, or a later one. From now on it forwards strokes:
  /// after a gap `from` counts as interested in everything. `hash` 0: all channels of that version.
  void knows(NodeIndex at, NodeIndex from, std::uint64_t version, std::uint64_t hash) {
    auto& pending = pending_[from];
    for (auto it = pending.begin(); it != pending.end();) {
      const bool known = hash == 0 ? it->version != 0 && version >= it->version : it->hash == hash;
      if (!known || it->unaware.erase(at) == 0 || !it->unaware.empty()) {
        ++it;
        continue;
      }
      known_.push_back(world_.now() - it->at);
      it = pending.erase(it);
    }
  }

  void take(NodeIndex node, const GossipMessage& message) {
    const NodeIndex from = index(message.node);
    if (const auto* heartbeat = std::get_if<Heartbeat>(&message.body)) {
      ++heartbeats_.received;
      knows(node, from, heartbeat->interest_version, 0);
    } else {
      ++deltas_.received;
      knows(node, from, std::get<InterestDelta>(message.body).from + 1, 0);
    }
  }

  void take(NodeIndex node, const FrameReceived& event) {
    const NodeIndex from = index(event.peer);
    if (pending_[from].empty()) return;
    for (const LinkMessage& message : event.frame.messages) {
      if (const auto* full = std::get_if<InterestFull>(&message)) {
        knows(node, from, full->version, 0);
      } else if (const auto* pull = std::get_if<Pull>(&message)) {
        if (pull->interested) knows(node, from, 0, channel_hash(pull->channel));
      }
    }
  }

  void send_gossip(NodeIndex node, const GossipMessage& message) {
    const auto* delta = std::get_if<InterestDelta>(&message.body);
    Gossip& kind = delta != nullptr ? deltas_ : heartbeats_;
    ++kind.sent;
    kind.sent_bytes += wire::encode(message).size();
    if (delta == nullptr) {
      if (ready_at_[node] == 0 && world_.node(node).core().status().ready) ready_at_[node] = world_.now();
      return;
    }
    for (Pending& pending : pending_[node]) {
      const bool has = std::find(delta->opened.begin(), delta->opened.end(), pending.hash) != delta->opened.end();
      if (pending.version == 0 && has) pending.version = delta->from + 1;
    }
  }

  void send(const NodeId& peer, const Frame& frame) {
    if (!measuring_) return;
    const NodeIndex to = index(peer);
    ++frames_;
    link_bytes_ += wire::encode(frame).size();
    for (const LinkMessage& message : frame.messages) {
      if (is_anti_entropy(message)) ++repair_;
      if (std::holds_alternative<Pull>(message)) ++pulls_;
      if (const auto* run = std::get_if<StrokeRun>(&message)) count(to, *run);
    }
  }

  void count(NodeIndex to, const StrokeRun& run) {
    const Interest& interest = interest_of(run.channel());
    const auto closed = interest.closed.find(to);
    const bool closed_just_now = closed != interest.closed.end() && world_.now() < closed->second + kNoticeUs;
    const bool home = std::find(interest.homes.begin(), interest.homes.end(), to) != interest.homes.end();
    forwarded_ += run.strokes.size();
    (interest.open.count(to) != 0 || closed_just_now ? for_interest_
     : home                                          ? for_copies_
                                                     : for_nothing_) += run.strokes.size();
  }

  World& world_;
  const std::uint64_t clock_ns_;
  bool measuring_ = false;
  SimUs begun_ = 0;
  std::uint64_t turn_began_ns_ = 0;
  std::uint64_t cpu_ns_ = 0;
  std::uint64_t start_cpu_ns_ = 0;
  std::uint64_t turns_ = 0;
  std::uint64_t frames_ = 0;
  std::uint64_t link_bytes_ = 0;
  std::uint64_t repair_ = 0;
  std::uint64_t pulls_ = 0;
  std::uint64_t forwarded_ = 0;
  std::uint64_t for_interest_ = 0;
  std::uint64_t for_copies_ = 0;
  std::uint64_t for_nothing_ = 0;
  Gossip heartbeats_;
  Gossip deltas_;
  std::unordered_map<NodeId, NodeIndex> indices_;
  std::unordered_map<Channel, Interest> interests_;
  std::vector<SimUs> ready_at_;
  std::vector<std::vector<Pending>> pending_;  ///< by the node that opened it
  std::map<std::pair<NodeIndex, Channel>, SimUs> subscribed_at_;
  std::set<std::pair<NodeIndex, Channel>> already_live_;
  std::vector<SimUs> known_;
  std::vector<SimUs> live_;
  std::vector<SimUs> complete_;
};

}  // namespace inkmesh::sim
