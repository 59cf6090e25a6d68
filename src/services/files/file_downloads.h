// Sends files to HTTP clients. A scan first finds out that a file is whole, because a missing one must get 404 and not half an answer.
// Then each piece is read from the store when the server demands it, so a download holds nothing but the places of the parts.
//
// Requests for one file share a scan, but only one that begins after their arrival: an earlier one could miss an upload or a removal. While
// a file is being sent, a further scan only checks that nothing has changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "server/http_messages.h"
#include "services/files/file_routes.h"
#include "services/files/file_scan.h"

namespace inkmesh::node {

/// The server tells it of each download that ends early, so it needs no deadlines. The server's ClientMemory bounds its queues.
class FileDownloads {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;
  using Step = std::function<void(Event&&)>;

  explicit FileDownloads(Answer answer) : answer_(std::move(answer)) {}

  void begin(LoadFile&& request);
  void take(const server::AnswerDemand& demand);
  /// Takes an answer of the core. False: it does not belong to a download.
  bool take(Effect& answer);

  /// True while run() has something to do.
  bool waits() const;
  /// `step` passes events to the core.
  void run(const Step& step);

 private:
  /// For HTTP requests that had arrived when it began.
  struct SharedScan {
    std::optional<FileScan> scan;  ///< nothing: it has not begun
    std::set<ConnId> members;
    std::set<ConnId> later;  ///< for the next scan
  };
  struct Download {
    LoadFile request;
    std::shared_ptr<const StoredFile> file = {};  ///< null: it waits for a scan
    SharedBytes whole = {};                       ///< the bytes of a file that the scan has found in one page
    bool has_head = false;                        ///< the server has it
    std::size_t next_part = 0;
    std::size_t wanted_bytes = 0;  ///< of the next piece; 0: none is demanded
    ConnId read = 0;               ///< of that piece, at the core; 0: none
    Cursor skipped = {};           ///< strokes that came after the scan
  };
  struct ScanRead {
    Channel channel;
    bool is_local = false;
  };
  using Downloads = std::map<ConnId, Download>;

  ConnId new_conn();
  void read_for_scan(const Channel& channel, const Step& step);
  void on_scan_answer(const Channel& channel, Effect& answer);
  void refuse(const std::set<ConnId>& requests, const server::HttpResponse& response);
  void deliver(const SharedScan& ended, const HistoryPage& last);
  void note_streamed(const std::shared_ptr<const StoredFile>& file);
  void send_head(Downloads::iterator download);
  ConnId take_due_piece();
  void read_piece(Downloads::iterator download, const Step& step);
  void on_piece(Downloads::iterator download, const Effect& answer);

  const Answer answer_;
  Downloads downloads_;  ///< by the request's connection
  std::map<Channel, SharedScan> scans_;
  std::map<Channel, std::weak_ptr<const StoredFile>> streamed_;  ///< expired ones stay until the next one comes
  // What run() has to do. A download in these may have ended, and another one may have its connection.
  std::deque<Channel> due_scans_;
  std::deque<ConnId> due_heads_;
  std::map<std::uint64_t, std::deque<ConnId>> due_pieces_;  ///< by share; none is empty
  std::uint64_t last_share_ = 0;                            ///< they take turns
  // By the connection under which the core was asked.
  std::map<ConnId, ScanRead> scan_reads_;
  std::map<ConnId, ConnId> piece_reads_;
  std::size_t local_scan_reads_ = 0;
  ConnId conns_ = 0;
};

}  // namespace inkmesh::node
