// The connections of Yjs clients: how much each one may be sent now, and who is served next. A client gets no more than its window.
// What does not fit is not queued: its person notes what it lacks, and is served again when the client has read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/fair_queue.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "services/documents/deadlines.h"
#include "services/documents/document_context.h"
#include "services/documents/document_message.h"
#include "services/documents/document_outlet.h"
#include "services/documents/document_requests.h"

namespace inkmesh::node {

/// A connection, or an HTTP request.
class DocumentClient : public FairQueue::Member {
 public:
  DocumentClient(DocumentContext& context, const OfNewcomer& first);

  const ConnId conn;
  const ClientName name;
  const std::uint64_t share;  ///< see ConnOpened
  const Dialect dialect;

 private:
  friend class DocumentClients;
  Recipients alone_;  ///< a list with this connection
  DocumentOutlet outlet_;
  std::size_t unsent_bytes_ = 0;
  std::size_t body_bytes_ = 0;  ///< in the outlet, for nobody else
  HeldBytes held_bodies_;
  std::size_t people_bytes_ = 0;
  HeldBytes held_for_people_;
  std::deque<PersonId> waiting_;  ///< see DocumentClients::wait()
  MonotonicMs sent_ms_ = 0;       ///< when it got the last message
  bool is_closing_ = false;       ///< it gets nothing more
};

/// How a person is reached.
struct Addressee {
  DocumentClient& client;
  const std::string name;  ///< see OfDocument
  const PersonId id;
  bool waits = false;  ///< see DocumentClients::wait()
};

class DocumentClients {
 public:
  explicit DocumentClients(DocumentContext& context) : context_(context) {}

  /// What one connection may have unsent.
  void set_window(std::size_t bytes) {
    window_bytes_ = bytes;
  }

  /// The request's client, which may be new.
  DocumentClient& open(const OfNewcomer& request);
  /// Null: it is not open.
  DocumentClient* find(ConnId conn) const;
  /// The connection has ended, and its people are gone.
  void remove(ConnId conn);
  /// Closes the connection, after what it was sent.
  void close(DocumentClient& client, const Rejection& rejection);
  /// The memory of one of the client's people has changed. Closes the connection if its address takes too much.
  void count(DocumentClient& client, std::size_t bytes_before, std::size_t bytes);

  // ---- sending ------------------------------------------------------------------------------------------------------

  /// True if a message with so much content can leave now.
  bool has_room(const Addressee& to, std::size_t bytes = 0) const;
  /// A message of this size fits into each client that is being served.
  std::size_t part_bytes() const {
    return window_bytes_ / 4;
  }
  /// Sends a message of any size, also without room. A client that lets too much wait is closed. `is_shared`: its update is kept for others.
  void send(const Addressee& to, const DocumentMessage& message, bool is_shared = false);
  /// Sends one message to several WebSocket clients. All of them have room.
  void send(const std::vector<const Addressee*>& to, const DocumentMessage& message);
  void on_credit(const SendCredit& credit);

  // ---- serving ------------------------------------------------------------------------------------------------------

  /// The person lacks something: next() returns it once its client has room.
  void wait(Addressee& person);
  /// The next person of the client that has waited and got the least. The person may have left, or else must reset Addressee::waits. 0: none.
  PersonId next();
  /// The client has caused work beside what it is sent. It takes as long as sending so many bytes.
  void charge(DocumentClient& client, std::size_t bytes);

  /// Clients that have got no message for so long that they would soon close their connections: some of them.
  std::vector<ConnId> silent();
  /// When next() or silent() has a result.
  MonotonicMs next_ms() const {
    return waiting_.empty() ? silence_.next_ms() : context_.now_ms;
  }

 private:
  bool has_room(const DocumentClient& client, std::size_t bytes) const {
    return !client.is_closing_ && client.outlet_.empty() && client.unsent_bytes_ + bytes <= window_bytes_;
  }
  void pump(DocumentClient& client);
  void add_frames(const Recipients& to, std::string&& frames);
  void queue_if_ready(DocumentClient& client);

  DocumentContext& context_;
  std::size_t window_bytes_ = std::size_t{1} << 20;
  std::unordered_map<ConnId, std::unique_ptr<DocumentClient>> clients_;
  FairQueue waiting_;
  Deadlines silence_;
};

}  // namespace inkmesh::node
