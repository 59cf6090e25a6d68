#include "server/http_session.h"

#include <sys/uio.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include <asio/post.hpp>

#include "base/text.h"
#include "inkmesh/problem_codes.h"
#include "server/admission.h"
#include "server/connection.h"
#include "server/event_session.h"
#include "server/http_semantics.h"
#include "server/http_syntax.h"
#include "server/limits.h"
#include "server/missing_page.h"
#include "server/shard.h"
#include "server/websocket_handshake.h"
#include "server/websocket_session.h"

namespace inkmesh::server {
namespace {

/// A client that takes a piece within this time gets a larger one next, and any other one the smallest.
constexpr MonotonicMs kQuickPieceMs = 1'000;

HttpResponse too_large_for_memory() {
  return http_error(503,
                    "this request, with other unfinished requests of your address, does not fit into free memory. "
                    "If it also fails alone, split it or raise limits.memory");
}

HttpResponse memory_is_busy() {
  return http_error(503,
                    "other large requests and answers take the memory that this one needs: try again, or raise "
                    "limits.memory");
}

bool only_reads(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "OPTIONS";
}

/// True if a person has opened an address at which the node has nothing for them.
bool is_mistyped(const HttpReader::Request& request, int status) {
  return (status == 404 || status == 401) && request.get_method() == "GET" &&
         asks_for_page(request.get_header("Accept"));
}

/// Histories, metrics and the like. Images are compressed already.
bool is_compressible(const HttpResponse& response) {
  const std::string_view type = response.content_type;
  const bool text =
      equal_in_any_case(type.substr(0, 16), "application/json") || equal_in_any_case(type.substr(0, 5), "text/");
  return text && response.body.size() >= kCompressedBytesMin && response.body.size() <= kCopiedBodyBytesMax;
}

void compress(HttpResponse& response, Deflater& deflater) {
  auto body = deflater.gzip(response.body);
  if (!body) return;
  response.body = std::move(*body);
  response.headers.emplace_back("Content-Encoding", "gzip");
}

}  // namespace

HttpSession::HttpSession(Connection& connection, ClientMemory& memory)
    : connection_(connection), memory_(memory), phase_since_ms_(monotonic_ms()) {}

Shard& HttpSession::shard() const {
  return connection_.shard();
}

void HttpSession::on_end() {
  end_node_work();
  answer_.long_body = nullptr;
  memory_.release();
}

// ---- deadlines ------------------------------------------------------------------------------------------------------

void HttpSession::set_phase(Phase phase) {
  phase_ = phase;
  phase_since_ms_ = monotonic_ms();
  connection_.set_awaits_request(phase == Phase::head);
  memory_.begin_transfer(progress(phase_since_ms_));
  const bool is_watched = phase == Phase::body ? reader_.body_left() > 0 : phase != Phase::head && !memory_.is_empty();
  connection_.check_by(is_watched || phase == Phase::queued ? phase_since_ms_ + kHttpCheckMs : due_ms());
}

MonotonicMs HttpSession::due_ms() const {
  switch (phase_) {
    case Phase::unstarted:
    case Phase::head:
      return phase_since_ms_ + (is_idle() ? kHttpIdleMs : kHandshakeMs) + reader_.cursor_bytes() / kMessageBytesPerMs;
    case Phase::body:
      return std::max({connection_.alive_ms(), unattended_ms_, phase_since_ms_}) + kHttpReadMs;
    case Phase::queued:
      return answer_.queued_until_ms;
    case Phase::waiting:
      return answer_due_ms();
    case Phase::answering:
      break;
  }
  return std::max(connection_.alive_ms(), phase_since_ms_) + kHttpWriteMs;
}

MonotonicMs HttpSession::answer_due_ms() const {
  const bool loads_document = reader_.route().has(kLoadsDocument);
  return phase_since_ms_ + kHttpAnswerMs + (loads_document ? shard().limits().document_bytes / kLoadBytesPerMs : 0);
}

/// Time in which the node did not read does not count against the client's deadlines.
void HttpSession::discount_stall() {
  const MonotonicMs stalled_ms = connection_.take_stalled_ms();
  if (stalled_ms == 0) return;
  if (phase_ == Phase::head) phase_since_ms_ += stalled_ms;
  memory_.discount(stalled_ms);
  unattended_ms_ = monotonic_ms();
}

void HttpSession::check_deadlines(MonotonicMs now_ms) {
  discount_stall();
  if (now_ms < due_ms()) return watch_client(now_ms);
  if (phase_ == Phase::unstarted) return connection_.cut();
  if (phase_ == Phase::queued) return give_up(memory_is_busy());
  if (phase_ == Phase::waiting) return answer_for_late_node();
  connection_.end_writing();
  connection_.check_by(now_ms + kLastInputCheckMs);
}

/// Frees the memory and the work of a client that has left, or that is too slow while others wait.
void HttpSession::watch_client(MonotonicMs now_ms) {
  if (phase_ != Phase::queued && memory_.is_empty()) return connection_.check_by(due_ms());
  connection_.check_by(std::min(due_ms(), now_ms + kHttpCheckMs));
  if (phase_ == Phase::queued || phase_ == Phase::waiting) {
    if (client_has_left()) abandon();
  } else if (memory_.is_in_the_way(progress(now_ms), phase_ == Phase::body)) {
    if (phase_ != Phase::body) return connection_.end_writing();
    // Otherwise it is the node that is slow.
    if (!connection_.has_unread_input()) respond(memory_is_busy());
  }
}

RequestMemory::Progress HttpSession::progress(MonotonicMs now_ms) const {
  return {phase_ == Phase::body ? reader_.body_bytes() : answer_.written_bytes - connection_.unsent_bytes(), now_ms};
}

// ---- requests -------------------------------------------------------------------------------------------------------

void HttpSession::start() {
  phase_ = Phase::head;
  read_request();
}

void HttpSession::read_request() {
  connection_.read(std::clamp(reader_.body_left() + reader_.cursor_bytes(), kReadBytes, kBodyReadBytes));
}

void HttpSession::on_input(char* data, std::size_t size) {
  discount_stall();
  if (is_idle()) {
    phase_since_ms_ = monotonic_ms();
    connection_.check_by(phase_since_ms_ + kHandshakeMs);
  }
  reader_.set_limits(shard().shared().settings.routes, shard().limits().document_message_bytes);
  reader_.read({data, size});
  continue_request();
}

void HttpSession::continue_request() {
  const HttpReader::State state = reader_.state();
  // A complete head has its cursor three times: as it arrived, parsed, and in the request to the node.
  const std::size_t cursor_bytes = (state == HttpReader::State::head ? 1 : 3) * reader_.cursor_bytes();
  if (state == HttpReader::State::head)
    return connection_.hold_bytes(cursor_bytes) ? read_request() : respond(too_large_for_memory());
  // The head may name another address, for which the bytes count from now on.
  if (phase_ == Phase::head) connection_.hold_bytes(0);
  if (state == HttpReader::State::complete && asks_for_websocket(reader_.request())) return upgrade();
  if (phase_ == Phase::head) {
    if (auto answer = begin_request()) return respond(std::move(*answer));
  }
  if (state == HttpReader::State::refused) return respond(reader_.refusal());
  connection_.hold_bytes(cursor_bytes) ? continue_body() : respond(too_large_for_memory());
}

/// Takes the memory for the next read, or for the node's work. A body counts as it arrives, so announcing one holds next to nothing.
void HttpSession::continue_body() {
  const Route& route = reader_.route();
  const std::size_t body_max = reader_.body_bytes_max();
  const std::size_t body = std::min(reader_.body_bytes() + kBodyReadBytes, body_max);
  if (!shard().shared().memory.could_fit(body * route.body.copies)) return respond(too_large_for_memory());
  const std::size_t bytes_max = body_max * route.body.copies + route.answer_bytes;
  const std::size_t bytes = body * route.body.copies + (body == body_max ? route.answer_bytes : 0);
  // A request that has waited holds all that it needs, and must not wait again.
  if (answer_.queued_until_ms == 0 && !memory_.hold(connection_.share(), bytes, bytes_max)) return queue_for(bytes_max);
  reader_.state() == HttpReader::State::complete ? ask_node() : read_request();
}

/// The head of a request is complete. Returns the answer that needs neither its body nor the node.
std::optional<HttpResponse> HttpSession::begin_request() {
  set_phase(Phase::body);
  const HttpReader::Request& request = reader_.request();
  is_head_only_ = request.get_method() == "HEAD";
  if (reader_.state() == HttpReader::State::refused) return reader_.refusal();
  keep_ = keeps_connection(request);
  // Nobody would get the answer.
  if (connection_.writing_ended() && only_reads(request.get_method())) return HttpResponse();
  if (auto answer = Admission(connection_, reader_).admit_request(asked_)) return answer;
  if (reader_.state() == HttpReader::State::body && awaits_continue(request)) {
    constexpr std::string_view answer = "HTTP/1.1 100 Continue\r\n\r\n";
    const iovec part{const_cast<char*>(answer.data()), answer.size()};
    static_cast<void>(connection_.send_now(&part, 1));
  }
  return std::nullopt;
}

void HttpSession::upgrade() {
  ClientProtocol* const protocol = connection_.is_admin() ? nullptr : shard().protocol_of(reader_.route());
  const auto refusal = Admission(connection_, reader_).admit_websocket(protocol);
  if (!refusal) return WebSocketSession::accept(connection_, *protocol, reader_);
  shard().refusals().count(RefusedAs::upgrade, refusal->status);
  keep_ = false;
  set_phase(Phase::answering);
  send_answer(std::make_shared<const std::string>(head_of(*refusal, false) + refusal->body));
}

void HttpSession::ask_node() {
  // The token was checked with the head, and a body can take minutes.
  const access::TokenPtr& token = asked_.access.token;
  asked_.now_s = wall_s();
  if (token != nullptr && shard().tokens() != nullptr && shard().tokens()->is_revoked(*token, asked_.now_s))
    return respond(http_refusal(401, ProblemCode::token_revoked, access::kRevoked));
  set_phase(Phase::waiting);
  asked_.body = reader_.take_body();
  shard().throttle().charge(connection_.share(), asked_.body.size(), phase_since_ms_);
  // A read may have to be asked again, see answer().
  const bool is_read = only_reads(reader_.request().get_method());
  const bool taken = shard().shared().sink.http(is_read ? HttpRequest(asked_) : std::move(asked_));
  answer_.is_at_node = taken && is_read;
  std::string().swap(asked_.body);
  if (!taken) respond(http_error(503, "the node is overloaded"));
}

/// The node's late answer must not be taken for that of the next request. A client that is still there sends that request again on
/// a new connection. For one that has gone, the connection continues under a new id.
void HttpSession::answer_for_late_node() {
  end_node_work();
  if (connection_.input_is_complete()) {
    connection_.renumber();
  } else {
    keep_ = false;
  }
  const std::string seconds = std::to_string((answer_due_ms() - phase_since_ms_) / 1'000);
  give_up(http_error(
      503, "no result within " + seconds + " s, perhaps because other nodes are down: send the same request again"));
}

// ---- waiting for memory, and clients that leave ---------------------------------------------------------------------

void HttpSession::queue_for(std::size_t bytes) {
  if (answer_.queued_until_ms == 0) answer_.queued_until_ms = monotonic_ms() + kMemoryWaitMs;
  set_phase(Phase::queued);
  memory_.await(connection_.share(), bytes, [&shard = shard(), conn = connection_.id()] {
    asio::post(shard.io(), [&shard, conn] {
      if (HttpSession* const http = shard.find_http(conn)) http->connection_.guarded([http] { http->on_granted(); });
    });
  });
}

void HttpSession::on_granted() {
  // The grant may be for a request that has been given up since.
  if (phase_ != Phase::queued || memory_.waits()) return;
  if (client_has_left()) return abandon();
  if (answer_.streamed_bytes != 0) return demand_piece();
  if (reader_.state() == HttpReader::State::complete) return ask_node();
  set_phase(Phase::body);
  read_request();
}

/// After the head of a streamed answer, only the missing bytes can tell the client and its caches that the answer has failed.
void HttpSession::give_up(HttpResponse&& refusal) {
  memory_.release();
  if (answer_.streamed_bytes == 0) return respond(std::move(refusal));
  connection_.end_writing();
  set_phase(Phase::answering);
  on_written();
}

/// A client that has closed its side may still read, as `nc` does. So it gets the first byte of the answer, which is the same for all. If
/// it has left, its kernel answers with a reset, which a later call sees. A write is carried out in any case.
bool HttpSession::client_has_left() {
  if (!only_reads(reader_.request().get_method()) || reader_.route().has(kOpensClient)) return false;
  if (reader_.state() != HttpReader::State::complete) return false;
  if (connection_.peer_state() == Transport::Peer::half_closed && answer_.written_bytes == 0 && !answer_.is_probed) {
    const iovec first{const_cast<char*>("H"), 1};
    answer_.is_probed = connection_.send_now(&first, 1) == 1;
  }
  return connection_.peer_state() == Transport::Peer::gone;
}

/// The memory for an answer that the node has yet to give counts until it comes.
void HttpSession::abandon() {
  connection_.end_writing();
  answer_.is_abandoned = true;
  const bool awaits_answer = phase_ == Phase::waiting && answer_.streamed_bytes == 0;
  end_node_work();
  if (awaits_answer) return;
  // A piece on its way must not be taken for the answer to a request that the client has pipelined.
  connection_.renumber();
  give_up({});
}

void HttpSession::end_node_work() {
  if (std::exchange(answer_.is_at_node, false)) shard().shared().sink.demand({asked_.conn, 0});
}

// ---- streamed answers -----------------------------------------------------------------------------------------------

/// The memory is free between two pieces, so long answers take turns.
void HttpSession::ask_for_piece() {
  answer_.queued_until_ms = 0;
  const std::size_t bytes = answer_.piece_bytes;
  memory_.hold(connection_.share(), bytes, bytes) ? demand_piece() : queue_for(bytes);
}

void HttpSession::demand_piece() {
  set_phase(Phase::waiting);
  shard().shared().sink.demand({asked_.conn, answer_.piece_bytes});
}

void HttpSession::send_piece(HttpResponse&& piece) {
  const std::size_t bytes = piece.body.size();
  if (piece.status != 200 || bytes == 0 || bytes > std::min(answer_.streamed_bytes, answer_.piece_bytes))
    return give_up({});
  answer_.streamed_bytes -= bytes;
  answer_.is_at_node = answer_.streamed_bytes != 0;
  set_phase(Phase::answering);
  connection_.guarded([&] { send_answer(std::make_shared<const std::string>(std::move(piece.body))); });
}

// ---- answers --------------------------------------------------------------------------------------------------------

void HttpSession::answer(HttpResponse&& response) {
  if (phase_ != Phase::waiting) return;
  if (answer_.streamed_bytes != 0) return send_piece(std::move(response));
  if (response.streamed_bytes == 0) answer_.is_at_node = false;
  if (answer_.is_abandoned) {
    // The core may still answer what a service has asked it for this request.
    connection_.renumber();
    return respond({});
  }
  if (is_head_only_) return respond(std::move(response));
  if (const std::size_t bytes = response.body.size(); !memory_.hold_answer(connection_.share(), response)) {
    memory_.release();
    // Keeping the answer would take the memory that is missing. The next one may be somewhat longer.
    return only_reads(reader_.request().get_method()) ? queue_for(bytes + bytes / 8) : respond(memory_is_busy());
  }
  if (!is_compressible(response)) return respond(std::move(response));
  if (!accepts_gzip(reader_.request().get_header("Accept-Encoding"))) return respond(std::move(response));
  const auto kept = std::make_shared<HttpResponse>(std::move(response));
  const auto compress_and_send = [&shard = shard(), kept, conn = connection_.id()](Deflater* deflater) {
    if (deflater != nullptr) compress(*kept, *deflater);
    asio::post(shard.io(), [&shard, kept, conn] {
      HttpSession* const http = shard.find_http(conn);
      if (http != nullptr && http->phase_ == Phase::waiting) http->respond(std::move(*kept));
    });
  };
  if (!shard().shared().compression.run(connection_.share(), compress_and_send)) respond(std::move(*kept));
}

void HttpSession::follow(FollowEvents&& request) {
  if (phase_ != Phase::waiting) return;
  answer_.is_at_node = false;
  asked_ = {};
  connection_.guarded([&] { EventSession::follow(connection_, std::move(request)); });
}

void HttpSession::respond(HttpResponse&& response) {
  const HttpReader::Request& request = reader_.request();
  apply_conditions(request, response);
  // The part of a refused body that has arrived is not counted while the socket lingers, so it must be freed.
  reader_.take_body();
  if (!is_head_only_ && !memory_.hold_answer(connection_.share(), response)) response = memory_is_busy();
  if (!reader_.route().has(kProbe)) shard().refusals().count(RefusedAs::http, response.status);
  set_phase(Phase::answering);
  connection_.guarded([&] {
    if (!connection_.is_admin() && is_mistyped(request, response.status))
      response = missing_page(response.status, path_of(request.get_uri()));
    Admission(connection_, reader_).allow_origin(response);
    if (request.get_method() == "OPTIONS") response.headers.emplace_back("Allow", kMethods);
    if (reader_.body_left() > 0) connection_.linger_for_upload(reader_.body_left());
    // A client that has gone cannot repeat the requests that it has pipelined.
    keep_ = keep_ && reader_.state() == HttpReader::State::complete && !shard().is_draining() &&
            (!shard().shared().is_memory_short() || connection_.input_is_complete());
    std::string text = head_of(response, keep_);
    if (answer_.is_probed) text.erase(0, 1);
    if (is_head_only_) response.drop_body();
    answer_.streamed_bytes = response.streamed_bytes;
    if (response.streamed_bytes == 0) end_node_work();
    answer_.long_body = std::move(response.shared_body);
    text += response.body;
    send_answer(std::make_shared<const std::string>(std::move(text)));
  });
}

bool HttpSession::takes_chunks() const {
  return reader_.request().get_version() != "HTTP/1.0";
}

std::string HttpSession::head_of_stream(HttpResponse response, BodyEnd end, bool is_endless) {
  Admission(connection_, reader_).allow_origin(response);
  if (is_endless) keep_ = false;
  return head_of(response, keep_, end);
}

void HttpSession::end_stream(const SharedBytes& rest) {
  keep_ = keep_ && !shard().is_draining() && !shard().shared().is_memory_short();
  set_phase(Phase::answering);
  connection_.guarded([&] { rest != nullptr ? send_answer(rest) : on_written(); });
}

void HttpSession::send_answer(const SharedBytes& bytes) {
  answer_.written_bytes += bytes->size();
  connection_.write(bytes);
  if (!connection_.writing()) on_written();
}

void HttpSession::on_written() {
  if (phase_ != Phase::answering) return;
  if (const SharedBytes body = std::exchange(answer_.long_body, nullptr)) return send_answer(body);
  memory_.release();
  if (answer_.streamed_bytes != 0 && !connection_.writing_ended()) {
    const bool is_quick = monotonic_ms() < phase_since_ms_ + kQuickPieceMs;
    answer_.piece_bytes = is_quick ? std::min(2 * answer_.piece_bytes, kPieceBytesMax) : kPieceBytesMin;
    return ask_for_piece();
  }
  end_node_work();
  answer_ = {};
  asked_ = {};
  connection_.end_request();
  // Idle connections share the places of unfinished handshakes.
  const bool stays = keep_ && (shard().has_room_for_handshake() || connection_.input_is_complete());
  stays ? await_next_request() : connection_.end();
}

void HttpSession::await_next_request() {
  has_answered_ = true;
  reader_.set_limits(shard().shared().settings.routes, shard().limits().document_message_bytes);
  reader_.next();
  set_phase(Phase::head);
  if (reader_.idle()) return read_request();
  // Posted: a client may have sent many requests at once.
  asio::post(shard().io(), [&shard = shard(), conn = connection_.id()] {
    if (HttpSession* const http = shard.find_http(conn))
      http->connection_.guarded([http] { http->continue_request(); });
  });
}

}  // namespace inkmesh::server
