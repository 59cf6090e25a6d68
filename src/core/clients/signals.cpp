#include "core/clients/signals.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace inkmesh::core {
namespace {

/// A write takes some microseconds, so this rate is a sixth of one processor.
constexpr Rate kSignalWrites{40'000, 500};
/// The share of one channel before the others are served.
constexpr std::size_t kWritesAtOnce = 500;
/// Signals of this size together cost another write. kWaitingBytesMax and one large signal are less than a turn.
constexpr std::size_t kBytesPerWrite = 4096;
/// Counted for each signal beside its texts.
constexpr std::size_t kSignalBytes = 128;

std::size_t bytes_of(const Signal& signal) {
  return kSignalBytes + signal.client.size() + signal.key.size() + signal.data.size();
}

}  // namespace

Signals::Signals(const Basics& basics, Connections& connections, const InFlight& in_flight, const FanOut& fan_out,
                 Presence& presence)
    : Basics(basics), connections_(connections), in_flight_(in_flight), fan_out_(fan_out), presence_(presence) {}

void Signals::on_client(SignalSent& event) {
  if (!event.to.empty()) return route(event);
  const std::uint64_t share = is_http(event.conn) ? event.share : connections_.share(event.conn);
  add(event.channel, QueuedSignal{event.conn, std::move(event.signal)}, share);
}

void Signals::on_peer(NodeIx peer, const SignalMessage& message) {
  if (logs_.find(message.channel) != nullptr) add(message.channel, QueuedSignal{0, message.signal}, peer);
}

void Signals::on_peer(AddressedSignal& addressed) {
  auto& [channel, signal] = addressed.message;
  deliver_now(channel, std::move(signal), presence_.places_of(addressed.to, channel).conn);
}

void Signals::route(SignalSent& event) {
  Presence::Places places = presence_.places_of(event.to, event.channel);
  // The recipient may just have subscribed, or no client of this node has the channel open.
  if (places.conn == 0 && places.peers.empty()) {
    for (const NodeIx peer : interest_.interested(channel_hash(event.channel)))
      places.peers.push_back(peer);
  }
  for (const NodeIx peer : places.peers) {
    if (!membership_.up(peer) || !in_flight_.has_room(peer)) continue;
    links_.send(peer, AddressedSignal{event.to, {event.channel, event.signal}}, bytes_of(event.signal));
    ++forwarded_[peer];
  }
  deliver_now(event.channel, std::move(event.signal), places.conn);
}

/// Only one connection gets it. Otherwise many connections with one name would make a fan-out that no budget limits.
void Signals::deliver_now(const Channel& channel, Signal&& signal, ConnId conn) {
  if (conn == 0) return;
  ChannelSignals alone;
  alone.channel = channel;
  alone.sending.push_back({0, std::move(signal)});
  deliver(alone, {conn}, 0);
}

void Signals::add(const Channel& channel, QueuedSignal&& next, std::uint64_t share) {
  const std::size_t bytes = bytes_of(next.signal);
  if (bytes_ + bytes > kBytesMax) return;
  std::unique_ptr<ChannelSignals>& signals = channels_[channel];
  if (!signals) {
    signals = std::make_unique<ChannelSignals>();
    signals->channel = channel;
    by_writes_.enter(*signals, share);
    by_writes_.add(*signals);
  }
  std::vector<QueuedSignal>& waiting = signals->waiting;
  if (!next.signal.key.empty()) {
    const auto older = std::find_if(waiting.begin(), waiting.end(), [&](const QueuedSignal& other) {
      return other.signal.key == next.signal.key && other.signal.client == next.signal.client;
    });
    if (older != waiting.end()) drop(*signals, static_cast<std::size_t>(older - waiting.begin()));
  }
  const std::size_t factor = is_document(channel) ? kDocumentFactor : 1;
  while (!waiting.empty() &&
         (waiting.size() >= factor * kWaitingMax || signals->waiting_bytes + bytes > factor * kWaitingBytesMax))
    drop(*signals, 0);
  waiting.push_back(std::move(next));
  signals->waiting_bytes += bytes;
  bytes_ += bytes;
}

void Signals::drop(ChannelSignals& signals, std::size_t at) {
  const auto dropped = signals.waiting.begin() + static_cast<std::ptrdiff_t>(at);
  const std::size_t bytes = bytes_of(dropped->signal);
  signals.waiting_bytes -= bytes;
  bytes_ -= bytes;
  signals.waiting.erase(dropped);
}

MonotonicMs Signals::next_ms() const {
  return by_writes_.empty() ? std::numeric_limits<MonotonicMs>::max() : writes_.ready_ms(kSignalWrites);
}

void Signals::flush() {
  if (by_writes_.empty()) return;
  while (writes_.ready(kSignalWrites, turn_.ms()) && !by_writes_.empty()) {
    auto& signals = static_cast<ChannelSignals&>(by_writes_.take());
    std::int64_t written = signals.sending.empty() ? start(signals) : 0;
    const ChannelLog* log = logs_.find(signals.channel);
    if (log != nullptr) {
      written += send(signals, *log);
    } else {
      signals.sending.clear();
    }
    writes_.overdraw(kSignalWrites, static_cast<std::size_t>(written), turn_.ms());
    by_writes_.charge(signals, static_cast<std::uint64_t>(written));
    if (signals.sending.empty() && signals.waiting.empty()) {
      by_writes_.leave(signals);
      channels_.erase(Channel(signals.channel));
    } else {
      by_writes_.add(signals);
    }
  }
}

/// The number of writes.
std::int64_t Signals::start(ChannelSignals& signals) {
  signals.sending = std::exchange(signals.waiting, {});
  bytes_ -= std::exchange(signals.waiting_bytes, 0);
  signals.reached = 0;
  return forward(signals);
}

std::int64_t Signals::forward(const ChannelSignals& signals) {
  std::int64_t written = 0;
  for (const NodeIx peer : interest_.interested(channel_hash(signals.channel))) {
    if (!membership_.up(peer) || !in_flight_.has_room(peer)) continue;
    for (const auto& [from, signal] : signals.sending) {
      if (from == 0) continue;
      links_.send(peer, SignalMessage{signals.channel, signal}, bytes_of(signal));
      ++forwarded_[peer];
    }
    ++written;
  }
  return written;
}

std::int64_t Signals::send(ChannelSignals& signals, const ChannelLog& log) {
  std::size_t bytes = 0;
  for (const auto& [from, signal] : signals.sending)
    bytes += bytes_of(signal);
  const std::size_t writes = 1 + bytes / kBytesPerWrite;  // for each subscriber
  const std::size_t most = kWritesAtOnce / writes;
  std::vector<ConnId> to = fan_out_.next_subscribers(log, signals.reached, most);
  const bool last = to.size() < most;
  if (!to.empty()) signals.reached = to.back();
  const auto written = static_cast<std::int64_t>(to.size() * writes);
  std::vector<ConnId> authors;
  for (const auto& [from, signal] : signals.sending) {
    if (std::binary_search(to.begin(), to.end(), from)) authors.push_back(from);
  }
  std::sort(authors.begin(), authors.end());
  authors.erase(std::unique(authors.begin(), authors.end()), authors.end());
  const auto is_author = [&](ConnId conn) { return std::binary_search(authors.begin(), authors.end(), conn); };
  to.erase(std::remove_if(to.begin(), to.end(), is_author), to.end());
  deliver(signals, std::move(to), 0);
  for (const ConnId author : authors)
    deliver(signals, {author}, author);
  if (last) signals.sending.clear();
  return written;
}

/// `without`: leaves out this connection's signals. 0: none.
void Signals::deliver(const ChannelSignals& signals, std::vector<ConnId>&& to, ConnId without) {
  DeliverSignals deliver;
  deliver.channel = signals.channel;
  for (const auto& [from, signal] : signals.sending) {
    if (without != 0 && from == without) continue;
    deliver.signals.push_back(signal);
    deliver.credit_bytes += bytes_of(signal);
  }
  if (deliver.signals.empty()) return;
  const auto is_full = [&](ConnId conn) { return !connections_.take_room(conn, deliver.credit_bytes); };
  to.erase(std::remove_if(to.begin(), to.end(), is_full), to.end());
  if (to.empty()) return;
  delivered_ += to.size() * deliver.signals.size();
  deliver.to = std::make_shared<const std::vector<ConnId>>(std::move(to));
  turn_.emit(std::move(deliver));
}

}  // namespace inkmesh::core
