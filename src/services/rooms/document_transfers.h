// Whole documents over HTTP: GET /documents/ROOM answers with one update of Yjs, POST merges one in. Each request is a person in the room
// for a short time, with Dialect::request. So it has the memory, the limits and the answers of the open documents. The server's
// ClientMemory bounds the number of transfers, and their bodies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/http_messages.h"
#include "services/documents/document_output.h"
#include "services/documents/documents.h"
#include "services/rooms/room_routes.h"

namespace inkmesh::node {

class DocumentTransfers {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;
  using Step = std::function<void(Event&&)>;
  using Work = std::function<void(DocumentJob&&)>;

  /// `name`: of this process among the authors of strokes. No other process has ever had it. `answer` answers an HTTP
  /// request, once for each transfer. `step` passes events to the core, from within begin() and run(). `work` runs a job, and
  /// later passes its result to the documents. `documents` must outlive the transfers.
  DocumentTransfers(Documents& documents, ClientName name, Answer answer, Step step, Work work)
      : documents_(documents),
        name_(std::move(name)),
        answer_(std::move(answer)),
        step_(std::move(step)),
        work_(std::move(work)) {}

  void begin(StoreDocument&& asked, MonotonicMs now_ms);
  void begin(LoadDocument&& asked, MonotonicMs now_ms);

  /// Ends the download of a client that has left.
  void abandon(ConnId http, MonotonicMs now_ms);

  /// Takes what the documents have for these requests.
  void take(const std::vector<DocumentOutput::Answer>& answers, MonotonicMs now_ms);
  /// Takes an answer of the core. False: it does not belong to a transfer.
  bool take(Effect& answer);
  /// Comes before the result of a job.
  void set_time(MonotonicMs now_ms) {
    now_ms_ = now_ms;
  }
  /// Does what is due.
  void run(MonotonicMs now_ms);
  /// When run() has something to do next.
  MonotonicMs next_ms() const;

 private:
  struct Transfer {
    ConnId http = 0;
    Channel drawing;
    std::uint64_t share = 0;            ///< see ConnOpened
    bool stores = false;                ///< false: the document is read
    SharedBytes body = nullptr;         ///< while it waits for its check. The job does not keep it after the transfer
    CheckedUpdatePtr update = nullptr;  ///< to be stored, once it is checked
    MonotonicMs begin_ms = 0;
    // To read a document, the core first gets what other nodes have. Then the document gets these strokes, and then the transfer.
    enum class Phase { ask, asked, known, read } phase = Phase::ask;
    MonotonicMs ask_ms = 0;  ///< when to ask the core
    Cursor strokes = {};     ///< of the document
    bool complete = false;   ///< other nodes cannot have more
    std::string if_none_match = {};
    bool lacks_admin = true;           ///< see Publish
    bool is_writers_download = false;  ///< see Admit
    bool lacks_kept =
        false;  ///< the room keeps deleted content that this copy lacks, so a writer's copy is not equivalent
    /// The document is not loaded while the client may have it already, or while its update may be invalid.
    std::optional<Admit> postponed = {};
  };

  /// Returns its key. Its `postponed` is set.
  ConnId add(Transfer&& transfer, std::string room, std::string user);
  void admit(ConnId conn);
  template <typename Request>
  void ask(ConnId conn, Request request);
  // Each of these may end the transfer.
  void on_checked(ConnId conn, std::variant<CheckedUpdatePtr, server::HttpResponse> checked);
  void on_message(ConnId conn, const DocumentMessage& message);
  void read_on(ConnId conn);
  void look(ConnId conn);
  void finish(ConnId conn, server::HttpResponse&& response);
  /// Without an answer.
  void end(ConnId conn);
  std::map<ConnId, Transfer>::iterator find(ConnId http);

  Documents& documents_;
  const ClientName name_;
  const Answer answer_;
  const Step step_;
  const Work work_;
  MonotonicMs now_ms_ = 0;
  ConnId last_conn_ = 0;
  std::map<ConnId, Transfer> transfers_;  ///< by their connections to the documents, which are within the process
};

}  // namespace inkmesh::node
