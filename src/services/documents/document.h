// A document that is open at this node. It is one client of the core, with a connection within the process that subscribes to the
// document's channel. So the node reads a document once, however many people have it open.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_content.h"
#include "services/documents/document_context.h"
#include "services/documents/document_deletions.h"
#include "services/documents/document_merger.h"
#include "services/documents/document_presence.h"
#include "services/documents/document_safety.h"
#include "services/documents/document_worker.h"

namespace inkmesh::node {

/// What a document needs of the people in it.
class Participant {
 public:
  virtual const Addressee& addressee() const = 0;
  /// The update is about to be added to the content. True: the person gets it now. `is_for_readers`: it inserts nothing that is deleted.
  virtual bool takes_update(std::size_t bytes, bool is_for_readers, bool is_own) = 0;
  /// Something has happened that the person may be waiting for.
  virtual void wake() = 0;
  /// The person must leave.
  virtual void reject(const Rejection& rejection) = 0;

 protected:
  ~Participant() = default;
};

class Document {
 public:
  /// Subscribes. The references must outlive the document, and its people must have left before its end.
  Document(DocumentContext& context, DocumentClients& clients, AwarenessQueue& awareness, ConnId conn,
           const Admit& first);
  /// Unsubscribes.
  ~Document();
  Document(const Document&) = delete;
  Document& operator=(const Document&) = delete;

  /// For the people of a document that has been deleted.
  static Rejection deleted();

  ConnId conn() const {
    return conn_;
  }
  const Channel& channel() const {
    return channel_;
  }
  /// As the app names it.
  const std::string& room() const {
    return room_;
  }
  const DocumentRule& rule() const {
    return rule_;
  }
  /// The address that it counts for: that of the person who has been here longest.
  std::uint64_t share() const {
    return share_;
  }
  const DocumentContent& content() const {
    return content_;
  }
  DocumentSafety& safety() {
    return safety_;
  }
  DocumentPresence& presence() {
    return presence_;
  }
  DocumentWorker& worker() {
    return worker_;
  }
  DocumentDeletions& deletions() {
    return deletions_;
  }

  // ---- people -------------------------------------------------------------------------------------------------------

  void join(Participant& person);
  void leave(Participant& person);
  std::size_t people() const {
    return people_.size();
  }
  void reject_all(const Rejection& rejection);
  /// Wakes all people soon.
  void wake_later();

  /// True when the content has all strokes of this node.
  bool is_loaded() const {
    return is_loaded_;
  }
  /// False until the first load has ended. Then the summary tells what is new.
  bool was_loaded() const {
    return was_loaded_;
  }
  /// is_loaded(), and these strokes are among them.
  bool has(const Cursor& strokes) const {
    return is_loaded_ && seen_.covers(strokes);
  }
  /// No other node had more when it was loaded, or has more now.
  bool is_complete() const {
    return is_complete_;
  }
  bool is_frozen() const {
    return is_frozen_;
  }
  /// The strokes that somebody who asks now must get.
  Cursor due_strokes() const {
    return context_.visible(channel_);
  }
  /// False: the content lacks some of these strokes, or it is empty here and maybe not elsewhere.
  bool may_call_synced(const Cursor& due) const;
  /// True if the content has its updates. Otherwise they are read from the store, and the people are woken afterwards.
  bool use_updates();

  /// The document for newcomers, as it was at some position.
  struct Copy {
    std::vector<SharedBytes> pieces;
    DocumentContent::Position position;
    bool is_for_readers = false;  ///< it has no content of yjs::DeletedClocks
  };
  const std::optional<Copy>& copy() const {
    return copy_;
  }
  void keep_copy(Copy copy);

  /// For a reader who lacks something while DocumentDeletions::is_overfull().
  Rejection too_large_for_readers() {
    return too_large("readers cannot get so many items within");
  }
  /// A person wants to add these clocks, which came in an update of so many `ranges`. They take so many `bytes`, together with the edits
  /// that are on their way. Returns why that is not possible.
  std::optional<Rejection> make_room_for(const yjs::Outline& news, std::size_t bytes, std::size_t ranges);
  void on_edit() {
    merger_.on_edit();
    is_edited_ = true;
  }

  // ---- the core -----------------------------------------------------------------------------------------------------

  void set_frozen(bool is_frozen);
  void on_live(const SendLive& live);
  /// `author`: the person of this node who has sent it; 0: none.
  void on_stroke(const StrokePtr& stroke, PersonId author);
  /// After some strokes. Returns why the document cannot stay open.
  std::optional<Rejection> after_strokes();
  void on_ack(const SendAck& ack);
  /// Returns why the document cannot stay open.
  std::optional<Rejection> on_error(const SendError& error);

  // ---- time and memory ----------------------------------------------------------------------------------------------

  /// Takes over DocumentContext::settings.
  void apply_settings();
  /// Does what is due. `has_uploads`: edits are on their way. False: it is time to close the document.
  bool advance(bool has_uploads);

  /// True if an edit, or the whole document, was too large since the last call.
  bool take_too_large() {
    return std::exchange(was_too_large_, false);
  }
  /// Whether it has reached 80 % of its limit. Nothing: that is not known, or nobody has edited here.
  std::optional<bool> is_nearly_full() const;
  std::size_t memory_bytes() const {
    return memory_.get() + deletions_.memory_bytes() + presence_.memory_bytes();
  }
  /// When somebody needed its updates last. Nothing: they cannot be dropped now.
  std::optional<MonotonicMs> unused_since_ms() const;
  /// What drop_updates() would free.
  std::size_t droppable_bytes() const;
  /// Frees the memory of its updates until somebody needs them.
  void drop_updates();

 private:
  void subscribe();
  void wake();
  void count_memory();
  Rejection too_large(const std::string& what);
  Rejection full(std::string reason);

  DocumentContext& context_;
  DocumentClients& clients_;
  const ConnId conn_;
  const Channel channel_;
  const std::string room_;
  DocumentRule rule_;
  std::uint64_t share_;
  std::vector<Participant*> people_;
  DocumentContent content_;
  DocumentWorker worker_;
  DocumentDeletions deletions_;
  DocumentSafety safety_;
  DocumentMerger merger_;
  DocumentPresence presence_;
  std::optional<Copy> copy_;
  CountedBytes memory_;
  Cursor seen_;  ///< all strokes that came, also removals and gaps
  bool is_loaded_ = false;
  bool was_loaded_ = false;  ///< from then on, people get each edit
  bool is_complete_ = false;
  bool is_frozen_ = false;
  bool is_edited_ = false;
  bool was_too_large_ = false;
  RequestId subscribe_id_ = 0;
  const MonotonicMs opened_ms_;
  MonotonicMs used_ms_;
  MonotonicMs loaded_ms_ = 0;
  MonotonicMs stroke_ms_;  ///< when the last one came
  MonotonicMs subscribe_ms_ = kNoDeadline;
  MonotonicMs wake_ms_ = kNoDeadline;
  MonotonicMs close_ms_ = kNoDeadline;
};

}  // namespace inkmesh::node
