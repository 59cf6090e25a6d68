// Checks a LongEdit on another thread, and turns it into an EditRequest or a DroppedEdit. The later requests of its connection wait
// meanwhile, so their order stays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "services/documents/document_context.h"
#include "services/documents/document_requests.h"

namespace inkmesh::node {

class LongEdits {
 public:
  /// `pass` gets all requests in the order of their connections, and never a LongEdit.
  LongEdits(DocumentContext& context, std::function<void(DocumentRequest&&)> pass)
      : context_(context), pass_(std::move(pass)) {}

  void take(DocumentRequest&& request);
  /// Passes on all that waits for this connection, with the checks on this thread.
  void flush(ConnId conn);
  bool empty() const {
    return queues_.empty();
  }

 private:
  struct Queue {
    Queue(DocumentContext& context, std::uint64_t share) : memory(context.for_messages, share) {}

    std::deque<DocumentRequest> requests;  ///< the first one is being checked
    std::size_t bytes = 0;
    HeldBytes memory;
  };

  void begin_check(const LongEdit& edit);
  void on_checked(ConnId conn, const SharedBytes& update, DocumentRequest checked);

  DocumentContext& context_;
  const std::function<void(DocumentRequest&&)> pass_;
  std::map<ConnId, Queue> queues_;
};

}  // namespace inkmesh::node
