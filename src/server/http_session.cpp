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

/// A longer body is sent after its head, and not copied behind it.
constexpr std::size_t kCopiedBodyBytesMax = std::size_t{1} << 20;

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
  return text && response.body.size() >= kCompressedBytesMin && response.body.size() <= kCompressedBodyBytesMax;
}

void compress(HttpResponse& response, Deflater& deflater) {
  auto body = deflater.gzip(response.body);
  if (!body) return;
  response.body = std::move(*body);
  response.headers.emplace_back("Content-Encoding", "gzip");
}

}  // namespace

HttpSession::HttpSession(Connection& connection) : connection_(connection), phase_since_ms_(monotonic_ms()) {}

Shard& HttpSession::shard() const {
  return connection_.shard();
}

void HttpSession::on_end() {
  release_answer();
}

// ---- deadlines ------------------------------------------------------------------------------------------------------

void HttpSession::set_phase(Phase phase) {
  phase_ = phase;
  phase_since_ms_ = monotonic_ms();
  connection_.set_awaits_request(phase == Phase::head);
  connection_.check_by(due_ms());
}

MonotonicMs HttpSession::due_ms() const {
  switch (phase_) {
    case Phase::unstarted:
    case Phase::head:
      return phase_since_ms_ + (is_idle() ? kHttpIdleMs : kHandshakeMs) + reader_.cursor_bytes() / kMessageBytesPerMs;
    case Phase::body:
      return std::max({connection_.alive_ms(), unattended_ms_, phase_since_ms_}) + kHttpReadMs;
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
  unattended_ms_ = monotonic_ms();
}

void HttpSession::check_deadlines(MonotonicMs now_ms) {
  discount_stall();
  if (now_ms < due_ms()) return connection_.check_by(due_ms());
  if (phase_ == Phase::unstarted) return connection_.cut();
  if (phase_ == Phase::waiting) return answer_for_late_node();
  connection_.end_writing();
  connection_.check_by(now_ms + kLastInputCheckMs);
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
  const auto refuse = [this] {
    respond(http_error(503,
                       "this request, with other unfinished requests of your address, does not fit into free memory. "
                       "If it also fails alone, split it or raise limits.memory"));
  };
  if (state == HttpReader::State::head) return connection_.hold_bytes(cursor_bytes) ? read_request() : refuse();
  // The head may name another address, for which the bytes count from now on.
  if (phase_ == Phase::head) connection_.hold_bytes(0);
  if (state == HttpReader::State::complete && asks_for_websocket(reader_.request())) return upgrade();
  if (phase_ == Phase::head) {
    if (auto answer = begin_request()) return respond(std::move(*answer));
  }
  if (state == HttpReader::State::refused) return respond(reader_.refusal());
  if (!connection_.hold_bytes(cursor_bytes + reader_.body_bytes())) return refuse();
  state == HttpReader::State::complete ? ask_node() : read_request();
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
  const bool taken = shard().shared().sink.http(std::move(asked_));
  if (!taken) respond(http_error(503, "the node is overloaded"));
}

/// The node's late answer must not be taken for that of the next request. A client that is still there sends that request again on
/// a new connection. For one that has gone, the connection continues under a new id.
void HttpSession::answer_for_late_node() {
  if (connection_.input_is_complete()) {
    connection_.renumber();
  } else {
    keep_ = false;
  }
  const std::string seconds = std::to_string((answer_due_ms() - phase_since_ms_) / 1'000);
  respond(http_error(
      503, "no result within " + seconds + " s, perhaps because other nodes are down: send the same request again"));
}

// ---- answers --------------------------------------------------------------------------------------------------------

void HttpSession::answer(HttpResponse&& response) {
  if (phase_ != Phase::waiting) return;
  hold_answer(response);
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
  if (phase_ == Phase::waiting) connection_.guarded([&] { EventSession::follow(connection_, std::move(request)); });
}

/// Only a document is longer than a file. Those answers have a budget of their own, so they do not crowd out others.
/// Each budget allows one answer of any size while it holds no other one.
ByteShares& HttpSession::answer_shares(std::size_t bytes) const {
  return bytes > kFileBytesMax ? shard().shared().document_bytes : shard().shared().http_bytes;
}

/// Counts a long answer. It becomes an error if there is no memory for it.
void HttpSession::hold_answer(HttpResponse& response) {
  release_answer();
  const std::size_t bytes = response.body.size();
  if (bytes <= kHttpSmallBytes) return;
  std::uint64_t bytes_max = shard().shared().free_bytes.load(std::memory_order_relaxed) / 4;
  if (bytes <= kFileBytesMax) bytes_max = std::min<std::uint64_t>(bytes_max, kHttpBytesMax);
  if (answer_shares(bytes).hold(connection_.share(), bytes, bytes_max)) {
    answer_bytes_ = bytes;
  } else {
    response = http_error(503, "the node is sending too many large answers to your address");
  }
}

void HttpSession::release_answer() {
  answer_shares(answer_bytes_).release(connection_.share(), answer_bytes_);
  answer_bytes_ = 0;
}

void HttpSession::respond(HttpResponse&& response) {
  const HttpReader::Request& request = reader_.request();
  apply_conditions(request, response);
  // The part of a refused body that has arrived is not counted while the socket lingers, so it must be freed.
  reader_.take_body();
  hold_answer(response);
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
    if (is_head_only_) response.body.clear();
    if (response.body.size() > kCopiedBodyBytesMax) {
      long_body_ = std::make_shared<const std::string>(std::move(response.body));
    } else {
      text += response.body;
    }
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
  connection_.write(bytes);
  if (!connection_.writing()) on_written();
}

void HttpSession::on_written() {
  if (phase_ != Phase::answering) return;
  if (const SharedBytes body = std::exchange(long_body_, nullptr)) return send_answer(body);
  release_answer();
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
