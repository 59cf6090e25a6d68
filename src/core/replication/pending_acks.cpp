#include "core/replication/pending_acks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/invariant.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// Channels that a tick removes from the list of those with pending acks, if they have none.
constexpr std::size_t kTidiedPerTick = 2000;

}  // namespace

void PendingAcks::add(ChannelLog& log, const Origin& origin, PendingAck ack) {
  OriginLog& origin_log = log.of(origin);
  std::vector<PendingAck>& acks = origin_log.pending_acks;
  const bool retried = ack.duplicate;
  const auto at = std::upper_bound(acks.begin(), acks.end(), ack.seq,
                                   [](Seq seq, const PendingAck& other) { return seq < other.seq; });
  const bool pending = std::any_of(acks.begin(), at, [&ack](const PendingAck& other) {
    return other.seq == ack.seq && other.asker.conn == ack.asker.conn && other.asker.id == ack.asker.id;
  });
  if (!pending) {
    log.activate(origin_log);
    ack.order = ++last_order_;
    acks.insert(at, std::move(ack));
    if (retried) ++log.retried_acks;
    if (!std::exchange(log.acks_listed, true)) channels_.emplace_back(&log);
    if (++size_ > max_) refuse_oldest();
  }
  check(log, origin_log);
  if (!retried || acks.empty() || log.retried_acks == 0) return;
  // Peers may have confirmed their copies to another node than this one.
  ask_for_heads(log, retried_[&log]);
  replication_.offer_now(log, origin_log);
}

/// Removes the acks for which `done` holds. It answers them.
template <typename Done>
void PendingAcks::remove(ChannelLog& log, OriginLog& origin_log, Done done) {
  const auto is_done = [&](const PendingAck& ack) {
    if (!done(ack)) return false;
    --size_;
    if (ack.duplicate) --log.retried_acks;
    return true;
  };
  std::vector<PendingAck>& acks = origin_log.pending_acks;
  acks.erase(std::remove_if(acks.begin(), acks.end(), is_done), acks.end());
  if (log.retried_acks == 0 && !retried_.empty()) retried_.erase(&log);
}

/// A copy at a peer that is down may be lost. It counts again when the peer is back.
unsigned PendingAcks::enough_copies(const OriginLog& origin_log, Seq seq) const {
  Quorum quorum = cluster_.quorum();
  unsigned copies = 0;
  const auto count = [&](NodeIx node) {
    quorum.add(node);
    ++copies;
  };
  if (origin_log.committed() >= seq) count(cluster_.self());
  for (const PeerProgress& progress : origin_log.peers) {
    if (progress.match >= seq && membership_.up(progress.peer) && copies_.valid(progress)) count(progress.peer);
  }
  return quorum.is_reached() ? copies : 0;
}

/// Of those that are up.
bool PendingAcks::is_at_all_peers(const OriginLog& origin_log, Seq seq) const {
  return std::all_of(cluster_.peers().begin(), cluster_.peers().end(), [&](NodeIx peer) {
    const PeerProgress* const progress = origin_log.find_progress(peer);
    return !membership_.up(peer) || (progress != nullptr && progress->match >= seq);
  });
}

void PendingAcks::check(ChannelLog& log, OriginLog& origin_log) {
  if (origin_log.pending_acks.empty() || is_suspended_) return;
  bool enough = true;  // later strokes have no more copies than earlier ones
  remove(log, origin_log, [&](const PendingAck& ack) {
    const unsigned have = enough ? enough_copies(origin_log, ack.seq) : 0;
    enough = have != 0;
    if (!enough) return false;
    require(copies_.disks_with(origin_log, ack.seq) >= cluster_.layout().list()->ack,
            "an acknowledged stroke is committed on a quorum of nodes");
    has_acknowledged_ = true;
    const auto& [conn, id, since_us] = ack.asker;
    // This node acts on a deletion or a revocation when it has committed it.
    if (origin_log.committed() < ack.seq && log.name == kDeletionsChannel) return false;
    if (ack.frozen) {
      // Every node should refuse changes before the caller learns that they do. A slow one only delays the answer.
      if (turn_.now().wall_us < ack.ts + kAnswerMs * 1000 && !is_at_all_peers(origin_log, ack.seq)) return false;
      turn_.emit(SendFrozen{conn, *ack.subject, *ack.frozen});
      return true;
    }
    if (ack.subject != nullptr) {
      turn_.emit(SendDeleted{conn, id, *ack.subject});
      return true;
    }
    // The wall clock, because the turn's monotonic time has only milliseconds. It may have been set back.
    if (since_us != 0) durations_.add(std::max(turn_.now().wall_us, since_us) - since_us);
    turn_.emit(SendAck{conn, id, log.name, origin_log.origin(), ack.seq, ack.ts, have, ack.duplicate});
    return true;
  });
}

