#include "core/anti_entropy.h"

#include "core/timing.h"

namespace inkmesh::core {
namespace {

/// A range of channel hashes is given by its leading nibbles.
constexpr unsigned kDepthMax = 16;
/// ChannelLogs keeps the hashes of ranges down to this depth.
constexpr unsigned kSharedDepth = 2;
constexpr std::size_t kRangeBytes = 17;
constexpr std::size_t kRangesPerMessage = 64;
/// A range of so few channels is offered instead of compared further.
constexpr std::size_t kOfferAll = 16;

HashRange hashes_of(unsigned depth, std::uint64_t prefix) {
  return {prefix, depth == 0 ? UINT64_MAX : prefix + ((std::uint64_t{1} << (64 - 4 * depth)) - 1)};
}

std::uint64_t child_prefix(std::uint64_t prefix, unsigned child_depth, unsigned child) {
  return prefix | (std::uint64_t{child} << (64 - 4 * child_depth));
}

}  // namespace

/// The channels of the range of which this node and the peer are homes.
ChannelLogs::SharedPart AntiEntropy::range(NodeIx peer, unsigned depth, std::uint64_t prefix) const {
  if (depth > kSharedDepth) return logs_.shared(peer, hashes_of(depth, prefix));
  ChannelLogs::SharedPart sum;
  const std::size_t first = prefix >> 56U;
  const std::size_t parts = ChannelLogs::kSharedParts >> (4 * depth);
  for (std::size_t part = first; part < first + parts; ++part) {
    sum.hash ^= logs_.shared(peer)[part].hash;
    sum.channels += logs_.shared(peer)[part].channels;
  }
  return sum;
}

void AntiEntropy::offer_range(NodeIx peer, unsigned depth, std::uint64_t prefix) {
  logs_.for_each(
      hashes_of(depth, prefix), [&](const RestingChannel& channel) { return logs_.is_shared(peer, channel.hash); },
      [&](ChannelLog& log) {
        if (log.held() && log.self_home && log.is_home(peer)) replication_.offer_all(peer, log);
      });
}

void AntiEntropy::begin(NodeIx node) {
  Peer& peer = peers_[node];
  peer.running = false;
  // Strokes that an earlier process of the peer had to confirm may be found by the next comparison: the peer confirms
  // them no more.
  peer.due.clear();
  peer.due_for = peer.ended_after = peer.confirmed_for;
  start_comparison(node);
  new_query(node);
}

// ---- this node compares ---------------------------------------------------------------------------------------------

void AntiEntropy::start_comparison(NodeIx node) {
  Peer& peer = peers_[node];
  peer.running = true;
  ++peer.comparison;
  peer.began_after = last_query_;
  peer.began_ms = turn_.ms();
  peer.ranges.assign(1, DigestNode{0, 0, 0});
  send_ranges(node);
}

void AntiEntropy::send_ranges(NodeIx node) {
  Peer& peer = peers_[node];
  if (peer.ranges.empty()) {
    end_comparison(node);
    return;
  }
  Digest digest;
  digest.comparison = peer.comparison;
  while (!peer.ranges.empty() && digest.nodes.size() < kRangesPerMessage) {
    DigestNode next = peer.ranges.back();
    peer.ranges.pop_back();
    next.hash = range(node, next.depth, next.prefix).hash;
    digest.nodes.push_back(next);
  }
  peer.sent_ms = turn_.ms();
  const std::size_t bytes = 16 + digest.nodes.size() * kRangeBytes;
  peer.bytes += bytes;
  links_.send(node, std::move(digest), bytes);
}

std::optional<MonotonicMs> AntiEntropy::on_reply(NodeIx node, const DigestReply& reply) {
  Peer& peer = peers_[node];
  if (!peer.running || reply.comparison != peer.comparison) return std::nullopt;
  const MonotonicMs round_trip_ms = turn_.ms() - peer.sent_ms;
  for (const DigestNode& child : reply.children) {
    const ChannelLogs::SharedPart ours = range(node, child.depth, child.prefix);
    if (ours.channels == 0 || ours.hash == child.hash) continue;
    if (ours.channels <= kOfferAll || child.depth >= kDepthMax) {
      offer_range(node, child.depth, child.prefix);
    } else {
      peer.ranges.push_back(DigestNode{child.depth, child.prefix, 0});
    }
  }
  send_ranges(node);
  return round_trip_ms;
}

void AntiEntropy::end_comparison(NodeIx node) {
  Peer& peer = peers_[node];
  peer.running = false;
  peer.ended_after = peer.began_after;
  check_confirmed(node);
  check_query(node, peer.of_all ? confirmed_by_all() : 0);
}

// ---- a peer compares ------------------------------------------------------------------------------------------------

void AntiEntropy::on_digest(NodeIx node, const Digest& digest) {
  DigestReply reply;
  reply.comparison = digest.comparison;
  for (const DigestNode& theirs : digest.nodes) {
    if (range(node, theirs.depth, theirs.prefix).hash == theirs.hash) continue;
    const unsigned depth = std::min<unsigned>(theirs.depth + 1U, kDepthMax);
    const unsigned children = theirs.depth >= kDepthMax ? 1 : 16;
    for (unsigned child = 0; child < children; ++child) {
      const std::uint64_t prefix = children == 1 ? theirs.prefix : child_prefix(theirs.prefix, depth, child);
      reply.children.push_back(DigestNode{static_cast<std::uint8_t>(depth), prefix, range(node, depth, prefix).hash});
    }
  }
  const std::size_t bytes = 16 + reply.children.size() * kRangeBytes;
  peers_[node].bytes += bytes;
  links_.send(node, std::move(reply), bytes);
}

// ---- queries of peers -----------------------------------------------------------------------------------------------

void AntiEntropy::on_handover_query(NodeIx node, const HandoverQuery& query) {
  Peer& peer = peers_[node];
  if (query.token == peer.answered_token) {
    links_.send(node, HandoverDone{query.token});
    return;
  }
  if (query.token == peer.query_token) return;
  peer.query_token = query.token;
  peer.query = ++last_query_;
  peer.of_all = query.needs_resync;
  // Comparisons that are running may have begun before the strokes that the peer lost were here.
  if (peer.of_all) last_query_of_all_ = last_query_;
  start_comparison(node);
}

void AntiEntropy::check_confirmed(NodeIx node) {
  Peer& peer = peers_[node];
  if (replication_.searches(node)) return;
  // Strokes that come later wait for the next collection. Otherwise steady drawing would keep a query open for ever.
  const bool wanted = peer.confirmed_for < std::max(peer.query, last_query_of_all_);
  if (wanted && peer.due_for == peer.confirmed_for && peer.ended_after > peer.confirmed_for) {
    peer.due = replication_.due_of_home(node);
    peer.due_for = peer.ended_after;
  }
  while (!peer.due.empty() && replication_.confirmed(node, peer.due.back()))
    peer.due.pop_back();
  if (peer.due.empty()) peer.confirmed_for = peer.due_for;
}

AntiEntropy::QueryNumber AntiEntropy::confirmed_by_all() const {
  QueryNumber least = last_query_;
  for (const NodeIx node : cluster_.peers())
    least = std::min(least, peers_[node].confirmed_for);
  return least;
}

void AntiEntropy::check_query(NodeIx node, QueryNumber confirmed_by_all) {
  Peer& peer = peers_[node];
  if (peer.query_token == 0 || peer.query > (peer.of_all ? confirmed_by_all : peer.confirmed_for)) return;
  links_.send(node, HandoverDone{peer.query_token});
  peer.answered_token = std::exchange(peer.query_token, 0);
}

// ---- this node's queries --------------------------------------------------------------------------------------------

void AntiEntropy::new_query(NodeIx peer) {
  peers_[peer].handed_over = false;
  peers_[peer].own_token = tokens_.next() | 1U;
  send_query(peer);
}

void AntiEntropy::send_query(NodeIx peer) {
  peers_[peer].asked_ms = turn_.ms();
  links_.send(peer, HandoverQuery{peers_[peer].own_token, history_.former(peer), needs_resync_});
}

void AntiEntropy::on_handover_done(NodeIx node, const HandoverDone& done) {
  Peer& peer = peers_[node];
  if (done.token != peer.own_token || peer.handed_over) return;
  peer.handed_over = true;
  turn_.log(Severity::debug, "peer " + cluster_.id(node) + " has handed over everything that it holds for this node");
}

bool AntiEntropy::enough_vouch() const {
  return !cluster_.could_acknowledge(
      [this](NodeIx node) { return !membership_.reachable(node) || membership_.peer(node).needs_resync; });
}

bool AntiEntropy::compared() const {
  // While peers accept another process as this node, they do not answer this one, and may know more.
  if (needs_resync_ || membership_.superseded() || !enough_vouch() || membership_.lists_differ()) return false;
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.up(node) && !handed_over(node)) return false;
  }
  return true;
}

