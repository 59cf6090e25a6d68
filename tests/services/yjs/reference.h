// Updates as whole lists of structs. Nodes stream updates instead (outline_of(), combine()), and tests compare those with these.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/compact.h"
#include "services/yjs/update.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {

/// Appends the parts of all updates to those of the first one.
template <typename Part>
std::vector<Part> all_of(std::vector<Update>& updates, std::vector<Part> Update::*parts) {
  if (updates.empty()) return {};
  std::size_t size = 0;
  for (const Update& update : updates)
    size += (update.*parts).size();
  std::vector<Part> all = std::move(updates.front().*parts);
  all.reserve(size);
  for (std::size_t i = 1; i < updates.size(); ++i)
    all.insert(all.end(), (updates[i].*parts).begin(), (updates[i].*parts).end());
  return all;
}

/// Sorts the structs, and keeps each clock once.
inline void drop_copies(std::vector<Struct>& structs) {
  if (!std::is_sorted(structs.begin(), structs.end(), comes_before)) {
    std::sort(structs.begin(), structs.end(), comes_before);
  }
  auto kept = structs.begin();
  for (Struct& part : structs) {
    const bool same_client = kept != structs.begin() && std::prev(kept)->id.client == part.id.client;
    if (same_client && !start_at(part, std::prev(kept)->end())) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  structs.erase(kept, structs.end());
}

/// Refuses what outline_of() refuses, and more than `parts_max` parts. `bytes` must outlive the update, and all that is made of it.
inline std::variant<Update, Refusal> read(std::string_view bytes, std::size_t parts_max = kPartsMax) {
  UpdateReader reader(bytes);
  Update update;
  for (Struct part; update.parts() <= parts_max && reader.next_struct(part);)
    update.structs.push_back(part);
  for (ClockRange range; update.parts() <= parts_max && reader.next_deletion(range);)
    append(update.deletions, range);
  if (!reader.ok()) return reader.refusal();
  if (update.parts() > parts_max) return Refusal{"an update with more than 400,000 structs and deletions", true};
  if (!reader.is_regular()) {
    drop_copies(update.structs);
    sort_and_join(update.deletions);
  }
  return update;
}

/// One update instead of several, in any order. Content that several have is there once.
inline Update merge(std::vector<Update> updates) {
  Update all{all_of(updates, &Update::structs), all_of(updates, &Update::deletions)};
  drop_copies(all.structs);
  sort_and_join(all.deletions);
  return all;
}

/// The part of the update that a document with this state vector lacks. It has all deletions, because a vector does not
/// tell them.
inline Update newer(Update update, const StateVector& than) {
  auto kept = update.structs.begin();
  Id known{kNumberMax + 1, 0};  // the first clock that the document lacks
  for (Struct& part : update.structs) {
    if (part.id.client != known.client) known = {part.id.client, clock_of(than, part.id.client)};
    if (!start_at(part, known.clock)) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  update.structs.erase(kept, update.structs.end());
  return update;
}

/// Drops the content of what is deleted, and keeps its place. Content inside of a deleted type loses its place too.
/// `deleted`: Summary::deleted() of the document, or of a part of it that has at least this update.
/// The update's own summary stays the same. A second call changes nothing.
inline void compact(Update& update, const ClockSet& deleted) {
  Deletions deletions;
  deletions.reserve(deleted.ranges().size());
  for (const auto& [first, end] : deleted.ranges())
    deletions.push_back({first, end});
  std::vector<Struct> compacted;
  compacted.reserve(update.structs.size());
  Compactor(deletions).add_all(update.structs, {}, [&compacted](const Struct& part) { compacted.push_back(part); });
  update.structs = std::move(compacted);
}

}  // namespace inkmesh::yjs
