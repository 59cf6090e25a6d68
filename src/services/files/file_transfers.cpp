#include "services/files/file_transfers.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "access/file_strokes.h"
#include "base/json_writer.h"
#include "model/drawing_size.h"
#include "model/removal_marks.h"
#include "node/effects.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {
namespace {

const ClientName kAuthor = "file";
constexpr Op kPartsOnTheirWay = 8;
constexpr std::size_t kHashedAtOnce = std::size_t{256} << 10;
constexpr std::size_t kTransfersPerRun = 4;

server::HttpResponse stored_response(const std::string& name) {
  server::HttpResponse response;
  response.status = 201;
  response.body = JsonWriter().begin_object().member("file", name).end_object().take();
  return response;
}

StartAt after(const Cursor& cursor) {
  return {StartAt::Kind::cursor, cursor};
}

}  // namespace

void FileTransfers::begin(StoreFile&& request, MonotonicMs now_ms) {
  Upload upload;
  upload.request = std::move(request);
  upload.author = kAuthor;
  add(upload.request.conn, std::move(upload), now_ms);
}

void FileTransfers::begin(RemoveFile&& request, MonotonicMs now_ms) {
  Removal removal;
  removal.request = std::move(request);
  add(removal.request.conn, std::move(removal), now_ms);
}

ClientName FileTransfers::new_author() {
  return kAuthor + '-' + process_ + '-' + std::to_string(++authors_);
}

void FileTransfers::add(ConnId conn, State&& state, MonotonicMs now_ms) {
  throttled_.erase(conn);
  transfers_.insert_or_assign(conn, Transfer{now_ms + server::kHttpAnswerMs, std::move(state)});
  resume(conn);
}

void FileTransfers::resume(ConnId conn) {
  if (!std::exchange(transfers_.at(conn).ready, true)) ready_.push_back(conn);
}

void FileTransfers::run(const Step& step, MonotonicMs now_ms) {
  // The server has answered these with a 503.
  for (auto it = transfers_.begin(); it != transfers_.end();)
    it = now_ms > it->second.until_ms ? transfers_.erase(it) : std::next(it);
  now_ms_ = now_ms;
  for (auto it = throttled_.begin(); it != throttled_.end();) {
    const bool is_allowed = throttle_.allows(it->second, now_ms);
    if (is_allowed && transfers_.count(it->first) != 0) resume(it->first);
    it = is_allowed ? throttled_.erase(it) : std::next(it);
  }
  parts_of_run_ = 0;
  for (std::size_t left = std::min(kTransfersPerRun, ready_.size()); left > 0 && parts_of_run_ < kPartsOnTheirWay;
       --left) {
    const ConnId conn = ready_.front();
    ready_.pop_front();
    const auto found = transfers_.find(conn);
    // A transfer goes on once for each resume(): a second answer would be that of the connection's next request.
    if (found == transfers_.end() || !std::exchange(found->second.ready, false)) continue;
    std::visit([&](auto& state) { advance(conn, state, step); }, found->second.state);
  }
}

void FileTransfers::advance(ConnId conn, Upload& upload, const Step& step) {
  const std::string& body = upload.request.body;
  if (upload.name.empty()) {
    const std::size_t size = std::min(kHashedAtOnce, body.size() - upload.hashed);
    upload.hash.add({body.data() + upload.hashed, size});
    upload.hashed += size;
    resume(conn);
    if (upload.hashed < body.size()) return;
    upload.name = upload.hash.finish();
    if (!upload.request.name.empty() && upload.request.name != upload.name) {
      finish(conn, server::http_error(400, "the address must end with the SHA-256 of the bytes: " + upload.name));
    }
    return;
  }
  const Op ops = access::ops_of_file(body.size());
  // The first stroke goes alone. Its answer tells whether the whole file fits, and whether it was removed.
  const Op at_once = upload.answered == 0 ? 1 : kPartsOnTheirWay;
  while (!upload.refusal && upload.sent < ops && upload.sent - upload.answered < at_once) {
    if (!throttle_.allows(upload.request.share, now_ms_)) {
      throttled_.emplace(conn, upload.request.share);
      return;
    }
    Publish part;
    part.conn = conn;
    part.id = part.op = ++upload.sent;
    part.channel = file_channel(upload.request.drawing, upload.name);
    part.client = upload.author;
    part.data = access::data_of_file(upload.request.type, body, part.op);
    part.user = upload.request.user;
    part.share = upload.request.share;
    part.lacks_admin = upload.request.lacks_admin;
    const std::size_t overhead = core::kStrokeOverheadBytes + part.client.size() + part.user.size();
    if (part.op == 1) {
      part.retry = upload.request.asks_homes;
      upload.unsent_bytes = access::data_bytes_of_parts(body.size()) + (ops - 1) * overhead;
      part.announced_bytes = upload.unsent_bytes + unsent_bytes_beside(upload);
    } else {
      // Other nodes may have the rest of a known file, which must not be stored and counted again.
      part.retry = upload.was_known;
      // A file that has begun is finished, because its parts alone would only take room.
      part.allowance = Allowance::twice_the_limit;
      upload.unsent_bytes -= std::min(upload.unsent_bytes, part.data.size() + overhead);
    }
    throttle_.charge(upload.request.share, part.data.size(), now_ms_);
    ++parts_of_run_;
    step(std::move(part));
  }
}