bool AntiEntropy::handover_pending() const {
  // While too many nodes are away no peer answers the query of a store that needs a resync.
  if (needs_resync_ && !enough_vouch()) return false;
  for (const NodeIx node : cluster_.peers()) {
    const bool is_silent = turn_.ms() >= membership_.peer(node).heard_ms + kSilentMs;
    if (membership_.up(node) && !is_silent && !peers_[node].handed_over) return true;
  }
  return false;
}

void AntiEntropy::require_resync(ResyncReason reason) {
  // The mark in the store outlives a crash before the resync is done, and a return to the node list of an older mark.
  history_.note_incomplete(reason);
  needs_resync_ = true;
  for (const NodeIx node : cluster_.peers()) {
    peers_[node].handed_over_once = false;
    new_query(node);
  }
}

void AntiEntropy::check_resync() {
  for (const NodeIx node : cluster_.peers()) {
    if (!peers_[node].handed_over_once) return;
  }
  needs_resync_ = false;
  history_.note_complete();
}

void AntiEntropy::tick() {
  for (const NodeIx node : cluster_.peers()) {
    if (!membership_.up(node)) continue;
    Peer& peer = peers_[node];
    const bool lost = peer.running && turn_.ms() >= peer.sent_ms + kDigestReplyMs;
    // With another list all hashes differ, and all channels would be offered each time.
    const bool is_time = turn_.ms() >= peer.began_ms + kCompareMs && membership_.same_list(node);
    const bool due = !peer.running && (is_time || peer.began_after < last_query_of_all_);
    if (lost || due) start_comparison(node);
    peer.handed_over_once = peer.handed_over_once || handed_over(node);
    if (!peer.handed_over && turn_.ms() >= peer.asked_ms + kHandoverQueryMs) send_query(node);
  }
  for (const NodeIx node : cluster_.peers())
    check_confirmed(node);
  const QueryNumber by_all = confirmed_by_all();
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.up(node)) check_query(node, by_all);
  }
  if (needs_resync_) check_resync();
}

}  // namespace inkmesh::core
