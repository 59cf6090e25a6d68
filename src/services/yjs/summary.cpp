#include "services/yjs/summary.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inkmesh::yjs {
namespace {

bool has_all(const ClockSet& clocks, const ClockRanges& ranges) {
  return std::all_of(ranges.begin(), ranges.end(), [&clocks](const ClockRange& range) { return clocks.has(range); });
}

ClockRanges lacking_in(const ClockSet& clocks, const ClockRanges& ranges) {
  ClockRanges lacking;
  std::copy_if(ranges.begin(), ranges.end(), std::back_inserter(lacking),
               [&clocks](const ClockRange& range) { return !clocks.has(range); });
  return lacking;
}

std::size_t memory_of(const ClockSet& clocks) {
  constexpr std::size_t kNodeBytes = 40;  // of a std::map, with the allocator's share
  return clocks.ranges().size() * (sizeof(ClockSet::Ranges::value_type) + kNodeBytes);
}

}  // namespace

void Summary::add(const Update& update) {
  for (std::size_t i = 0; i < update.structs.size();) {
    ClockRange range = update.structs[i].range();
    for (++i; i < update.structs.size() && update.structs[i].id == Id{range.first.client, range.end}; ++i)
      range.end = update.structs[i].end();
    inserted_.add(range);
  }
  for (const ClockRange& deletion : update.deletions)
    deleted_.add(deletion);
}

bool Summary::has(const Update& update) const {
  return std::all_of(update.structs.begin(), update.structs.end(),
                     [this](const Struct& part) { return inserted_.has(part.range()); }) &&
         has_all(deleted_, update.deletions);
}

void Summary::add(const Outline& outline) {
  for (const ClockRange& range : outline.inserted)
    inserted_.add(range);
  for (const ClockRange& deletion : outline.deletions)
    deleted_.add(deletion);
}

bool Summary::has(const Outline& outline) const {
  return has_all(inserted_, outline.inserted) && has_all(deleted_, outline.deletions);
}

Outline Summary::lacking(const Outline& outline) const {
  Outline lacking;
  lacking.inserted = lacking_in(inserted_, outline.inserted);
  lacking.deletions = lacking_in(deleted_, outline.deletions);
  return lacking;
}

bool Summary::covered_by(const StateVector& vector) const {
  auto next = vector.begin();
  return std::all_of(inserted_.ranges().begin(), inserted_.ranges().end(), [&](const auto& range) {
    // Both are in the same order.
    while (next != vector.end() && next->client > range.first.client)
      ++next;
    return next != vector.end() && next->client == range.first.client && next->clock >= range.second;
  });
}

Outline Summary::outline() const {
  Outline all;
  for (const auto& [first, end] : inserted_.ranges())
    all.inserted.push_back({first, end});
  all.deletions = deletions().deletions;
  return all;
}

Update Summary::deletions() const {
  Update update;
  for (const auto& [first, end] : deleted_.ranges())
    update.deletions.push_back({first, end});
  return update;
}

StateVector Summary::state_vector() const {
  StateVector vector;
  for (const auto& [first, end] : inserted_.ranges()) {
    if (first.clock == 0) vector.push_back({first.client, end});
  }
  return vector;
}

std::size_t Summary::memory_bytes() const {
  return memory_of(inserted_) + memory_of(deleted_);
}

}  // namespace inkmesh::yjs
