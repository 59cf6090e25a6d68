#include "node/http/document_transfers.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/json_writer.h"
#include "base/websocket_frame.h"
#include "documents/document_merge.h"
#include "server/http.h"
#include "server/limits.h"
#include "yjs/messages.h"
#include "yjs/summary.h"
#include "yjs/update.h"

namespace inkmesh::node {
namespace {

/// Other connections have one of these bits at most.
constexpr ConnId kTransferBits = server::kConnBinaryBit | kConnDocumentBit;
/// For strokes that other nodes may have. Then the copy has what is here.
constexpr MonotonicMs kWaitForNodesMs = 5'000;
constexpr MonotonicMs kGiveUpMs = 8'000;
static_assert(kWaitForNodesMs < kGiveUpMs && kGiveUpMs < server::kHttpAnswerMs);
constexpr MonotonicMs kTransferAskAgainMs = 200;
constexpr MonotonicMs kTransferLookAgainMs = 10;
constexpr std::size_t kTransfersMax = 100;
/// Of all transfers. One document has room for sure.
constexpr std::size_t kBytesMax = std::size_t{80} << 20;
constexpr std::size_t kTransferBytes = kBytesMax / kTransfersMax / 10;

constexpr const char* kFull = "too many whole documents are on their way: try again";
constexpr const char* kTryAgain = "the node cannot store the update now: try again";
constexpr const char* kNotMerged = "people edit the document, and its parts cannot be merged now: try again";
constexpr const char* kNodesAway = "nodes that may have the document do not answer: try again";

bool is_transfer(ConnId conn) {
  return (conn & kTransferBits) == kTransferBits;
}

server::HttpResponse saved_response(const Channel& drawing) {
  server::HttpResponse response;
  response.status = 201;
  response.headers = {{"Cache-Control", "no-store"}};
  response.body = JsonWriter().begin_object().member("channel", drawing).member("saved", true).end_object().take();
  return response;
}

server::HttpResponse document_response(std::string update, bool complete) {
  server::HttpResponse response;
  response.content_type = "application/octet-stream";
  response.headers = {{"Cache-Control", "no-store"},
                      {"X-Content-Type-Options", "nosniff"},
                      {std::string(kCompleteHeader), complete ? "true" : "false"},
                      {"Access-Control-Expose-Headers", std::string(kCompleteHeader)}};
  response.body = std::move(update);
  return response;
}

/// A large document comes as one update, and then what was edited meanwhile. Nothing: they cannot be merged.
std::optional<std::string> whole_document(const std::vector<SharedBytes>& updates) {
  yjs::Summary all;
  std::vector<yjs::Update> parts;
  for (const SharedBytes& bytes : updates) {
    auto read = yjs::read(*bytes, SIZE_MAX);  // the document limits its parts
    auto* const update = std::get_if<yjs::Update>(&read);
    if (update == nullptr) return std::nullopt;
    all.add(*update);
    parts.push_back(std::move(*update));
  }
  return one_update(std::move(parts), all);
}

}  // namespace

void DocumentTransfers::begin(server::Allowed<StoreDocument>&& request, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  StoreDocument asked = request.take();
  Transfer transfer{asked.conn, std::move(asked.drawing)};
  transfer.bytes = server::update_bytes(asked);
  transfer.update = std::move(asked.update);
  begin(std::move(transfer), asked.user, asked.share);
}

void DocumentTransfers::begin(server::Allowed<LoadDocument>&& request, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  LoadDocument asked = request.take();
  begin(Transfer{asked.conn, std::move(asked.drawing)}, {}, asked.share);
}

void DocumentTransfers::begin(Transfer&& transfer, const std::string& user, std::uint64_t share) {
  // The server has answered the last request of this connection, if that is still here.
  if (const auto last = find(transfer.http); last != transfers_.end()) end(last->first);
  const ConnId conn = kTransferBits | ++last_conn_;
  transfer.begin_ms = now_ms_;
  transfer.share = share;
  transfer.bytes += kTransferBytes;
  server::OpenDocument open;
  open.channel = transfer.drawing;
  open.client = name_ + '-' + std::to_string(last_conn_);
  open.user = user;
  open.share = share;
  transfers_.emplace(conn, std::move(transfer));
  make_room();
  if (transfers_.count(conn) == 0) return;
  // The document greets the client once it is there.
  ask(conn, std::move(open));
  look(conn);
}

template <typename Request>
void DocumentTransfers::ask(ConnId conn, Request request) {
  request.conn = conn;
  documents_.take(std::move(request), now_ms_);
}

// ---- what the documents send ----------------------------------------------------------------------------------------

void DocumentTransfers::take(DocumentOutput& output, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  if (transfers_.empty()) return;
  for (const server::Outgoing& frames : output.frames) {
    // The server ignores these connections.
    for (const ConnId conn : *frames.to)
      if (is_transfer(conn)) on_frames(conn, frames);
  }
  for (const DocumentOutput::Close& close : output.closes)
    if (is_transfer(close.conn)) on_closed(close);
  std::move(jobs_.begin(), jobs_.end(), std::back_inserter(output.jobs));
  jobs_.clear();
}

void DocumentTransfers::on_frames(ConnId conn, const server::Outgoing& frames) {
  std::string bytes = *frames.frames;
  const auto found = transfers_.find(conn);
  if (found != transfers_.end()) found->second.unread_bytes += frames.credit_bytes;
  for (std::size_t at = 0, used = 0; at < bytes.size(); at += used) {
    const auto transfer = transfers_.find(conn);
    if (transfer == transfers_.end()) return;
    websocket::Frame frame;
    const auto parsed = websocket::parse_frame(&bytes[at], bytes.size() - at, bytes.size(), frame, used);
    if (parsed != websocket::Parsed::frame) return;
    transfer->second.message.append(frame.payload);
    transfer->second.bytes += frame.payload.size();
    make_room();
    if (transfers_.count(conn) == 0) return;
    if (frame.fin) on_message(conn, std::exchange(transfer->second.message, {}));
  }
}

void DocumentTransfers::on_message(ConnId conn, std::string_view message) {
  Transfer& transfer = transfers_.at(conn);
  if (message == yjs::encode(yjs::SyncStatus{true})) return finish(conn, saved_response(transfer.drawing));
  if (message == yjs::encode(yjs::SyncStatus{false})) return finish(conn, server::http_error(503, kTryAgain));
  const auto parsed = yjs::parse_message(message);
  const auto* const known = std::get_if<yjs::ClientMessage>(&parsed);
  if (known == nullptr) return;
  if (std::holds_alternative<yjs::SyncStep1>(*known)) return on_greeting(conn);
  if (transfer.phase != Transfer::Phase::read) return;
  const auto add = [&transfer](std::string_view update) {
    if (update != yjs::write({})) transfer.updates.push_back(std::make_shared<const std::string>(update));
  };
  if (const auto* const edit = std::get_if<yjs::Edit>(known)) add(edit->update);
  if (const auto* const last = std::get_if<yjs::SyncStep2>(known)) {
    add(last->update);
    on_whole(conn);
  }
}

/// The document is there.
void DocumentTransfers::on_greeting(ConnId conn) {
  const server::CheckedUpdatePtr& update = transfers_.at(conn).update;
  if (update == nullptr) return;
  server::EditRequest edit;
  edit.update = update;
  edit.confirm = true;
  ask(conn, std::move(edit));
}

/// The node has sent all that it has.
void DocumentTransfers::on_whole(ConnId conn) {
  Transfer& transfer = transfers_.at(conn);
  const bool complete = transfer.complete;
  if (transfer.updates.size() <= 1) {
    // An app may write a template into an empty document, so it must be empty for sure.
    if (transfer.updates.empty() && !complete) return finish(conn, server::http_error(503, kNodesAway));
    return finish(conn,
                  document_response(transfer.updates.empty() ? yjs::write({}) : *transfer.updates.front(), complete));
  }
  jobs_.push_back({0, [this, conn, complete, updates = std::move(transfer.updates)] {
                     const auto update = std::make_shared<std::optional<std::string>>(whole_document(updates));
                     return [this, conn, complete, update] {
                       if (transfers_.count(conn) == 0) return;
                       finish(conn, *update ? document_response(std::move(**update), complete)
                                            : server::http_error(503, kNotMerged));
                     };
                   }});
}

void DocumentTransfers::on_closed(const DocumentOutput::Close& close) {
  if (transfers_.count(close.conn) == 0) return;
  finish(close.conn, server::http_error(close.code == server::kCloseGone ? 410 : 503, close.reason));
}

// ---- time -----------------------------------------------------------------------------------------------------------

void DocumentTransfers::run(MonotonicMs now_ms) {
  now_ms_ = now_ms;
  for (auto next = transfers_.begin(); next != transfers_.end();)
    look((next++)->first);
}

void DocumentTransfers::look(ConnId conn) {
  Transfer& transfer = transfers_.at(conn);
  if (const std::size_t bytes = std::exchange(transfer.unread_bytes, 0); bytes > 0) {
    documents_.on_credit({conn, bytes}, now_ms_);
  }
  if (now_ms_ >= transfer.begin_ms + server::kHttpAnswerMs) {
    end(conn);  // the server has answered
  } else if (transfer.update == nullptr) {
    read_on(conn);
  }
}

void DocumentTransfers::read_on(ConnId conn) {
  Transfer& transfer = transfers_.at(conn);
  if (transfer.phase == Transfer::Phase::ask && now_ms_ >= transfer.ask_ms) {
    transfer.phase = Transfer::Phase::asked;
    HistoryRequest request;
    request.conn = transfer.http;
    request.channel = document_channel(transfer.drawing);
    // The page behind the last stroke has only the cursor.
    request.start.kind = StartAt::Kind::since;
    request.start.since = kNumberMax;
    return step_(std::move(request));
  }
  if (transfer.phase == Transfer::Phase::known && documents_.has(transfer.drawing, transfer.strokes)) {
    transfer.phase = Transfer::Phase::read;
    return ask(conn, server::SyncRequest());
  }
  // A document that may be empty only here sends nothing for some time.
  const bool has_begun = !transfer.updates.empty() || !transfer.message.empty();
  if (!transfer.complete && !has_begun && now_ms_ >= transfer.begin_ms + kGiveUpMs) {
    finish(conn, server::http_error(503, kNodesAway));
  }
}

bool DocumentTransfers::take(HttpAnswer& answer) {
  const ConnId http = std::visit([](const auto& any) { return any.conn; }, answer);
  const auto found = find(http);
  if (found == transfers_.end()) return false;
  Transfer& transfer = found->second;
  if (const auto* const error = std::get_if<SendError>(&answer)) {
    finish(found->first, response_to(*error));
  } else if (auto* const page = std::get_if<HistoryPage>(&answer)) {
    const bool waits = !page->complete && now_ms_ < transfer.begin_ms + kWaitForNodesMs;
    transfer.phase = waits ? Transfer::Phase::ask : Transfer::Phase::known;
    transfer.ask_ms = now_ms_ + kTransferAskAgainMs;
    transfer.strokes = std::move(page->cursor);
    transfer.complete = page->complete;
  }
  return true;
}

MonotonicMs DocumentTransfers::next_ms() const {
  MonotonicMs next_ms = std::numeric_limits<MonotonicMs>::max();
  for (const auto& [conn, transfer] : transfers_) {
    if (transfer.unread_bytes > 0) return now_ms_;
    const bool stores = transfer.update != nullptr;
    next_ms = std::min(next_ms, stores ? transfer.begin_ms + server::kHttpAnswerMs : now_ms_ + kTransferLookAgainMs);
  }
  return next_ms;
}

void DocumentTransfers::finish(ConnId conn, server::HttpResponse&& response) {
  const ConnId http = transfers_.at(conn).http;
  end(conn);
  answer_(http, std::move(response));
}

void DocumentTransfers::end(ConnId conn) {
  transfers_.erase(conn);
  documents_.on_closed(conn, now_ms_);
}

bool DocumentTransfers::is_full() const {
  std::size_t bytes = 0;
  for (const auto& [conn, transfer] : transfers_)
    bytes += transfer.bytes;
  return bytes > kBytesMax || transfers_.size() > kTransfersMax;
}

void DocumentTransfers::make_room() {
  while (is_full()) {
    std::map<std::uint64_t, std::size_t> by_share;
    for (const auto& [conn, transfer] : transfers_)
      by_share[transfer.share] += transfer.bytes;
    const auto takes_less = [&](const auto& a, const auto& b) {
      return std::pair(by_share[a.second.share], a.second.bytes) < std::pair(by_share[b.second.share], b.second.bytes);
    };
    finish(std::max_element(transfers_.begin(), transfers_.end(), takes_less)->first, server::http_error(503, kFull));
  }
}

std::map<ConnId, DocumentTransfers::Transfer>::iterator DocumentTransfers::find(ConnId http) {
  return std::find_if(transfers_.begin(), transfers_.end(),
                      [http](const auto& transfer) { return transfer.second.http == http; });
}

}  // namespace inkmesh::node
