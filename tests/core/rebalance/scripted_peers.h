// The core of the node "me" among peers that a test controls. They keep their links up, and by default agree to all that they are asked.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh {

class ScriptedPeers {
 public:
  struct Peer {
    NodeList in_force;
    Epoch epoch = "aaaaaaaa";
    Profile profile = {};
    bool is_up = true;
    bool confirms = true;             ///< the strokes that it is offered
    bool lets_copies_go = true;       ///< it answers MayDropCopies
    std::set<Channel> offered = {};   ///< to it, so far
    std::set<Channel> dropping = {};  ///< named in DroppingCopies
    std::optional<ListProgress> progress_of_me = {};
  };

  /// The node has an intact store with one stroke in each of the drawings, and has run for a while.
  ScriptedPeers(const NodeList& list, unsigned drawings, MonotonicMs extra_copies_ms = 86'400'000)
      : settings_(two_nodes()) {
    static_cast<NodeList&>(settings_) = list;
    settings_.extra_copies_ms = extra_copies_ms;
    settings_.state.list = list;
    settings_.state.complete_for = hash_of(list);
    std::vector<StoredHead> heads;
    for (unsigned number = 0; number < drawings; ++number)
      heads.push_back({drawing(number), "ws1~99999999", 1, 7, 1});
    for (const NodeId& id : list.nodes) {
      if (id != "me") peers[id] = {list};
    }
    core = std::make_unique<IndexedCore>(settings_, heads);
    run(3000);
    for (auto& [id, peer] : peers)
      peer.offered.clear();
  }

  static Channel drawing(unsigned number) {
    return "drawing_" + std::to_string(number);
  }

  void run(MonotonicMs duration_ms) {
    for (const MonotonicMs end_ms = ms_ + duration_ms; ms_ < end_ms;) {
      ms_ += 50;
      for (const auto& [id, peer] : peers) {
        if (!peer.is_up) continue;
        Heartbeat beat;
        beat.wall_us = ms_ * 1000;
        beat.needs_resync = peer.profile.may_lack_strokes;
        const Hello hello{id, peer.epoch, hash_of(peer.in_force), settings_.epoch, false, {}, peer.profile};
        inbox_.emplace_back(PeerAnswered{hello});
        inbox_.emplace_back(PeerDialled{hello, {}, false});
        inbox_.emplace_back(GossipReceived{GossipMessage{id, peer.epoch, beat}});
      }
      inbox_.emplace_back(Tick{});
      take_turn();
    }
  }
  /// With the next turn.
  void feed(Event event) {
    inbox_.push_back(std::move(event));
  }
  void send(const NodeId& from, LinkMessage message) {
    feed(FrameReceived{from, peers.at(from).epoch, {{std::move(message)}}});
  }
  /// A new process starts on what the node has stored, with that cluster file.
  void restart(const NodeList& file) {
    static_cast<NodeList&>(settings_) = file;
    settings_.epoch = "cccccccc";
    settings_.state = plan_start(stored, {"me", file}).state;
    inbox_.clear();
    core = std::make_unique<IndexedCore>(core->index, settings_);
  }

  std::unique_ptr<IndexedCore> core;
  std::map<NodeId, Peer> peers;
  NodeState stored;  ///< as last written

 private:
  void take_turn() {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : std::exchange(inbox_, {}))
      core->step(std::move(event), now, effects);
    core->end_turn(now, effects);
    for (const MetaEntry& entry : all<MetaEntry>(effects)) {
      if (entry.name == kStateEntry) stored = decode_state(entry.value).value();
    }
    for (const SendFrame& frame : all<SendFrame>(effects)) {
      if (!peers.at(frame.peer).is_up) continue;
      for (const LinkMessage& message : frame.frame.messages)
        answer(frame.peer, message);
    }
  }

  void answer(const NodeId& id, const LinkMessage& message) {
    Peer& peer = peers.at(id);
    if (const auto* digest = std::get_if<Digest>(&message)) send(id, DigestReply{digest->comparison, {}});
    if (const auto* query = std::get_if<HandoverQuery>(&message)) send(id, HandoverDone{query->token});
    if (const auto* progress = std::get_if<ListProgress>(&message)) peer.progress_of_me = *progress;
    if (const auto* note = std::get_if<DroppingCopies>(&message))
      peer.dropping.insert(note->channels.begin(), note->channels.end());
    if (const auto* question = std::get_if<MayDropCopies>(&message); question != nullptr && peer.lets_copies_go)
      send(id, DropCopies{question->batch, question->list_hash});
    const auto* const heads = std::get_if<Heads>(&message);
    if (heads == nullptr) return;
    for (const Heads::Entry& entry : heads->entries) {
      const auto* const offer = std::get_if<Offer>(&entry);
      if (offer == nullptr) continue;
      peer.offered.insert(offer->channel);
      if (peer.confirms) send(id, Heads{{Confirm{offer->channel, offer->heads}}});
    }
  }

  CoreSettings settings_;
  MonotonicMs ms_ = 1000;
  std::vector<Event> inbox_;
};

}  // namespace inkmesh
