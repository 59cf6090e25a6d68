#include "services/files/file_downloads.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "node/effects.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {
namespace {

/// Between the counters of DocumentTransfers and those of ShapeService.
constexpr ConnId kFirstDownloadConn = conn_as(ConnKind::transfer, ConnId{1} << (kConnKindShift - 2));
/// Of scans, and again of pieces. The core reads pages in their order, so more would only delay those of drawings.
constexpr std::size_t kDownloadReadsMax = 4;
constexpr std::size_t kHeadsPerRun = 8;

template <typename Item>
Item take_first(std::deque<Item>& queue) {
  Item first = std::move(queue.front());
  queue.pop_front();
  return first;
}

server::HttpResponse file_response(const std::string& type, bool is_public) {
  server::HttpResponse response{200, type, {}, {}};
  response.headers = {
      {"Cache-Control", (is_public ? "public" : "private") + std::string(", max-age=31536000, immutable")},
      // A file may be a page of somebody who attacks others at this address.
      {"Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; sandbox"},
      {"X-Content-Type-Options", "nosniff"}};
  return response;
}

}  // namespace

void FileDownloads::begin(LoadFile&& request) {
  const ConnId conn = request.conn;
  const auto [scan, is_new] = scans_.try_emplace(file_channel(request.drawing, request.name));
  if (is_new) due_scans_.push_back(scan->first);
  scan->second.later.insert(conn);
  downloads_.insert_or_assign(conn, Download{std::move(request)});
}

void FileDownloads::take(const server::AnswerDemand& demand) {
  const auto found = downloads_.find(demand.conn);
  if (found == downloads_.end()) return;
  Download& download = found->second;
  if (demand.bytes != 0) {
    download.wanted_bytes = demand.bytes;
    return due_pieces_[download.request.share].push_back(demand.conn);
  }
  if (download.file == nullptr) {
    SharedScan& scan = scans_.at(file_channel(download.request.drawing, download.request.name));
    scan.members.erase(demand.conn);
    scan.later.erase(demand.conn);
  }
  const bool needs_answer = !download.has_head;
  downloads_.erase(found);
  if (needs_answer) answer_(demand.conn, abandoned_response());
}

bool FileDownloads::take(Effect& answer) {
  const ConnId conn = recipient_of(answer);
  if (const auto read = scan_reads_.extract(conn)) {
    if (read.mapped().is_local) --local_scan_reads_;
    on_scan_answer(read.mapped().channel, answer);
    return true;
  }
  const auto read = piece_reads_.extract(conn);
  if (!read) return false;
  const auto download = downloads_.find(read.mapped());
  if (download != downloads_.end() && download->second.read == conn) on_piece(download, answer);
  return true;
}

bool FileDownloads::waits() const {
  return !due_heads_.empty() || (!due_scans_.empty() && local_scan_reads_ < kDownloadReadsMax) ||
         (!due_pieces_.empty() && piece_reads_.size() < kDownloadReadsMax);
}

void FileDownloads::run(const Step& step) {
  for (std::size_t left = kHeadsPerRun; left > 0 && !due_heads_.empty(); --left) {
    const auto next = downloads_.find(take_first(due_heads_));
    if (next != downloads_.end() && next->second.file != nullptr && !next->second.has_head) send_head(next);
  }
  while (!due_scans_.empty() && local_scan_reads_ < kDownloadReadsMax)
    read_for_scan(take_first(due_scans_), step);
  while (!due_pieces_.empty() && piece_reads_.size() < kDownloadReadsMax) {
    const auto next = downloads_.find(take_due_piece());
    if (next != downloads_.end() && next->second.wanted_bytes != 0 && next->second.read == 0) read_piece(next, step);
  }
}

/// A client's connection may have another request when the core answers, so the core never gets its id.
ConnId FileDownloads::new_conn() {
  return kFirstDownloadConn + conns_++;
}

// ---- scans ----------------------------------------------------------------------------------------------------------

void FileDownloads::read_for_scan(const Channel& channel, const Step& step) {
  SharedScan& shared = scans_.at(channel);
  if (shared.members.empty()) {
    if (shared.later.empty()) return static_cast<void>(scans_.erase(channel));
    shared.members.swap(shared.later);
    const auto known = streamed_.find(channel);
    shared.scan.emplace(channel, downloads_.at(*shared.members.begin()).request.asks_homes,
                        known == streamed_.end() ? nullptr : known->second.lock());
  }
  const ConnId conn = new_conn();
  // A wait for other nodes must not hold up the files that are here.
  const bool is_local = !shared.scan.value().asks_others();
  if (is_local) ++local_scan_reads_;
  scan_reads_.emplace(conn, ScanRead{channel, is_local});
  step(shared.scan.value().next_request(conn));
}

