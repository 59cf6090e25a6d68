// What a client is known to have of a document, and the sending of the rest. A client that has everything gets each edit as it comes. For
// any other one, a newcomer or somebody whose connection was full, the node keeps only a position. Edits that come meanwhile are part of
// what it gets when it is served.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "services/documents/document.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_content.h"
#include "services/documents/document_context.h"
#include "services/yjs/update.h"

namespace inkmesh::node {

class Download {
 public:
  /// The references must outlive it.
  Download(DocumentContext& context, DocumentClients& clients, const Addressee& to)
      : context_(context), clients_(clients), to_(to) {}

  /// Until this allows it, the client gets no content that is deleted by the time it is served.
  void allow_deleted(bool is_allowed) {
    if (std::exchange(may_see_deleted_, is_allowed) && !is_allowed) job_ = nullptr;
  }
  bool may_see_deleted() const {
    return may_see_deleted_;
  }

  /// Sync step 1. `will_answer`: the client's sync step 2 is still to come.
  void request(std::shared_ptr<const yjs::StateVector> vector, bool will_answer);
  /// The client's sync step 2 has these deletions.
  void on_answer(const yjs::Deletions& deletions);
  /// The client has made these insertions. It would take them for confirmed if it got them back.
  void on_own_edit(const yjs::Outline& edit);
  /// The client is not sent what is added to this content from now on.
  void fall_behind(const DocumentContent& content);
  /// The person leaves the document, and may come back when it has been closed and opened again.
  void detach(const DocumentContent& content);

  /// Sends what the client lacks, or arranges that the person is woken when that is possible. The document is loaded.
  void serve(Document& document);

  /// True when the client has all of the content.
  bool is_current() const {
    return !lacks_.has_value();
  }
  /// True while the client waits for sync step 2.
  bool is_requested() const {
    return is_requested_;
  }
  std::size_t memory_bytes() const;

 private:
  bool lacks_all() const {
    return lacks_->vector->empty() && lacks_->arrived == 0 && own_.empty();
  }
  bool awaits_deletions(const Document& document) const;
  bool send_copy(const Document& document);
  void combine(Document& document);
  /// With these pieces, the client has the content up to there.
  void send(const Document& document, const Document::Copy& copy, bool is_shared);
  void set_lacks(std::optional<DocumentContent::Position> position);

  DocumentContext& context_;
  DocumentClients& clients_;
  const Addressee& to_;
  std::optional<DocumentContent::Position> lacks_;  ///< all past this
  std::shared_ptr<bool> job_;                       ///< a job's result counts while this exists
  yjs::SharedDeletions known_;                      ///< that the client has, until it is current. May be null
  yjs::StateVector own_;                            ///< the end of its last own edit since its request, if there is one
  std::optional<Cursor> due_;                       ///< see Document::due_strokes(). Nothing: it is not known yet
  bool is_requested_ = false;
  bool may_see_deleted_ = false;
  MonotonicMs answer_ms_ = 0;  ///< until when its sync step 2 is worth waiting for
};

}  // namespace inkmesh::node
