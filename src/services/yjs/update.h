// Updates of Yjs in format v1: what was inserted and deleted. Updates commute and may be repeated, so a node merges them
// without knowing the document.
//
//     auto outline = outline_of(bytes);                           // outline.h: checks an update, and tells its clocks
//     if (auto* refusal = std::get_if<Refusal>(&outline)) ...
//     auto pieces = combine(updates, {their_vector}, size);       // combine.h: what a client lacks
//
// Those functions stream, and take updates of any size. The ones below hold all structs in memory. update_reader.cpp describes the bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/lib0.h"

namespace inkmesh::yjs {

// The first byte of a struct.
constexpr unsigned kContentBits = 31;
constexpr unsigned kKeyBit = 0x20;
constexpr unsigned kRightBit = 0x40;
constexpr unsigned kLeftBit = 0x80;
constexpr unsigned kSkip = 10;  ///< in kContentBits: a gap between structs

/// The number in the update, `info & 31`.
enum class Content : std::uint8_t {
  collected = 0,  ///< "GC": it was inside of a deleted type. Only its length is left
  deleted = 1,    ///< only its length and its place are left
  json = 2,
  binary = 3,
  string = 4,
  embed = 5,
  format = 6,
  type = 7,
  any = 8,
  document = 9,
};

/// Content that a client inserted at one place: some letters, some values, or one type, for example.
struct Struct {
  Id id;             ///< of its first letter or value
  Clock length = 0;  ///< in clocks, at least 1
  Content content = Content::collected;
  bool has_left = false;
  bool has_right = false;
  bool has_key = false;  ///< `parent` names a key of a map, or an attribute
  /// The first letter is the second half of an emoji that was cut, the last one is a first half. They are written as
  /// U+FFFD, and `bytes` is without them.
  bool begins_with_half = false;
  bool ends_with_half = false;
  Id left;                  ///< the neighbours when it was inserted
  Id right;                 ///<
  std::string_view parent;  ///< with neither neighbour: the type that it is in, and maybe a key, as in the update
  std::string_view bytes;   ///< the letters or values, without their number; else the content as in the update

  Clock end() const {
    return id.clock + length;
  }
  ClockRange range() const {
    return {id, end()};
  }
  bool has_content() const {
    return content != Content::collected && content != Content::deleted;
  }
};

/// The order of a merge. Of two structs that start together the longer one comes first, because it has both halves of its emoji. Of
/// equal ones the one without content comes first.
inline bool comes_before(const Struct& a, const Struct& b) {
  if (a.id != b.id) return a.id < b.id;
  return a.length != b.length ? a.length > b.length : a.content < b.content;
}

/// By id. They neither overlap nor touch.
using Deletions = ClockRanges;
using SharedDeletions = std::shared_ptr<const Deletions>;

struct Update {
  /// By id. They do not overlap. There may be gaps, which Yjs calls Skip.
  std::vector<Struct> structs;
  Deletions deletions;

  /// True when it changes nothing: sync step 2 for a client that has everything.
  bool empty() const {
    return structs.empty() && deletions.empty();
  }
  /// What kPartsMax limits.
  std::size_t parts() const {
    return structs.size() + deletions.size();
  }
};

/// The update for Yjs clients, and for strokes. Structs that continue each other are written as one.
std::string write(const Update& update);

/// The update without those of its deletions that lie within one of `known`. Null: the same update.
Update without(Update update, const SharedDeletions& known);

/// Cuts `from` at `length` clocks, with 0 < `length` < `from.length`. `from` becomes the first piece. Returns the second
/// one. Only structs of strings, values and deletions are longer than 1.
Struct cut(Struct& from, Clock length);

/// Drops the clocks before `start`. False: no clock is left, and `part` is unchanged.
bool start_at(Struct& part, Clock start);

/// The clocks at the start of `part` whose content has at most `bytes`, but at least one letter or value. They never end within an emoji.
Clock clocks_within(const Struct& part, std::size_t bytes);

}  // namespace inkmesh::yjs
