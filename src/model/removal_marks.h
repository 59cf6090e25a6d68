// The keys in the `removes` of a stroke. Besides origins there are marks, which have the form of an origin, so nodes of all releases store
// them and pass them on. But no epoch has the letters i, l, o and u (see epoch_from_bits()). Only key_of() reads their spelling:
//
//   EPOCH~expunged      a person removes these strokes permanently, also from the history, whether they were removed before or not.
//                       EPOCH is that of their origin
//   EPOCH~outdated      a node does the same: `keep` says so, or the strokes are duplicates of a removed one
//   EPOCH-TS~unproven   with HASH~original: see unproven_removals.h
//   NAME~finished       with shapes~continue: see shapes.h
//   NAME~replaced       for clients: see is_replacement_mark()
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/cursor.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

constexpr std::string_view kExpunged = "~expunged";
constexpr std::string_view kOutdated = "~outdated";
constexpr std::string_view kFinished = "~finished";
constexpr std::string_view kUnproven = "~unproven";
constexpr std::string_view kOriginal = "~original";
constexpr std::string_view kShapesContinue = "shapes~continue";

/// What a key means. The views point into the key, or to constants.
struct RemovalKey {
  enum class Kind { origin, permanent, unproven, replaced, finished, original, other };

  Kind kind = Kind::other;
  std::string_view epoch = {};        ///< of the process whose strokes it lists. Empty: it lists none
  std::string_view mark = {};         ///< kExpunged or kOutdated; empty: an ordinary removal
  std::optional<TimeUs> latest = {};  ///< with Kind::unproven: strokes with a later time are not removed
};

RemovalKey key_of(std::string_view name);
/// False if no process can have that epoch.
bool can_be_epoch(std::string_view text);

/// The part of an origin behind `~`.
std::string_view epoch_of(std::string_view origin);
/// The epoch of the origin whose strokes are removed for good; empty: the name is another one.
std::string_view forgotten_epoch(std::string_view name);

/// The `NAME~replaced` by which later versions of a shape refer to a first version that has none. Equals shapeOf() in
/// web/packages/client/drawing.js.
std::string implicit_shape(std::string_view client, Op op);
/// Its `NAME~replaced`, or null.
const std::string* replacement_mark_in(const RangeSet& removes);
/// The `NAME~replaced` of a stroke that is a later version of a shape. Null for all other entries.
const std::string* replacement_mark_of(const Stroke& entry);
/// That name, or else the implicit one. Empty for an entry without data.
std::string shape_of(const Stroke& entry);

/// The name under which `removes` lists the origin's strokes with that mark.
std::string marked_name(std::string_view origin, std::string_view mark);
/// True if `removes` has any of these numbers under that name.
bool names_any(const RangeSet& removes, std::string_view name, NumberRange seqs);
/// Adds `removes` to `all`, without the names that describe only their own stroke: `NAME~replaced` and `HASH~original`.
void add_removed_strokes(const RangeSet& removes, RangeSet& all);

/// True if the removal removes some strokes for good. `mark`: under this one; empty: under either.
bool removes_for_good(const RangeSet& removes, std::string_view mark = {});

/// Adds the strokes of all origins once more, under their epoch and that mark.
void add_marked(RangeSet& removes, std::string_view mark);
/// Adds what `removes` removes for good to `forgotten`. Returns false if that is nothing.
bool add_forgotten(const RangeSet& removes, RangeSet& forgotten);
/// True if the set, of add_forgotten(), has the stroke. `mark`: under this one.
bool is_marked(const RangeSet& forgotten, std::string_view origin, Seq seq, std::string_view mark);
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
