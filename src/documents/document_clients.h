// The connections of Yjs clients: what they are sent, as fast as they read, and their strokes on the way to the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "documents/document_outlet.h"
#include "documents/document_output.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"
#include "server/byte_shares.h"

namespace inkmesh::node {

/// A connection. Its people are the documents that it has open: Documents knows them.
struct DocumentClient : FairQueue::Member {
  ConnId conn = 0;
  ClientName name;
  std::string user;         ///< see Stroke
  std::uint64_t share = 0;  ///< see ConnOpened
  bool closing = false;     ///< it gets nothing more

 private:
  friend class DocumentClients;
  Recipients alone;  ///< a list with this connection
  DocumentOutlet outlet;
  std::size_t unsent_bytes = 0;
  std::size_t held_bytes = 0;     ///< of `outlet` and `publishes`, as counted in held_
  std::size_t request_bytes = 0;  ///< as counted in held_
  bool lacks = false;             ///< something: see DocumentClients::wait()
  MonotonicMs sent_ms = 0;        ///< when it got the last message
  MonotonicMs look_ms = 0;        ///< its entry in looks_
  Op last_op = 0;
  std::deque<Publish> publishes;     ///< wait for earlier ones
  std::size_t waiting_bytes = 0;     ///< of these
  std::map<Op, std::size_t> on_way;  ///< given to the core, and neither visible nor answered: their sizes
  std::size_t on_way_bytes = 0;      ///< of these
  bool paused = false;               ///< the server reads nothing of it
  bool has_ended = false;            ///< its connection. It stays until the core has all of `publishes`
};

class DocumentClients {
 public:
  explicit DocumentClients(DocumentOutput& output) : output_(output) {}

  /// `window_bytes`: what one connection may have unsent. `held_bytes`: the memory for long messages of all clients, in both
  /// directions. Those of one address may have half of it.
  void set_memory(std::size_t window_bytes, std::uint64_t held_bytes) {
    window_bytes_ = window_bytes;
    held_bytes_max_ = held_bytes;
  }

  DocumentClient& open(ConnId conn, const ClientName& name, const std::string& user, std::uint64_t share,
                       MonotonicMs now_ms);
  /// Null: it is not open.
  DocumentClient* find(ConnId conn) const;
  DocumentClient* find(const ClientName& name) const;
  /// The connection has ended. Edits that it has brought are still published.
  void remove(ConnId conn);
  /// Closes the connection, after what it was sent.
  void close(DocumentClient& client, std::uint16_t code, const std::string& reason);

  // ---- to the client ------------------------------------------------------------------------------------------------

  /// True if a message of that size can leave now. Otherwise the client gets it later, with all else that it lacks then.
  bool has_room(const DocumentClient& client, std::size_t bytes) const {
    return !client.closing && client.outlet.empty() && client.unsent_bytes + bytes <= window_bytes_;
  }
  /// A message of this size fits into each client that has room for more.
  std::size_t part_bytes() const {
    return window_bytes_ / 4;
  }
  /// Sends one message to several clients. All of them have room.
  void send(const std::vector<DocumentClient*>& to, std::string_view message, MonotonicMs now_ms);
  /// Sends a message of any size, `head` and then `body`. Null: `head` alone. `own_bytes`: of the body, if it is for nobody else.
  void send(DocumentClient& to, std::string head, SharedBytes body, std::size_t own_bytes, MonotonicMs now_ms);
  void on_credit(const SendCredit& credit, MonotonicMs now_ms);

  /// The client lacks something: next() returns it once it has room.
  void wait(DocumentClient& client);
  /// The client that has waited and got the least. Null: none.
  DocumentClient* next();
  bool waits() const {
    return !waiting_.empty();
  }
  /// The client has caused work beside what it is sent. It takes as long as sending so many bytes.
  void charge(DocumentClient& client, std::size_t bytes) {
    waiting_.charge(client, bytes);
  }

  /// Clients that have got no message for so long that they would soon close their connections (kSilentMs): some of them.
  std::vector<DocumentClient*> silent(MonotonicMs now_ms);
  MonotonicMs next_ms() const;

  // ---- from the client ----------------------------------------------------------------------------------------------

  /// Publishes these strokes of the client one after the other, behind earlier ones. While many wait, the client is not read.
  /// Returns the op of the last one.
  Op publish(DocumentClient& client, const Channel& channel, std::vector<std::string>&& strokes);
  /// The client has asked for something, and these requests wait until it reads. Closes the connection if there is no memory for them.
  void hold_requests(DocumentClient& client, std::size_t bytes);
  /// That stroke of the client is visible here, or the core has answered it. The client may be removed.
  void on_arrived(DocumentClient& client, Op op);
  /// The core has refused a stroke of the client. Closes the connection. The client may be removed.
  void on_refused(DocumentClient& client, std::uint16_t code, const std::string& reason);

 private:
  void pump(DocumentClient& client, MonotonicMs now_ms);
  void add_frames(const Recipients& to, std::string&& frames);
  void queue_if_ready(DocumentClient& client);
  /// Closes the connection if there is no memory for it.
  void hold(DocumentClient& client, std::size_t bytes);
  void release_if_done(DocumentClient& client);
  void publish_next(DocumentClient& client);
  void plan(DocumentClient& client, MonotonicMs at_ms);

  DocumentOutput& output_;
  std::size_t window_bytes_ = std::size_t{1} << 20;
  server::ByteShares held_;
  std::uint64_t held_bytes_max_ = UINT64_MAX;
  std::unordered_map<ConnId, std::unique_ptr<DocumentClient>> clients_;
  std::unordered_map<ClientName, DocumentClient*> by_name_;
  FairQueue waiting_;
  std::set<std::pair<MonotonicMs, ConnId>> looks_;  ///< when each client may have been silent for too long
};

}  // namespace inkmesh::node
