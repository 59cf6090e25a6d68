#include "node/http/file_transfers.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "access/file_strokes.h"
#include "base/json_writer.h"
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

}  // namespace

void FileTransfers::begin(server::Allowed<StoreFile>&& request, MonotonicMs now_ms) {
  Upload upload;
  upload.request = request.take();
  add(upload.request.conn, std::move(upload), now_ms);
}

void FileTransfers::begin(server::Allowed<LoadFile>&& request, MonotonicMs now_ms) {
  Download download;
  download.request = request.take();
  add(download.request.conn, std::move(download), now_ms);
}

void FileTransfers::add(ConnId conn, State&& state, MonotonicMs now_ms) {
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
  for (std::size_t left = std::min(kTransfersPerRun, ready_.size()); left > 0; --left) {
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
  while (!upload.refusal && upload.sent < ops && upload.sent - upload.answered < kPartsOnTheirWay) {
    Publish part;
    part.conn = conn;
    part.id = part.op = ++upload.sent;
    part.channel = file_channel(upload.request.drawing, upload.name);
    part.client = kAuthor;
    part.data = access::data_of_file(upload.request.type, body, part.op);
    part.user = upload.request.user;
    step(std::move(part));
  }
}

void FileTransfers::advance(ConnId conn, Download& download, const Step& step) {
  StartAt start;
  start.kind = StartAt::Kind::cursor;
  start.cursor = download.cursor;
  step(HistoryRequest{conn, file_channel(download.request.drawing, download.request.name), std::move(start),
                      !std::exchange(download.ask_others, false)});
}

bool FileTransfers::take(HttpAnswer& answer) {
  const ConnId conn = std::visit([](const auto& any) { return any.conn; }, answer);
  const auto found = transfers_.find(conn);
  if (found == transfers_.end()) return false;
  std::visit([&](auto& state) { on_answer(conn, state, answer); }, found->second.state);
  return true;
}

/// The client gets its answer when no other one can follow for this request.
void FileTransfers::on_answer(ConnId conn, Upload& upload, HttpAnswer& answer) {
  ++upload.answered;
  const auto* error = std::get_if<SendError>(&answer);
  // The same bytes were stored before with another type.
  if (error != nullptr && error->code != ErrorCode::op_reused) upload.refusal = response_to(*error);
  if (const auto* ack = std::get_if<SendAck>(&answer)) upload.was_known = upload.was_known || ack->duplicate;
  const bool done = upload.answered == access::ops_of_file(upload.request.body.size());
  if (upload.refusal && upload.answered == upload.sent) return finish(conn, std::move(*upload.refusal));
  if (!done) return resume(conn);
  if (!upload.was_known) return finish(conn, stored_response(upload.name));
  Download check;
  check.request.drawing = upload.request.drawing;
  check.request.name = upload.name;
  check.ends_upload = true;
  transfers_.at(conn).state = std::move(check);  // in place of `upload`
  resume(conn);
}

void FileTransfers::on_answer(ConnId conn, Download& download, HttpAnswer& answer) {
  if (const auto* error = std::get_if<SendError>(&answer)) return finish(conn, response_to(*error));
  auto& page = std::get<HistoryPage>(answer);
  for (StrokePtr& stroke : page.strokes)
    download.parts.emplace(stroke->op, std::move(stroke));
  download.cursor = std::move(page.cursor);
  if (page.more) return resume(conn);
  auto file = access::file_of(download.parts);
  if (!file && !std::exchange(download.asked_others, true)) {
    download.ask_others = true;
    return resume(conn);
  }
  if (download.ends_upload) {
    return finish(conn, file ? stored_response(download.request.name)
                             : server::http_error(503, "the stored copy of the file cannot be read now: try again"));
  }
  if (!file) {
    return finish(conn, page.complete
                            ? server::http_error(404, "the drawing has no such file")
                            : server::http_error(503, "nodes that may have the file do not answer: try again"));
  }
  server::HttpResponse response{200, std::move(file->type), std::move(file->bytes), {}};
  response.headers = {{"Cache-Control", (download.request.is_public ? "public" : "private") +
                                            std::string(", max-age=31536000, immutable")},
                      // A file may be a page of somebody who attacks others at this address.
                      {"Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; sandbox"},
                      {"X-Content-Type-Options", "nosniff"}};
  finish(conn, std::move(response));
}

void FileTransfers::finish(ConnId conn, server::HttpResponse&& response) {
  server::HttpResponse last = std::move(response);  // it may be a part of the transfer
  transfers_.erase(conn);
  answer_(conn, std::move(last));
}

}  // namespace inkmesh::node
