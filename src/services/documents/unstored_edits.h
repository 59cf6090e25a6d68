// What a client that may only read has, and the document lacks. While there is any, the client is not told that it is saved. It may be the
// client's own edit, or one that it got from another node and that is still on its way to this one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "services/documents/document.h"
#include "services/yjs/outline.h"

namespace inkmesh::node {

class UnstoredEdits {
 public:
  enum class Verdict {
    none,     ///< the document has everything
    some,     ///< it lacks something
    unknown,  ///< ask again when the document wakes its people
  };

  /// `is_step2`: the update also has deletions that Yjs has derived, such as the loser of two concurrent values. No writer may have sent
  /// those yet, and they are no edits.
  void add(const yjs::Outline& update, bool is_step2, const yjs::Summary& stored);
  bool empty() const {
    return edits_.empty() && doubtful_.empty() && !is_overfull_;
  }
  /// Forgets what the document has by now. It is loaded. `share`: of the client, see ConnOpened.
  Verdict review(Document& document, std::uint64_t share);

  std::size_t memory_bytes() const {
    return (edits_.ranges() + doubtful_.ranges()) * sizeof(yjs::ClockRange);
  }

 private:
  /// Whether the doubtful deletions were derived. Nothing: that is being worked out.
  using Finding = std::optional<bool>;

  yjs::Outline edits_;
  yjs::Outline doubtful_;             ///< deletions of a sync step 2
  std::shared_ptr<Finding> finding_;  ///< null: nobody has asked about them
  bool is_overfull_ = false;          ///< too many edits to remember
};

}  // namespace inkmesh::node
