// A cursor: what a reader has seen of a channel. For each origin it has the number of the last stroke seen, as in
// {"ws1~5k2m9x1q": 42}; all strokes before that one were seen too. A missing origin means 0. (A version vector.)
//
// A cursor that a node has written also has a label, which tells what it is a cursor of. In JSON that is one more entry with the number 0,
// as in {"ws1~5k2m9x1q": 42, "1a2b3c4d~identity": 0}, so a reader that does not know labels ignores it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "inkmesh/small_vector.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// 0: none.
using CursorLabel = std::uint32_t;

/// `hash`: of the channel, or of what else the cursor is for.
constexpr CursorLabel label_of(std::uint64_t hash) {
  return static_cast<CursorLabel>(hash) == 0 ? 1 : static_cast<CursorLabel>(hash);
}
/// The label that a key of a cursor's JSON stands for; 0 for an origin.
CursorLabel label_in(std::string_view key);

class Cursor {
 public:
  /// Sorted. A tree would be slower: cursors of hundreds of origins are built and compared for each pull.
  using Map = SmallVector<std::pair<Origin, Seq>>;

  Cursor() = default;
  /// In any order. Of an origin that comes twice the last entry counts. An entry may be the label.
  explicit Cursor(Map seqs);

  /// 0 for a missing origin.
  Seq at(std::string_view origin) const;
  /// 0 removes the origin.
  void set(const Origin& origin, Seq seq);
  /// Sets the origin to at least `seq`.
  void raise(const Origin& origin, Seq seq);
  /// Sets every origin to at least its number in `other`. Two different labels give one that fits nothing.
  void merge(const Cursor& other);
  /// True when this cursor has seen everything that `other` has.
  bool covers(const Cursor& other) const;

  bool empty() const {
    return seqs_.empty();
  }
  std::size_t size() const {
    return seqs_.size();
  }
  /// By origin, without zeros.
  const Map& seqs() const {
    return seqs_;
  }

  CursorLabel label() const {
    return label_;
  }
  void set_label(CursorLabel label) {
    label_ = label;
  }
  /// Calls `write(key, number)` for each entry of its JSON. The label is last.
  template <typename Write>
  void write_entries(const Write& write) const {
    for (const auto& [origin, seq] : seqs_)
      write(origin, seq);
    if (label_ != 0) write(label_key(), Seq{0});
  }

  /// Compares the positions, and not the labels.
  friend bool operator==(const Cursor& a, const Cursor& b) {
    return a.seqs_ == b.seqs_;
  }
  friend bool operator!=(const Cursor& a, const Cursor& b) {
    return !(a == b);
  }

 private:
  Map::iterator place(std::string_view origin);
  void add_label(CursorLabel label);
  std::string label_key() const;

  Map seqs_;
  CursorLabel label_ = 0;
};

/// The entries by which the id of a plain stream's event stands for old origins (src/core/clients/folded_cursor.h).
inline const Origin kFoldedSum = "~sum";
inline const Origin kFoldedUpto = "~upto";

inline bool is_folded(const Cursor& cursor) {
  return cursor.at(kFoldedSum) != 0;
}

}  // namespace inkmesh
