#include "core/sync/forks.h"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/text.h"
#include "core/cluster/timing.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

/// With a number, the name of a meta entry whose value is a channel, or empty.
const std::string kForkEntry = "fork ";
/// About the size of a message that names one head.
constexpr std::size_t kHashMessageBytes = kFileChannelBytesMax + kForeignOriginBytesMax + 32;

/// The origin's log, if its head is `seq` and its running hash is known.
const OriginLog* comparable(const ChannelLog& log, const Origin& origin, Seq seq) {
  const OriginLog* const ours = log.find(origin);
  return ours != nullptr && ours->committed() == seq && ours->running_hash() != kUnknownHash ? ours : nullptr;
}

}  // namespace

Forks::Forks(const Basics& basics, Replication& replication, const std::map<std::string, std::string>& meta)
    : Basics(basics), replication_(replication) {
  for (const auto& [name, channel] : meta) {
    std::size_t slot = 0;
    if (!starts_with(name, kForkEntry) || !valid_channel(channel)) continue;
    if (!(std::istringstream(name.substr(kForkEntry.size())) >> slot)) continue;
    listed_[channel].slot = slot;
    slots_.insert(slot);
  }
}

// ---- evidence -------------------------------------------------------------------------------------------------------

bool Forks::admits_own(NodeIx peer, const ChannelLog& log, Seq seq) {
  if (seq <= log.last_had(logs_.own())) return true;
  note_fork(log.name);
  turn_.log_repeated(Severity::error, "strokes that this node never numbered",
                     "peer " + cluster_.id(peer) + " has strokes of " + logs_.own() + " in channel " + log.name +
                         " that this node never numbered: another process uses its id and epoch");
  return false;
}

/// The times of an origin's strokes rise. A misfit is no proof, because the gap of a lost stroke has the time of the stroke before it.
void Forks::check_overlap(const ChannelLog& log, const OriginLog& origin_log, const Strokes& run) {
  for (const StrokePtr& stroke : run) {
    if (stroke->seq > origin_log.appended()) return;
    const bool fits =
        stroke->seq == origin_log.appended() ? stroke->ts == origin_log.ts() : stroke->ts < origin_log.ts();
    if (!fits && stroke->gap == nullptr) list(log.name);
  }
}

void Forks::on_offer(NodeIx peer, const ChannelLog& log, const Offer& offer) {
  std::uint64_t hash = 0;
  for (const auto& [origin, seq] : offer.heads.seqs()) {
    const OriginLog* const ours = comparable(log, origin, seq);
    if (ours == nullptr) return;
    hash ^= ours->head_hash();
  }
  if (hash == offer.hash) return;
  note_other_hash(peer, log.name);
  for (const auto& [origin, seq] : offer.heads.seqs())
    tell_hash(peer, log, *log.find(origin));
}

void Forks::on_hash(NodeIx peer, const HashFound& found) {
  const auto& [channel, origin, seq, hash] = found;
  const ChannelLog* const log = logs_.find(channel);
  const OriginLog* const ours = log == nullptr || log->deleted() ? nullptr : comparable(*log, origin, seq);
  if (ours == nullptr || hash == kUnknownHash) return;
  bool was_asked = false;
  if (const auto fork = listed_.find(channel); fork != listed_.end()) {
    auto& awaited = fork->second.awaited;
    const auto left = awaited.find(peer);
    was_asked = left != awaited.end() && left->second && left->second->erase(origin) != 0;
    if (was_asked && left->second->empty()) awaited.erase(left);
  }
  if (hash == ours->running_hash()) return;
  note_other_hash(peer, channel);
  if (was_asked) tell_hash(peer, *log, *ours);
}

/// The peer must learn of the fork too, or it would take this node's confirmations as a reason to drop its copy.
void Forks::tell_hash(NodeIx peer, const ChannelLog& log, const OriginLog& origin_log) {
  links_.send(peer, HashFound{log.name, origin_log.origin(), origin_log.committed(), origin_log.running_hash()},
              kHashMessageBytes);
}

