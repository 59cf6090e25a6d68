// Keeps the yjs::DeletedClocks of an open document. They are built on the document's worker when somebody first needs them, and then
// follow each short update as it arrives. So a check costs as much as the edit that is checked, and not as much as the document.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "services/documents/document_content.h"
#include "services/documents/document_context.h"
#include "services/documents/document_worker.h"
#include "services/yjs/deleted_clocks.h"

namespace inkmesh::node {

class DocumentDeletions {
 public:
  /// The references must outlive it.
  DocumentDeletions(DocumentContext& context, const DocumentContent& content, DocumentWorker& worker)
      : context_(context), content_(content), worker_(worker), memory_(context) {}

  /// Takes each update just before the content adds it. True: it inserts nothing that is deleted. False also if that is not known.
  bool follow(const DocumentContent::Arrived& update);

  /// DocumentWorker::run() for work that needs the deletions of the present content, which must have its updates. Returns all `bytes`.
  std::size_t run(std::uint64_t share, std::size_t bytes, std::function<DocumentResult(yjs::DeletedClocks&)> work);

  /// See yjs::DeletedClocks::is_overfull(). False while a job has the deletions.
  bool is_overfull() const {
    return clocks_ != nullptr && clocks_->is_overfull();
  }
  std::size_t memory_bytes() const {
    return memory_.get();
  }
  /// Frees the memory. Does nothing while a job has the deletions.
  void drop();

 private:
  DocumentContext& context_;
  const DocumentContent& content_;
  DocumentWorker& worker_;
  std::shared_ptr<yjs::DeletedClocks> clocks_;  ///< null: nobody has needed them, or a job has them
  std::uint64_t arrived_ = 0;                   ///< see DocumentContent::Position
  CountedBytes memory_;
};

}  // namespace inkmesh::node
