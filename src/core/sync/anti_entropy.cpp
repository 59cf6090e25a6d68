#include "core/sync/anti_entropy.h"

#include "core/cluster/timing.h"

#include <utility>

namespace inkmesh::core {
namespace {

constexpr std::size_t kRangeBytes = 17;
constexpr std::size_t kRangesPerMessage = 64;
/// A range of so few channels is offered instead of compared further.
constexpr std::size_t kOfferAll = 16;
/// A comparison waits while the peer has not confirmed so many offered channels.
constexpr std::size_t kComparedOffersMax = 2000;

/// The 16 parts of the range, or a single hash itself.
std::vector<HashPrefix> parts_of(const DigestNode& whole) {
  if (whole.depth >= HashPrefix::kDepthMax) return {{HashPrefix::kDepthMax, whole.prefix}};
  const unsigned depth = whole.depth + 1U;
  std::vector<HashPrefix> parts;
  for (std::uint64_t digit = 0; digit < 16; ++digit)
    parts.push_back({depth, whole.prefix | (digit << (64 - 4 * depth))});
  return parts;
}

}  // namespace

void AntiEntropy::ask_store(NodeIx node, Question& question) {
  const Layout* const next = cluster_.next();
  question.ours = store_.ask<RangesSummed>(SumRanges{cluster_.layout().list(), cluster_.list_hash(),
                                                     next == nullptr ? 0 : next->hash(), cluster_.id(cluster_.self()),
                                                     cluster_.id(node), question.ranges});
}

/// Of the channels of which this node and the peer are homes.
std::optional<std::vector<RangeSum>> AntiEntropy::take_sums(NodeIx node, Question& question) {
  std::optional<RangesSummed> answer = question.ours.take();
  if (answer && answer->is_ready) return std::move(answer->sums);
  if (answer) ask_store(node, question);
  return std::nullopt;
}

void AntiEntropy::advance() {
  for (const NodeIx node : cluster_.contacts()) {
    answer_digest(node);
    continue_comparison(node);
  }
}

void AntiEntropy::forget(NodeIx node) {
  Peer& peer = peers_[node];
  peer.running = false;
  peer.offering = {};
  peer.due.clear();
}

void AntiEntropy::on_new_process(NodeIx node, bool was_met) {
  // It asks again in any case, so that a starting node becomes ready no sooner than its peers have done the same for it.
  ++last_start_;
  peers_[node].start = was_met ? kOwnStart : last_start_;
  for (const NodeIx other : cluster_.peers()) {
    if (other != node) ask_after_start(other);
  }
}

void AntiEntropy::begin(NodeIx node) {
  Peer& peer = peers_[node];
  // Strokes that an earlier process of the peer had to confirm may be found by the next comparison: the peer confirms
  // them no more.
  forget(node);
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
  peer.sent_ms.reset();
  peer.ranges.clear();
  peer.offering.stop();
  peer.reply = {{DigestNode{}}, {HashPrefix{}}, {}};
  ask_store(node, peer.reply);
}

void AntiEntropy::continue_comparison(NodeIx node) {
  Peer& peer = peers_[node];
  if (const auto sums = peer.running ? take_sums(node, peer.reply) : std::nullopt) {
    for (std::size_t at = 0; at < sums->size(); ++at) {
      const DigestNode& theirs = peer.reply.theirs.at(at);
      const RangeSum& ours = (*sums)[at];
      const bool is_first = theirs.depth == 0;  // the peer's hash is not known
      if (!is_first && (ours.channels == 0 || ours.hash == theirs.hash)) continue;
      if (!is_first && (ours.channels <= kOfferAll || theirs.depth >= HashPrefix::kDepthMax)) {
        peer.offering.add(peer.reply.ranges.at(at).range());
      } else {
        peer.ranges.push_back(DigestNode{theirs.depth, theirs.prefix, ours.hash});
      }
    }
  }
  peer.offering.advance(logs_, replication_, nullptr, kComparedOffersMax, [this, node](std::uint64_t hash, bool) {
    return cluster_.is_shared(node, hash) ? std::vector{node} : std::vector<NodeIx>();
  });
  if (peer.running && !peer.sent_ms && !peer.reply.ours.is_open() && !peer.offering.running()) send_ranges(node);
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
    digest.nodes.push_back(peer.ranges.back());
    peer.ranges.pop_back();
  }
  peer.sent_ms = turn_.ms();
  const std::size_t bytes = 16 + digest.nodes.size() * kRangeBytes;
  peer.bytes += bytes;
  links_.send(node, std::move(digest), bytes);
}

