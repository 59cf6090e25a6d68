// A node with a fault sends its clients away while another node is better off, and only then.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/clients/linked_cores.h"

namespace inkmesh::admission_test {
namespace {

class Admission : public linked_cores::LinkedCores {
 protected:
  explicit Admission(std::size_t size = 3) : LinkedCores(size) {}
};

const Impaired kExpired{{{ProblemCode::certificate_expired, "certificate: it has expired"}}};
const std::vector<std::string> kFull{"full: the disk has no space for new strokes"};

TEST_F(Admission, AFullNodeSendsItsClientsToNodesWithRoom) {
  feed("ws1", ConnOpened{7, "ann"});
  feed("ws1", StoreFill{true});
  run(4000);
  EXPECT_EQ(reasons("ws1"), kFull);
  EXPECT_TRUE(nodes_["ws1"].core->status().is_over_fill) << "whatever the store uses by now";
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
  feed("ws1", kExpired);
  run(20'000);
  const auto& away = nodes_["ws1"].sent_away;
  ASSERT_EQ(away.size(), 3000U);
  EXPECT_GT(away.back().first - away.front().first, 6000U);
  EXPECT_LT(away.back().first - away.front().first, 10'000U);
}

TEST_F(Admission, WhenAllHaveTheSameFaultAllServe) {
  for (const NodeId& id : ids_) {
    feed(id, ConnOpened{7, "ann"});
    feed(id, kExpired);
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

TEST_F(Admission, APeerWhoseHeartbeatsSayFullIsNoBetterOff) {
  feed("ws1", kExpired);
  run(4000);
  EXPECT_FALSE(ready("ws1"));
  for (int i = 0; i < 20; ++i) {
    // Their heartbeats say so for a moment after each refused write.
    for (const char* peer : {"ws2", "ws3"}) {
      Heartbeat beat;
      beat.full = i % 4 == 0;
      beat.wall_us = (ms_ + 1'000'000'000) * 1000;
      feed("ws1", GossipReceived{GossipMessage{peer, nodes_[peer].core->hello().epoch, beat}});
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
    feed(id, kExpired);
  run(1000);
  for (const NodeId& id : ids_)
    feed(id, Impaired{});
  run(500);
  feed("ws3", kExpired);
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
  feed("ws1", kExpired);
  run(30'000);
  EXPECT_TRUE(ready("ws1"));
  EXPECT_TRUE(nodes_["ws1"].takes.empty() && nodes_["ws1"].sent_away.empty());
}

}  // namespace
}  // namespace inkmesh::admission_test
