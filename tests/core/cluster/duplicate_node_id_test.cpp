// Two processes under one node id: whole cores, and a network that leads an address to one of them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/indexed_core.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::duplicate_node_id_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr MonotonicMs kStepMs = 10;
constexpr MonotonicMs kHelloMs = 500;
constexpr MonotonicMs kSilenceMs = 2000;
const std::vector<NodeId> kNodes{"ws1", "ws2", "ws3"};

struct Process {
  /// The connection that it has dialled to a node's address.
  struct Connection {
    Process* to = nullptr;
    bool first = true;
    bool answered = false;
    MonotonicMs next_hello_ms = 0;
    MonotonicMs answered_ms = 0;
  };

  NodeId id;
  std::string address;
  std::unique_ptr<IndexedCore> core;  ///< none: it has ended
  Epoch epoch;
  bool paused = false;
  std::map<NodeId, Connection> connections;
  std::vector<Event> inbox;
  std::string log;
  std::vector<ConnId> sent_away;
  std::vector<SendError> errors;
  std::vector<SendAck> acks;
  std::vector<Halt> halts;

  CoreStatus status() const {
    return core->status();
  }
  PeerStatus peer(const NodeId& of) const {
    const std::vector<PeerStatus> peers = status().peers;
    return *std::find_if(peers.begin(), peers.end(), [&](const PeerStatus& peer) { return peer.id == of; });
  }
  bool superseded() const {
    return !status().superseded_by.empty();
  }
};

