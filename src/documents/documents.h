// The documents that Yjs clients have open at this node. Each is a client of the core: one connection within the process, which
// subscribes to the document's channel. So the node reads a document once, however many people look at it.
//
//   a person's edit --> Publish --> the core stores and replicates it --> DeliverStrokes --> all people but its author
//
// A person who lacks something gets one message with all of it: a newcomer, and also somebody whose connection was full. Until
// then the node keeps only the position of what the person has. Edits that come meanwhile are part of the message.
//
// After some hundred edits, and when the people who edited have left, a node merges their strokes into one, which removes them. Several nodes
// may do that at once: each merges only what it has, so nothing gets lost.
//
// No sockets, threads or clock: requests and effects come in, and events, frames and jobs go out. The functions are in documents.cpp,
// which opens and closes documents, and in documents_people.cpp, documents_saving.cpp and documents_merging.cpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/fair_queue.h"
#include "core/cluster/rate_budget.h"
#include "documents/document_clients.h"
#include "documents/document_content.h"
#include "documents/document_output.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/document_requests.h"
#include "yjs/awareness.h"

namespace inkmesh::node {

/// The effects of the core that are for documents and their people.
using DocumentNews = std::variant<SendSubscribed, SendLive, SendUnsubscribed, DeliverStrokes, DeliverSignals, SendAck,
                                  SendDeleted, SendError, SendPresence, SendPresenceChange>;

/// The sizes from which documents are worked on differently. Tests choose smaller ones.
struct DocumentSizes {
  std::size_t merge_edits = 500;  ///< that came since the last merge: then nodes merge
  std::size_t read_here_bytes = std::size_t{1}
                                << 20U;  ///< more of updates take some milliseconds, and are a DocumentJob
  std::size_t many_deletions = 100;      ///< ranges: then a person who returns gets only those that it does not know
  /// A document stays open for this long after its last person has left, so that a page that is reloaded finds it.
  MonotonicMs linger_ms = 10'000;
};

class Documents {
 public:
  /// `name`: of this process in the channels of documents. No other process has ever had it.
  explicit Documents(ClientName name, const DocumentSizes& sizes = {});
  ~Documents();
  Documents(const Documents&) = delete;
  Documents& operator=(const Documents&) = delete;

  /// The memory that is left for clients: one connection may have a thousandth of it unsent, and at most `window_bytes_max`.
  /// `documents_bytes`: for the content of all open documents.
  void set_memory(std::uint64_t free_bytes, std::size_t window_bytes_max, std::uint64_t documents_bytes);

  void take(server::DocumentRequest&& request, MonotonicMs now_ms);
  void take(DocumentNews&& news, MonotonicMs now_ms);
  void take(const DocumentResult& result, MonotonicMs now_ms);
  /// Frames of documents have left a connection.
  void on_credit(const SendCredit& credit, MonotonicMs now_ms);
  void on_closed(ConnId conn, MonotonicMs now_ms);
  /// True for a client that has asked for a document, until its connection is closed. All that it gets comes from here.
  bool serves(ConnId conn) const {
    return clients_.find(conn) != nullptr;
  }

  /// Does what is due. `node_is_away`: another node, which may have strokes, does not answer.
  void advance(MonotonicMs now_ms, bool node_is_away);
  /// When advance() has something to do next.
  MonotonicMs next_ms() const;
  /// True while another node is away, and for some seconds after its return: this node may lack large parts of a document.
  bool may_be_behind() const;

  // The results of all that.

  /// For the core, as soon as it takes events.
  std::vector<Event> take_events() {
    return std::exchange(output_.events, {});
  }
  bool has_events() const {
    return !output_.events.empty();
  }
  /// All but the events.
  DocumentOutput take_output();

  DocumentStats stats() const;
  /// Clients at the drawing's document.
  std::size_t people(const Channel& drawing) const;
  /// True when the drawing's document is open and has all these strokes.
  bool has(const Channel& drawing, const Cursor& strokes) const;

