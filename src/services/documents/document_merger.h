// Merges the strokes of an open document: after some hundred edits, when the people who edited have left, and when the document is full.
// The last stroke of a merge removes those that it replaces. Several nodes may merge at once: each one removes only what it has merged, so
// nothing is lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "inkmesh/range_set.h"
#include "services/documents/document_content.h"
#include "services/documents/document_context.h"
#include "services/documents/document_worker.h"

namespace inkmesh::node {

class DocumentMerger {
 public:
  /// `conn`, `channel`: of the document. The references must outlive the merger.
  DocumentMerger(DocumentContext& context, ConnId conn, Channel channel, const DocumentRule& rule,
                 DocumentContent& content, DocumentWorker& worker)
      : context_(context), conn_(conn), channel_(std::move(channel)), rule_(rule), content_(content), worker_(worker) {}

  /// Plans a merge if one is due. Call it after strokes have arrived, if the content is loaded.
  void check();
  /// A person of this node has edited. So this node merges when the last one has left.
  void on_edit() {
    is_edited_ = true;
  }
  /// The last person has left, or the first one has come.
  void set_deserted(bool is_deserted);
  /// The document is beyond its limit. Plans a merge if something has been deleted since the last call.
  void on_overfull();
  /// An edit does not fit. Merges until nothing more is gained. False: that cannot help.
  bool make_room();

  /// Takes any answer to a publish. `is_stored`: on `ack` disks.
  void on_answer(RequestId id, bool is_stored);
  /// Begins a merge when that is due. `is_loaded`: the content has all strokes of this node. `share`: see ConnOpened.
  void advance(bool is_loaded, std::uint64_t share);

  /// Its strokes are on their way.
  bool is_publishing() const {
    return !unanswered_.empty() || !unpublished_.empty();
  }
  bool is_idle() const {
    return !is_publishing() && merge_ms_ == kNoDeadline;
  }

 private:
  /// `edits`: so many since the last merge are reason enough.
  bool is_due(std::size_t edits) const;
  void plan();
  void merge(std::uint64_t share);
  void finish(const DocumentContent::Mergeable& input, const Merged& merged, std::vector<std::string>&& strokes);
  void publish();

  DocumentContext& context_;
  const ConnId conn_;
  const Channel channel_;
  const DocumentRule& rule_;
  DocumentContent& content_;
  DocumentWorker& worker_;
  ClientName author_;  ///< of its strokes, from the first one on. See Uploads::Author
  Op last_op_ = 0;
  MonotonicMs merge_ms_ = kNoDeadline;
  bool is_edited_ = false;
  bool is_deserted_ = false;
  bool is_overfull_ = false;  ///< until the next merge
  std::uint64_t deletions_when_overfull_ = 0;
  std::deque<std::string> unpublished_;      ///< the data of strokes
  std::shared_ptr<const RangeSet> removes_;  ///< what the last one of them removes
  std::set<RequestId> unanswered_;

  // A round is the merges after one call of make_room().
  bool is_in_round_ = false;
  std::uint64_t deletions_at_round_ = 0;  ///< DocumentContent::deletions() when the last one began
  std::size_t size_at_round_ = 0;         ///< DocumentContent::size() then
  std::deque<MonotonicMs> rounds_ms_;     ///< when the last few began
};

}  // namespace inkmesh::node
