#include "core/sync/removal_checks.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <unordered_map>
#include <utility>

#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// A removal that has waited longer for the store reaches only strokes up to this long after its arrival. It covers a late heartbeat.
constexpr MonotonicMs kRemovalReachMs = 1000;

Seq highest_head(const OriginLog& origin_log) {
  Seq head = origin_log.appended();
  for (const PeerProgress& progress : origin_log.peers)
    head = std::max(head, progress.match);
  return head;
}

}  // namespace

// ---- what is known --------------------------------------------------------------------------------------------------

bool lists_undrawn(const ChannelLog& log, const Origin& own, const Publish& publish) {
  if (publish.removes == nullptr) return false;
  const Seq last = std::min(log.last_had(own), publish.own_reach);
  return std::any_of(publish.removes->entries().begin(), publish.removes->entries().end(), [&](const auto& entry) {
    return entry.second.back().last > last && entry.first.epoch() == epoch_of(own);
  });
}

RemovalChecks::Doubts RemovalChecks::doubts_of(const ChannelLog& log, const RangeSet& removes,
                                               const std::vector<NodeIx>& answered) const {
  Doubts doubts;
  std::unordered_map<std::string_view, const OriginLog*> of_epoch;
  for (const auto& [name, ranges] : removes.entries()) {
    const OriginLog* const origin_log = log.find(name);
    if (origin_log != nullptr && ranges.back().last <= origin_log->appended()) continue;
    // Publisher checks this process's own strokes.
    if (!name.lists_strokes() || name.epoch() == epoch_of(logs_.own())) continue;
    doubts.emplace(name, Doubt{&name, ranges.back().last, 0, peer_with(name.epoch())});
    of_epoch.emplace(name.epoch(), nullptr);
  }
  if (doubts.empty()) return doubts;
  for (const auto& [origin, origin_log] : log.origins) {
    if (const auto named = of_epoch.find(epoch_of(origin)); named != of_epoch.end()) named->second = &origin_log;
  }
  for (auto next = doubts.begin(); next != doubts.end();) {
    auto& [name, doubt] = *next;
    if (const OriginLog* const origin_log = of_epoch.at(doubt.key->epoch())) {
      doubt.head = highest_head(*origin_log);
      doubt.node = cluster_.find(node_of(origin_log->origin()));
    } else if (!doubt.node && doubt.key->kind() == KeyKind::origin && !log.view.has_no_history) {
      // A false node id lists nothing, except without a history: nodes of 1.0.0 then go by the epoch alone.
      doubt.node = cluster_.find(node_of(name));
    }
    next = doubt.named <= doubt.head || has_ended(doubt, answered) ? doubts.erase(next) : std::next(next);
  }
  return doubts;
}

/// An ended process adds no strokes, so any numbers may be listed. After a restore, clients know strokes that no node will ever have.
bool RemovalChecks::has_ended(const Doubt& doubt, const std::vector<NodeIx>& answered) const {
  // The store keeps all marks of a drawing without a cap, so they must always list real strokes.
  if (!doubt.node || doubt.key->mark() != Mark::none || peer_with(doubt.key->epoch())) return false;
  // Only a new answer shows which process a peer is: it may have restarted a moment ago, with the epoch in question.
  return *doubt.node == cluster_.self() || contains(answered, *doubt.node);
}

std::optional<NodeIx> RemovalChecks::peer_with(std::string_view epoch) const {
  for (const NodeIx contact : cluster_.contacts()) {
    if (membership_.process(contact).epoch == epoch) return contact;
  }
  return std::nullopt;
}

TimeUs RemovalChecks::time_of(std::string_view epoch) const {
  if (const auto peer = peer_with(epoch)) return clocks_.earliest_time(*peer);
  TimeUs earliest = turn_.now().wall_us - 1;
  for (const NodeIx contact : cluster_.contacts())
    earliest = std::min(earliest, clocks_.earliest_time(contact));
  return earliest;
}

bool RemovalChecks::has_false_name(const RangeSet& removes) const {
  return removes.has_key([this](const RangeKey& key) {
    if (!key.lists_strokes()) return key.kind() == KeyKind::permanent;
    return key.latest() && key.latest() > time_of(key.epoch());
  });
}

bool RemovalChecks::is_needed(const ChannelLog& log, const Publish& publish) const {
  // Only nodes publish to documents and files, and they remove only strokes that they have read.
  if (publish.removes == nullptr || log.deleted() || drawing_of(log.name) != log.name) return false;
  if (publish.is_removal_checked) return false;
  return !doubts_of(log, *publish.removes, {}).empty() || has_false_name(*publish.removes);
}

// ---- the check ------------------------------------------------------------------------------------------------------

bool RemovalChecks::passes(ChannelLog& log, Publish& publish) {
  if (numbers_.count(&publish) == 0) {
    if (!is_needed(log, publish)) return true;
    begin(log, publish);
  }
  const auto entry = running_.find(numbers_.at(&publish));
  return entry == running_.end() || try_to_end(entry, false);
}

void RemovalChecks::limit_reach(ChannelLog& log, Publish& publish) {
  if (lists_undrawn(log, logs_.own(), publish)) {
    publish.own_reach = std::min(publish.own_reach, log.last_had(logs_.own()));
    guesses_.insert(&publish);
  }
  passes(log, publish);
}