 private:
  struct Document;
  /// A client at a document.
  struct Person : FairQueue::Member {
    Person(DocumentClient& its_client, Document& its_document, std::string its_name)
        : client(its_client), document(its_document), name(std::move(its_name)) {}

    DocumentClient& client;
    Document& document;
    const std::string name;    ///< see server::OfDocument. Several of a connection may be at one document
    bool greeted = false;      ///< the node has asked for what it lacks
    bool asked = false;        ///< the client waits for sync step 2
    MonotonicMs asked_ms = 0;  ///< when it has asked last; 0: never
    yjs::SharedDeletions
        deletions;  ///< that the client knows, from its sync step 2 until it has everything. May be null
    // Answers to edits, see documents_saving.cpp.
    bool syncing = true;                 ///< answers are kept back
    bool awaits_step2 = true;            ///< the client has not answered the node's sync step 1
    std::size_t unanswered = 0;          ///< edits that may not be safe
    std::size_t owed = 0;                ///< answers `saved` that were not sent
    std::vector<yjs::ClockRange> ahead;  ///< of a reader: what it got from another node, and this one lacks
    std::uint64_t told = 0;              ///< the last change of awareness that it knows
    std::optional<DocumentContent::Position> lacks{};  ///< all past this. Nothing: it gets each edit

    /// For yjs::Awareness.
    std::string id() const {
      return name.empty() ? client.name : client.name + ' ' + name;
    }
  };
  using PersonKey = std::pair<ConnId, std::string>;
  /// An edit whose client waits for `saved`.
  struct UnsavedEdit {
    std::string name;       ///< see Person
    bool is_whole = false;  ///< false: its strokes lack what others have, so these must be safe, too
  };

  void handle(server::OpenDocument&& request);
  void handle(server::DocumentAnswer&& request);
  void handle(server::CloseDocument&& request);
  void handle(server::SyncRequest&& request);
  void handle(server::EditRequest&& request);
  void handle(server::EditOfReader&& request);
  void handle(server::AwarenessChange&& request);
  void handle(server::AwarenessRequest&& request);

  void handle(SendLive&& live);
  void handle(DeliverStrokes&& deliver);
  void handle(DeliverSignals&& deliver);
  void handle(SendAck&& ack);
  void handle(SendDeleted&& deleted);
  void handle(SendError&& error);
  void handle(SendPresence&& presence);
  void handle(SendPresenceChange&& change);
  /// Answers that say nothing new.
  template <typename Other>
  void handle(Other&& /*other*/) {}

  // Documents.
  Document& open(const server::OpenDocument& request);
  Document* find(ConnId conn);
  void subscribe(Document& document);
  void close(Document& document);
  /// Closes the connections of all its people, and the document.
  void send_away(Document& document, std::uint16_t code, const std::string& reason);
  void deliver(Document& document, const StrokePtr& stroke);
  void plan(Document& document);
  void look(Document& document);
  /// False: the document is empty here, and maybe not elsewhere.
  bool may_answer(const Document& document) const;
  /// Some person gets no answer yet. The document's people are looked at again soon.
  void hold(Document& document);
  /// False: the document would be too large with the update. The client's connection is closed then.
  bool has_room_for(Person& person, const yjs::Update& update, std::size_t bytes);
  void note_too_large(const Document& document);
  void count_memory(Document& document);
  void make_room();
  void drop_updates();
  void close_largest();
  /// Runs `work()` and then its result: here, or for many `bytes` on another thread.
  void run(Document& document, std::uint64_t share, std::size_t bytes, std::function<DocumentResult()> work);

  /// For yjs::to_stroke_data().
  std::string new_update_name() {
    return name_ + '-' + std::to_string(++last_update_);
  }

