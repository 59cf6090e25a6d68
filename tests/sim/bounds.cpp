#include "bounds.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/clients/presence.h"
#include "inkmesh/core_status.h"

namespace inkmesh::sim {
namespace {

constexpr std::uint64_t kTailStrokes = 64;
/// Of a stroke that clears a drawing.
constexpr std::uint64_t kRemovalBytes = 1000;
constexpr std::uint64_t kPersonBytes = 64;  ///< in an answer to a presence request
constexpr std::size_t kSubscriberReads = 64;
constexpr std::size_t kReadsOfPeer = 16;
constexpr std::size_t kPageReads = 16;

/// The most bytes that a stroke is counted with in these runs.
std::uint64_t stroke_bytes(const Options& options) {
  return 128 + 200 + options.data_bytes_max;
}

/// The first waiting item of that kind, so that a violation names something whose history can be shown.
std::optional<Waiting> first(const SimNode& node, Waiting::What what, const NodeId& peer = {}) {
  for (const Waiting& each : node.core().waiting()) {
    if (each.what == what && (peer.empty() || each.peer == peer)) return each;
  }
  return std::nullopt;
}

Excess excess(std::string text, const std::optional<Waiting>& first) {
  if (!first) return {std::move(text), {}, {}};
  if (!first->origin.empty()) text += ", the first " + first->origin + ":" + std::to_string(first->seq);
  if (!first->client.empty()) text += ", the first " + first->client + "'s";
  return {std::move(text), first->channel, {}};
}

Excess more(const std::string& what, std::uint64_t is, std::uint64_t bound,
            const std::optional<Waiting>& first = std::nullopt) {
  return excess(what + ": " + std::to_string(is) + ", the limit is " + std::to_string(bound), first);
}

Excess on(const std::string& topic, Excess excess) {
  excess.topic = topic;
  return excess;
}

Excess left(const std::string& what, std::uint64_t is, const std::optional<Waiting>& first = std::nullopt) {
  return excess(what + ": " + std::to_string(is), first);
}

}  // namespace

Excess past_bounds(SimNode& node, const Options& options) {
  const CoreStatus status = node.core().status();
  const CoreLimits& limits = options.limits;
  const std::uint64_t stroke = stroke_bytes(options);
  const std::uint64_t unsent = node.server().unwritten_max();
  const std::uint64_t people = std::min<std::uint64_t>(options.clients, core::Presence::kNamedMax);
  if (unsent > options.outbox_bytes + 3 * (stroke + kRemovalBytes) + people * kPersonBytes) {
    return more("unsent to " + node.server().unwritten_max_client(), unsent, options.outbox_bytes);
  }
  std::uint64_t tail = node.storing_bytes();
  for (const StoredHead& head : node.store().heads())
    tail += std::min(head.seq, kTailStrokes) * (stroke + kRemovalBytes);
  if (status.recent_bytes > tail) {
    return more("bytes of strokes in memory", status.recent_bytes, tail, first(node, Waiting::What::stroke));
  }
  const std::uint64_t authors = std::min<std::uint64_t>(node.publishing(), limits.pending_acks);
  if (status.pending_acks > authors) {
    return more("authors waiting", status.pending_acks, authors, first(node, Waiting::What::ack));
  }
  for (const PeerStatus& peer : status.peers) {
    const std::uint64_t of_turn = std::max<std::uint64_t>(options.events_per_turn_max, node.append_strokes_max());
    // The strokes of a turn are sent together. Those of the liar can all be large removals.
    const std::uint64_t removals = options.has_liar ? of_turn : 1;
    const std::uint64_t inflight = limits.inflight_bytes + of_turn * stroke + removals * kRemovalBytes;
    if (peer.inflight_bytes > inflight) {
      return more("in flight to " + peer.id, peer.inflight_bytes, inflight,
                  first(node, Waiting::What::in_flight, peer.id));
    }
    if (peer.provisional_interest > limits.provisional_interest) {
      return on("interest", more("hints of " + peer.id, peer.provisional_interest, limits.provisional_interest));
    }
  }
  if (status.held_publishes > limits.held_publishes) {
    return on("op-", more("retries held", status.held_publishes, limits.held_publishes));
  }
  if (status.pulls_in_flight > limits.pulls) {
    return on("pull", more("pulls in flight", status.pulls_in_flight, limits.pulls));
  }
  // The pages that search for their start do not count against the others.
  if (status.history_pages > 2 * limits.history_pages) {
    return on("history", more("pages waiting", status.history_pages, 2 * limits.history_pages));
  }
  if (status.damaged_records > limits.damaged_records) {
    return more("damaged records requested", status.damaged_records, limits.damaged_records);
  }
  const std::size_t reads = kSubscriberReads + kPageReads + kReadsOfPeer * status.peers.size();
  if (node.reading().size() > reads) {
    return {more("reads at once", node.reading().size(), reads).text, node.reading().begin()->second, "read"};
  }
  return {};
}

Excess left_over(const SimNode& node, const Options& options) {
  const bool machine_lost = options.lose_one_for_good;
  const bool strokes_lost = options.disk_loss_per_mille != 0 || machine_lost ||
                            options.durability == Durability::async || options.list_change != ListChange::none;
  using What = Waiting::What;
  const CoreStatus status = node.core().status();
  // A node may have removed old strokes a moment ago.
  if (status.recent_bytes != 0 && options.keep_strokes == 0)
    return left("bytes of strokes in memory", status.recent_bytes, first(node, What::stroke));
  if (status.pending_acks != 0 && !strokes_lost) {
    return left("authors waiting", status.pending_acks, first(node, What::ack));
  }
  if (status.held_publishes != 0) return on("op-", left("retries held", status.held_publishes));
  if (status.erasing_channels != 0) return left("deleted channels in the store", status.erasing_channels);
  if (status.history_pages != 0) return on("history", left("pages waiting", status.history_pages));
  if (status.damaged_records != 0 && !strokes_lost) return left("damaged records requested", status.damaged_records);
  if (status.paused_subscriptions != 0) {
    return left("paused subscribers", status.paused_subscriptions, first(node, What::subscriber));
  }
  if (status.connections != node.server().size() + node.documents_open())
    return left("connections", status.connections);
  if (!node.reading().empty()) {
    return {left("reads", node.reading().size()).text, node.reading().begin()->second, "read"};
  }
  if (status.standins != 0 && !machine_lost) {
    const std::optional<Waiting> standin = first(node, What::standin);
    return left("channels with stand-ins" + (standin ? " (" + standin->peer + ")" : ""), status.standins, standin);
  }
  for (const PeerStatus& peer : status.peers) {
    if (peer.state != "up") continue;
    if (peer.inflight_bytes != 0) {
      return left("bytes in flight to " + peer.id, peer.inflight_bytes, first(node, What::in_flight, peer.id));
    }
    if (peer.lag_strokes != 0 && !machine_lost) {
      return left("strokes not confirmed by " + peer.id, peer.lag_strokes, first(node, What::confirmation, peer.id));
    }
  }
  return {};
}

}  // namespace inkmesh::sim
