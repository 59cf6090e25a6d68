// The files of drawings, such as images. A file is a channel of its own, so its strokes are numbered, replicated, and deleted with
// the drawing like all others. Its only client is `file`. access/file_strokes.h has the format.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "access/encoding.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "node/http/http_routes.h"
#include "server/server.h"

namespace inkmesh::node {

class FileTransfers {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;
  using Step = std::function<void(Event&&)>;

  /// `answer` answers an HTTP request, once for each transfer.
  explicit FileTransfers(Answer answer) : answer_(std::move(answer)) {}

  void begin(server::Allowed<StoreFile>&& request, MonotonicMs now_ms);
  void begin(server::Allowed<LoadFile>&& request, MonotonicMs now_ms);

  /// True while run() has something to do.
  bool waits() const {
    return !ready_.empty();
  }
  /// Continues some transfers for a short time. `step` passes events to the core.
  void run(const Step& step, MonotonicMs now_ms);

  /// Takes an answer of the core. False: it does not belong to a transfer.
  bool take(HttpAnswer& answer);

 private:
  struct Upload {
    StoreFile request;
    access::Sha256 hash;
    std::size_t hashed = 0;  ///< bytes
    std::string name;        ///< of the file, once all is hashed
    Op sent = 0;
    Op answered = 0;
    bool was_known = false;  ///< some part was stored before
    std::optional<server::HttpResponse> refusal;
  };
  struct Download {
    LoadFile request;
    Cursor cursor;
    std::map<Op, StrokePtr> parts;
    bool ask_others = false;    ///< before the next page, this node gets what other nodes have
    bool asked_others = false;  ///< that has happened
    bool ends_upload =
        false;  ///< the parts that were stored before may be damaged: the answer says whether the file is whole
  };
  using State = std::variant<Upload, Download>;
  struct Transfer {
    MonotonicMs until_ms = 0;
    State state;
    bool ready = false;  ///< `ready_` has it
  };

  void add(ConnId conn, State&& state, MonotonicMs now_ms);
  /// The next run() continues the transfer.
  void resume(ConnId conn);
  void advance(ConnId conn, Upload& upload, const Step& step);
  void advance(ConnId conn, Download& download, const Step& step);
  void on_answer(ConnId conn, Upload& upload, HttpAnswer& answer);
  void on_answer(ConnId conn, Download& download, HttpAnswer& answer);
  void finish(ConnId conn, server::HttpResponse&& response);

  Answer answer_;
  std::map<ConnId, Transfer> transfers_;
  std::deque<ConnId> ready_;  ///< transfers that can go on. Some have ended, and another one may have their connection
};

}  // namespace inkmesh::node
