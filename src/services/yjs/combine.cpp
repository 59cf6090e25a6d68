#include "services/yjs/combine.h"

#include <algorithm>
#include <iterator>

#include "services/yjs/compact.h"
#include "services/yjs/merged_structs.h"
#include "services/yjs/pieces.h"

namespace inkmesh::yjs {
namespace {

/// Calls `put(const Struct&)` for the clocks that a document with the vector `than` lacks. Null: for all.
template <typename Put>
void for_each_newer(MergedStructs& merged, const StateVector* than, Put&& put) {
  Id known{kNumberMax + 1, 0};  // the first clock of the current client that the document lacks
  for (Struct part; merged.next(part);) {
    if (than != nullptr && part.id.client != known.client) known = {part.id.client, clock_of(*than, part.id.client)};
    if (start_at(part, known.clock)) put(part);
  }
}

std::vector<Struct> structs_of(MergedStructs& merged, const StateVector* than) {
  std::vector<Struct> structs;
  if (than == nullptr || than->empty()) structs.reserve(merged.structs());
  for_each_newer(merged, than, [&structs](const Struct& part) { structs.push_back(part); });
  return structs;
}

void put_structs(MergedStructs& merged, const Selection& selection, PieceWriter& writer) {
  const StateVector* const than = selection.than.get();
  const auto put = [&writer](const Struct& part) { writer.add(part); };
  const Deletions& deleted = selection.deleted != nullptr ? *selection.deleted : merged.deletions();
  if (selection.keeps_deleted || deleted.empty()) return for_each_newer(merged, than, put);
  Compactor compactor(deleted);
  const ClockRanges none;
  const ClockRanges& collected = selection.collected != nullptr ? *selection.collected : none;
  if ((!merged.has_nested_types() && collected.empty()) || merged.structs() > kPartsMax) {
    return for_each_newer(merged, than, [&](const Struct& part) { compactor.add(part, false, put); });
  }
  // To find the type that a struct is in, all structs must be in memory.
  compactor.add_all(structs_of(merged, than), collected, put);
}

}  // namespace

std::vector<std::string> combine(const std::vector<SharedBytes>& updates, const Selection& selection,
                                 const PieceSize& size) {
  MergedStructs merged(updates, selection.keeps_deleted);
  PieceWriter writer(size);
  put_structs(merged, selection, writer);
  if (selection.written != nullptr) return writer.finish(*selection.written);
  if (selection.known == nullptr) return writer.finish(merged.deletions());
  Deletions unknown;
  std::copy_if(merged.deletions().begin(), merged.deletions().end(), std::back_inserter(unknown),
               [&selection](const ClockRange& range) { return !covers(*selection.known, range); });
  return writer.finish(unknown);
}

}  // namespace inkmesh::yjs