/// Of other files of its drawing whose upload has begun.
std::size_t FileTransfers::unsent_bytes_beside(const Upload& upload) const {
  std::size_t bytes = 0;
  for (const auto& [conn, transfer] : transfers_) {
    const auto* const other = std::get_if<Upload>(&transfer.state);
    if (other != nullptr && other->request.drawing == upload.request.drawing && other->name != upload.name &&
        !other->refusal)
      bytes += other->unsent_bytes;
  }
  return bytes;
}

void FileTransfers::advance(ConnId conn, Check& check, const Step& step) {
  step(check.scan.next_request(conn));
}

void FileTransfers::advance(ConnId conn, Removal& removal, const Step& step) {
  Channel channel = file_channel(removal.request.drawing, removal.request.name);
  if (!removal.is_read) return step(HistoryRequest{conn, std::move(channel), after(removal.cursor)});
  RangeSet all;
  for (const auto& [origin, seq] : removal.cursor.seqs())
    all.add(origin, {1, seq});
  core::add_marked(all, core::kExpunged);
  // The low ops number the parts of a file.
  Publish publish{conn, 0, std::move(channel), new_author(), kNumberMax, {}};
  publish.user = removal.request.user;
  publish.removes = std::make_shared<const RangeSet>(std::move(all));
  publish.allowance = Allowance::unlimited;
  publish.caller = removal.request.caller;
  step(std::move(publish));
}

bool FileTransfers::take(Effect& answer) {
  const ConnId conn = recipient_of(answer);
  const auto found = transfers_.find(conn);
  if (found == transfers_.end()) return false;
  std::visit([&](auto& state) { on_answer(conn, state, answer); }, found->second.state);
  return true;
}

/// The client gets its answer when no other one can follow for this request.
void FileTransfers::on_answer(ConnId conn, Upload& upload, Effect& answer) {
  ++upload.answered;
  const auto* error = std::get_if<SendError>(&answer);
  // The same bytes were stored before with another type.
  if (error != nullptr && error->code != ErrorCode::op_reused) upload.refusal = response_to(*error);
  const auto* ack = std::get_if<SendAck>(&answer);
  if (ack != nullptr) upload.was_known = upload.was_known || ack->duplicate || ack->removed;
  const bool is_removed = upload.sent == 1 && ack != nullptr && ack->removed;
  const bool done = is_removed || upload.answered == access::ops_of_file(upload.request.body.size());
  if (upload.refusal && upload.answered == upload.sent) return finish(conn, std::move(*upload.refusal));
  if (!done) return resume(conn);
  if (!upload.was_known) return finish(conn, stored_response(upload.name));
  FileScan scan(file_channel(upload.request.drawing, upload.name), upload.request.asks_homes);
  Check check{std::move(upload.request), upload.name, std::move(scan)};
  transfers_.at(conn).state = std::move(check);  // in place of `upload`
  resume(conn);
}

void FileTransfers::on_answer(ConnId conn, Check& check, Effect& answer) {
  if (const auto* error = std::get_if<SendError>(&answer)) return finish(conn, response_to(*error));
  if (!check.scan.add(std::get<HistoryPage>(answer))) return resume(conn);
  if (check.scan.file() != nullptr) return finish(conn, stored_response(check.name));
  if (!check.scan.has_removal())
    return finish(conn, server::http_error(503, "the stored copy of the file cannot be read now: try again"));
  Upload again;
  again.request = std::move(check.request);
  again.name = check.name;
  again.author = new_author();
  transfers_.at(conn).state = std::move(again);  // in place of `check`
  resume(conn);
}

void FileTransfers::on_answer(ConnId conn, Removal& removal, Effect& answer) {
  if (const auto* error = std::get_if<SendError>(&answer)) return finish(conn, response_to(*error));
  if (auto* const page = std::get_if<HistoryPage>(&answer)) {
    const auto is_part = [](const StrokePtr& stroke) { return !stroke->data.empty(); };
    removal.has_parts = removal.has_parts || std::any_of(page->strokes.begin(), page->strokes.end(), is_part);
    removal.cursor = std::move(page->cursor);
    removal.is_read = !page->more;
    removal.is_complete = page->complete;
    if (!removal.is_read || removal.has_parts) return resume(conn);
  }
  if (!removal.is_complete) return finish(conn, server::http_error(503, kFileNodesAway));
  JsonWriter json;
  json.begin_object().member("file", removal.request.name).member("removed", true).end_object();
  finish(conn, json_response(200, json.take()));
}

void FileTransfers::finish(ConnId conn, server::HttpResponse&& response) {
  server::HttpResponse last = std::move(response);  // it may be a part of the transfer
  transfers_.erase(conn);
  answer_(conn, std::move(last));
}

}  // namespace inkmesh::node