void Forks::note_other_hash(NodeIx peer, const Channel& channel) {
  note_fork(channel);
  turn_.log_repeated(Severity::error, "fork",
                     "fork: channel " + channel + " has the same heads but different strokes at peer " +
                         cluster_.id(peer) +
                         ": clients of the two nodes see different drawings. A machine was "
                         "cloned or rolled back, or a disk is damaged: see 'A fork' in docs/operating/monitoring.md");
}

// ---- the list -------------------------------------------------------------------------------------------------------

Forks::Fork* Forks::list(const Channel& channel) {
  return listed_.size() < kForkedChannelsMax || listed_.count(channel) != 0 ? &listed_[channel] : nullptr;
}

void Forks::note_fork(const Channel& channel) {
  ++seen_;
  Fork* const fork = list(channel);
  if (fork == nullptr) return;
  fork->may_end = false;
  if (!fork->log) fork->log = &logs_.at(channel);
  if (fork->slot) return;
  std::size_t slot = 0;
  while (!slots_.insert(slot).second)
    ++slot;
  fork->slot = slot;
  turn_.emit(MetaEntry{kForkEntry + std::to_string(slot), channel});
}

Forks::Listed::iterator Forks::end(Listed::iterator fork) {
  if (const std::optional<std::size_t> slot = fork->second.slot) {
    slots_.erase(*slot);
    turn_.emit(MetaEntry{kForkEntry + std::to_string(*slot), {}});
    turn_.log_repeated(Severity::info, "fork has ended", "the fork of channel " + fork->first + " has ended");
  }
  return listed_.erase(fork);
}

std::vector<Channel> Forks::report() const {
  std::set<Channel> drawings;
  for (const auto& [channel, fork] : listed_) {
    if (fork.slot) drawings.emplace(drawing_of(channel));
  }
  return {drawings.begin(), drawings.end()};
}

// ---- comparisons ----------------------------------------------------------------------------------------------------

void Forks::tick() {
  Listed::value_type* due = nullptr;
  for (auto next = listed_.begin(); next != listed_.end();) {
    const Fork& fork = next->second;
    if ((fork.may_end && fork.awaited.empty()) || (fork.log && (*fork.log)->deleted())) {
      next = end(next);
      continue;
    }
    if (due == nullptr || fork.compare_ms < due->second.compare_ms) due = &*next;
    ++next;
  }
  // One channel for each tick, because it may have thousands of origins.
  if (due == nullptr || turn_.ms() < due->second.compare_ms) return;
  ChannelLog& log = logs_.wake(due->first, Urgency::background);
  due->second.log = &log;
  if (log.is_known()) compare(due->second, log);
}

void Forks::compare(Fork& fork, const ChannelLog& log) {
  fork.compare_ms = turn_.ms() + turn_.scaled(kCompareMs);
  fork.may_end = true;
  fork.awaited.clear();
  const Cursor heads = log.committed();
  for (const NodeIx peer : cluster_.peers()) {
    fork.awaited.emplace(peer, std::nullopt);
    if (membership_.reachable(peer))
      links_.send(peer, Pull{0, log.name, heads, false}, 64 + log.name.size() + heads.size() * 40);
  }
}

void Forks::on_heads(NodeIx peer, ChannelLog& log, const PullDone& done) {
  const auto fork = done.request != 0 || done.needs_resync ? listed_.end() : listed_.find(log.name);
  if (fork == listed_.end()) return;
  const auto awaited = fork->second.awaited.find(peer);
  if (awaited == fork->second.awaited.end() || awaited->second) return;
  std::set<Origin>& left = awaited->second.emplace();
  bool is_behind = false;
  for (const auto& [origin, seq] : done.heads.seqs()) {
    const OriginLog& ours = log.of(origin);
    // No later answer could be compared either.
    if (ours.running_hash() == kUnknownHash) continue;
    left.insert(origin);
    is_behind = is_behind || seq < ours.committed();
    if (seq == ours.committed()) links_.send(peer, HashWanted{log.name, origin, seq}, kHashMessageBytes);
  }
  // Only equal heads can be compared, and nothing else updates an extra copy.
  if (is_behind) replication_.offer_all(peer, log);
  if (left.empty()) fork->second.awaited.erase(awaited);
}

}  // namespace inkmesh::core
