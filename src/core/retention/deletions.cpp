#include "core/retention/deletions.h"

#include <memory>
#include <string>
#include <utility>

#include "base/invariant.h"
#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "model/revocation_stroke.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kDeletionsPerRead = 4096;
constexpr std::size_t kDeletionsReadBytes = std::size_t{1} << 20;
constexpr std::size_t kErasuresMax = 256;

}  // namespace

void Deletions::start(const StoreAtStart& stored, bool is_doubted) {
  is_doubted_ = is_doubted;
  stored_ = stored.deletions;
  if (is_doubted) doubted_ = logs_.at(kDeletionsChannel).committed();
  known_ = cluster_.size() == 1 && doubted_.empty();
}

void Deletions::request(const DeleteChannel& request) {
  const Asker asker{request.conn, request.id};
  ChannelLog& log = logs_.at(kDeletionsChannel);
  const auto deletes = std::make_shared<const Channel>(request.channel);
  const std::optional<DeletionPlace>& known = logs_.at(request.channel).deletion();
  // One that this node could not store may have been lost with another node's disk.
  if (known && log.of(known->origin).committed() >= known->seq) {
    acks_.add(log, known->origin, {known->seq, asker, 0, true, deletes});
  } else if (std::optional<Refusal> refused = refusal()) {
    turn_.emit(error_for(asker, std::move(*refused)));
  } else {
    if (!request.caller.empty()) turn_.log(Severity::info, request.caller + " deletes " + request.channel);
    const StrokePtr stroke = append(DeletedChannels::deletion_of(request.channel));
    acks_.add(log, stroke->origin, {stroke->seq, asker, 0, false, deletes});
  }
}

void Deletions::request(const Revoke& request) {
  const Asker asker{request.conn, 0};
  if (std::optional<Refusal> refused = refusal("a revocation"))
    return turn_.emit(error_for(asker, std::move(*refused)));
  const StrokePtr stroke = append(revocation_data(request.revocation));
  acks_.add(logs_.at(kDeletionsChannel), stroke->origin, {stroke->seq, asker, stroke->ts});
}

void Deletions::request(const Freeze& request, const ChannelLog& log) {
  const Asker asker{request.conn, 0};
  // Unlike a deletion it makes no room, so it must not use up the store's reserve.
  std::optional<Refusal> refused = publisher_.refusal(publisher_.store_is_full());
  if (!refused) refused = refusal("a freeze");
  if (log.deleted()) refused = Refusal{ErrorCode::deleted, "the channel was deleted"};
  if (refused) return turn_.emit(error_for(asker, std::move(*refused)));
  // Also if the drawing seems to be in that state, because this node may lack the last freeze.
  ChannelLog& records = logs_.at(kDeletionsChannel);
  const TimeUs now_us = turn_.now().wall_us;
  const StrokePtr stroke = publisher_.append(records, freeze_stroke(log.name, request.frozen, log.freeze_op, now_us));
  acks_.add(records, stroke->origin,
            {stroke->seq, asker, now_us, false, std::make_shared<const Channel>(log.name), request.frozen});
}

void Deletions::delete_channel(const Channel& channel) {
  if (!refusal()) append(DeletedChannels::deletion_of(channel));
}

std::optional<Refusal> Deletions::refusal(const char* what) const {
  // A deletion makes room. With durability async it would have to be stored for certain.
  const bool no_room = logs_.durability() == Durability::async && publisher_.out_of_space();
  if (auto refused = publisher_.refusal(no_room)) return refused;
  if (membership_.has_quorum()) return std::nullopt;
  // Otherwise a deletion that its client has given up could still happen much later.
  return Refusal{ErrorCode::unavailable, what + (" needs " + cluster_.layout().quorum_text()) + ", and fewer are up",
                 1000};
}

StrokePtr Deletions::append(std::string deletion) {
  Stroke stroke;
  stroke.data = std::move(deletion);
  return publisher_.append(logs_.at(kDeletionsChannel), std::move(stroke));
}

// ---- what was deleted -----------------------------------------------------------------------------------------------

std::vector<ChannelLog*> Deletions::learn(const Stroke& deletion, bool is_stored) {
  std::vector<ChannelLog*> deleted;
  if (const auto revocation = revocation_in(deletion.data)) turn_.emit(TokensRevoked{*revocation});
  const std::optional<DeletedName> name = DeletedChannels::name_in(deletion);
  if (!name) return deleted;
  is_stored ? names_.erase(*name) : names_.add(*name, {deletion.origin, deletion.seq});
  const std::uint64_t hash = DeletedChannels::hash_in(*name);
  logs_.note_deletion(hash);
  logs_.for_each({hash, hash}, [&](ChannelLog& log) {
    if (DeletedChannels::name_of(log.name) == *name) deleted.push_back(&log);
  });
  at_rest_.add({hash, hash});
  return deleted;
}

std::vector<ChannelLog*> Deletions::learn_freeze(const Stroke& stroke) {
  const std::optional<std::uint64_t> hash = hash_in_freeze_client(stroke.client);
  if (!hash) return {};
  logs_.note_deletion(*hash);
  std::vector<ChannelLog*> changed;
  logs_.for_each({*hash, *hash}, [&](ChannelLog& log) {
    if (stroke.op <= log.freeze_op || freeze_client(DeletedChannels::name_of(log.name)) != stroke.client) return;
    const bool was_frozen = is_frozen_by(std::exchange(log.freeze_op, stroke.op));
    if (was_frozen != log.frozen() && log.is_known() && !is_file(log.name)) changed.push_back(&log);
  });
  return changed;
}

