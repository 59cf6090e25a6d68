// A node with a fault sends its clients away while another node is better off, and only then.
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

namespace inkmesh::admission_test {
namespace {

constexpr MonotonicMs kStepMs = 50;

/// Nodes that hear each other at once. Those of an earlier release do not know each other's faults.
class Admission : public testing::Test {
 protected:
  struct Node {
    std::unique_ptr<IndexedCore> core;
    std::vector<Event> inbox;
    std::vector<TakeClients> takes;
    std::vector<std::pair<MonotonicMs, ConnId>> sent_away;
    std::string reason;  ///< of the last one that was sent away
    bool up = true;
    bool is_old = false;
    std::int64_t clock_error_ms = 0;

    bool takes_clients() const {
      return takes.empty() || takes.back().takes;
    }
  };

  explicit Admission(std::size_t size = 3) {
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
    std::vector<LinkMessage> messages;
    for (LinkMessage& message : frame.frame.messages) {
      const bool is_note = std::holds_alternative<Unfit>(message);
      if (!is_note || (!to.is_old && !nodes_[id].is_old)) messages.push_back(std::move(message));
    }
    to.inbox.emplace_back(FrameReceived{id, nodes_[id].core->hello().epoch, {std::move(messages)}});
  }

  void feed(const NodeId& id, Event event) {
    nodes_[id].inbox.push_back(std::move(event));
  }
  bool ready(const NodeId& id) const {
    return nodes_.at(id).core->status().ready;
  }
  std::vector<std::string> reasons(const NodeId& id) const {
    return nodes_.at(id).core->status().not_ready_reasons;
  }