class DuplicateNodeId : public testing::Test {
 protected:
  DuplicateNodeId() {
    for (const NodeId& id : kNodes)
      at_address[id] = &start(id, "10.0.0." + id.substr(2));
    run(3'000);
    for (const auto& process : processes)
      EXPECT_TRUE(process->status().ready) << process->id;
  }

  /// A new process. Others reach it once the node's address leads to it.
  Process& start(const NodeId& id, const std::string& address) {
    auto process = std::make_unique<Process>();
    CoreSettings settings;
    settings.self = process->id = id;
    settings.epoch = process->epoch = epoch_from_bits(++epochs * 1'000'003);
    settings.nodes = kNodes;
    settings.seed = epochs;
    process->address = address;
    process->core = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
    processes.push_back(std::move(process));
    return *processes.back();
  }
  void end(Process& process) {
    process.core.reset();
    if (at_address[process.id] == &process) at_address[process.id] = nullptr;
  }
  Process& restart(Process& process) {
    end(process);
    return *(at_address[process.id] = &start(process.id, process.address));
  }

  void run(MonotonicMs ms) {
    for (const MonotonicMs until = now_ms + ms; now_ms < until; now_ms += kStepMs) {
      for (std::size_t i = 0; i < processes.size(); ++i) {
        Process& process = *processes[i];
        if (!process.core || process.paused) continue;
        for (const NodeId& id : kNodes)
          connect(process, id);
        turn(process);
      }
    }
  }
  /// How long it takes until that is so; fails after `at_most_ms`.
  template <typename Condition>
  MonotonicMs until(MonotonicMs at_most_ms, Condition condition) {
    const MonotonicMs from = now_ms;
    while (!condition()) {
      if (now_ms - from > at_most_ms) {
        ADD_FAILURE() << "not within " << at_most_ms << " ms";
        break;
      }
      run(kStepMs);
    }
    return now_ms - from;
  }

  Process& node(std::size_t number) {
    return *processes[number - 1];
  }
  static Hello hello_of(const Process& process) {
    return process.core->hello();
  }

  std::uint64_t epochs = 0;
  MonotonicMs now_ms = 100'000;
  std::vector<std::unique_ptr<Process>> processes;
  std::map<NodeId, Process*> at_address;
  std::vector<std::pair<NodeId, Event>> frames;  ///< all that were sent, with their receivers

 private:
  void disconnect(Process& process, const NodeId& id) {
    Process::Connection& connection = process.connections[id];
    if (connection.answered) process.inbox.emplace_back(PeerDisconnected{id});
    connection = {};
  }
  void connect(Process& process, const NodeId& id) {
    Process::Connection& connection = process.connections[id];
    // A process dials its own address once.
    if (id == process.id && !connection.first) return;
    const bool silent = connection.to != nullptr && now_ms > connection.answered_ms + kSilenceMs;
    if (connection.to != nullptr && (!connection.to->core || silent)) disconnect(process, id);
    if (connection.to == nullptr && at_address[id] != nullptr) {
      connection.to = at_address[id];
      connection.answered_ms = now_ms;
    }
    if (connection.to == nullptr || now_ms < connection.next_hello_ms) return;
    connection.next_hello_ms = now_ms + kHelloMs;
    connection.to->inbox.emplace_back(
        PeerDialled{hello_of(process), process.address, std::exchange(connection.first, false)});
  }

  void turn(Process& process) {
    Effects effects;
    const Now now{now_ms, now_ms * 1000};
    for (Event& event : std::exchange(process.inbox, {}))
      process.core->step(std::move(event), now, effects);
    if (now_ms >= process.core->next_wakeup()) process.core->step(Tick{}, now, effects);
    process.core->end_turn(now, effects);
    for (Effect& effect : effects)
      std::visit([&](auto& asked) { apply(process, asked); }, effect);
  }

  template <typename Other>
  void apply(Process& /*process*/, Other& /*other*/) {}
  void apply(Process& process, LogLine& line) {
    process.log += line.text + '\n';
  }
  void apply(Process& process, SendGoAway& away) {
    process.sent_away.push_back(away.conn);
  }
  void apply(Process& process, SendError& error) {
    process.errors.push_back(error);
  }
  void apply(Process& process, SendAck& ack) {
    process.acks.push_back(ack);
  }
  void apply(Process& process, Halt& halt) {
    process.halts.push_back(halt);
  }
  void apply(Process& process, Append& append) {
    process.inbox.emplace_back(Committed{append.ticket});
  }
  /// Subscribers hear the process that the address leads to.
  void apply(Process& process, SendGossip& gossip) {
    if (at_address[process.id] != &process) return;
    for (const auto& other : processes) {
      if (other->core && other->id != process.id) other->inbox.emplace_back(GossipReceived{gossip.message});
    }
  }
  void apply(Process& process, SendFrame& frame) {
    const Process::Connection& connection = process.connections[frame.peer];
    if (!connection.answered) return;
    connection.to->inbox.emplace_back(FrameReceived{process.id, process.epoch, frame.frame});
    frames.emplace_back(frame.peer, connection.to->inbox.back());
  }
  void apply(Process& process, SendHello& answer) {
    Hello hello = hello_of(process);
    hello.accepts = answer.accepts;
    for (const auto& dialler : processes) {
      Process::Connection& connection = dialler->connections[process.id];
      if (dialler->id != answer.peer || connection.to != &process) continue;
      connection.answered = true;
      connection.answered_ms = now_ms;
      dialler->inbox.emplace_back(PeerAnswered{hello});
    }
  }
  void apply(Process& process, Redial& redial) {
    disconnect(process, redial.peer);
  }
  void apply(Process& process, ProbePeer& probe) {
    const Process* there = at_address[probe.peer];
    if (there == nullptr || there->paused || there == process.connections[probe.peer].to) return;
    disconnect(process, probe.peer);
  }
};

Publish publish(ConnId conn, Op op) {
  Publish publish;
  publish.conn = conn;
  publish.channel = "drawing_1";
  publish.client = "bob";
  publish.op = op;
  publish.data = "1";
  return publish;
}

TEST_F(DuplicateNodeId, ASecondProcessDoesNotStartWhileTheFirstAnswersAtTheAddress) {
  Process& second = start("ws1", "10.0.0.9");
  EXPECT_LE(until(1'000, [&] { return !second.halts.empty(); }), 100U);
  EXPECT_TRUE(second.halts.front().cannot_start);
  EXPECT_THAT(second.halts.front().reason, HasSubstr("another process already runs as ws1, epoch " + node(1).epoch));
  end(second);
  run(2'000);
  EXPECT_THAT(node(1).log, HasSubstr("another process tried to start as ws1, epoch " + second.epoch + " at 10.0.0.9"));
  for (const std::size_t peer : {2U, 3U}) {
    EXPECT_EQ(node(peer).peer("ws1").epoch, node(1).epoch);
    EXPECT_THAT(node(peer).log, Not(HasSubstr("two processes run")));
  }
  EXPECT_TRUE(node(1).status().ready);
}

TEST_F(DuplicateNodeId, TheOneAtTheAddressCountsAndTheOtherIsReportedAndTakesNoClients) {
  Process& first = node(1);
  first.paused = true;
  Process& second = start("ws1", "10.0.0.9");
  run(8'000);
  EXPECT_THAT(second.halts, testing::IsEmpty()) << "nobody answered at the address";
  EXPECT_EQ(node(2).peer("ws1").epoch, first.epoch);
  EXPECT_THAT(node(2).log, HasSubstr("ws2 refuses a process that connects as ws1 at 10.0.0.9"));

  first.paused = false;
  const MonotonicMs reported = until(
      3'000, [&] { return node(2).peer("ws1").duplicate && node(3).peer("ws1").duplicate && second.superseded(); });
  EXPECT_LE(reported, 3'000U);
  for (const std::size_t peer : {2U, 3U}) {
    EXPECT_EQ(node(peer).peer("ws1").epoch, first.epoch);
    EXPECT_EQ(node(peer).peer("ws1").duplicate->epoch, second.epoch);
    EXPECT_EQ(node(peer).peer("ws1").duplicate->address, "10.0.0.9");
    EXPECT_THAT(node(peer).log, HasSubstr("two processes run as ws1: this node uses epoch " + first.epoch +
                                          " and ignores epoch " + second.epoch + " at 10.0.0.9. Stop one of the two"));
  }
  EXPECT_EQ(second.status().superseded_by, first.epoch);
  EXPECT_THAT(texts_of(second.status().not_ready_reasons),
              ElementsAre(HasSubstr("superseded: another process runs as ws1")));
  run(30'000);
  EXPECT_TRUE(first.status().ready);
  EXPECT_FALSE(first.superseded());

  end(second);
  until(3'000, [&] { return !node(2).peer("ws1").duplicate && !node(3).peer("ws1").duplicate; });
  EXPECT_THAT(node(2).log, HasSubstr("one process runs as ws1 again"));
  run(5'000);
  EXPECT_FALSE(first.status().needs_resync);
}

TEST_F(DuplicateNodeId, WhenTheAddressMovesTheEarlierProcessSendsItsClientsAwayUntilTheAddressReturns) {
  Process& earlier = node(1);
  earlier.inbox.emplace_back(ConnOpened{7, "ann"});
  at_address["ws1"] = nullptr;
  Process& later = start("ws1", "10.0.0.9");
  run(1'000);
  EXPECT_EQ(node(2).peer("ws1").epoch, earlier.epoch) << "its connections stand";
  at_address["ws1"] = &later;
  until(4'000, [&] { return earlier.superseded() && node(2).peer("ws1").duplicate; });
  EXPECT_EQ(node(2).peer("ws1").epoch, later.epoch);
  EXPECT_EQ(node(2).peer("ws1").duplicate->epoch, earlier.epoch);
  run(100);
  EXPECT_FALSE(earlier.status().ready);
  EXPECT_THAT(earlier.sent_away, ElementsAre(7));
  earlier.inbox.emplace_back(ConnOpened{8, "bob"});
  earlier.inbox.emplace_back(publish(8, 1));
  run(2 * kStepMs);
  EXPECT_THAT(earlier.sent_away, ElementsAre(7, 8));
  ASSERT_EQ(earlier.errors.size(), 1U);
  EXPECT_EQ(earlier.errors.front().code, ErrorCode::unavailable);
  run(5'000);
  EXPECT_TRUE(later.status().ready);

  end(later);
  at_address["ws1"] = &earlier;
  until(5'000, [&] { return earlier.status().ready && node(2).peer("ws1").epoch == earlier.epoch; });
  EXPECT_THAT(earlier.log, HasSubstr("the other nodes use this process again"));
  EXPECT_THAT(earlier.log, HasSubstr("has met this node in epoch " + later.epoch + ", which was another process"));
  earlier.inbox.emplace_back(ConnOpened{9, "bob"});
  earlier.inbox.emplace_back(publish(9, 2));
  run(1'000);
  EXPECT_EQ(earlier.acks.size(), 1U);
  EXPECT_THAT(earlier.sent_away, ElementsAre(7, 8));
}

TEST_F(DuplicateNodeId, LateFramesOfEndedProcessesChangeNothing) {
  for (int restarts = 0; restarts < 6; ++restarts) {
    run(400);
    restart(*at_address["ws1"]);
  }
  run(1'000);
  const Process& present = *at_address["ws1"];
  const auto late = std::exchange(frames, {});
  for (int again = 0; again < 50; ++again) {
    for (const auto& [to, event] : late) {
      if (std::get<FrameReceived>(event).peer == "ws1") at_address[to]->inbox.push_back(event);
    }
    run(100);
    for (const std::size_t peer : {2U, 3U}) {
      ASSERT_EQ(node(peer).peer("ws1").epoch, present.epoch);
      ASSERT_FALSE(node(peer).peer("ws1").duplicate);
    }
    ASSERT_FALSE(present.superseded());
  }
  EXPECT_TRUE(present.status().ready);
  EXPECT_THAT(present.log, HasSubstr("which the store does not know")) << "it began with an empty one";
  EXPECT_THAT(present.log, Not(HasSubstr("which was another process")));
}

TEST_F(DuplicateNodeId, APausedProcessIsNoSecondOne) {
  for (int again = 0; again < 3; ++again) {
    node(1).paused = true;
    run(4'000);
    node(1).paused = false;
    run(1'000);
  }
  for (const std::size_t peer : {2U, 3U}) {
    EXPECT_FALSE(node(peer).peer("ws1").duplicate);
    EXPECT_EQ(node(peer).peer("ws1").epoch, node(1).epoch);
  }
  EXPECT_FALSE(node(1).superseded());
  EXPECT_TRUE(node(1).status().ready);
}

/// ws1 restarts, and ws3 answers it before it has noticed that.
struct OutdatedAnswer : DuplicateNodeId {
  Process& restarted = restart(node(1));

  void answer_and_fall_silent() {
    Hello hello = hello_of(node(3));
    hello.accepts = node(1).epoch;
    restarted.inbox.emplace_back(PeerAnswered{hello});
    node(3).paused = true;
  }
  void expect_no_rival() {
    run(5'000);
    EXPECT_FALSE(restarted.superseded());
    EXPECT_THAT(restarted.log, Not(HasSubstr("another process runs")));
  }
};

TEST_F(OutdatedAnswer, DoesNotShutOutTheLastNode) {
  end(node(2));
  answer_and_fall_silent();
  expect_no_rival();
}

TEST_F(OutdatedAnswer, DoesNotOverruleAPeerThatAcceptsTheNewProcess) {
  answer_and_fall_silent();
  expect_no_rival();
}

TEST_F(OutdatedAnswer, MayBeRepeatedForAMoment) {
  answer_and_fall_silent();
  run(kHelloMs);
  answer_and_fall_silent();
  expect_no_rival();
}

// The peer names the previous process before and after the pause, so the new one steps aside until the next answer.
TEST_F(OutdatedAnswer, IsCorrectedAfterAPauseOfTheNewProcess) {
  answer_and_fall_silent();
  run(kStepMs);
  restarted.paused = true;
  node(3).paused = false;
  run(1'500);
  restarted.paused = false;
  run(2 * kHelloMs);
  EXPECT_FALSE(restarted.superseded());
  until(5'000, [&] { return restarted.status().ready; });
}

}  // namespace
}  // namespace inkmesh::duplicate_node_id_test
