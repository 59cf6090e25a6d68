#include "model/duplicates.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "model/clash_ops.h"
#include "model/gaps.h"
#include "model/idempotency_keys.h"
#include "model/removal_marks.h"
#include "model/resolved_ops.h"

namespace inkmesh::core {
namespace {

/// Pairs that are watched for a later removal: two for each retried stroke.
constexpr std::size_t kWatchedPairsMax = 4000;
constexpr std::size_t kOrphansPerRemoval = 500;

}  // namespace

void Duplicates::Copy::apply(const RangeSet& removes) {
  if (names_any(removes, origin, seqs)) removal = std::max(removal, Removal::plain);
  if (names_any(removes, RangeKey::permanent(origin, kOutdated), seqs)) removal = std::max(removal, Removal::outdated);
}

void Duplicates::Pair::apply(const RangeSet& removes, const RangeSet& resolved) {
  for (Copy* const copy : {&stroke, &other}) {
    copy->apply(removes);
    if (may_expunge_op(removes, resolved, copy->origin, copy->seqs, client, op)) copy->removal = Removal::expunged;
  }
}

Duplicates::Removal Duplicates::Pair::needed() const {
  if (other.removal == Removal::expunged) return Removal::expunged;
  if (other.removal == Removal::none || stroke.removal != Removal::none) return Removal::none;
  return other.removal == Removal::plain ? Removal::outdated : Removal::plain;
}

bool Duplicates::apply(const RangeSet& removes) {
  open_.add(removes);
  unproven_ = unproven_.without(removes);
  RangeSet::Entries orphans = unproven_.entries();
  const auto is_named = [&removes](const Clash& clash) {
    return removes.has(clash.origin, clash.seq) || is_forgotten(removes, clash.origin, clash.seq);
  };
  clashes_.erase(std::remove_if(clashes_.begin(), clashes_.end(), is_named), clashes_.end());
  has_clashing_orphan_ = false;
  std::size_t watched = 0;
  if (!pairs_.empty()) resolved_.add(removes.only(is_resolving));
  for (Pair& pair : std::exchange(pairs_, {})) {
    pair.apply(removes, resolved_);
    if (pair.stroke.removal >= Removal::outdated) continue;
    const bool is_orphan = pair.needed() != Removal::none;
    if (is_orphan) orphans.emplace_back(pair.stroke.origin, RangeSet::Ranges{pair.stroke.seqs});
    has_clashing_orphan_ = has_clashing_orphan_ ||
                           (is_orphan && pair.is_clash && !orphans_.has(pair.stroke.origin, pair.stroke.seqs.first));
    if (is_orphan || ++watched <= kWatchedPairsMax) pairs_.push_back(std::move(pair));
  }
  is_partial_ = is_partial_ || watched > kWatchedPairsMax;
  const RangeSet before = std::exchange(orphans_, RangeSet(std::move(orphans)));
  return !(before == orphans_);
}

bool Duplicates::has_clash(std::string_view client, Op new_op) const {
  return std::any_of(clashes_.begin(), clashes_.end(),
                     [&](const Clash& clash) { return clash.new_op == new_op && clash.client == client; });
}

bool Duplicates::settle(std::string_view client, Op new_op) {
  const auto left = std::remove_if(clashes_.begin(), clashes_.end(), [&](const Clash& clash) {
    return clash.new_op == new_op && clash.client == client;
  });
  const bool has_ended = left != clashes_.end();
  clashes_.erase(left, clashes_.end());
  return has_ended;
}

RangeSet Duplicates::next_removal() const {
  RangeSet removes;
  std::size_t count = 0;
  for (const Pair& pair : pairs_) {
    const Removal needed = pair.needed();
    if (needed == Removal::none) continue;
    const Copy& orphan = pair.stroke;
    removes.add(orphan.origin, orphan.seqs);
    if (needed != Removal::plain)
      removes.add(RangeKey::permanent(orphan.origin, needed == Removal::expunged ? kExpunged : kOutdated), orphan.seqs);
    if (needed == Removal::expunged) {
      RangeSet::Entries marks;
      add_resolved(orphan.origin, orphan.seqs.first, pair.client, pair.op, marks);
      removes.add(RangeSet(std::move(marks)));
      ++count;
    }
    if (++count >= kOrphansPerRemoval) return removes;
  }
  // No stroke is expunged before its op is recorded.
  for (const bool of_ops : {true, false}) {
    for (const auto& [name, ranges] : unproven_.entries()) {
      if (is_resolving(name) != of_ops) continue;
      for (const NumberRange& range : ranges) {
        removes.add(name, range);
        if (++count == kOrphansPerRemoval) return removes;
      }
    }
  }
  return removes;
}

template <typename Test>
bool Duplicates::has_copy(std::string_view origin, Seq seq, const Test& test) const {
  const auto key_of = [](const Pair& pair) {
    return std::pair<std::string_view, Seq>(pair.stroke.origin, pair.stroke.seqs.first);
  };
  const std::pair<std::string_view, Seq> key(origin, seq);
  auto pair = std::partition_point(pairs_.begin(), pairs_.end(), [&](const Pair& one) { return key_of(one) < key; });
  for (; pair != pairs_.end() && key_of(*pair) == key; ++pair) {
    // Only the later stroke of a clash is published again, so a reader that has got it first still needs the earlier one.
    const bool is_first = std::tie(pair->stroke.ts, pair->stroke.origin) < std::tie(pair->other.ts, pair->other.origin);
    if (!(pair->is_clash && is_first) && test(pair->other)) return true;
  }
  return false;
}

bool Duplicates::has_earlier_copy(const PaintingPlace& place) const {
  return has_copy(place.origin, place.seq, [&place](const Copy& other) {
    return PaintingPlace{other.ts, other.origin, other.seqs.first} < place;
  });
}

bool Duplicates::has_copy_in(const Stroke& stroke, const Cursor& cursor) const {
  return has_copy(stroke.origin, stroke.seq,
                  [&cursor](const Copy& other) { return cursor.at(other.origin) >= other.seqs.first; });
}

void DuplicateFinder::add(const Stroke& entry) {
  if (const auto removes = credible_removes(entry)) add_removes(*removes);
  unproven_.add(entry);
  shapes_.add(entry);
  const NumberRange seqs{first_seq(entry), entry.seq};
  if (has_op(entry) && !entry.data.empty())
    clients_[entry.client][entry.origin].push_back(
        {{entry.op, entry.op}, seqs, entry.ts, false, data_hash(entry.data)});
  if (entry.gap == nullptr || is_lost(entry)) return;
  removed_.add(entry.origin, seqs);
  gaps_.push_back({entry.origin, seqs, entry.gap->ops.to_bytes()});
}

void DuplicateFinder::add_ops(const PackedGap& gap, RangeSet& first_versions) {
  const RangeSet unpacked = RangeSet::from_bytes(gap.ops).value();
  const bool is_expired = gap.seqs.last <= expired_upto(removed_, gap.origin);
  for (const auto& [client, ranges] : unpacked.entries()) {
    if (const std::string mark = finishing_mark_of(client); !removed_.of(mark).empty())
      first_versions.add(RangeSet({{mark, ranges}}));
    const auto known = clients_.find(client);
    if (known == clients_.end()) continue;
    for (const NumberRange& ops : ranges) {
      if (!is_expired || !is_of_key(client, ops.first)) known->second[gap.origin].push_back({ops, gap.seqs, 0, true});
    }
  }
}

void DuplicateFinder::add_removes(const RangeSet& removes) {
  add_removed_strokes(removes, removed_);
}

std::vector<DuplicateFinder::Place> DuplicateFinder::strokes_by_op(const ByOrigin& of_client) {
  std::vector<Place> strokes;
  for (const auto& [origin, entries] : of_client) {
    for (const Entry& entry : entries) {
      if (!entry.is_gap) strokes.push_back({entry.ops.first, &origin, entry.seqs.first, entry.ts, entry.hash});
    }
  }
  std::stable_sort(strokes.begin(), strokes.end(), [](const Place& a, const Place& b) { return a.op < b.op; });
  return strokes;
}

void DuplicateFinder::add_clashes(const ClientName& client, const ByOrigin& of_client,
                                  const std::vector<Place>& same_op, const RangeSet& gone, Duplicates& found) {
  const auto is_permanently_gone = [&gone](const Place& place) { return is_forgotten(gone, *place.origin, place.seq); };
  const auto is_gone = [&](const Place& place) {
    return gone.has(*place.origin, place.seq) || is_permanently_gone(place);
  };
  const Place& first = *std::min_element(same_op.begin(), same_op.end(), [](const Place& a, const Place& b) {
    return std::tie(a.ts, *a.origin) < std::tie(b.ts, *b.origin);
  });
  // Readers draw the first stroke until another one is erased. A permanent removal of that may come from a node, as for an orphan.
  const bool draws_first = std::none_of(same_op.begin(), same_op.end(), [&](const Place& place) {
    return is_gone(place) && !is_permanently_gone(place);
  });
  const auto copies_with = [&of_client](Op op) {
    std::vector<std::pair<const Origin*, const Entry*>> copies;
    for (const auto& [origin, entries] : of_client) {
      for (const Entry& entry : entries) {
        if (entry.ops.first <= op && op <= entry.ops.last) copies.emplace_back(&origin, &entry);
      }
    }
    return copies;
  };
  for (const Place& stroke : same_op) {
    const Op new_op = op_after_clash(stroke.op, stroke.hash);
    const auto removes_it = [&](const Place& copy) { return copy.hash == stroke.hash && is_gone(copy); };
    const auto removes_other = [&](const Place& copy) { return copy.hash != stroke.hash && is_gone(copy); };
    // Nodes remove a hidden stroke only after another copy. So a person has erased this one, by the number in its acknowledgement.
    if (stroke.hash != first.hash && is_gone(stroke) && !is_permanently_gone(stroke) &&
        std::none_of(same_op.begin(), same_op.end(), removes_other) &&
        copies_with(stroke.op).size() == same_op.size()) {
      for (const auto& [origin, again] : copies_with(new_op)) {
        if (!again->is_gap) found.unproven_.add(*origin, again->seqs);
      }
    }
    if ((draws_first && stroke.hash == first.hash) || std::any_of(same_op.begin(), same_op.end(), removes_it)) continue;
    if (!found.has_clash(client, new_op) && copies_with(new_op).empty())
      found.clashes_.push_back({*stroke.origin, stroke.seq, client, new_op});
  }
}

void DuplicateFinder::add_pairs(const ClientName& client, const ByOrigin& of_client, const std::vector<Place>& strokes,
                                Duplicates& found) {
  const auto by_op = [](const Place& a, const Place& b) { return a.op < b.op; };
  const auto has_stroke = [&](const Origin& origin, Op op) {
    const auto same = std::equal_range(strokes.begin(), strokes.end(), Place{op}, by_op);
    return std::any_of(same.first, same.second, [&](const Place& place) { return place.origin == &origin; });
  };
  for (const auto& [origin, entries] : of_client) {
    for (const Entry& other : entries) {
      auto stroke = std::lower_bound(strokes.begin(), strokes.end(), Place{other.ops.first}, by_op);
      for (; stroke != strokes.end() && stroke->op <= other.ops.last; ++stroke) {
        // A stroke of the history is more exact than its gap.
        if (stroke->origin == &origin || (other.is_gap && has_stroke(origin, stroke->op))) continue;
        found.pairs_.push_back({{*stroke->origin, {stroke->seq, stroke->seq}, stroke->ts},
                                {origin, other.seqs, other.ts},
                                !other.is_gap && other.hash != stroke->hash,
                                client,
                                stroke->op});
      }
    }
  }
}

Duplicates DuplicateFinder::finish() {
  RangeSet first_versions;
  for (const PackedGap& gap : gaps_)
    add_ops(gap, first_versions);
  Duplicates found;
  // Marks can arrive before their removal, and only that tells the next view to expect any.
  if (!removes_for_good(removed_, kExpunged)) first_versions = {};
  found.awaits_first_version_ = !of_kind(removed_, KeyKind::finished).without(first_versions).empty();
  UnprovenFinder::Found unproven = unproven_.finish(removed_);
  found.unproven_ = std::move(unproven.removes);
  found.unproven_.add(shapes_.removal_of_finished(removed_));
  found.unproven_.add(shapes_.resolved_by(found.unproven_));
  RangeSet gone = found.unproven_;
  gone.add(removed_);
  for (const auto& [client, by_origin] : clients_) {
    if (by_origin.size() < 2) continue;
    const std::vector<Place> strokes = strokes_by_op(by_origin);
    add_pairs(client, by_origin, strokes, found);
    for (auto begin = strokes.begin(), end = begin; begin != strokes.end(); begin = end) {
      end = std::find_if(begin, strokes.end(), [begin](const Place& place) { return place.op != begin->op; });
      if (end - begin > 1) add_clashes(client, by_origin, {begin, end}, gone, found);
    }
  }
  found.apply(removed_);
  std::stable_sort(found.pairs_.begin(), found.pairs_.end(), [](const auto& a, const auto& b) {
    return std::tie(a.stroke.origin, a.stroke.seqs.first) < std::tie(b.stroke.origin, b.stroke.seqs.first);
  });
  found.open_ = std::move(unproven.open);
  return found;
}

}  // namespace inkmesh::core