  std::vector<NodeId> ids_;
  std::map<NodeId, Node> nodes_;
  std::uint64_t epochs_ = 0;
  MonotonicMs ms_ = 100'000;
};

const std::vector<std::string> kFull{"full: the disk has no space for new strokes"};

TEST_F(Admission, AFullNodeSendsItsClientsToNodesWithRoom) {
  feed("ws1", ConnOpened{7, "ann"});
  feed("ws1", StoreFill{true});
  run(4000);
  EXPECT_EQ(reasons("ws1"), kFull);
  EXPECT_EQ(nodes_["ws1"].sent_away.size(), 1U);
  EXPECT_EQ(nodes_["ws1"].reason, kFull[0]);
  ASSERT_FALSE(nodes_["ws1"].takes_clients());
  EXPECT_EQ(nodes_["ws1"].takes.back().reason, kFull[0]);
  EXPECT_TRUE(ready("ws2") && ready("ws3"));

  feed("ws1", ConnOpened{8, "bob"});
  run(100);
  EXPECT_EQ(nodes_["ws1"].sent_away.size(), 2U) << "its handshake had begun before";

  feed("ws1", StoreFill{});
  run(4000);
  EXPECT_FALSE(nodes_["ws1"].takes_clients()) << "it may be full again in a moment";
  run(1500);
  EXPECT_TRUE(ready("ws1") && nodes_["ws1"].takes_clients());
}

TEST_F(Admission, ThousandsAreSentAwayOneAfterTheOther) {
  for (ConnId conn = 1; conn <= 3000; ++conn)
    feed("ws1", ConnOpened{conn, "client"});
  feed("ws1", Impaired{{"certificate: it has expired"}});
  run(20'000);
  const auto& away = nodes_["ws1"].sent_away;
  ASSERT_EQ(away.size(), 3000U);
  EXPECT_GT(away.back().first - away.front().first, 6000U);
  EXPECT_LT(away.back().first - away.front().first, 10'000U);
}

TEST_F(Admission, WhenAllHaveTheSameFaultAllServe) {
  for (const NodeId& id : ids_) {
    feed(id, ConnOpened{7, "ann"});
    feed(id, Impaired{{"certificate: it has expired"}});
  }
  run(30'000);
  for (const NodeId& id : ids_) {
    EXPECT_TRUE(ready(id));
    EXPECT_TRUE(nodes_[id].takes.empty() && nodes_[id].sent_away.empty()) << id;
  }
  feed("ws3", Impaired{});
  run(8000);
  EXPECT_TRUE(ready("ws3"));
  EXPECT_EQ(reasons("ws1"), std::vector<std::string>{"certificate: it has expired"});
  EXPECT_FALSE(ready("ws2"));
  nodes_["ws3"].up = false;
  run(3000);
  EXPECT_TRUE(ready("ws1") && ready("ws2")) << "nobody is better off any more";
  EXPECT_TRUE(nodes_["ws1"].takes_clients());
}

TEST_F(Admission, NodesOfAnEarlierReleaseCountUnlessTheyAreFull) {
  nodes_["ws2"].is_old = nodes_["ws3"].is_old = true;
  feed("ws1", Impaired{{"certificate: it has expired"}});
  run(4000);
  EXPECT_FALSE(ready("ws1"));
  for (int i = 0; i < 20; ++i) {
    // Their heartbeats say so for a moment after each refused write.
    for (const char* old : {"ws2", "ws3"}) {
      Heartbeat beat;
      beat.full = i % 4 == 0;
      beat.wall_us = (ms_ + 1'000'000'000) * 1000;
      feed("ws1", GossipReceived{GossipMessage{old, nodes_[old].core->hello().epoch, beat}});
    }
    run(500);
    EXPECT_TRUE(ready("ws1") || i == 0);
  }
}

TEST_F(Admission, AWrongClockSendsClientsAwayAndASingleRefusedWriteDoesNot) {
  nodes_["ws1"].clock_error_ms = 90'000;
  run(4000);
  ASSERT_EQ(reasons("ws1").size(), 1U);
  EXPECT_EQ(reasons("ws1")[0], "clock: 90 s off the median of all nodes");
  EXPECT_TRUE(ready("ws2") && ready("ws3"));
  EXPECT_NEAR(static_cast<double>(nodes_["ws1"].core->status().clock_lead_ms), 90'000, 100);
  nodes_["ws1"].clock_error_ms = 0;
  run(6000);
  EXPECT_TRUE(ready("ws1"));
}

TEST_F(Admission, AFaultThatIsOverSendsNobodyAway) {
  for (const NodeId& id : ids_)
    feed(id, Impaired{{"certificate: it has expired"}});
  run(1000);
  for (const NodeId& id : ids_)
    feed(id, Impaired{});
  run(500);
  feed("ws3", Impaired{{"certificate: it has expired"}});
  run(50);
  feed("ws3", Impaired{});
  run(20'000);
  for (const NodeId& id : ids_)
    EXPECT_TRUE(nodes_[id].takes.empty()) << id;
}

TEST_F(Admission, AStoppingNodeRefusesHandshakes) {
  feed("ws1", Drain{});
  run(50);
  ASSERT_FALSE(nodes_["ws1"].takes_clients());
  EXPECT_EQ(nodes_["ws1"].takes.back().reason, "draining: the node is about to stop");
}

TEST_F(Admission, ANodeThatStartsForLongRefusesHandshakesWhileOthersServe) {
  nodes_["ws3"].up = false;
  nodes_["ws1"].up = false;
  run(3000);
  start("ws1");
  run(2500);
  ASSERT_FALSE(ready("ws1")) << "its peers have yet to hand over what they hold for it";
  ASSERT_FALSE(nodes_["ws1"].takes_clients());
  EXPECT_EQ(nodes_["ws1"].takes.back().reason.substr(0, 9), "starting:");
  run(3000);
  EXPECT_TRUE(ready("ws1") && nodes_["ws1"].takes_clients());
}

struct AloneTest : Admission {
  AloneTest() : Admission(1) {}
};

TEST_F(AloneTest, ANodeAloneServesWhateverHappens) {
  feed("ws1", ConnOpened{7, "ann"});
  feed("ws1", StoreFill{true, true});
  feed("ws1", Impaired{{"certificate: it has expired"}});
  run(30'000);
  EXPECT_TRUE(ready("ws1"));
  EXPECT_TRUE(nodes_["ws1"].takes.empty() && nodes_["ws1"].sent_away.empty());
}

}  // namespace
}  // namespace inkmesh::admission_test
