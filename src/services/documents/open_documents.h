// The documents that are open at a node: it finds them, closes them, and keeps their memory within its limit.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "node/status/document_stats.h"
#include "services/documents/document.h"
#include "services/documents/uploads.h"

namespace inkmesh::node {

class OpenDocuments {
 public:
  /// The references must outlive it.
  OpenDocuments(DocumentContext& context, DocumentClients& clients, AwarenessQueue& awareness, Uploads& uploads)
      : context_(context), clients_(clients), awareness_(awareness), uploads_(uploads) {}

  /// The request's document, which may be new.
  Document& open(const Admit& request);
  /// By its connection to the core. Null: it has been closed.
  Document* find(ConnId conn) const;
  const Document* find(const Channel& drawing) const;
  /// Rejects its people, and closes it.
  void close(Document& document, const Rejection& rejection);

  /// Lets the document do what is due, and closes it if it is not needed any more.
  void advance(Document& document);
  /// Notes for operators whether the document is too large, or nearly so.
  void note_size(Document& document);
  /// `limit_was_raised`: limits.document.
  void apply_settings(bool limit_was_raised);
  /// Frees memory until open documents take no more than this, apart from those that are being read or merged.
  void shrink_to(std::uint64_t bytes);

  /// Fills `open`, `people`, `too_large` and `nearly_full`.
  void report(DocumentStats& stats) const;

 private:
  /// Drawings, and when something was last seen of them.
  using Notes = std::map<Channel, MonotonicMs>;

  void close(Document& document);
  void note(Notes& notes, const Document& document) const;
  void drop_updates(std::uint64_t bytes);
  void close_largest(std::uint64_t bytes);

  DocumentContext& context_;
  DocumentClients& clients_;
  AwarenessQueue& awareness_;
  Uploads& uploads_;
  std::map<Channel, std::unique_ptr<Document>> by_channel_;
  std::map<ConnId, Document*> by_conn_;
  ConnId last_conn_ = conn_as(ConnKind::document, 0);
  Notes too_large_;
  Notes nearly_full_;
  MonotonicMs next_log_ms_ = 0;
};

}  // namespace inkmesh::node
