#include "services/rooms/document_transfers.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string_view>
#include <utility>
#include <variant>

#include "base/json_writer.h"
#include "inkmesh/problem_codes.h"
#include "model/drawing_size.h"
#include "model/feed.h"
#include "model/freeze_stroke.h"
#include "node/effects.h"
#include "node/http/answers.h"
#include "server/http.h"
#include "server/http_syntax.h"
#include "server/limits.h"
#include "services/yjs/update.h"

namespace inkmesh::node {
namespace {

/// For strokes that other nodes may have. Then the copy has what is here.
constexpr MonotonicMs kWaitForNodesMs = 5'000;
constexpr MonotonicMs kGiveUpMs = 8'000;
static_assert(kWaitForNodesMs < kGiveUpMs && kGiveUpMs < server::kHttpAnswerMs);
/// The server waits longer for a large document, but not so long.
constexpr MonotonicMs kLoadMs = 60'000;
constexpr MonotonicMs kTransferAskAgainMs = 200;
constexpr MonotonicMs kTransferLookAgainMs = 10;

constexpr const char* kNodesAway = "nodes that may have the document do not answer: try again";

server::HttpResponse saved_response(const Channel& drawing) {
  server::HttpResponse response;
  response.status = 201;
  response.body = JsonWriter().begin_object().member("channel", drawing).member("saved", true).end_object().take();
  return response;
}

/// `lacks_kept`: see Transfer. Libraries take a tag of word characters for the version.
std::string tag_of(const Cursor& strokes, bool lacks_kept) {
  return '"' + core::version_text(core::version_of(strokes)) + (lacks_kept ? "_read" : "") + '"';
}

/// The ETag is weak, because the bytes of a version change when its strokes are merged.
server::HttpResponse document_response(std::string update, const std::string& tag, bool complete) {
  server::HttpResponse response = update_response(std::move(update), complete);
  response.headers.emplace_back("ETag", "W/" + tag);
  return response;
}

/// The update, or the answer that refuses it. Any thread may call it.
std::variant<CheckedUpdatePtr, server::HttpResponse> check_posted(const std::string& body) {
  auto checked = CheckedUpdate::check(body);
  if (const auto* const refusal = std::get_if<yjs::Refusal>(&checked)) {
    const std::string reason = refusal->reason;
    if (refusal->too_large)
      return server::http_error(413, "the update is too large (" + reason + "): send it as several smaller updates");
    return server::http_error(400, "the body is not a valid update of Yjs (" + reason +
                                       "): send the bytes that Y.encodeStateAsUpdate() returns, not JSON, base64 or "
                                       "the V2 encoding");
  }
  auto& update = std::get<CheckedUpdatePtr>(checked);
  // Yjs would ignore them, but "saved" must not be the answer to several updates of which one is stored.
  const std::size_t end = body.size() - update->outline.trailing_bytes;
  if (body.find_first_not_of(std::string_view("\0\r\n ", 4), end) == std::string::npos) return std::move(update);
  return server::http_error(
      400,
      "the body continues after its Yjs update: send one update in each request, or join them with Y.mergeUpdates()");
}

server::HttpResponse response_for(const Rejection& rejection) {
  if (rejection.size_limit != 0)
    return response_to(
        SendError{0, {}, ErrorCode::storage_full, rejection.reason, core::kFullRetryMs, {}, rejection.size_limit});
  if (rejection.problem == ProblemCode::drawing_frozen) {
    return response_to(
        SendError{0, {}, ErrorCode::rate_limited, rejection.reason, core::kFrozenRetryMs, {}, 0, rejection.problem});
  }
  if (rejection.problem == ProblemCode::update_contradicts)
    return refusal_response(409, ErrorCode::bad_message, *rejection.problem,
                            "the update contradicts the document, and was not stored: " + rejection.reason);
  if (rejection.code == kCloseGone) return server::http_error(410, rejection.reason);
  return server::http_error(rejection.code == kCloseTooLarge ? 413 : 503, rejection.reason);
}

}  // namespace

void DocumentTransfers::begin(StoreDocument&& asked, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  Transfer transfer{asked.conn, std::move(asked.drawing), asked.share};
  transfer.stores = true;
  transfer.lacks_admin = asked.lacks_admin;
  const ConnId conn = add(std::move(transfer), std::move(asked.room), std::move(asked.user));
  if (asked.body->size() <= DocumentSizes().read_here_bytes) return on_checked(conn, check_posted(*asked.body));
  transfers_.at(conn).body = asked.body;
  work_({asked.share, [this, conn, waiting = std::weak_ptr(asked.body)]() -> DocumentResult {
           const SharedBytes body = waiting.lock();
           if (body == nullptr) return [] {};
           return [this, conn, checked = check_posted(*body)] { on_checked(conn, checked); };
         }});
}

void DocumentTransfers::on_checked(ConnId conn, std::variant<CheckedUpdatePtr, server::HttpResponse> checked) {
  const auto found = transfers_.find(conn);
  if (found == transfers_.end()) return;
  if (auto* const refusal = std::get_if<server::HttpResponse>(&checked)) return finish(conn, std::move(*refusal));
  found->second.body = nullptr;
  found->second.update = std::move(std::get<CheckedUpdatePtr>(checked));
  admit(conn);
}

void DocumentTransfers::begin(LoadDocument&& asked, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  Transfer transfer{asked.conn, std::move(asked.drawing), asked.share};
  transfer.if_none_match = std::move(asked.if_none_match);
  transfer.is_writers_download = asked.may_write;
  transfer.lacks_kept = !asked.may_write && documents_.keeps_deleted(asked.room);
  const ConnId conn = add(std::move(transfer), std::move(asked.room), {});
  if (transfers_.at(conn).if_none_match.empty()) admit(conn);
  look(conn);
}

ConnId DocumentTransfers::add(Transfer&& transfer, std::string room, std::string user) {
  // The server has answered the last request of this connection, if that is still here.
  if (const auto last = find(transfer.http); last != transfers_.end()) end(last->first);
  // A connection may have another request when the answers for the last one come. So each transfer has a number of its own.
  const ConnId conn = conn_as(ConnKind::transfer, ++last_conn_);
  transfer.begin_ms = now_ms_;
  Admit& admit = transfer.postponed.emplace();
  admit.channel = transfer.drawing;
  admit.dialect = Dialect::request;
  admit.client = name_ + '-' + std::to_string(last_conn_);
  admit.share = transfer.share;
  admit.room = std::move(room);
  admit.may_write = transfer.stores;
  admit.user = std::move(user);
  admit.lacks_admin = transfer.lacks_admin;
  admit.is_writers_download = transfer.is_writers_download;
  transfers_.emplace(conn, std::move(transfer));
  return conn;
}

void DocumentTransfers::admit(ConnId conn) {
  ask(conn, *std::exchange(transfers_.at(conn).postponed, std::nullopt));
}

void DocumentTransfers::abandon(ConnId http, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  if (const auto found = find(http); found != transfers_.end()) finish(found->first, abandoned_response());
}

template <typename Request>
void DocumentTransfers::ask(ConnId conn, Request request) {
  request.conn = conn;
  documents_.take(std::move(request), now_ms_);
}

// ---- what the documents send ----------------------------------------------------------------------------------------

void DocumentTransfers::take(const std::vector<DocumentOutput::Answer>& answers, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  for (const auto& [conn, message] : answers)
    if (transfers_.count(conn) != 0) on_message(conn, message);
}

void DocumentTransfers::on_message(ConnId conn, const DocumentMessage& message) {
  const Transfer& transfer = transfers_.at(conn);
  if (std::holds_alternative<told::StateWanted>(message)) {
    // The document is loaded, so it can tell what is new.
    if (transfer.stores) ask(conn, EditRequest{{}, transfer.update, true});
  } else if (std::holds_alternative<told::Saved>(message)) {
    finish(conn, saved_response(transfer.drawing));
  } else if (const auto* const content = std::get_if<told::Content>(&message)) {
    // An app may write a template into an empty document, so it must be empty for sure.
    const bool is_doubtful = !transfer.complete && *content->update == yjs::write({});
    finish(conn, is_doubtful ? server::http_error(503, kNodesAway)
                             : document_response(*content->update, tag_of(transfer.strokes, transfer.lacks_kept),
                                                 transfer.complete));
  } else if (const auto* const rejection = std::get_if<told::Rejected>(&message)) {
    finish(conn, response_for(*rejection));
  }
}

// ---- time -----------------------------------------------------------------------------------------------------------

void DocumentTransfers::run(MonotonicMs now_ms) {
  now_ms_ = now_ms;
  for (auto next = transfers_.begin(); next != transfers_.end();)
    look((next++)->first);
}

void DocumentTransfers::look(ConnId conn) {
  const Transfer& transfer = transfers_.at(conn);
  if (now_ms_ >= transfer.begin_ms + (transfer.stores ? server::kHttpAnswerMs : kLoadMs)) {
    end(conn);  // the server has answered
  } else if (!transfer.stores) {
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
  if (transfer.phase == Transfer::Phase::known && transfer.postponed) {
    const bool exists = !transfer.strokes.empty();
    const std::string tag = tag_of(transfer.strokes, transfer.lacks_kept);
    if (transfer.complete && exists && server::names_tag(transfer.if_none_match, tag)) {
      server::HttpResponse unchanged = document_response({}, tag, true);
      unchanged.status = 304;
      return finish(conn, std::move(unchanged));
    }
    return admit(conn);
  }
  if (transfer.phase == Transfer::Phase::known && documents_.has(transfer.drawing, transfer.strokes)) {
    transfer.phase = Transfer::Phase::read;
    return ask(conn, SyncRequest());
  }
  // A document that may be empty only here sends nothing for some time.
  const bool is_being_read = transfer.phase == Transfer::Phase::read && transfer.strokes.size() != 0;
  if (!transfer.complete && !is_being_read && now_ms_ >= transfer.begin_ms + kGiveUpMs)
    finish(conn, server::http_error(503, kNodesAway));
}

bool DocumentTransfers::take(Effect& answer) {
  const auto found = find(recipient_of(answer));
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
    next_ms =
        std::min(next_ms, transfer.stores ? transfer.begin_ms + server::kHttpAnswerMs : now_ms_ + kTransferLookAgainMs);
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

std::map<ConnId, DocumentTransfers::Transfer>::iterator DocumentTransfers::find(ConnId http) {
  return std::find_if(transfers_.begin(), transfers_.end(),
                      [http](const auto& transfer) { return transfer.second.http == http; });
}

}  // namespace inkmesh::node
