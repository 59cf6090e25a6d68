// A client in a room, as a state machine. Every token, change of rights, limit and end of a connection passes through it, and it alone
// decides what the client is told about its document and its edits.
//
//                  admit()                  the client's step 2                it has the document, and the
//     outside ---------------> exchanging ---------------------> confirming ------------------------------> in_step
//        ^                        ^                                  ^          node has its edits safely       |
//        |                        |                                  +----------- an edit is dropped -----------+
//        |                        +--------------- other rights, or another step 1 of Hocuspocus ---------------+
//        +------------------------- reject() in any state, or a close by way of `closing` -----------------------+
//
// Three rules follow from it:
//   - "Synced" is sent only with the last of what the client lacks (Download).
//   - "Saved" is sent only in `in_step`, and so never before the document, or while an edit is missing at the node (Receipts).
//   - An edit that is not stored takes the person out of `in_step`. The way back is an exchange of sync steps, which stores the edit, and
//     meanwhile the client knows why: it was rejected, or told that it may only read or that the room is frozen.
//
// A person that is outside still counts the client's edits and remembers its step 1. A client sends neither again after a new token.
//
// The socket of a Hocuspocus client queues what is sent while it has no connection: edits, sync steps and closes, also of providers that
// have been replaced since. They arrive behind the first step 1 of the next connection, and before the answer to the node's step 1.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "services/documents/document.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_context.h"
#include "services/documents/document_presence.h"
#include "services/documents/document_requests.h"
#include "services/documents/download.h"
#include "services/documents/held_edits.h"
#include "services/documents/open_documents.h"
#include "services/documents/receipts.h"
#include "services/documents/unstored_edits.h"
#include "services/documents/uploads.h"

namespace inkmesh::node {

class Person final : public Participant {
 public:
  enum class State {
    outside,     ///< it has no valid token, or was rejected. It gets nothing, and its edits are dropped
    exchanging,  ///< the node needs the client's sync step 2
    confirming,  ///< the client lacks the document, or some of its edits are not on `ack` disks
    in_step,     ///< each edit is confirmed as soon as it is safe
    closing,  ///< it leaves once it has got the node's step 1. If the close was an old one, the provider answers, and is admitted again
  };
  /// The message `inkmesh.state`. A client assumes these defaults.
  struct RoomState {
    bool operator==(const RoomState& other) const {
      return is_frozen == other.is_frozen && is_incomplete == other.is_incomplete && erased == other.erased;
    }

    bool is_frozen = false;
    bool is_incomplete = false;
    std::uint64_t erased = 0;
  };
  /// These must outlive the person.
  struct Parts {
    DocumentContext& context;
    DocumentClients& clients;
    OpenDocuments& documents;
    Uploads& uploads;
  };

  /// Begins outside. `name`: see OfDocument.
  Person(const Parts& parts, DocumentClient& client, std::string name, PersonId id);
  /// leave() comes first, unless the documents end, too.
  ~Person() = default;
  Person(const Person&) = delete;
  Person& operator=(const Person&) = delete;

  State state() const {
    return state_;
  }
  const Addressee& addressee() const override {
    return to_;
  }
  /// Null while it is outside.
  const Document* document() const {
    return state_ == State::outside ? nullptr : document_;
  }
  const std::string& user() const {
    return user_;
  }

  // ---- from the server ----------------------------------------------------------------------------------------------

  void take(const Admit& admit);
  void take(const Deny& deny);
  void take(const TokenExpired& expired);
  void take(const CloseDocument& close);
  void take(SyncRequest&& request);
  void take(const EditRequest& edit);
  void take(const DroppedEdit& edit);
  void take(AwarenessChange&& change);
  void take(const AwarenessRequest& request);
  void take(const StatelessMessage& message);
  /// The last call. `may_return`: its connection was lost.
  void leave(bool may_return);

  // ---- from the node ------------------------------------------------------------------------------------------------

  void take(const Uploads::Outcome& outcome);
  bool takes_update(std::size_t bytes, bool is_for_readers, bool is_own) override;
  void wake() override;
  void reject(const Rejection& rejection) override;
  /// It is the person's turn, see DocumentClients::next().
  void serve();
  /// Sends a message without content, so that the client keeps its connection.
  void keep_alive();

 private:
  bool is_hocuspocus() const {
    return to_.client.dialect == Dialect::hocuspocus;
  }
  bool is_request() const {
    return to_.client.dialect == Dialect::request;
  }

  void exchange();
  void exit(bool may_return);
  void disown_uploads();
  bool count_edit(const yjs::Outline& edit);
  bool is_blank() const;
  bool completes(const yjs::Outline& step2) const;
  void on_step2(const yjs::Outline& update);
  Echo echo_of_step2(const yjs::Outline& update) const;
  void release_held();
  void review_held();
  void accept(ReviewedEdit&& reviewed);
  bool upload(const EditRequest& edit, std::vector<SharedBytes> pieces, Receipts::Pending& pending);
  void greet();
  void tell_room_state();
  void update_presence();
  void meet_others();
  bool has_unstored_edits();
  void confirm();
  void count_memory();

  DocumentContext& context_;
  DocumentClients& clients_;
  OpenDocuments& documents_;
  Uploads& uploads_;
  Addressee to_;
  std::shared_ptr<Uploads::Author> author_;  ///< from its first edit on

  State state_ = State::outside;
  // Its rights, unless it is outside.
  Document* document_ = nullptr;
  bool may_write_ = false;
  bool lacks_admin_ = true;
  std::string user_;

  // What the client has.
  Download download_;
  /// What it has at least, by its step 1. Null after its step 2.
  std::shared_ptr<const yjs::StateVector> vector_;
  /// What it had at most when it set its counter. Null in `in_step`.
  std::shared_ptr<const yjs::StateVector> uncounted_;
  /// The last insertion that it has counted since a Close. A step 1 that lacks it is from the queue, and has not reset the counter.
  std::optional<yjs::Id> counted_;
  HeldEdits held_;
  UnstoredEdits unstored_;
  unsigned old_answers_ = 0;    ///< how many times in a row its step 2 has looked old, so that it was asked again
  bool has_requested_ = false;  ///< it has ever sent step 1
  bool may_send_old_ = true;    ///< it has not answered the node yet, so messages from its queue may follow
  bool was_in_step_ = false;    ///< its queue has certainly ended
  bool has_closed_ = false;     ///< since its last sync step. If a step 1 follows, that is from a new provider
  /// A provider may have been replaced before the socket sent its queue. An old step 2 in there looks like the end of the queue, and the
  /// edits behind it look like those of the new provider. So none of them proves what the client has.
  bool may_mix_providers_ = false;

  // What it was told, and is owed.
  Receipts receipts_;
  Seat seat_;
  bool is_greeted_ = false;       ///< it has got the node's step 1 since it entered `exchanging`
  bool is_listening_ = false;     ///< it has got one since it entered the document, and so gets edits and awareness
  bool is_present_ = false;       ///< others may see it
  bool has_met_ = false;          ///< see meet_others()
  bool is_warned_ = false;        ///< it knows about `unstored_`
  bool awaits_unfreeze_ = false;  ///< the frozen room has refused an edit, which another exchange must fetch
  RoomState known_state_;
  std::size_t memory_bytes_ = 0;
};

}  // namespace inkmesh::node