// ---- refused --------------------------------------------------------------------------------------------------------

void PendingAcks::refuse(ChannelLog& log, OriginLog& origin_log, Seq seq, AppendError error) {
  const bool full = error == AppendError::full;
  remove(log, origin_log, [&](const PendingAck& ack) {
    if (ack.seq != seq) return false;
    turn_.emit(SendError{ack.asker.conn, ack.asker.id, full ? ErrorCode::storage_full : ErrorCode::unavailable,
                         full ? kStoreFullText : "the node could not store the stroke", 1000});
    return true;
  });
}

void PendingAcks::refuse_all(ChannelLog& log) {
  for (OriginLog& origin_log : log.active()) {
    remove(log, origin_log, [&](const PendingAck& ack) {
      turn_.emit(SendError{ack.asker.conn, ack.asker.id, ErrorCode::deleted, "the channel was deleted", 0});
      return true;
    });
  }
}

/// A stroke that was permanently lost never gets its copies. Each call drops a sixteenth of all pending acks, because it has to
/// visit all of them.
void PendingAcks::refuse_oldest() {
  std::vector<std::uint64_t> orders;
  orders.reserve(size_);
  for (const ChannelRef& log : channels_) {
    for (const OriginLog& origin_log : log->active()) {
      for (const PendingAck& ack : origin_log.pending_acks)
        orders.push_back(ack.order);
    }
  }
  const auto last = orders.begin() + static_cast<std::ptrdiff_t>(orders.size() / 16);
  std::nth_element(orders.begin(), last, orders.end());
  for (const ChannelRef& log : channels_) {
    for (OriginLog& origin_log : log->active()) {
      if (origin_log.pending_acks.empty()) continue;
      remove(*log, origin_log, [&](const PendingAck& ack) {
        if (ack.order > *last) return false;
        turn_.emit(SendError{ack.asker.conn, ack.asker.id, ErrorCode::unavailable,
                             "too many publishes wait for copies on this node: send it again", 1000});
        return true;
      });
    }
  }
}

// ---- by the clock ---------------------------------------------------------------------------------------------------

void PendingAcks::ask_for_heads(ChannelLog& log, MonotonicMs& asked_ms) {
  if (asked_ms == turn_.ms()) return;  // a client that returns sends many publishes at once
  asked_ms = turn_.ms();
  for (const NodeIx peer : cluster_.likely_holders(log.hash)) {
    if (membership_.up(peer)) copies_.ask(peer, log);
  }
}

void PendingAcks::check_all() {
  for (const ChannelRef& log : channels_) {
    for (OriginLog& origin_log : log->active())
      check(*log, origin_log);
  }
}

void PendingAcks::suspend(bool is_suspended) {
  if (std::exchange(is_suspended_, is_suspended) && !is_suspended) check_all();
}

void PendingAcks::tick() {
  // A peer may be back whose copies did not count while it was down.
  const std::uint64_t sessions = membership_.sessions();
  if (std::exchange(checked_sessions_, sessions) != sessions) check_all();
  // A freeze waits for slow peers only for some time.
  ChannelLog& deletions = logs_.at(kDeletionsChannel);
  if (OriginLog* const own = deletions.find_own()) check(deletions, *own);
  for (std::size_t left = std::min(channels_.size(), kTidiedPerTick); left > 0; --left) {
    const ChannelRef log = channels_.front();
    channels_.pop_front();
    log->acks_listed = log->has_pending_acks();
    if (log->acks_listed) channels_.push_back(log);
  }
  for (auto& [log, asked_ms] : retried_) {
    if (turn_.ms() >= asked_ms + kReplyMs) ask_for_heads(*log, asked_ms);
  }
}

}  // namespace inkmesh::core
