// Which clocks an update inserts and deletes, without its content. An outline is enough to tell whether an update is new. Its memory
// does not grow with the number of structs.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "services/yjs/clocks.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

/// The most ranges of an outline, inserted and deleted ones together.
constexpr std::size_t kRangesMax = 1'000'000;

struct Outline {
  std::vector<ClockRange> inserted;  ///< by id. They neither overlap nor touch
  Deletions deletions;
  std::size_t structs = 0;  ///< of the update
  /// False: Yjs takes the update, but writes none like it. It has structs or deletions of length 0, clients or deletions out of order or
  /// repeated, or trailing bytes. Such an update must go through combine() before it is stored
  /// or sent. Older stores may have updates with clients out of order, which are harmless.
  bool is_regular = true;
  std::size_t trailing_bytes = 0;  ///< behind the end of the update. Yjs ignores them

  /// True when the update changes nothing.
  bool empty() const {
    return inserted.empty() && deletions.empty();
  }
  std::size_t ranges() const {
    return inserted.size() + deletions.size();
  }
  /// As Update::parts().
  std::size_t parts() const {
    return structs + deletions.size();
  }
};

/// Refuses everything that a Yjs client cannot read, or could not apply. Takes any number of structs.
/// `ranges_max`: kRangesMax, or SIZE_MAX for trusted bytes.
std::variant<Outline, Refusal> outline_of(std::string_view update, std::size_t ranges_max = kRangesMax);

/// An update that names these clocks and has no content. It changes nothing in a document that has them, and must go to no other one.
std::string receipt_for(const Outline& outline);

}  // namespace inkmesh::yjs
