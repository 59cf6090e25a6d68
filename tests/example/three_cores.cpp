// A cluster of three cores in one thread. Ann publishes a stroke at ws1, and Bob receives it at ws3.
//
// A core takes events and returns effects, and does nothing else. This file is all the rest: the clock, the disks, the network and
// the clients. In a node, src/node/loop.cpp has that job.
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "support/memory_store.h"

using namespace inkmesh;

struct Node {
  store::MemoryStore store;
  std::unique_ptr<Core> core;
  std::vector<Event> inbox;  ///< the events of its next turn
};

int main() {
  // By default two nodes, its homes, store a drawing. So do nodes with its author or a subscriber. Two commits acknowledge a stroke.
  std::map<NodeId, Node> nodes;
  for (const auto& [id, epoch] : {std::pair("ws1", "aaaaaaaa"), {"ws2", "bbbbbbbb"}, {"ws3", "cccccccc"}}) {
    CoreSettings settings;
    settings.nodes = {"ws1", "ws2", "ws3"};
    settings.self = id;
    settings.epoch = epoch;  // a real process draws a random one
    nodes[id].core = std::make_unique<Core>(settings, nodes[id].store.at_start());
  }

  const ConnId ann = 1;
  const ConnId bob = 2;
  const std::string line = R"({"line":[0,0,40,30]})";
  bool has_subscribed = false;
  bool is_acknowledged = false;
  bool has_arrived = false;

  for (MonotonicMs ms = 1; ms < 10'000; ++ms) {
    const Now now{ms, 1'800'000'000'000'000 + ms * 1000};
    for (auto& [id, node] : nodes) {
      Core& core = *node.core;
      std::vector<Event>& inbox = node.inbox;

      // The clock ticks, and the node introduces itself to the others twice a second.
      if (ms >= core.next_wakeup()) inbox.emplace_back(Tick{});
      for (auto& [peer_id, peer] : nodes) {
        if (peer_id != id && ms % 500 == 1) peer.inbox.emplace_back(PeerDialled{core.hello()});
      }

      // Bob connects to ws3 when it is ready, and opens the drawing.
      if (id == "ws3" && !has_subscribed && core.status().ready) {
        inbox.emplace_back(ConnOpened{bob, "bob"});
        inbox.emplace_back(Subscribe{bob, /*id=*/1, "sketch", StartAt{}});
        has_subscribed = true;
      }

      // One turn: events go in, and effects come out.
      Effects effects;
      for (Event& event : std::exchange(inbox, {}))
        core.step(std::move(event), now, effects);
      core.end_turn(now, effects);

      for (const Effect& effect : effects) {
        // The disk. Its answers are events of the next turn, and carry the ticket of their request.
        if (const auto* append = std::get_if<Append>(&effect)) {
          const store::WriteOutcome outcome = node.store.append({append});
          inbox.emplace_back(
              Committed{append->ticket, outcome.duplicates, /*lost_deletions=*/{}, node.store.position()});
        }
        if (const auto* entry = std::get_if<MetaEntry>(&effect)) node.store.put_meta({*entry});
        if (const auto* read = std::get_if<Read>(&effect)) inbox.emplace_back(node.store.read(*read));
        if (const auto* ask = std::get_if<AskIndex>(&effect))
          inbox.emplace_back(IndexAnswered{ask->ticket, node.store.ask(ask->query)});

        // The network. An effect of one core is an event of another.
        if (const auto* answer = std::get_if<SendHello>(&effect)) {
          Hello hello = core.hello();
          hello.accepts = answer->accepts;              // the peer's process that may send to this one
          hello.profile.witnessed = answer->witnessed;  // lets the peer notice a disk that was set back
          nodes.at(answer->peer).inbox.emplace_back(PeerAnswered{hello});
        }
        if (const auto* send = std::get_if<SendFrame>(&effect))
          nodes.at(send->peer).inbox.emplace_back(FrameReceived{id, core.hello().epoch, send->frame});
        if (const auto* gossip = std::get_if<SendGossip>(&effect)) {
          for (auto& [peer_id, peer] : nodes) {
            if (peer_id != id) peer.inbox.emplace_back(GossipReceived{gossip->message});
          }
        }

        // The clients. Ann draws as soon as Bob has the whole drawing, which is empty so far.
        if (const auto* live = std::get_if<SendLive>(&effect); live != nullptr && live->complete) {
          nodes.at("ws1").inbox.emplace_back(ConnOpened{ann, "ann"});
          nodes.at("ws1").inbox.emplace_back(Publish{ann, /*id=*/1, "sketch", "ann", /*op=*/1, line});
        }
        if (const auto* ack = std::get_if<SendAck>(&effect)) {
          std::cout << id << " tells Ann that " << ack->copies << " nodes have committed her stroke\n";
          is_acknowledged = ack->conn == ann;
        }
        if (const auto* delivery = std::get_if<DeliverStrokes>(&effect)) {
          const Stroke& stroke = *delivery->strokes.front();
          std::cout << id << " sends Bob stroke " << stroke.seq << " of " << stroke.origin << ": " << stroke.data
                    << "\n";
          has_arrived = delivery->to->front() == bob && stroke.data == line;
        }
        // The other effects are for retries, removals and failures. inkmesh/core.h lists all duties of a caller.
      }
    }
    if (is_acknowledged && has_arrived) return 0;
  }
  std::cerr << "after 10 s, the stroke " << (has_arrived ? "is not acknowledged" : "has not reached Bob") << "\n";
  return 1;
}
