// Questions about the marks in the `removes` of strokes (inkmesh/range_key.h).
#pragma once

#include <string>
#include <string_view>

#include "inkmesh/cursor.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

using KeyKind = RangeKey::Kind;
using Mark = RangeKey::Mark;
constexpr Mark kExpunged = Mark::expunged;
constexpr Mark kOutdated = Mark::outdated;

/// The keys of that kind, with their ranges.
inline RangeSet of_kind(const RangeSet& removes, KeyKind kind) {
  return removes.only([kind](const RangeKey& key) { return key.kind() == kind; });
}
/// The same under their epochs.
RangeSet by_epoch(const RangeSet& removes, KeyKind kind);

/// The `NAME~replaced` by which later versions of a shape refer to a first version that has none. Equals shapeOf() in
/// web/packages/client/drawing.js.
std::string implicit_shape(std::string_view client, Op op);
/// Its `NAME~replaced`, or null.
const std::string* replacement_mark_in(const RangeSet& removes);
/// The `NAME~replaced` of a stroke that is a later version of a shape. Null for all other entries.
const std::string* replacement_mark_of(const Stroke& entry);
/// That name, or else the implicit one. Empty for an entry without data.
std::string shape_of(const Stroke& entry);

/// True if `removes` has any of these numbers under that name.
bool names_any(const RangeSet& removes, std::string_view name, NumberRange seqs);
/// Adds `removes` to `all`, without the names that describe only their own stroke: `NAME~replaced` and `HASH~original`.
void add_removed_strokes(const RangeSet& removes, RangeSet& all);

/// True if the removal removes some strokes for good. `mark`: under this one; Mark::none: under either.
bool removes_for_good(const RangeSet& removes, Mark mark = Mark::none);

/// Adds the strokes of all origins once more, under their epoch and that mark.
void add_marked(RangeSet& removes, Mark mark);
/// Adds what `removes` removes for good to `forgotten`. Returns false if that is nothing.
bool add_forgotten(const RangeSet& removes, RangeSet& forgotten);
/// True if the set, of add_forgotten(), has the stroke. `mark`: under this one.
bool is_marked(const RangeSet& forgotten, std::string_view origin, Seq seq, Mark mark);
inline bool is_forgotten(const RangeSet& forgotten, std::string_view origin, Seq seq) {
  return !forgotten.empty() &&
         (is_marked(forgotten, origin, seq, kExpunged) || is_marked(forgotten, origin, seq, kOutdated));
}

/// True if `removes` has strokes under a mark that it lacks under their origin.
bool has_unnamed(const RangeSet& removes);
/// Adds the strokes up to `upto` that `forgotten` has and `removed` lacks to `unnamed`, under their origin and under their mark: at
/// most 1000 ranges. Nodes that had such a stroke before the mark still show it, so it needs a removal.
void add_unnamed(const RangeSet& forgotten, const RangeSet& removed, const Cursor& upto, RangeSet& unnamed);

}  // namespace inkmesh::core