std::optional<MonotonicMs> AntiEntropy::on_reply(NodeIx node, const DigestReply& reply) {
  Peer& peer = peers_[node];
  if (!peer.running || !peer.sent_ms || reply.comparison != peer.comparison) return std::nullopt;
  const MonotonicMs round_trip_ms = turn_.ms() - *std::exchange(peer.sent_ms, std::nullopt);
  peer.reply = {reply.children, {}, {}};
  for (const DigestNode& child : reply.children)
    peer.reply.ranges.push_back({child.depth, child.prefix});
  if (!reply.children.empty()) ask_store(node, peer.reply);
  continue_comparison(node);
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
  Peer& peer = peers_[node];
  peer.digest_comparison = digest.comparison;
  peer.digest = {digest.nodes, {}, {}};
  for (const DigestNode& theirs : digest.nodes) {
    for (const HashPrefix& part : parts_of(theirs))
      peer.digest.ranges.push_back(part);
  }
  ask_store(node, peer.digest);
}

void AntiEntropy::answer_digest(NodeIx node) {
  Peer& peer = peers_[node];
  const auto sums = take_sums(node, peer.digest);
  if (!sums) return;
  DigestReply reply;
  reply.comparison = peer.digest_comparison;
  auto sum = sums->begin();
  for (const DigestNode& theirs : peer.digest.theirs) {
    const std::size_t before = reply.children.size();
    std::uint64_t whole = 0;
    for (const HashPrefix& part : parts_of(theirs)) {
      reply.children.push_back(DigestNode{static_cast<std::uint8_t>(part.depth), part.prefix, sum->hash});
      whole ^= (sum++)->hash;
    }
    if (whole == theirs.hash) reply.children.resize(before);
  }
  const std::size_t bytes = 16 + reply.children.size() * kRangeBytes;
  peer.bytes += bytes;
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
  search_.on_query(node, query.needs_resync);
  // Comparisons that are running may have begun before the strokes that the peer lost were here.
  if (peer.of_all) last_query_of_all_ = last_query_;
  start_comparison(node);
}

void AntiEntropy::check_confirmed(NodeIx node) {
  Peer& peer = peers_[node];
  if (search_.searches(node)) return;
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
  open_query(peer);
}

void AntiEntropy::open_query(NodeIx peer) {
  peers_[peer].own_token = tokens_.next() | 1U;
  peers_[peer].asked_after = last_start_;
  send_query(peer);
}

/// An open query is not replaced, or a node that keeps restarting would prevent every long handoff. The queries of a resync are costly, so
/// they are not repeated.
void AntiEntropy::ask_after_start(NodeIx node) {
  const Peer& peer = peers_[node];
  if (peer.own_token == 0 && peer.asked_after < last_start_ && membership_.reachable(node) && !needs_resync())
    open_query(node);
}

void AntiEntropy::send_query(NodeIx peer) {
  peers_[peer].asked_ms = turn_.ms();
  links_.send(peer, HandoverQuery{peers_[peer].own_token, witnesses_.former_epoch(peer), needs_resync()});
}