void RemovalChecks::extend_reach(ConnId conn, const ChannelLog& log, Seq before) {
  for (Publish* const guess : guesses_) {
    if (guess->conn == conn && guess->own_reach == before && guess->channel == log.name)
      guess->own_reach = log.last_had(logs_.own());
  }
}

void RemovalChecks::forget(Publish& publish) {
  guesses_.erase(&publish);
  publish.is_removal_checked = numbers_.erase(&publish) != 0 || publish.is_removal_checked;
}

void RemovalChecks::begin(ChannelLog& log, Publish& publish) {
  numbers_.emplace(&publish, ++last_number_);
  Check& check = running_.emplace(last_number_, Check{&log, &publish}).first->second;
  // The answers of peers would include all that was drawn while the disk hung.
  if (const MonotonicMs reach_ms = publish.arrived_ms + kRemovalReachMs; turn_.ms() > reach_ms) {
    check.late_us = (turn_.ms() - reach_ms) * 1000;
    return;
  }
  std::vector<NodeIx> peers = catch_up_.holders(log);
  for (const auto& [name, doubt] : doubts_of(log, *publish.removes, {})) {
    if (doubt.node && membership_.reachable(*doubt.node) && !contains(peers, *doubt.node)) peers.push_back(*doubt.node);
  }
  // With `durability: async`, peers show strokes before they confirm them. Those need a time that is clearly later than their own.
  check.not_before_ms = turn_.ms() + (logs_.durability() == Durability::async ? kTickMs : 0);
  check.until_ms = check.not_before_ms;
  const Seq unused = kNumberMax - last_number_;
  for (const NodeIx peer : peers) {
    links_.send(peer, Heads{{HeadsWanted{log.name}}});
    links_.send(peer, Fetch{log.name, logs_.own(), unused, unused});
    if (turn_.ms() < membership_.liveness(peer).doubted_ms) continue;
    insert_sorted(check.awaited, peer);
    // A peer that has paused can look very distant, and without its answer the removal is merely unproven.
    const MonotonicMs wait_ms = kCheckRemovalMs + std::min(membership_.delay_ms(peer), kReplyMs);
    check.until_ms = std::max(check.until_ms, turn_.ms() + wait_ms);
  }
}

std::optional<ConnId> RemovalChecks::on_answer(NodeIx peer, const LacksStroke& lacks) {
  const auto entry = running_.find(kNumberMax - lacks.seq);
  if (entry == running_.end() || lacks.origin != logs_.own()) return std::nullopt;
  Check& check = entry->second;
  erase_sorted(check.awaited, peer);
  insert_sorted(check.answered, peer);
  const ConnId conn = check.publish->conn;
  return try_to_end(entry, false) ? std::optional(conn) : std::nullopt;
}

void RemovalChecks::expire(bool ends_all) {
  for (auto next = running_.begin(); next != running_.end();) {
    const auto entry = next++;
    const Check& check = entry->second;
    if (ends_all || turn_.ms() >= (check.awaited.empty() ? check.not_before_ms : check.until_ms))
      try_to_end(entry, true);
  }
}

bool RemovalChecks::try_to_end(Checks::iterator entry, bool is_late) {
  const Check& check = entry->second;
  Publish& publish = *check.publish;
  const Doubts doubts = doubts_of(*check.log, *publish.removes, check.answered);
  const bool waits = !check.awaited.empty() || turn_.ms() < check.not_before_ms;
  if (!doubts.empty() && waits && !is_late) return false;
  if (!doubts.empty() || has_false_name(*publish.removes))
    publish.removes = std::make_shared<const RangeSet>(rewritten(check, doubts));
  running_.erase(entry);
  return true;
}

/// A process knows all its strokes, unless it has dropped its copy. It does so only when all homes have them.
bool RemovalChecks::knows_last_stroke(const Check& check, std::string_view epoch) const {
  const auto has_answered = [&](NodeIx node) { return node == cluster_.self() || contains(check.answered, node); };
  const auto peer = peer_with(epoch);
  const std::vector<NodeIx>& homes = check.log->all_homes();
  return peer && has_answered(*peer) && std::all_of(homes.begin(), homes.end(), has_answered) &&
         !membership_.lists_differ() && logs_.durability() == Durability::sync;
}

RangeSet RemovalChecks::rewritten(const Check& check, const Doubts& doubts) const {
  const Publish& publish = *check.publish;
  RangeSet::Entries entries;
  for (const auto& [name, ranges] : publish.removes->entries()) {
    if (!name.lists_strokes()) {
      if (name.kind() != KeyKind::permanent) entries.emplace_back(name, ranges);
      continue;
    }
    const auto doubt = doubts.find(name);
    auto [known, beyond] = split_ranges(ranges, doubt == doubts.end() ? kNumberMax : doubt->second.head);
    const TimeUs reach = std::max(time_of(name.epoch()), check.late_us + 1) - check.late_us;
    const RangeKey until_now =
        RangeKey::unproven(name.epoch(), name.mark(), std::min(name.latest().value_or(kNumberMax), reach));
    entries.emplace_back(name.latest() ? until_now : name, std::move(known));
    if (!knows_last_stroke(check, name.epoch())) entries.emplace_back(until_now, std::move(beyond));
  }
  RangeSet removes(std::move(entries));
  add_original_hash(removes, data_hash(publish.data, publish.removes.get()));
  return removes;
}

}  // namespace inkmesh::core
