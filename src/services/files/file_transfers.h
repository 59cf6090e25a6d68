// The files of drawings, such as images. A file is a channel of its own, so its strokes are numbered, replicated, and deleted with
// the drawing like all others. Their client is `file`, so a second upload adds nothing. Only a file that was removed is stored again
// under another client name. access/file_strokes.h has the format. This class stores and removes files, and file_downloads.h sends them.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "access/encoding.h"
#include "base/throttle.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/http_messages.h"
#include "services/files/file_routes.h"
#include "services/files/file_scan.h"

namespace inkmesh::node {

class FileTransfers {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;
  using Step = std::function<void(Event&&)>;

  /// `answer` answers an HTTP request, once for each transfer. `process`: this node's epoch.
  FileTransfers(Answer answer, Epoch process) : answer_(std::move(answer)), process_(std::move(process)) {}

  void begin(StoreFile&& request, MonotonicMs now_ms);
  void begin(RemoveFile&& request, MonotonicMs now_ms);

  /// True while run() has something to do.
  bool waits() const {
    return !ready_.empty();
  }
  /// True while uploads wait for their address's turn. run() should be called again soon.
  bool has_throttled() const {
    return !throttled_.empty();
  }
  /// See Core::has_backlog().
  void set_backlog(bool has_backlog) {
    throttle_.set_on(has_backlog);
  }
  /// Continues some transfers for a short time. `step` passes events to the core.
  void run(const Step& step, MonotonicMs now_ms);

  /// Takes an answer of the core. False: it does not belong to a transfer.
  bool take(Effect& answer);

 private:
  struct Upload {
    StoreFile request;
    access::Sha256 hash;
    std::size_t hashed = 0;  ///< bytes
    std::string name;        ///< of the file, once all is hashed
    ClientName author;
    Op sent = 0;
    Op answered = 0;
    std::size_t unsent_bytes = 0;  ///< from its first stroke on, as size limits count them
    bool was_known = false;        ///< some part was stored before
    std::optional<server::HttpResponse> refusal;
  };
  /// Ends an upload of which parts were stored before, because those may be damaged or removed.
  struct Check {
    StoreFile request;
    std::string name;
    FileScan scan;
  };
  /// Reads the file's channel to its end, and then removes all of it.
  struct Removal {
    RemoveFile request;
    Cursor cursor;
    bool has_parts = false;
    bool is_read = false;
    bool is_complete = false;  ///< no node has further parts
  };
  using State = std::variant<Upload, Check, Removal>;
  struct Transfer {
    MonotonicMs until_ms = 0;
    State state;
    bool ready = false;  ///< `ready_` has it
  };

  void add(ConnId conn, State&& state, MonotonicMs now_ms);
  /// The next run() continues the transfer.
  void resume(ConnId conn);
  void advance(ConnId conn, Upload& upload, const Step& step);
  std::size_t unsent_bytes_beside(const Upload& upload) const;
  void advance(ConnId conn, Check& check, const Step& step);
  void advance(ConnId conn, Removal& removal, const Step& step);
  void on_answer(ConnId conn, Upload& upload, Effect& answer);
  void on_answer(ConnId conn, Check& check, Effect& answer);
  void on_answer(ConnId conn, Removal& removal, Effect& answer);
  /// A client name that no other stroke has.
  ClientName new_author();
  void finish(ConnId conn, server::HttpResponse&& response);

  Answer answer_;
  const Epoch process_;
  std::uint64_t authors_ = 0;
  std::map<ConnId, Transfer> transfers_;
  std::deque<ConnId> ready_;  ///< transfers that can go on. Some have ended, and another one may have their connection
  Throttle throttle_;
  std::map<ConnId, std::uint64_t> throttled_;  ///< uploads, with their shares
  MonotonicMs now_ms_ = 0;                     ///< of run()
  Op parts_of_run_ = 0;                        ///< that it has published so far
};

}  // namespace inkmesh::node
