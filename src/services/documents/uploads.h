// Edits on their way from clients to the core. An edit that has arrived here is published whatever becomes of its connection.
//
// Each connection has a queue, from which strokes leave at limits.publish_per_s and while the store keeps up. Small edits of a person that
// wait in it are joined into one stroke, so a program that makes thousands of them needs few strokes. While much waits, the server does
// not read the connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/token_bucket.h"
#include "inkmesh/effect.h"
#include "inkmesh/stroke.h"
#include "services/documents/deadlines.h"
#include "services/documents/document_clients.h"
#include "services/documents/document_context.h"

namespace inkmesh::node {

class Uploads {
 public:
  /// Names the edits that are published together. Later ones have higher numbers.
  using Ticket = std::uint64_t;

  explicit Uploads(DocumentContext& context) : context_(context) {}

  /// A person as the author of strokes. Its ops have no holes, because the store keeps one record for a run of removed ops.
  struct Author {
    PersonId person = 0;  ///< 0: it has left
    ClientName name;      ///< no other person has ever had it
    Op last_op = 0;
    std::string label = {};       ///< the person's chosen name, as the last stroke with a name has it
    MonotonicMs labelled_ms = 0;  ///< when that was published
  };
  struct Edit {
    std::shared_ptr<Author> author;
    ConnId document = 0;  ///< its connection to the core
    Channel channel;
    std::string user;  ///< see Stroke
    SharedBytes update;
    bool only_deletes = false;
    bool lacks_admin = false;  ///< see Publish
    std::string label = {};    ///< the name that the person has chosen, if any
  };
  /// Nothing: the client's address holds too much memory.
  std::optional<Ticket> add(const DocumentClient& client, Edit edit);
  void on_closed(ConnId conn);

  /// The node is about to stop: limits.publish_per_s does not count any more.
  void hurry();
  /// True when all edits are visible.
  bool is_idle() const {
    return pending_bytes_.empty();
  }

  /// Of the edits for a document that are not visible yet.
  std::size_t pending_bytes(ConnId document) const;
  /// Gives up what waits for a document that is being closed.
  void drop(ConnId document);

  /// A stroke has arrived at its document. Returns its author; 0: nobody at this node.
  PersonId on_visible(const Stroke& stroke);
  struct Outcome {
    PersonId author = 0;
    Ticket ticket = 0;
    std::optional<Rejection> failure = {};  ///< nothing: the edits are on `ack` disks
  };
  /// These take any answer for a document's connection. Nothing: no ticket has come to an end.
  std::optional<Outcome> on_ack(const SendAck& ack);
  std::optional<Outcome> on_error(const SendError& error);

  void advance();
  MonotonicMs next_ms() const {
    return due_.next_ms();
  }

 private:
  /// The edits of one ticket.
  struct Batch {
    Ticket ticket;
    ConnId conn;
    Edit first;                                ///< without its update
    std::vector<SharedBytes> updates = {};     ///< until all of its strokes are visible
    std::size_t bytes = 0;                     ///< of these
    std::deque<std::string> unpublished = {};  ///< the data of strokes
    std::size_t invisible = 0;       ///< of its strokes, also unpublished ones. 0 before the first one is published
    std::size_t unacknowledged = 0;  ///< the same
    MonotonicMs refused_ms = 0;      ///< when the core has first refused it; 0: never
  };
  using BatchPtr = std::shared_ptr<Batch>;
  struct Queue {
    Queue(DocumentContext& context, std::uint64_t its_share)
        : share(its_share), held(context.for_messages, its_share) {}

    const std::uint64_t share;
    HeldBytes held;  ///< for the batches that are longer than a stroke
    std::size_t long_bytes = 0;
    std::deque<BatchPtr> waiting;              ///< by ticket
    std::map<const Author*, Batch*> joinable;  ///< the last one of each person, until it is published
    std::size_t waiting_bytes = 0;
    std::size_t invisible = 0;  ///< published strokes
    TokenBucket rate;
    MonotonicMs retry_ms = 0;  ///< nothing is published before
    bool is_paused = false;
    bool has_ended = false;
  };
  /// A stroke that the core has not answered.
  struct Published {
    BatchPtr batch;
    Op op = 0;
    std::size_t invisible_bytes = 0;  ///< 0: it is visible
  };
  using PublishedMap = std::map<std::pair<ConnId, RequestId>, Published>;  ///< by their documents

  void pump(ConnId conn);
  MonotonicMs allowed_ms(Queue& queue);
  std::string_view label_for(const Edit& edit) const;
  void publish_next(Queue& queue);
  void mark_visible(Published& stroke);
  void count_off(Published& stroke);
  void enqueue(Queue& queue, const BatchPtr& batch);
  void dequeue(Queue& queue, const BatchPtr& batch);
  void recall(const BatchPtr& batch);
  void release(Batch& batch);

  DocumentContext& context_;
  std::unordered_map<ConnId, Queue> queues_;
  PublishedMap published_;
  std::map<std::pair<ClientName, Op>, Published*> invisible_;
  std::unordered_map<ConnId, std::size_t> pending_bytes_;  ///< by document
  std::map<std::uint64_t, std::size_t> invisible_bytes_;   ///< of published strokes, by address. Never 0
  Deadlines due_;
  Ticket last_ticket_ = 0;
  bool hurries_ = false;
};

}  // namespace inkmesh::node
