// Micro-benchmark of the core: from a publish to its acknowledgement, at the author's node. The two other nodes are
// simulated: they are interested in the drawing and confirm every stroke.
#include <benchmark/benchmark.h>

#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core.h"
#include "micro/samples.h"
#include "support/memory_index.h"

namespace inkmesh::bench {
namespace {

constexpr MonotonicMs kBeatMs = 500;
constexpr MonotonicMs kSettleMs = 3000;

/// Applies the effects of a core without a disk, sockets or clients.
class Node {
 public:
  Node() : core_(settings(), {}) {
    for (const char* peer : {"ws2", "ws3"}) {
      peers_[peer] = {};
      const Hello hello{peer, kPeerEpoch, core_.hello().list_hash, core_.hello().epoch};
      events_.emplace_back(PeerAnswered{hello});
      events_.emplace_back(PeerDialled{hello, {}, true});
    }
    std::vector<std::uint64_t> open;
    for (std::uint32_t drawing = 0; drawing < kDrawings; ++drawing)
      open.push_back(channel_hash(sample_channel(drawing)));
    for (auto& [peer, replies] : peers_)
      replies.push_back(InterestFull{1, open});
    settle();  // clients are refused before the node knows its peers
    for (std::uint32_t drawing = 0; drawing < kDrawings; ++drawing) {
      events_.emplace_back(ConnOpened{1 + drawing, "author-" + std::to_string(drawing)});
      events_.emplace_back(Subscribe{1 + drawing, 1, sample_channel(drawing), {}});
    }
    settle();
    acks = delivered = forwarded = 0;
  }

  void publish(std::uint32_t drawing, std::string data) {
    events_.emplace_back(Publish{.conn = 1 + drawing,
                                 .id = ++ops_,
                                 .channel = sample_channel(drawing),
                                 .client = "author-" + std::to_string(drawing),
                                 .op = ops_,
                                 .data = std::move(data),
                                 .known = {}});
  }

  /// Gives the core the events of one millisecond. Their results are events of the next one.
  void turn() {
    ++now_.monotonic_ms;
    now_.wall_us += 1000;
    if (now_.monotonic_ms % kBeatMs == 0) beat();
    if (core_.next_wakeup() <= now_.monotonic_ms) events_.emplace_back(Tick{});
    effects_.clear();
    for (Event& event : std::exchange(events_, {}))
      core_.step(std::move(event), now_, effects_);
    core_.end_turn(now_, effects_);
    for (const Effect& effect : effects_)
      std::visit([this](const auto& asked) { apply(asked); }, effect);
    answer();
  }

  std::uint64_t acks = 0;
  std::uint64_t delivered = 0;
  std::uint64_t forwarded = 0;

 private:
  static CoreSettings settings() {
    CoreSettings made;
    made.self = "ws1";
    made.epoch = "5k2m9x1q";
    made.nodes = {"ws1", "ws2", "ws3"};
    return made;
  }

  void settle() {
    for (const MonotonicMs end = now_.monotonic_ms + kSettleMs; now_.monotonic_ms < end;)
      turn();
  }

  void beat() {
    for (const auto& [peer, replies] : peers_) {
      Heartbeat heartbeat{.interest_version = 1, .wall_us = now_.wall_us, .needs_resync = false};
      events_.emplace_back(GossipReceived{{peer, kPeerEpoch, heartbeat}});
    }
  }

  template <typename Asked>
  void apply(const Asked&) {}
  void apply(const Append& append) {
    events_.emplace_back(Committed{append.ticket});
  }
  void apply(const Read& read) {
    events_.emplace_back(ReadDone{read.ticket, {}, false, {}});
  }
  void apply(const AskIndex& ask) {
    const auto answer = [this](const auto& query) -> IndexAnswer { return index_.answer(query); };
    events_.emplace_back(IndexAnswered{ask.ticket, std::visit(answer, ask.query)});
  }
  void apply(const SendAck&) {
    ++acks;
  }
  void apply(const DeliverStrokes& push) {
    delivered += push.to->size() * push.strokes.size();
    for (const ConnId conn : *push.to)
      events_.emplace_back(SendCredit{conn, push.credit_bytes});
  }
  void apply(const SendFrame& sent) {
    auto& replies = peers_[sent.peer];
    Heads stored;
    for (const LinkMessage& message : sent.frame.messages) {
      if (const auto* run = std::get_if<StrokeRun>(&message)) {
        forwarded += run->strokes.size();
        Cursor heads;
        heads.set(run->origin(), run->strokes.back()->seq);
        stored.entries.push_back(Confirm{run->channel(), std::move(heads)});
      } else if (const auto* pull = std::get_if<Pull>(&message)) {
        replies.push_back(PullDone{pull->request, pull->channel, {}, false, true});
      } else if (const auto* ask = std::get_if<HandoverQuery>(&message)) {
        replies.push_back(HandoverDone{ask->token});
      }
    }
    if (!stored.entries.empty()) replies.push_back(std::move(stored));
  }

  void answer() {
    for (auto& [peer, replies] : peers_) {
      if (replies.empty()) continue;
      events_.emplace_back(FrameReceived{peer, kPeerEpoch, {std::exchange(replies, {})}});
    }
  }

  static inline const Epoch kPeerEpoch = "h80c3jzt";

  store::MemoryIndex index_;  // stays empty, because all drawings stay open
  Core core_;
  Now now_{.monotonic_ms = 1'000'000, .wall_us = 1'763'890'000'000'000};
  std::vector<Event> events_;
  Effects effects_;
  std::map<NodeId, std::vector<LinkMessage>> peers_;  // the messages of their next frames
  Op ops_ = 0;
};

/// range(0): strokes in each turn, each in another drawing.
void publish_to_ack(benchmark::State& state) {
  Node node;
  const auto strokes = static_cast<std::uint32_t>(state.range(0));
  const std::string data = sample_data(1, 17);
  std::uint64_t published = 0;
  for (auto _ : state) {
    for (std::uint32_t i = 0; i < strokes; ++i)
      node.publish(static_cast<std::uint32_t>(published++ % kDrawings), data);
    node.turn();  // numbered
    node.turn();  // committed, then sent to subscribers and peers
    node.turn();  // confirmed by the peers, then acknowledged
  }
  if (node.acks != published || node.delivered != published || node.forwarded != 2 * published) {
    state.SkipWithError("the strokes did not go where they should");
  }
  state.SetItemsProcessed(static_cast<std::int64_t>(published));
}
BENCHMARK(publish_to_ack)->Name("core: publish to ack, both peers interested")->Arg(1)->Arg(8)->Arg(64);

}  // namespace
}  // namespace inkmesh::bench
