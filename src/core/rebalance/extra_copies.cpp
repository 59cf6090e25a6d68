#include "core/rebalance/extra_copies.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kGivenAtOnce = 1000;
/// A client that names a channel waits until the store has erased it, and those that go with it.
constexpr std::size_t kErasedChannelsMax = 128;
constexpr Seq kErasedStrokesMax = 4000;
/// With the longest names, a message stays far below kDataBytesMax.
constexpr std::size_t kChannelsPerNote = 128;
/// A confirmed offer ends when it would be repeated.
constexpr MonotonicMs kOfferingMs = 3 * kOfferAgainMs;
constexpr MonotonicMs kTellingMs = kAnswerMs + kRoundTripMaxMs;
/// The number of passes in the time for which an extra copy is kept.
constexpr MonotonicMs kPassesPerKeep = 4;
constexpr MonotonicMs kFirstPassMaxMs = 10 * kMinuteMs;

}  // namespace

void ExtraCopies::start() {
  next_pass_ms_ = turn_.ms() + std::min(keep_ms_ / kPassesPerKeep, kFirstPassMaxMs);
}

void ExtraCopies::on_list() {
  enter(Stage::collecting);
  pass_ = {};
  next_pass_ms_ = turn_.ms();
}

bool ExtraCopies::is_list_steady() const {
  return cluster_.next() == nullptr && !membership_.lists_differ() && !anti_entropy_.needs_resync();
}

bool ExtraCopies::is_cluster_whole() const {
  return is_list_steady() && anti_entropy_.compared() &&
         std::all_of(cluster_.peers().begin(), cluster_.peers().end(), [this](NodeIx peer) {
           return membership_.reachable(peer) && membership_.same_list(peer) && !membership_.needs_resync(peer);
         });
}

bool ExtraCopies::can_go(const ChannelLog& log) const {
  const Cursor heads = log.committed();
  return ChannelLogs::is_unused(log, 1) && log.held() && !log.self_home &&
         std::all_of(log.homes.begin(), log.homes.end(), [&](NodeIx home) { return copies_.has(home, log, heads); });
}

void ExtraCopies::enter(Stage stage) {
  stage_ = stage;
  stage_ends_ms_ = turn_.ms() + (stage == Stage::offering ? kOfferingMs : kTellingMs);
  if (stage == Stage::collecting) batch_.clear();
}

void ExtraCopies::tick() {
  if (!cluster_.has_extra_copies()) return;
  if (stage_ == Stage::collecting && !pass_.running() && turn_.ms() < next_pass_ms_) return;
  if (!is_cluster_whole()) return enter(Stage::collecting);
  const bool is_late = turn_.ms() >= stage_ends_ms_;
  if (stage_ == Stage::collecting) {
    collect();
  } else if (stage_ == Stage::offering) {
    if (is_late || std::all_of(batch_.begin(), batch_.end(), [this](const ChannelRef& log) { return can_go(*log); }))
      tell();
  } else if (sessions_ != membership_.sessions() || (is_late && !silent_.empty())) {
    // After a new session this node offers channels by itself, and the peer counts them again.
    enter(Stage::collecting);
  } else if (silent_.empty() && !logs_.is_giving_away()) {
    give_away();
  }
}

void ExtraCopies::collect() {
  if (!pass_.running()) {
    pass_.add({});
    next_pass_ms_ = turn_.ms() + keep_ms_ / kPassesPerKeep;
  }
  const auto is_extra = [this](std::uint64_t hash, const ListedChannel&) {
    return !interest_.ours(hash) && !contains(cluster_.homes(hash), cluster_.self());
  };
  for (const ChannelRef& log : pass_.advance(logs_, kGivenAtOnce - std::min(kGivenAtOnce, batch_.size()), is_extra)) {
    if (log->held() && log->last_ts() + keep_ms_ * 1000 <= turn_.now().wall_us) batch_.push_back(log);
  }
  if (batch_.empty() || (batch_.size() < kGivenAtOnce && pass_.running())) return;
  for (const ChannelRef& log : batch_) {
    for (const NodeIx home : log->homes)
      replication_.offer_all(home, *log);
  }
  enter(Stage::offering);
}

void ExtraCopies::tell() {
  const auto stays = [this](const ChannelRef& log) { return !can_go(*log); };
  batch_.erase(std::remove_if(batch_.begin(), batch_.end(), stays), batch_.end());
  if (batch_.empty()) return enter(Stage::collecting);
  std::vector<DroppingCopies> notes(1);
  for (const ChannelRef& log : batch_) {
    log->is_touched = false;
    if (notes.back().channels.size() == kChannelsPerNote) notes.emplace_back();
    notes.back().channels.push_back(log->name);
  }
  ++number_;
  silent_ = cluster_.peers();
  for (const NodeIx peer : silent_) {
    for (const DroppingCopies& note : notes)
      links_.send(peer, note, note.channels.size() * kChannelBytesMax);
    links_.send(peer, MayDropCopies{number_, cluster_.list_hash()});
  }
  sessions_ = membership_.sessions();
  enter(Stage::telling);
}

void ExtraCopies::on_answer(NodeIx peer, const DropCopies& answer) {
  if (answer.batch != number_ || answer.list_hash != cluster_.list_hash()) return;
  silent_.erase(std::remove(silent_.begin(), silent_.end(), peer), silent_.end());
}

void ExtraCopies::give_away() {
  require(cluster_.next() == nullptr, "no copy is dropped while the node list changes");
  Seq strokes = 0;
  for (std::size_t left = kErasedChannelsMax; left > 0 && strokes < kErasedStrokesMax && !batch_.empty(); --left) {
    ChannelLog& log = *batch_.back();
    if (!log.is_touched && can_go(log)) {
      require(!log.homes.empty() && !contains(cluster_.homes(log.hash), cluster_.self()),
              "a node drops only copies of channels whose homes are other nodes");
      for (const auto& [origin, origin_log] : log.origins)
        strokes += origin_log.committed();
      // The homes have confirmed everything, but a peer that only has readers may not have yet.
      replication_.forget(log);
      logs_.give_away(log);
    }
    batch_.pop_back();
  }
  if (batch_.empty()) enter(Stage::collecting);
}

void ExtraCopies::check_invariants() const {
  require(batch_.size() <= 2 * kGivenAtOnce, "the copies that are dropped together are bounded");
  require(stage_ == Stage::collecting || !batch_.empty(), "peers are asked only about copies that may be dropped");
  require(batch_.empty() || cluster_.has_extra_copies(), "a node keeps all copies while it is a home of all or none");
  const auto is_peer = [this](NodeIx node) { return contains(cluster_.peers(), node); };
  require(stage_ != Stage::telling || std::all_of(silent_.begin(), silent_.end(), is_peer),
          "only nodes of the list in force must agree before a copy is dropped");
}

// ---- the copies of peers --------------------------------------------------------------------------------------------

void ExtraCopies::on_dropping(NodeIx peer, const DroppingCopies& dropping) {
  for (const Channel& channel : dropping.channels) {
    delayed_.forget(peer, channel);
    ChannelLog* const log = logs_.find(channel);
    if (log == nullptr) continue;
    replication_.on_dropped(peer, *log);
    // A home may have answered in this round before it had the peer's strokes. The question keeps them at the peer.
    if (catch_up_.is_in_round(*log)) copies_.ask(peer, *log);
  }
}

void ExtraCopies::on_question(NodeIx peer, const MayDropCopies& question) {
  if (question.list_hash != cluster_.list_hash() || !is_list_steady()) return;
  links_.send(peer, DropCopies{question.batch, question.list_hash});
}

}  // namespace inkmesh::core