void Deletions::erase_later(ChannelLog& log) {
  if (!erasures_.emplace(&log).second) return;
  unasked_.push_back({&log});
  turn_.log(Severity::info, "channel " + log.name + " was deleted");
}

bool Deletions::has_room() const {
  return erasures_.size() < kErasuresMax;
}

/// A channel that is woken turns out to be deleted, and is erased then.
void Deletions::advance() {
  if (!at_rest_.running()) return;
  at_rest_.advance(logs_, kErasuresMax - std::min(kErasuresMax, erasures_.size()),
                   [](std::uint64_t, const ListedChannel&) { return true; });
}

void Deletions::tick(MonotonicMs up_ms) {
  read();
  advance();
  if (!known_) ask_for_earlier_ones(up_ms);
  ask_for_confirmations();
  erase();
}

void Deletions::read() {
  if (is_reading_ || turn_.ms() < read_again_ms_ || seen_.covers(doubted_)) return;
  is_reading_ = true;
  store_.send(Read{0, kDeletionsChannel, seen_, kDeletionsReadBytes, kDeletionsPerRead, {}},
              [this](const ReadDone& event) { on_read(event); });
}

void Deletions::on_read(const ReadDone& event) {
  is_reading_ = false;
  for (const StrokePtr& stroke : event.strokes)
    seen_.raise(stroke->origin, stroke->seq);
  // A damaged record is read again once it is repaired.
  if (!event.damaged.empty()) read_again_ms_ = turn_.ms() + kRepairAgainMs;
  for (const StrokePtr& stroke : event.strokes)
    router_.on_deletion(*stroke, true);
}

void Deletions::on_heads(NodeIx peer, const Cursor& heads) {
  if (known_) return;
  insert_sorted(heard_, peer);
  heard_heads_.merge(heads);
}

/// Those of the time when this node was away.
void Deletions::ask_for_earlier_ones(MonotonicMs up_ms) {
  ChannelLog& log = logs_.at(kDeletionsChannel);
  const bool alone = membership_.missing() + 1 == cluster_.size();
  if (round_ == 0 && !alone) round_ = catch_up_.request_round(log);
  // No round is complete while all nodes resync.
  const auto is_heard = [this](NodeIx peer) { return contains(heard_, peer); };
  // Nor is one after a restart while a peer is down, and readers must not wait for that peer.
  const auto is_heard_or_down = [&](NodeIx peer) { return is_heard(peer) || !membership_.up(peer); };
  const auto may_lack = [&](NodeIx peer) { return !is_heard(peer) || membership_.needs_resync(peer); };
  const std::vector<NodeIx>& peers = cluster_.peers();
  const bool is_enough = up_ms >= kMeetPeersMs && std::all_of(peers.begin(), peers.end(), is_heard_or_down) &&
                         !membership_.lists_differ() && !membership_.could_acknowledge(may_lack, is_doubted_);
  const bool has_all =
      log.committed().covers(heard_heads_) && (is_enough || std::all_of(peers.begin(), peers.end(), is_heard));
  const bool asked = alone ? cluster_.size() == 1 || up_ms >= kMeetPeersMs
                           : has_all || catch_up_.complete(log, round_) || up_ms >= kStartHandoverMs;
  // No node may have a copy of a damaged record.
  const bool is_read = seen_.covers(doubted_) || up_ms >= kStartHandoverMs;
  known_ = asked && is_read && log.committed().covers(log.appended());
}

/// A restarted node does not know which deletions its peers have confirmed to the process before it.
void Deletions::ask_for_confirmations() {
  const ChannelLog& log = logs_.at(kDeletionsChannel);
  if (!log.held() || turn_.ms() < ask_ms_) return;
  ask_ms_ = turn_.ms() + turn_.scaled(kCompareMs);
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.up(peer) && copies_.missing_at(peer, log) != 0) copies_.ask(peer, log);
  }
}

// ---- the store ------------------------------------------------------------------------------------------------------

void Deletions::flush() {
  advance();
  for (auto next = unasked_.rbegin(); next != unasked_.rend() && !next->after; ++next)
    next->after = logs_.last_append();
}

void Deletions::erase() {
  const auto is_asked = [this](const Erasure& erasure) {
    if (turn_.ms() < erasure.next_ms || !erasure.after || !logs_.answered(*erasure.after)) return false;
    require(erasure.log->deleted() && erasure.log->appended().empty(),
            "only a deleted channel is erased, and it has taken no stroke since");
    turn_.emit(Erase{erasure.log->name});
    return true;
  };
  unasked_.erase(std::remove_if(unasked_.begin(), unasked_.end(), is_asked), unasked_.end());
}

void Deletions::on_erased(const Erased& event) {
  ChannelLog* const log = &logs_.at(event.channel);
  if (event.done) {
    erasures_.erase(log);
  } else {
    unasked_.push_back({log, {}, turn_.ms() + turn_.scaled(kCompactAgainMs)});
  }
}

}  // namespace inkmesh::core
