// A cursor: what a reader has seen of a channel. For each origin it has the number of the last stroke seen, as in
// {"ws1~5k2m9x1q": 42}; all strokes before that one were seen too. A missing origin means 0. (A version vector.)
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "inkmesh/small_vector.h"
#include "inkmesh/types.h"

namespace inkmesh {

class Cursor {
 public:
  /// Sorted. A tree would be slower: cursors of hundreds of origins are built and compared for each pull.
  using Map = SmallVector<std::pair<Origin, Seq>>;

  Cursor() = default;
  /// In any order. Of an origin that comes twice the last entry counts.
  explicit Cursor(Map seqs);

  /// 0 for a missing origin.
  Seq at(std::string_view origin) const;
  /// 0 removes the origin.
  void set(const Origin& origin, Seq seq);
  /// Sets the origin to at least `seq`.
  void raise(const Origin& origin, Seq seq);
  /// Sets every origin to at least its number in `other`.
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

  friend bool operator==(const Cursor& a, const Cursor& b) {
    return a.seqs_ == b.seqs_;
  }
  friend bool operator!=(const Cursor& a, const Cursor& b) {
    return !(a == b);
  }

 private:
  Map::iterator place(std::string_view origin);

  Map seqs_;
};

/// The entries by which the id of a plain stream's event stands for old origins (src/core/clients/folded_cursor.h).
inline const Origin kFoldedSum = "~sum";
inline const Origin kFoldedUpto = "~upto";

inline bool is_folded(const Cursor& cursor) {
  return cursor.at(kFoldedSum) != 0;
}

}  // namespace inkmesh
