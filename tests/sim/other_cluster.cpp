#include "other_cluster.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "inkmesh/core_status.h"

namespace inkmesh::sim {
namespace {

constexpr SimUs kLockstepUs = 5_ms;
constexpr SimUs kCrossingHelloUs = 500_ms;
constexpr SimUs kUseEveryUs = 100_ms;

Options options_beside(const Options& live, Random& random) {
  Options options = calm(live.nodes, live.replicas, live.ack);
  options.seed = random.next();
  options.channels = live.channels;
  options.machines = live.machines;
  options.zones = live.zones;
  options.ack_zones = live.ack_zones;
  return options;
}

}  // namespace

OtherCluster::OtherCluster(World& live, Random random)
    : live_(live),
      random_(random),
      own_(std::make_unique<World>(options_beside(live.options(), random_))),
      live_tap_(*this, live_),
      own_tap_(*this, *own_) {
  for (NodeIndex node = 0; node < own_->size(); ++node)
    own_->node(node).set_addresses(1);
}

// ---- mistakes -------------------------------------------------------------------------------------------------------

void OtherCluster::copy_stores() {
  live_.note("the stores are copied for another cluster");
  for (NodeIndex node = 0; node < live_.size(); ++node) {
    own_->restore(node, *live_.node(node).store().backup());
    own_->node(node).set_address("other");
    copied_.push_back(own_->node(node).store().heads());
  }
}

void OtherCluster::keep_live_address(NodeIndex node) {
  live_.note("another cluster has the address of " + live_.node(node).id() + " in its file");
  own_->node(node).set_absent(true);
  for (NodeIndex caller = 0; caller < own_->size(); ++caller) {
    if (caller != node) cross(*own_, caller, live_, node);
  }
}

void OtherCluster::take_address(NodeIndex node, bool calls_back) {
  live_.note("a node of another cluster takes the address of " + live_.node(node).id() +
             (calls_back ? ", and its file" : ""));
  for (NodeIndex other = 0; other < live_.size(); ++other) {
    if (other == node) continue;
    cross(live_, other, *own_, node);
    if (calls_back) cross(*own_, node, live_, other);
  }
}

void OtherCluster::act_at_random() {
  const Options& options = live_.options();
  const auto node = static_cast<NodeIndex>(random_.below(live_.size()));
  live_.agenda().at(random_.below(options.faults_us / 2), [this, node] {
    if (is_over_) return;
    if (random_.chance(400)) copy_stores();
    const bool keeps_address = random_.chance(500);
    if (keeps_address) keep_live_address(node);
    start();
    live_.agenda().after(random_.between(1_s, 3_s), [this, node, keeps_address] {
      if (is_over_ || !has_id(live_)) return;
      // Two nodes with empty disks that find each other cannot know that they are of different clusters.
      const bool keeps_ids =
          live_.options().disk_loss_per_mille == 0 && live_.options().list_change != ListChange::join;
      if (!keeps_address && has_id(*own_)) take_address(node, keeps_ids && random_.chance(600));
      // With two nodes, it would be the live cluster's file.
      if (keeps_address && keeps_ids && live_.size() > 2)
        take_address((node + 1) % static_cast<NodeIndex>(live_.size()), false);
    });
  });
}

bool OtherCluster::has_id(World& world) {
  for (NodeIndex node = 0; node < world.size(); ++node) {
    const std::optional<Hello> hello = world.node(node).hello();
    if (!hello || hello->profile.standing != Standing::member) return false;
    if (world.node(node).state().cluster.value == 0) return false;
  }
  return true;
}

// ---- running --------------------------------------------------------------------------------------------------------

void OtherCluster::start() {
  is_running_ = true;
  started_at_ = live_.now();
  own_->start();
  for (NodeIndex node = 0; node < own_->size(); ++node) {
    if (own_->node(node).up()) own_->client("other" + std::to_string(node), node);
  }
  advance();
  use();
}

void OtherCluster::advance() {
  if (!is_running_) return;
  // Its checker is not asked: it does not know the strokes of copied stores.
  while (own_->agenda().step(live_.now() - started_at_)) {
  }
  for (Crossing& crossing : crossings_)
    keep_up(crossing);
  live_.agenda().after(kLockstepUs, [this] { advance(); });
}

void OtherCluster::use() {
  if (!is_running_) return;
  SimClient& client = *random_.pick(own_->clients());
  const Channel channel = "drawing_" + std::to_string(1 + random_.below(live_.options().channels));
  client.publish(channel);
  if (random_.chance(30)) client.delete_channel(channel);
  check();
  live_.agenda().after(kUseEveryUs, [this] { use(); });
}

void OtherCluster::end() {
  is_over_ = true;
  if (!std::exchange(is_running_, false)) return;
  check();
  for (Crossing& crossing : crossings_) {
    break_off(crossing);
    crossing.from_world->network().set_astray(crossing.from, crossing.to, false);
  }
  crossings_.clear();
}

void OtherCluster::check() {
  std::map<std::pair<Channel, Origin>, Seq> copied;
  for (const std::vector<StoredHead>& heads : copied_) {
    for (const StoredHead& head : heads) {
      Seq& seq = copied[{head.channel, head.origin}];
      seq = std::max(seq, head.seq);
    }
  }
  for (NodeIndex node = 0; node < live_.size(); ++node) {
    const auto crossed = [&](const StoredHead& head, const char* where) {
      live_.checker().violation(head.channel, head.origin + ":" + std::to_string(head.seq) + " has crossed to " +
                                                  live_.node(node).id() + where);
    };
    for (const StoredHead& head : live_.node(node).store().heads()) {
      if (own_tap_.origins.count(head.origin) != 0) crossed(head, " from another cluster");
    }
    for (const StoredHead& head : own_->node(node).store().heads()) {
      if (own_tap_.origins.count(head.origin) == 0 && head.seq > copied[{head.channel, head.origin}])
        crossed(head, " of another cluster");
    }
  }
}

// ---- connections ----------------------------------------------------------------------------------------------------

void OtherCluster::cross(World& from_world, NodeIndex from, World& to_world, NodeIndex to) {
  from_world.network().set_astray(from, to, true);
  crossings_.push_back({&from_world, from, &to_world, to});
}

void OtherCluster::break_off(Crossing& crossing) {
  SimNode& caller = crossing.from_world->node(crossing.from);
  if (crossing.is_answered && caller.origin() == crossing.caller)
    caller.feed(PeerDisconnected{crossing.to_world->node(crossing.to).id()});
  crossing = {crossing.from_world, crossing.from, crossing.to_world, crossing.to};
}

void OtherCluster::keep_up(Crossing& crossing) {
  SimNode& caller = crossing.from_world->node(crossing.from);
  SimNode& callee = crossing.to_world->node(crossing.to);
  const std::optional<Hello> hello = caller.hello();
  const bool is_first = crossing.caller.empty();
  if (!hello || !callee.hello()) return break_off(crossing);
  if (!is_first && (crossing.caller != caller.origin() || crossing.callee != callee.origin()))
    return break_off(crossing);
  if (crossing.from_world->now() < crossing.next_hello) return;
  crossing.caller = caller.origin();
  crossing.callee = callee.origin();
  crossing.next_hello = crossing.from_world->now() + kCrossingHelloUs;
  callee.feed(PeerDialled{*hello, "10.9.9.9", is_first});
}

void OtherCluster::carry_call(Crossing& crossing, const Effect& effect) {
  SimNode& callee = crossing.to_world->node(crossing.to);
  if (std::holds_alternative<SetPeers>(effect)) {
    crossing.next_hello = 0;
    keep_up(crossing);
  }
  const auto* const sent = std::get_if<SendFrame>(&effect);
  if (sent == nullptr || !crossing.is_accepted || make_origin(sent->peer, sent->epoch) != crossing.callee) return;
  if (const std::optional<Hello> caller = crossing.from_world->node(crossing.from).hello())
    callee.feed(FrameReceived{caller->node, caller->epoch, sent->frame});
}

void OtherCluster::carry_answer(Crossing& crossing, const Effect& effect) {
  SimNode& caller = crossing.from_world->node(crossing.from);
  if (const auto* const gossip = std::get_if<SendGossip>(&effect)) caller.feed(GossipReceived{gossip->message});
  const auto* const answer = std::get_if<SendHello>(&effect);
  std::optional<Hello> hello = crossing.to_world->node(crossing.to).hello();
  if (answer == nullptr || !hello || answer->peer != caller.id() || crossing.caller != caller.origin()) return;
  hello->accepts = answer->accepts;
  hello->profile.witnessed = answer->witnessed;
  crossing.is_answered = true;
  crossing.is_accepted = make_origin(caller.id(), answer->accepts) == crossing.caller;
  caller.feed(PeerAnswered{*hello});
}

OtherCluster::Tap::Tap(OtherCluster& owner, World& world) : owner_(owner), world_(world) {
  for (NodeIndex node = 0; node < world.size(); ++node)
    world.node(node).set_observer(*this);
}

void OtherCluster::Tap::turn_ended(NodeIndex node, const Effects& effects) {
  origins.insert(world_.node(node).origin());
  for (const Effect& effect : effects) {
    for (Crossing& crossing : owner_.crossings_) {
      if (crossing.from_world == &world_ && crossing.from == node) carry_call(crossing, effect);
      if (crossing.to_world == &world_ && crossing.to == node) carry_answer(crossing, effect);
    }
  }
}

}  // namespace inkmesh::sim
