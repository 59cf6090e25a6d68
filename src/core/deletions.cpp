#include "core/deletions.h"

#include <memory>
#include <string>
#include <utility>

#include "core/timing.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kDeletionsPerRead = 4096;
constexpr std::size_t kDeletionsReadBytes = std::size_t{1} << 20;

}  // namespace

void Deletions::request(const DeleteChannel& request) {
  const Asker asker{request.conn, request.id};
  ChannelLog& log = logs_.open(kDeletionsChannel);
  const auto deletes = std::make_shared<const Channel>(request.channel);
  const DeletedChannels::Place* const known = names_.find(request.channel, channel_hash(request.channel));
  // One that this node could not store may have been lost with another node's disk.
  if (known != nullptr && log.of(known->origin).committed() >= known->seq) {
    acks_.add(log, known->origin, {known->seq, asker, 0, true, deletes});
  } else if (std::optional<Refusal> refused = refusal()) {
    turn_.emit(error_for(asker, std::move(*refused)));
  } else {
    const StrokePtr stroke = append(DeletedChannels::deletion_of(request.channel));
    acks_.add(log, stroke->origin, {stroke->seq, asker, 0, false, deletes});
  }
}

void Deletions::delete_channel(const Channel& channel) {
  if (!refusal()) append(DeletedChannels::deletion_of(channel));
}

void Deletions::replace(const Stroke& lost) {
  std::string deletion = names_.deletion_at(lost.origin, lost.seq);
  if (!deletion.empty()) append(std::move(deletion));
}

std::optional<Refusal> Deletions::refusal() const {
  // A deletion makes room. With durability async it would have to be stored for certain.
  const bool no_room = logs_.durability() == Durability::async && publisher_.out_of_space();
  if (auto refused = publisher_.refusal(no_room)) return refused;
  if (membership_.has_quorum()) return std::nullopt;
  // Otherwise a deletion that its client has given up could still happen much later.
  return Refusal{ErrorCode::unavailable, "a deletion needs " + cluster_.layout().quorum_text() + ", and fewer are up",
                 1000};
}

StrokePtr Deletions::append(std::string deletion) {
  Stroke stroke;
  stroke.data = std::move(deletion);
  return publisher_.append(logs_.open(kDeletionsChannel), std::move(stroke));
}

// ---- what was deleted -----------------------------------------------------------------------------------------------

std::vector<ChannelLog*> Deletions::learn(const Stroke& deletion) {
  std::vector<ChannelLog*> deleted;
  const std::optional<std::uint64_t> hash = names_.add(deletion);
  if (!hash) return deleted;
  const auto is_named = [this](const auto& channel) { return names_.find(channel.name, channel.hash) != nullptr; };
  logs_.for_each({*hash, *hash}, is_named, [&](ChannelLog& log) {
    if (log.deleted() || !is_named(log)) return;
    deleted.push_back(&log);
    erasures_[log.name] = Erasure{};
    turn_.log(Severity::info, "channel " + log.name + " was deleted");
  });
  return deleted;
}

void Deletions::tick(MonotonicMs up_ms) {
  read();
  if (!known_) ask_for_earlier_ones(up_ms);
  ask_for_confirmations();
  erase();
}

void Deletions::read() {
  const ChannelLog* const log = logs_.find(kDeletionsChannel);
  const bool wait = reading_ != 0 || turn_.ms() < read_again_ms_;
  if (log == nullptr || wait || seen_.covers(log->committed())) return;
  reading_ = turn_.next_ticket();
  turn_.emit(Read{reading_, kDeletionsChannel, seen_, kDeletionsReadBytes, kDeletionsPerRead, {}});
}

bool Deletions::on_read(const ReadDone& event) {
  if (event.ticket != reading_) return false;
  reading_ = 0;
  for (const StrokePtr& stroke : event.strokes)
    seen_.raise(stroke->origin, stroke->seq);
  // A damaged record is read again once it is repaired.
  if (!event.damaged.empty()) read_again_ms_ = turn_.ms() + kRepairAgainMs;
  return true;
}

/// Those of the time when this node was away.
void Deletions::ask_for_earlier_ones(MonotonicMs up_ms) {
  ChannelLog& log = logs_.open(kDeletionsChannel);
  const bool alone = membership_.missing() + 1 == cluster_.size();
  if (round_ == 0 && !alone) round_ = catch_up_.request_round(log);
  const bool asked = alone ? cluster_.size() == 1 || up_ms >= kMeetPeersMs
                           : catch_up_.complete(log, round_) || up_ms >= kStartHandoverMs;
  // No node may have a copy of a damaged record.
  const bool unreadable = read_again_ms_ != 0 && up_ms >= kStartHandoverMs;
  known_ = asked && (seen_.covers(log.appended()) || unreadable);
}

/// A restarted node does not know which deletions its peers have confirmed to the process before it.
void Deletions::ask_for_confirmations() {
  const ChannelLog* const log = logs_.find(kDeletionsChannel);
  if (log == nullptr || turn_.ms() < ask_ms_) return;
  ask_ms_ = turn_.ms() + kCompareMs;
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.up(peer) && copies_.missing_at(peer, *log) != 0) copies_.ask(peer, *log);
  }
}

// ---- the store ------------------------------------------------------------------------------------------------------

void Deletions::flush() {
  for (auto& [channel, erasure] : erasures_) {
    if (!erasure.after) erasure.after = logs_.last_append();
  }
}

void Deletions::erase() {
  for (auto& [channel, erasure] : erasures_) {
    if (erasure.asked || turn_.ms() < erasure.next_ms || !erasure.after || !logs_.answered(*erasure.after)) continue;
    erasure.asked = true;
    turn_.emit(Erase{channel});
  }
}

void Deletions::on_erased(const Erased& event) {
  if (event.done) {
    erasures_.erase(event.channel);
  } else {
    erasures_[event.channel] = Erasure{logs_.last_append(), turn_.ms() + kCompactAgainMs, false};
  }
}

}  // namespace inkmesh::core
