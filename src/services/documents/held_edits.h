// The edits of a person that wait for the document's content. Until a document is loaded, the node cannot tell what is new in an edit,
// and a client's old copy would be stored whole. A posted update that repeats clocks or is long also waits for the document's worker.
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

class HeldEdits {
 public:
  /// `share`: see ConnOpened.
  HeldEdits(DocumentContext& context, std::uint64_t share) : context_(context), memory_(context.for_messages, share) {}

  /// True if the document has some of the clocks that the edit inserts.
  static bool repeats_clocks(const EditRequest& edit, const Document& document);

  bool empty() const {
    return edits_.empty();
  }
  /// Takes the edit in any case. False: the client's address holds too much memory, so the edits cannot wait.
  bool add(const EditRequest& edit);
  std::vector<EditRequest> take();

  struct Finding {
    std::optional<yjs::Id> contradiction;  ///< see yjs::find_contradiction()
    std::vector<SharedBytes> pieces;       ///< see UpdateNews
  };
  /// Compares the first edit with the loaded document, and cuts it into pieces. Nothing: the document wakes its people when there is more to do.
  std::optional<Finding> review(Document& document, DocumentClients& clients, DocumentClient& client);

 private:
  DocumentContext& context_;
  std::vector<EditRequest> edits_;
  std::size_t bytes_ = 0;
  HeldBytes memory_;
  std::shared_ptr<std::optional<Finding>> finding_;  ///< null until the comparison begins
};

}  // namespace inkmesh::node
