#include "services/documents/document_content.h"

#include <algorithm>
#include <memory>
#include <set>
#include <variant>

#include "model/removal_marks.h"
#include "services/yjs/merge_plan.h"

namespace inkmesh::node {
namespace {

/// About the memory of a stored update beside its bytes.
constexpr std::size_t kStoredBytes = 160;
constexpr std::size_t kLastDeletionsMax = 32;
/// The bits of a seq in the number of a stroke.
constexpr unsigned kSeqBits = 40;
constexpr std::uint64_t kSeqMax = (std::uint64_t{1} << kSeqBits) - 1;
/// See may_free_much(): so many bytes at least, and this part of the document.
constexpr std::size_t kGrownBytes = std::size_t{4} << 20;
constexpr std::size_t kGrownPart = 4;
/// A node that publishes an update in parts has stopped if no further part came for so long, while all nodes were there.
constexpr MonotonicMs kUnfinishedMs = 3'600'000;
/// For so long after a part of a merge, other nodes leave the merging to its node.
constexpr MonotonicMs kNextPartMs = 3'000;
/// With the longest node ids, their names take half of kRemovesBytesMax.
constexpr std::size_t kMergedOriginsMax = 500;

std::uint64_t count_expunged(const RangeSet& removed) {
  std::uint64_t count = 0;
  for (const auto& [key, ranges] : removed.entries()) {
    if (key.mark() != core::kExpunged) continue;
    for (const NumberRange& range : ranges)
      count += range.last - range.first + 1;
  }
  return count;
}

}  // namespace

// ---- strokes --------------------------------------------------------------------------------------------------------

std::uint64_t DocumentContent::number_of(const Stroke& stroke) {
  const auto [place, added] = places_.try_emplace(stroke.origin, origins_.size());
  if (added) origins_.push_back(stroke.origin);
  return place->second << kSeqBits | stroke.seq;
}

bool DocumentContent::names(const RangeSet& strokes, std::uint64_t number) const {
  return strokes.has(origins_[number >> kSeqBits], number & kSeqMax);
}

std::optional<DocumentContent::Arrived> DocumentContent::take(const Stroke& stroke, MonotonicMs now_ms) {
  // No node numbers that many strokes, but a peer's false gap can lead there. number_of() would name another origin.
  if (stroke.seq > kSeqMax) {
    ++useless_;
    return std::nullopt;
  }
  const std::size_t bytes_before = stored_bytes_;
  if (yjs::is_part_named(stroke.data, kMergePrefix))
    merge_awaited_ms_ = stroke.removes == nullptr ? now_ms + kNextPartMs : 0;
  if (stroke.removes != nullptr) remove(*stroke.removes);
  if (stroke.data.empty() || removed_.has(stroke.origin, stroke.seq)) return std::nullopt;
  using Outcome = yjs::UpdateCollector::Outcome;
  yjs::UpdateCollector::Result result = collector_.take(stroke.data, stroke.origin, number_of(stroke), now_ms);
  if (result.outcome == Outcome::part) return std::nullopt;
  if (result.outcome == Outcome::update) {
    Arrived arrived;
    arrived.bytes = std::make_shared<const std::string>(std::move(result.update));
    auto checked = yjs::outline_of(*arrived.bytes, SIZE_MAX);
    if (auto* const outline = std::get_if<yjs::Outline>(&checked)) {
      arrived.outline = std::move(*outline);
      arrived.strokes = std::move(result.strokes);
      arrived.is_merge = stroke.removes != nullptr;
      const bool replaces_little = bytes_before - stored_bytes_ < arrived.bytes->size() / 2;
      arrived.is_copy =
          arrived.is_merge && arrived.strokes.size() > 1 && replaces_little && summary_.has(arrived.outline);
      arrived.recent = arrived.strokes.size() == 1 && !arrived.is_merge;
      return arrived;
    }
  }
  ++useless_;
  return std::nullopt;
}

void DocumentContent::add(Arrived&& arrived) {
  const yjs::Deletions& deleted = arrived.outline.deletions;
  if (!deleted.empty() && !summary_.has(yjs::Outline{{}, deleted})) {
    ++deletions_;
    const auto kept = static_cast<std::ptrdiff_t>(arrived.is_merge ? 0 : std::min(deleted.size(), kLastDeletionsMax));
    last_deletions_.insert(last_deletions_.end(), deleted.end() - kept, deleted.end());
    while (last_deletions_.size() > kLastDeletionsMax)
      last_deletions_.pop_front();
  }
  summary_.add(arrived.outline);
  ++last_arrived_;
  if (arrived.is_merge) ++merges_;
  if (dropped_) {
    if (!arrived.is_merge) dropped_bytes_ += arrived.bytes->size();
    return;
  }
  stored_bytes_ += arrived.bytes->size();
  grown_bytes_ = arrived.is_merge ? 0 : grown_bytes_ + arrived.bytes->size();
  if (arrived.is_merge) has_copy_ = arrived.is_copy;
  recent_ += arrived.recent ? 1 : 0;
  stored_.push_back(
      {std::move(arrived.bytes), std::move(arrived.strokes), last_arrived_, arrived.outline.parts(), arrived.recent});
}

/// The stroke that removes others has all that they say.
void DocumentContent::remove(const RangeSet& strokes) {
  removed_.add(strokes);
  removed_bytes_ = removed_.memory_bytes();
  if (core::removes_for_good(strokes, core::kExpunged)) erased_ = count_expunged(removed_);
  const auto is_gone = [&](const Stored& stored) {
    if (!names(strokes, stored.strokes.back())) return false;
    stored_bytes_ -= stored.bytes->size();
    recent_ -= stored.recent ? 1 : 0;
    return true;
  };
  stored_.erase(std::remove_if(stored_.begin(), stored_.end(), is_gone), stored_.end());
  collector_.drop_if([&](std::uint64_t first_stroke) { return names(strokes, first_stroke); });
}

// ---- for people -----------------------------------------------------------------------------------------------------

DocumentContent::Updates DocumentContent::after(const Position& position) const {
  const auto first = std::partition_point(stored_.begin(), stored_.end(),
                                          [&](const Stored& stored) { return stored.arrived <= position.arrived; });
  Updates updates;
  for (auto next = first; next != stored_.end(); ++next) {
    updates.all.push_back(next->bytes);
    updates.bytes += next->bytes->size();
    updates.parts += next->parts;
  }
  return updates;
}

DocumentContent::Updates DocumentContent::inserting(const yjs::ClockRanges& clocks) const {
  // A client that also hears others by another way sends their last edits again, each of which must not cost a read of the document.
  constexpr std::size_t kSearchedBytesMax = std::size_t{64} << 10;
  const yjs::ClockRanges lacking = summary_.inserted().missing(clocks);
  yjs::ClockSet found;
  for (const yjs::ClockRange& range : lacking)
    found.add(range);
  const auto is_found = [&found](const yjs::ClockRange& range) { return found.has(range); };
  auto missing = clocks.begin();
  std::size_t searched_bytes = 0;
  for (auto stored = stored_.rbegin(); stored != stored_.rend(); ++stored) {
    missing = std::find_if_not(missing, clocks.end(), is_found);
    if (missing == clocks.end()) return after({nullptr, stored->arrived});
    searched_bytes += kStoredBytes + stored->bytes->size();
    if (searched_bytes > kSearchedBytesMax) break;
    const auto outline = std::get<yjs::Outline>(yjs::outline_of(*stored->bytes, SIZE_MAX));
    for (const yjs::ClockRange& range : outline.inserted)
      found.add(range);
  }
  return after({});
}

// ---- merging --------------------------------------------------------------------------------------------------------

bool DocumentContent::may_free_much() const {
  return has_copy_ || grown_bytes_ >= std::max(kGrownBytes, stored_bytes_ / kGrownPart);
}

DocumentContent::Mergeable DocumentContent::mergeable() const {
  Mergeable all;
  std::set<std::uint64_t> origins;
  for (const Stored& stored : stored_) {
    if (stored.recent) origins.insert(stored.strokes.front() >> kSeqBits);
    if (stored.recent && origins.size() > kMergedOriginsMax) continue;
    (stored.recent ? all.input.recent : all.input.earlier).push_back(stored.bytes);
    (stored.recent ? all.recent : all.earlier).push_back(stored.strokes);
  }
  return all;
}

RangeSet DocumentContent::removal_of(const Mergeable& input, const Merged& merged, MonotonicMs now_ms,
                                     MonotonicMs away_ms) const {
  RangeSet::Entries entries;
  const auto add = [&](const std::vector<std::uint64_t>& strokes) {
    for (const std::uint64_t number : strokes)
      entries.emplace_back(origins_[number >> kSeqBits], RangeSet::Ranges{{number & kSeqMax, number & kSeqMax}});
  };
  for (std::size_t position = 0; position < merged.recent; ++position)
    add(input.recent[position]);
  for (const std::size_t position : merged.also)
    add(input.earlier[position]);
  for (const yjs::UpdateCollector::Unfinished& update : collector_.unfinished()) {
    if (now_ms >= std::max(update.since_ms, away_ms) + kUnfinishedMs) add(update.strokes);
  }
  return RangeSet(std::move(entries));
}

RangeSet DocumentContent::strokes() const {
  RangeSet all = core::of_kind(removed_, core::KeyKind::origin);
  for (const Stored& stored : stored_) {
    for (const std::uint64_t number : stored.strokes)
      all.add(origins_[number >> kSeqBits], {number & kSeqMax, number & kSeqMax});
  }
  return all;
}

// ---- memory ---------------------------------------------------------------------------------------------------------

std::size_t DocumentContent::kept_bytes() const {
  return stored_bytes_ + stored_.size() * kStoredBytes + summary_.memory_bytes() + removed_bytes_;
}

std::size_t DocumentContent::bytes_of(const yjs::Deletions& clocks) const {
  std::size_t bytes = 0;
  std::size_t parts_left = clocks.empty() ? 0 : yjs::kPartsMax;
  for (const Stored& stored : stored_) {
    if (stored.parts > parts_left) continue;
    parts_left -= stored.parts;
    bytes += yjs::weigh(*stored.bytes, clocks).waste_bytes;
  }
  return bytes;
}

void DocumentContent::drop_updates() {
  dropped_ = true;
  dropped_bytes_ = stored_bytes_;
  has_copy_ = false;
  std::vector<Stored>().swap(stored_);
  stored_bytes_ = grown_bytes_ = recent_ = 0;
}

}  // namespace inkmesh::node
