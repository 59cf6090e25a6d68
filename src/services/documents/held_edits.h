// The edits of a person that wait for the document's content. Until a document is loaded, the node cannot tell what is new in an edit,
// and a client's old copy would be stored whole. An edit that needs a review also waits for the document's worker, and so do all behind it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "services/documents/document.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_context.h"
#include "services/documents/document_requests.h"

namespace inkmesh::node {

/// An edit, and what its review has found, if it had one.
struct ReviewedEdit {
  EditRequest request;
  std::vector<SharedBytes> pieces = {};  ///< see UpdateNews. Empty: they are not made yet
  /// Its only news are deletions that Yjs has made by itself. The history would name a person for them who has edited nothing.
  bool is_derived = false;
};

class HeldEdits {
 public:
  /// `share`: see ConnOpened.
  HeldEdits(DocumentContext& context, std::uint64_t share) : context_(context), memory_(context.for_messages, share) {}

  /// True if the edit is long, repeats clocks of the document, or may be derived.
  bool needs_review(const EditRequest& edit, const Document& document) const;

  bool empty() const {
    return edits_.empty();
  }
  /// Takes the edit in any case. False: the client's address holds too much memory, so the edits cannot wait.
  bool add(const EditRequest& edit);
  /// All edits, without a review.
  std::vector<ReviewedEdit> take();

  struct Finding {
    std::vector<ReviewedEdit> edits;
    std::optional<yjs::Id> contradiction = {};  ///< see yjs::find_contradiction()
    std::vector<ReviewedEdit> later = {};       ///< came during the review, which has not covered them
  };
  /// Compares the edits with the loaded document, and takes them. Nothing: the document wakes its people when there is more to do.
  std::optional<Finding> review(Document& document, DocumentClients& clients, DocumentClient& client);

 private:
  bool is_long(const EditRequest& edit) const;
  void begin_review(Document& document, DocumentClients& clients, DocumentClient& client);

  DocumentContext& context_;
  std::vector<ReviewedEdit> edits_;
  std::size_t bytes_ = 0;
  HeldBytes memory_;
  std::shared_ptr<std::optional<Finding>> finding_;  ///< null until the review begins
};

}  // namespace inkmesh::node
