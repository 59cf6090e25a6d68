// The content of an open document: the updates in its strokes, and what they say together. No people, and no time of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"
#include "services/documents/document_merge.h"
#include "services/yjs/clocks.h"
#include "services/yjs/combine.h"
#include "services/yjs/outline.h"
#include "services/yjs/stroke_data.h"
#include "services/yjs/summary.h"
#include "services/yjs/update.h"

namespace inkmesh::node {

/// The begin of the name of a merge that has several strokes.
constexpr const char* kMergePrefix = "merge-";
/// The largest update that is stored in one piece. Merges can work with it.
constexpr yjs::PieceSize kStoredPiece{std::size_t{16} << 20, yjs::kPartsMax / 2};

class DocumentContent {
 public:
  /// `bytes_max`: of updates of which parts are missing.
  explicit DocumentContent(std::size_t bytes_max) : collector_(bytes_max) {}

  /// An update that has come in one or several strokes, and was not added yet.
  struct Arrived {
    SharedBytes bytes;
    yjs::Outline outline;
    std::vector<std::uint64_t> strokes;  ///< see number_of()
    bool recent = false;                 ///< no merge, and no more than one stroke
    bool is_merge = false;
    bool is_copy = false;  ///< a merge of what another one has merged before
  };
  /// Takes the next stroke. Nothing: it completes no update, or one that was merged into another.
  std::optional<Arrived> take(const Stroke& stroke, MonotonicMs now_ms);
  void add(Arrived&& arrived);

  bool empty() const {
    return summary_.inserted().ranges().empty() && summary_.deleted().ranges().empty();
  }
  /// True while parts of an update are missing.
  bool has_unfinished() const {
    return collector_.bytes() != 0;
  }
  const yjs::Summary& summary() const {
    return summary_;
  }

  /// The ranges of the last few deletions that people have made.
  const std::deque<yjs::ClockRange>& last_deletions() const {
    return last_deletions_;
  }

  // ---- for people ---------------------------------------------------------------------------------------------------

  /// The content that somebody has: all that this state vector names, and all that has arrived here up to this number.
  struct Position {
    std::shared_ptr<const yjs::StateVector> vector;  ///< many people share it. Not read by the content
    std::uint64_t arrived = 0;
  };
  /// Of somebody who has everything.
  Position position() const {
    return {std::make_shared<const yjs::StateVector>(summary_.state_vector()), last_arrived_};
  }
  std::uint64_t last_arrived() const {
    return last_arrived_;
  }
  bool is_current(const Position& position) const {
    return position.arrived == last_arrived_;
  }
  struct Updates {
    std::vector<SharedBytes> all;
    std::size_t bytes = 0;
    std::size_t parts = 0;
    /// The work of reading and merging them, in bytes.
    std::size_t work() const {
      constexpr std::size_t kUpdateBytes = 1'000;  // a short one takes as long as so many more
      return bytes + all.size() * kUpdateBytes;
    }
  };
  /// The updates that somebody there may lack: for yjs::combine().
  Updates after(const Position& position) const;
  /// Updates that have all of these sorted clocks that the content has: only the last few if they are enough.
  Updates inserting(const yjs::ClockRanges& clocks) const;

  // ---- merging ------------------------------------------------------------------------------------------------------

  /// Updates that came since the last merge.
  std::size_t recent() const {
    return recent_;
  }
  /// A merge may free many bytes. Megabytes have come since the last one, which may have replaced an image for example. Or two nodes have
  /// merged at once.
  bool may_free_much() const;
  void on_merge_begun() {
    grown_bytes_ = 0;
    has_copy_ = false;
  }
  /// Changes when something more has been deleted.
  std::uint64_t deletions() const {
    return deletions_;
  }
  /// Merges that have arrived.
  std::uint64_t merges() const {
    return merges_;
  }
  /// How many strokes people have removed permanently. It rises with each erasure of the history, to the same value at all nodes.
  std::uint64_t erased() const {
    return erased_;
  }
  /// The first strokes of a merge have arrived, and the last one is likely to follow.
  bool awaits_merge(MonotonicMs now_ms) const {
    return now_ms < merge_awaited_ms_;
  }
  /// The content now, and the names of its strokes.
  struct Mergeable {
    MergeInput input;
    std::vector<std::vector<std::uint64_t>> recent;  ///< the strokes of each
    std::vector<std::vector<std::uint64_t>> earlier;
  };
  /// Leaves recent updates for a later merge if one removal could not name all their origins.
  Mergeable mergeable() const;
  /// The strokes that a merge replaces, as a removal. Also parts of updates that were never finished. `away_ms`: when a node was away
  /// last. It may have the other parts.
  RangeSet removal_of(const Mergeable& input, const Merged& merged, MonotonicMs now_ms, MonotonicMs away_ms) const;

  /// The strokes of all updates, and those that they have replaced. Without updates of which parts are missing.
  RangeSet strokes() const;

  // ---- memory -------------------------------------------------------------------------------------------------------

  std::size_t stored_bytes() const {
    return stored_bytes_;
  }
  /// About the memory that it takes.
  std::size_t memory_bytes() const {
    return kept_bytes() + collector_.bytes();
  }
  /// The same without updates of which parts are missing.
  std::size_t kept_bytes() const;
  /// The same if the updates had not been dropped: what limits.document limits.
  std::size_t size() const {
    return kept_bytes() + dropped_bytes_;
  }
  /// About the bytes that a merge would free if these clocks were deleted. Updates with very many parts may be left out.
  std::size_t bytes_of(const yjs::Deletions& clocks) const;
  /// Keeps the summary alone. To have the updates again, all strokes must be taken once more, after refill().
  void drop_updates();
  void refill() {
    dropped_ = false;
    dropped_bytes_ = 0;
  }
  bool dropped() const {
    return dropped_;
  }
  /// Strokes that are no update of Yjs. They stay in the store, and nobody gets them.
  std::size_t useless_strokes() const {
    return useless_;
  }

 private:
  /// An update in the store.
  struct Stored {
    SharedBytes bytes;
    std::vector<std::uint64_t> strokes;
    std::uint64_t arrived = 0;
    std::size_t parts = 0;
    bool recent = false;
  };

  /// Names a stroke: the place of its origin in origins_, and its seq.
  std::uint64_t number_of(const Stroke& stroke);
  bool names(const RangeSet& strokes, std::uint64_t number) const;
  void remove(const RangeSet& strokes);

  yjs::Summary summary_;
  yjs::UpdateCollector collector_;
  std::vector<Origin> origins_;
  std::map<Origin, std::uint64_t> places_;
  std::vector<Stored> stored_;  ///< in the order of their arrival
  std::size_t stored_bytes_ = 0;
  std::size_t grown_bytes_ = 0;  ///< see may_free_much()
  bool has_copy_ = false;        ///< the same
  std::uint64_t merges_ = 0;
  MonotonicMs merge_awaited_ms_ = 0;  ///< until then
  std::size_t recent_ = 0;            ///< of stored_
  std::uint64_t deletions_ = 0;
  std::deque<yjs::ClockRange> last_deletions_;
  std::uint64_t last_arrived_ = 0;
  RangeSet removed_;  ///< strokes whose updates were merged into others. Some may come later
  std::uint64_t erased_ = 0;
  std::size_t removed_bytes_ = 0;  ///< its memory. Counting it visits every origin
  std::size_t useless_ = 0;
  bool dropped_ = false;
  std::size_t dropped_bytes_ = 0;
};

}  // namespace inkmesh::node