void FileDownloads::on_scan_answer(const Channel& channel, Effect& answer) {
  SharedScan& shared = scans_.at(channel);
  due_scans_.push_back(channel);
  const auto* const page = std::get_if<HistoryPage>(&answer);
  if (page == nullptr) {
    streamed_.erase(channel);
    refuse(shared.members, response_to(std::get<SendError>(answer)));
  } else if (!shared.scan.value().add(*page)) {
    return;
  } else if (shared.scan.value().file() != nullptr) {
    deliver(shared, *page);
  } else {
    refuse(shared.members, page->complete ? server::http_error(404, "the drawing has no such file")
                                          : server::http_error(503, kFileNodesAway));
  }
  shared.members.clear();
}

void FileDownloads::refuse(const std::set<ConnId>& requests, const server::HttpResponse& response) {
  for (const ConnId conn : requests) {
    downloads_.erase(conn);
    answer_(conn, server::HttpResponse(response));
  }
}

/// Most files fit into one page, and need no second read.
void FileDownloads::deliver(const SharedScan& ended, const HistoryPage& last) {
  const std::shared_ptr<const StoredFile>& file = ended.scan.value().file();
  std::size_t parts = 0;
  auto whole = std::make_shared<const std::string>(file->read(last, parts, server::kPieceBytesMax));
  if (parts < file->parts.size()) {
    whole = nullptr;
    note_streamed(file);
  }
  for (const ConnId conn : ended.members) {
    Download& download = downloads_.at(conn);
    download.file = file;
    download.whole = whole;
    due_heads_.push_back(conn);
  }
}

void FileDownloads::note_streamed(const std::shared_ptr<const StoredFile>& file) {
  for (auto next = streamed_.begin(); next != streamed_.end();)
    next = next->second.expired() ? streamed_.erase(next) : std::next(next);
  streamed_[file->channel] = file;
}

// ---- sending --------------------------------------------------------------------------------------------------------

void FileDownloads::send_head(Downloads::iterator download) {
  const ConnId conn = download->first;
  Download& state = download->second;
  server::HttpResponse response = file_response(state.file->head.type, state.request.is_public);
  if (state.whole != nullptr) {
    response.body = *state.whole;
    downloads_.erase(download);
  } else {
    response.streamed_bytes = state.file->head.bytes;
    state.has_head = true;
  }
  answer_(conn, std::move(response));
}

ConnId FileDownloads::take_due_piece() {
  auto next = due_pieces_.upper_bound(last_share_);
  if (next == due_pieces_.end()) next = due_pieces_.begin();
  last_share_ = next->first;
  const ConnId conn = take_first(next->second);
  if (next->second.empty()) due_pieces_.erase(next);
  return conn;
}

void FileDownloads::read_piece(Downloads::iterator download, const Step& step) {
  Download& state = download->second;
  const StoredFile::Part& part = state.file->parts.at(state.next_part);
  Cursor after = state.file->heads;
  for (const auto& [origin, seq] : state.skipped.seqs())
    after.raise(origin, seq);
  after.set(part.origin, part.seq - 1);
  state.read = new_conn();
  piece_reads_.emplace(state.read, download->first);
  step(HistoryRequest{state.read, state.file->channel, {StartAt::Kind::cursor, std::move(after)}, true});
}

void FileDownloads::on_piece(Downloads::iterator download, const Effect& answer) {
  const ConnId conn = download->first;
  Download& state = download->second;
  state.read = 0;
  server::HttpResponse piece;
  if (const auto* const page = std::get_if<HistoryPage>(&answer)) {
    const Origin& origin = state.file->parts.at(state.next_part).origin;
    piece.body = state.file->read(*page, state.next_part, state.wanted_bytes);
    const auto is_of_part = [&origin](const StrokePtr& stroke) { return stroke->origin == origin; };
    // Another upload of the file can fill a page before the part's origin begins.
    if (piece.body.empty() && page->more && !page->strokes.empty() &&
        std::none_of(page->strokes.begin(), page->strokes.end(), is_of_part)) {
      for (const StrokePtr& stroke : page->strokes)
        state.skipped.raise(stroke->origin, stroke->seq);
      return due_pieces_[state.request.share].push_back(conn);
    }
  }
  state.wanted_bytes = 0;
  // The file was removed, deleted or damaged since the scan.
  if (piece.body.empty()) {
    piece.status = 503;
    streamed_.erase(state.file->channel);
  }
  if (piece.body.empty() || state.next_part == state.file->parts.size()) downloads_.erase(download);
  answer_(conn, std::move(piece));
}

}  // namespace inkmesh::node