void AntiEntropy::on_handover_done(NodeIx node, const HandoverDone& done) {
  Peer& peer = peers_[node];
  if (peer.own_token == 0 || done.token != peer.own_token) return;
  peer.own_token = 0;
  if (membership_.same_list(node)) peer.handed_over_after = peer.asked_after;
  ask_after_start(node);
  if (std::exchange(peer.handed_over, true)) return;
  turn_.log(Severity::debug, "peer " + cluster_.id(node) + " has handed off everything that it holds for this node");
}

bool AntiEntropy::enough_vouch() const {
  return !membership_.could_acknowledge([this](NodeIx node) { return cannot_vouch(node); });
}

bool AntiEntropy::compared() const {
  return has_all_handovers() && !may_be_only_at([this](NodeIx node) { return cannot_vouch(node); });
}

std::vector<NodeIx> AntiEntropy::missing_witnesses() const {
  std::vector<NodeIx> missing;
  if (!has_all_handovers() || compared()) return missing;
  for (const NodeIx node : cluster_.peers()) {
    if (cannot_vouch(node) && peers_[node].handed_over_after < last_start_) missing.push_back(node);
  }
  return missing;
}

bool AntiEntropy::has_all_handovers() const {
  // While peers accept another process as this node, they do not answer this one, and may know more.
  if (needs_resync() || membership_.rivals().superseded() || !enough_vouch() || membership_.lists_differ())
    return false;
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.up(node) && !handed_over(node)) return false;
  }
  return true;
}

bool AntiEntropy::handover_pending() const {
  // While too many nodes are away no peer answers the query of a store that needs a resync.
  if (needs_resync() && !enough_vouch()) return false;
  for (const NodeIx node : cluster_.peers()) {
    const bool is_silent = turn_.ms() >= membership_.liveness(node).heard_ms + kSilentMs;
    const Peer& peer = peers_[node];
    const bool is_done = peer.handed_over && peer.own_token == 0 && peer.asked_after == last_start_;
    if (membership_.up(node) && !is_silent && !is_done) return true;
  }
  return false;
}

void AntiEntropy::require_resync(ResyncReason reason) {
  // The mark in the store outlives a crash before the resync is done, and a return to the node list of an older mark.
  state_.note_incomplete(reason);
  for (const NodeIx node : cluster_.peers()) {
    peers_[node].handed_over_once = false;
    new_query(node);
  }
}

bool AntiEntropy::resync_waits_for(NodeIx peer) const {
  if (!needs_resync()) return false;
  if (cluster_.layout().has(peer)) return !peers_[peer].handed_over_once;
  // A node that seems to be joining may be a member that this store has forgotten. So the resync ends only under a list with that node.
  return state_.may_lack_strokes() && membership_.was_heard(peer);
}

void AntiEntropy::check_resync() {
  for (const NodeIx node : cluster_.contacts()) {
    if (resync_waits_for(node)) return;
  }
  state_.note_complete();
}

void AntiEntropy::tick() {
  advance();
  for (const NodeIx node : cluster_.peers()) {
    if (!membership_.up(node)) continue;
    Peer& peer = peers_[node];
    const bool lost = peer.running && peer.sent_ms && turn_.ms() >= *peer.sent_ms + kDigestReplyMs;
    // With another list all hashes differ, and all channels would be offered each time.
    const bool is_time = turn_.ms() >= peer.began_ms + turn_.scaled(kCompareMs) && membership_.same_list(node);
    const bool due = !peer.running && (is_time || peer.began_after < last_query_of_all_);
    if (lost || due) start_comparison(node);
    peer.handed_over_once = peer.handed_over_once || handed_over(node);
    if (peer.own_token != 0 && turn_.ms() >= peer.asked_ms + kHandoverQueryMs) send_query(node);
  }
  for (const NodeIx node : cluster_.peers())
    check_confirmed(node);
  const QueryNumber by_all = confirmed_by_all();
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.up(node)) check_query(node, by_all);
  }
  if (needs_resync()) check_resync();
  for (const NodeIx node : cluster_.peers())
    ask_after_start(node);
}

}  // namespace inkmesh::core
