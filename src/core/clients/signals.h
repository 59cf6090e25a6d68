// Signals: messages to the subscribers of a channel that are never stored, such as pointer positions.
//
// A signal costs a write to each subscriber. So signals wait, channel by channel, and the node spends a bounded part of
// its time on them: ten subscribers get each signal at once, ten thousand get the latest ones a few times a second.
// While signals wait,
//   - a signal with a key replaces the waiting one of the same client, channel and key;
//   - the oldest ones are dropped when a channel has more than kWaitingMax or kWaitingBytesMax.
//
// A larger audience is served in parts of some hundred subscribers, and other channels between them. The channel whose
// author's address has caused the fewest writes is next. All signals from one peer count for one address: the peer has
// chosen fairly between its own clients.
//
// An addressed signal costs one write, so it does not wait. Presence knows where its recipient is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/fair_queue.h"
#include "base/token_bucket.h"
#include "core/clients/connections.h"
#include "core/clients/fan_out.h"
#include "core/clients/presence.h"
#include "core/log/basics.h"
#include "core/replication/in_flight.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh::core {

class Signals : Basics {
 public:
  Signals(const Basics& basics, Connections& connections, const InFlight& in_flight, const FanOut& fan_out,
          Presence& presence);

  /// From a client of this node: goes to the other subscribers here, and to interested peers.
  void on_client(SignalSent& event);
  /// From a peer: goes to the subscribers here.
  void on_peer(NodeIx peer, const SignalMessage& message);
  void on_peer(AddressedSignal& addressed);

  /// Signals of this node's clients that were sent to the peer.
  std::uint64_t forwarded(NodeIx peer) const {
    return forwarded_[peer];
  }
  /// Counted for each subscriber.
  std::uint64_t delivered() const {
    return delivered_;
  }

  void flush();
  /// When flush() has something to do next: the caller's next turn should end by then.
  MonotonicMs next_ms() const;

 private:
  static constexpr std::size_t kWaitingMax = 256;
  static constexpr std::size_t kWaitingBytesMax = std::size_t{64} << 10;
  /// A document has one subscriber at each node, whose signals carry the awareness of all its people.
  static constexpr std::size_t kDocumentFactor = 12;
  /// Of all channels. Further signals are dropped.
  static constexpr std::size_t kBytesMax = std::size_t{32} << 20;

  struct QueuedSignal {
    ConnId from = 0;  ///< 0: a client of another node
    Signal signal;
  };
  struct ChannelSignals : FairQueue::Member {
    Channel channel;
    std::vector<QueuedSignal> waiting;
    std::size_t waiting_bytes = 0;
    // What is being sent to the subscribers after `reached`. Empty: nothing.
    std::vector<QueuedSignal> sending;
    ConnId reached = 0;
  };

  void add(const Channel& channel, QueuedSignal&& next, std::uint64_t share);
  void route(SignalSent& event);
  void deliver_now(const Channel& channel, Signal&& signal, ConnId conn);
  void drop(ChannelSignals& signals, std::size_t at);
  std::int64_t start(ChannelSignals& signals);
  std::int64_t forward(const ChannelSignals& signals);
  std::int64_t send(ChannelSignals& signals, const ChannelLog& log);
  void deliver(const ChannelSignals& signals, std::vector<ConnId>&& to, ConnId without);

  Connections& connections_;
  const InFlight& in_flight_;
  const FanOut& fan_out_;
  Presence& presence_;
  std::unordered_map<Channel, std::unique_ptr<ChannelSignals>> channels_;  ///< channels with signals
  FairQueue by_writes_;                                                    ///< the same, by writes
  std::size_t bytes_ = 0;                                                  ///< of all waiting signals
  TokenBucket writes_;
  ByPeer<std::uint64_t> forwarded_;  ///< by peer
  std::uint64_t delivered_ = 0;
};

}  // namespace inkmesh::core
