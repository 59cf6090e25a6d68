#include "yjs/summary.h"

#include <algorithm>
#include <utility>

namespace inkmesh::yjs {
namespace {

ClockRange range_of(const Struct& part) {
  return {part.id, part.end()};
}

std::size_t memory_of(const ClockSet& clocks) {
  constexpr std::size_t kNodeBytes = 40;  // of a std::map, with the allocator's share
  return clocks.ranges().size() * (sizeof(ClockSet::Ranges::value_type) + kNodeBytes);
}

}  // namespace

void Summary::add(const Update& update) {
  for (std::size_t i = 0; i < update.structs.size();) {
    ClockRange range = range_of(update.structs[i]);
    for (++i; i < update.structs.size() && update.structs[i].id == Id{range.first.client, range.end}; ++i)
      range.end = update.structs[i].end();
    inserted_.add(range);
  }
  for (const ClockRange& deletion : update.deletions)
    deleted_.add(deletion);
}

bool Summary::has(const Update& update) const {
  return std::all_of(update.structs.begin(), update.structs.end(),
                     [this](const Struct& part) { return inserted_.has(range_of(part)); }) &&
         std::all_of(update.deletions.begin(), update.deletions.end(),
                     [this](const ClockRange& deletion) { return deleted_.has(deletion); });
}

Update Summary::news_in(Update update) const {
  Deletions& all = update.deletions;
  all.erase(std::remove_if(all.begin(), all.end(), [this](const ClockRange& one) { return deleted_.has(one); }),
            all.end());
  return newer(std::move(update), state_vector());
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