  // People.
  Person* find(const server::OfDocument& request);
  /// Null: it is at another node, or has left.
  const Person* author_of(const Stroke& stroke) const;
  /// The person has sent an update. If the client wants to know when it is safe, one call of tell_saved() must follow.
  void note_update(Person& person, const server::OfUpdate& request);
  /// Publishes `update`, which is the request's or a part of it. `bytes`: the same, as written.
  void store(Person& person, const server::EditRequest& request, const yjs::Update& update, const std::string& bytes);
  void leave(Person& person);
  void forget(Person& person);
  /// Counts what a client has asked for, and does not read.
  void count_requests(DocumentClient& client);
  /// Gives the client what it lacks, as long as it has room.
  void serve(DocumentClient& client);
  void serve(Person& person);
  /// True while the person is about to say which deletions it knows, and that saves many bytes.
  bool awaits_deletions(const Person& person) const;
  void give_updates(Person& person);
  void give_last(Person& person, const SharedBytes& update);
  void send_with_bytes(Person& person, std::string message, const SharedBytes& bytes);
  /// People of the document may get what they wait for.
  void wake(Document& document);
  void send(Person& person, std::string_view message);
  /// Sends a message to people with `wants(person)`. `missed(person)`: it has no room now.
  template <typename Wants, typename Missed>
  void send_to_people(Document& document, std::string_view message, const Wants& wants, const Missed& missed);
  void keep_alive();

  // Awareness.
  /// The document's awareness has changed: its people are told soon.
  void tell_here(Document& document);
  void tell_other_nodes(const Document& document, const yjs::AwarenessEntries& entries);
  void tell_awareness();
  void tell_awareness(Person& person);
  void ask_for_awareness(const Document& document);

  // Saving.
  void tell_saved(const PersonKey& key, bool saved);
  void give_answers(Person& person);
  /// The person is told once all strokes that are visible now are safe.
  void await_safety(Document& document, const Person& person);
  void ask_for_safety(Document& document);
  void confirm(Document& document);
  /// Readers whose insertions have all arrived are told that they are saved.
  void confirm_readers(Document& document);
  void on_edit_stored(const SendAck& ack);
  void on_safety_answer(Document& document, RequestId question, bool safe, bool removed);

  // Merging.
  /// If enough has come since the last merge.
  void plan_merge(Document& document);
  /// Also for a few edits.
  void merge_soon(Document& document);
  void merge(Document& document);
  void publish_merge(Document& document, std::vector<std::string>&& strokes, RangeSet&& replaced);
  void publish_merged(Document& document);
  void on_merge_answer(Document& document, bool stored);

  const ClientName name_;
  const DocumentSizes sizes_;
  MonotonicMs now_ms_ = 0;
  MonotonicMs away_ms_ = 0;  ///< when a node was away last; 0: never
  DocumentOutput output_;
  DocumentClients clients_{output_};
  std::map<PersonKey, Person> people_;
  std::map<std::pair<ConnId, Op>, UnsavedEdit> edits_;  ///< by their last strokes
  std::map<Channel, std::unique_ptr<Document>> documents_;
  std::map<ConnId, Document*> by_conn_;
  std::set<std::pair<MonotonicMs, ConnId>> looks_;  ///< documents, by the time when they have something to do
  std::vector<ConnId> changed_;                     ///< documents whose awareness has changed
  FairQueue untold_;                                ///< people who may lack some of it, by what they were sent
  core::RateBudget writes_;                         ///< of awareness
  ConnId last_conn_ = kConnDocumentBit;
  Op last_op_;
  std::uint64_t last_update_ = 0;
  std::size_t served_bytes_ = 0;  ///< read, merged or sent in this turn
  std::uint64_t documents_bytes_max_ = UINT64_MAX;
  std::uint64_t documents_bytes_ = 0;
  std::minstd_rand random_;  ///< so that nodes do not merge at the same time
  std::uint64_t merges_ = 0;
  std::map<Channel, MonotonicMs> too_large_;  ///< drawings whose documents did not fit, and when that was
};

}  // namespace inkmesh::node
