// The Yjs documents that clients have open at this node. No sockets, threads or clock: requests and effects come in, and events,
// frames and jobs go out.
//
//   server --> Person --> Uploads --> the core stores and replicates --> Document --> the other people, through DocumentClients
//                ^                                |
//                +------ "on ack disks" ----------+
//
// This class only finds the person or the document that something is for. person.h is the place to begin reading.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/survey.h"
#include "inkmesh/types.h"
#include "node/status/document_stats.h"
#include "services/documents/document_output.h"
#include "services/documents/document_requests.h"
#include "services/documents/document_settings.h"

namespace inkmesh::node {

/// The effects of the core that can be for documents.
using DocumentNews = std::variant<SendSubscribed, SendLive, SendUnsubscribed, DeliverStrokes, DeliverSignals, SendAck,
                                  SendDeleted, SendError, SendPresence, SendPresenceChange, SendGoAway, SendFrozen>;

/// Moves the effect into the result if it is for a document. Otherwise the effect stays as it is.
std::optional<DocumentNews> take_document_news(Effect& effect);

class Documents {
 public:
  /// `name`: of this process in the channels of documents. No other process has ever had it.
  Documents(ClientName name, VisibleStrokes visible, const DocumentSizes& sizes = {});
  ~Documents();
  Documents(const Documents&) = delete;
  Documents& operator=(const Documents&) = delete;

  /// Also for the documents that are open.
  void apply(DocumentSettings settings);
  /// The memory that is left for clients: one connection may have a thousandth of it unsent, and at most limits.outbox.
  /// `documents_bytes`: for the content of all open documents.
  void set_memory(std::uint64_t free_bytes, std::uint64_t documents_bytes);

  void take(DocumentRequest&& request, MonotonicMs now_ms);
  void take(DocumentNews&& news, MonotonicMs now_ms);
  void take(const DocumentResult& result, MonotonicMs now_ms);
  /// Frames have left a connection. False: it is none of a Yjs client, and the credit is for the core.
  bool on_credit(const SendCredit& credit, MonotonicMs now_ms);
  /// Any connection has ended.
  void on_closed(ConnId conn, MonotonicMs now_ms);

  /// The node is about to stop: edits that wait are published as fast as the core takes them.
  void hurry();
  /// True while edits that have arrived are not stored yet.
  bool has_uploads() const;

  /// Does what is due. `node_is_away`: another node, which may have strokes, does not answer.
  /// `lacks_only_witnesses`: see Core.
  void advance(MonotonicMs now_ms, bool node_is_away, bool lacks_only_witnesses = false);
  /// See Core::has_backlog().
  void set_backlog(bool has_backlog);
  /// When advance() has something to do next.
  MonotonicMs next_ms() const;
  /// True while another node is away, and for some seconds after its return: this node may lack large parts of a document.
  bool may_be_behind() const;

  // The results of all that.

  /// For the core, as soon as it takes events.
  std::vector<Event> take_events();
  bool has_events() const;
  /// All but the events.
  DocumentOutput take_output();

  DocumentStats stats() const;
  /// Clients at the drawing's document.
  std::size_t people(const Channel& drawing) const;
  /// Adds the WebSockets that match and are in a room. One that has tokens of several users counts for each of them.
  void list_connections(const ConnectionsWanted& wanted, ConnectionPage& page) const;
  /// True when the drawing's document is open and has all these strokes.
  bool has(const Channel& drawing, const Cursor& strokes) const;
  /// See DocumentRule.
  bool keeps_deleted(std::string_view room) const;

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace inkmesh::node
