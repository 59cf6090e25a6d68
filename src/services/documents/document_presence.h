// Who is in a document: the awareness of its people at all nodes, and their stateless messages. Both travel between nodes as signals.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "base/token_bucket.h"
#include "inkmesh/effect.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_context.h"
#include "services/yjs/awareness.h"

namespace inkmesh::node {

class DocumentPresence;

/// The part of a person that DocumentPresence works with. It must have left before its end.
class Seat : public FairQueue::Member {
 public:
  explicit Seat(Addressee& to) : to_(to), sender_{std::to_string(to.id)} {
    sender_.may_send_old = to.client.dialect == Dialect::hocuspocus;
  }

  /// A Hocuspocus client has sent another sync step 1. It may be a new provider, which knows nobody and sends its own entry next.
  /// `is_successor`: a Close came before.
  void on_restart(bool is_successor) {
    sender_.is_new = sender_.is_new || sender_.own.has_value() || is_successor;
    told_ = 0;
  }
  /// The client has answered the node. All that it sends from now on may be an echo.
  void on_sync_answer() {
    sender_.is_new = sender_.may_send_old = false;
  }
  /// True if its entries show that it has been here before.
  bool has_returned() const {
    return has_returned_;
  }
  /// See yjs::asks_for_user().
  bool asks_for_user() const {
    return asks_for_user_;
  }
  /// True if the entries change asks_for_user().
  bool notice_request_for_user(const yjs::AwarenessEntries& entries);
  bool is_shown_as_viewer() const {
    return viewer_.has_value();
  }
  /// Entries that are not passed on. They tell which one to ask for later. `presence`: null outside a document.
  void overhear(const yjs::AwarenessEntries& entries, const DocumentPresence* presence);

 private:
  friend class DocumentPresence;
  friend class AwarenessQueue;

  Addressee& to_;
  yjs::Awareness::Sender sender_;
  std::optional<yjs::Awareness::Sender> viewer_;  ///< of the entry that the node shows in place of a viewer's own
  bool asks_for_user_ = false;
  DocumentPresence* presence_ = nullptr;  ///< null: it is told nothing
  std::uint64_t told_ = 0;                ///< the last change of awareness that it knows
  MonotonicMs own_by_ms_ = 0;             ///< until when its own entry is awaited
  bool has_returned_ = false;
  bool knows_others_ = false;
  bool is_doubtful_ = false;  ///< see DocumentPresence::take()
  bool is_warned_ = false;    ///< it knows that a state was dropped, and none has been taken since
};

/// The people of all documents who are to be told about awareness. Each change costs a write for each person. While there are too many, a
/// person gets several changes together, and of each entry only the latest state.
class AwarenessQueue {
 public:
  explicit AwarenessQueue(DocumentContext& context);

  void tell_some();
  /// When tell_some() has something to do next.
  MonotonicMs next_ms() const;

 private:
  friend class DocumentPresence;

  DocumentContext& context_;
  FairQueue untold_;
  TokenBucket writes_;
};

class DocumentPresence {
 public:
  /// `conn`, `channel`: of the document. The references must outlive this object.
  DocumentPresence(DocumentContext& context, DocumentClients& clients, AwarenessQueue& queue, ConnId conn,
                   Channel channel)
      : context_(context),
        clients_(clients),
        queue_(queue),
        conn_(conn),
        channel_(std::move(channel)),
        memory_(context) {}

  // ---- people of this node ------------------------------------------------------------------------------------------

  /// From now on the person is told about others. Call it again when its client has room. False: call it again soon, because the
  /// client's own entry is awaited: it would take an old one for its present state.
  bool listen(Seat& seat);
  /// Tells the person about everybody once more.
  void repeat(Seat& seat);
  /// The person may have seen the others before, and so ignores their present clocks: all nodes renew the entries of their people.
  void renew_all();
  /// Asks the client for its entry, unless that is present and no echo from its queue, or the client has none.
  void ask_if_absent(Seat& seat);
  /// The same if take() has returned false since the last call.
  void ask_if_doubtful(Seat& seat);

  /// `user`: of the person's token. False: the client's own entry may be an old one from its queue.
  bool take(Seat& seat, AwarenessChange&& change, const std::string& user);
  /// Shows the name of a person who may not be present, if her own entry is among these and asks for it. See yjs::viewer_state().
  void show_viewer(Seat& seat, const yjs::AwarenessEntries& entries, const std::string& user);
  /// See yjs::name_in_state().
  std::string name_of(const Seat& seat) const;
  /// Sends the text to all Hocuspocus clients in the room.
  void broadcast(const std::string& text);

  /// The person's entries end now.
  void hide(Seat& seat);
  /// The person is told no more. `may_return`: its connection was lost, so its entries stay for some seconds.
  void leave(Seat& seat, bool may_return);

  // ---- other nodes --------------------------------------------------------------------------------------------------

  /// This node receives the document's signals from now on.
  void on_subscribed();
  void on_signals(const std::vector<Signal>& signals);
  /// Each node is one client of the document's channel.
  void on_nodes(const SendPresenceChange& change);

  /// Does what is due.
  void advance();
  std::size_t memory_bytes() const {
    return memory_.get();
  }

 private:
  friend class AwarenessQueue;
  friend class Seat;

  /// These return the bytes that they have sent.
  std::size_t tell(Seat& seat);
  std::size_t send(Seat& seat, yjs::AwarenessEntries entries);
  void verify_users(AwarenessChange& change, const std::string& user) const;
  void apply(const Seat& seat, const yjs::Awareness::Changes& changes);
  void warn(Seat& seat, std::string reason);
  void take_signal(const Signal& signal);
  void signal(std::string key, std::string data);
  void signal(const yjs::AwarenessEntries& entries);
  void signal_own();
  void plan_renewal();
  void renew_own();
  void tell_stateless(const std::string& text);
  void plan();

  DocumentContext& context_;
  DocumentClients& clients_;
  AwarenessQueue& queue_;
  const ConnId conn_;
  const Channel channel_;
  yjs::Awareness awareness_;
  std::vector<Seat*> seats_;  ///< that listen
  std::deque<std::pair<MonotonicMs, std::string>>
      lost_;                  ///< people whose connections were lost, and until when they may come back
  std::uint64_t queued_ = 0;  ///< the last change for which all seats were queued
  MonotonicMs renew_ms_ = kNoDeadline;
  MonotonicMs renewed_ms_ = 0;
  CountedBytes memory_;
};

}  // namespace inkmesh::node
