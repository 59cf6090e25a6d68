// An HTTP request: `METHOD target`, a line break, the body, which also serves as Last-Event-ID. It is answered, refused with a JSON error, or becomes an
// event within the limits of the protocol.
#include <memory>
#include <string>
#include <utility>

#include "model/revocation_stroke.h"
#include "node/http/report_routes.h"
#include "server/http.h"
#include "server/limits.h"
#include "services/files/file_routes.h"
#include "services/histories/history_routes.h"
#include "services/listings/listing_routes.h"
#include "services/rooms/room_routes.h"
#include "services/tokens/revocation_calls.h"
#include "services/yjs/clocks.h"
#include "target.h"
#include "wire/client_codec.h"
#include "wire/mesh_codec.h"
#include "wiring/dispatch.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

constexpr fuzz::Growth kGrowth{24, 8192};
/// The shortest range of a Yjs update has two bytes. It is stored in a vector that grows by doubling. The update is copied once.
constexpr fuzz::Growth kDocumentGrowth{2 * sizeof(yjs::ClockRange) + 1, 8192};
constexpr ConnId kConn = conn_as(ConnKind::http, 7);

void check(const server::HttpResponse& response) {
  expect(response.status >= 200 && response.status <= 599 && response.body.empty() == (response.status == 302));
  expect(std::string_view(server::reason_of(response.status)) != "Unknown");
  for (const auto& [name, value] : response.headers)
    expect((name + value).find_first_of("\r\n") == std::string::npos);
  if (response.status < 400) return;
  // An error is a message of the protocol: JSON of a type that is no request.
  const auto parsed = wire::parse_request(response.body);
  const auto* refusal = std::get_if<SendError>(&parsed);
  expect(refusal != nullptr && refusal->message.rfind("type must be", 0) == 0);
}

void check(const node::ReportWanted& wanted) {
  expect(wanted.conn == kConn);
}

/// Peers must be able to decode the question, or they would end their links.
void check(const node::SurveyWanted& wanted) {
  const Frame frame{{SurveyQuestion{1, surveys::question_for(wanted.request, "ws1", 3)}}};
  expect(wire::decode_frame(wire::encode(frame)).has_value());
}

void check(const Publish& publish) {
  expect(publish.conn == kConn && valid_client_channel(publish.channel) && valid_client(publish.client));
  expect(publish.op >= 1 && publish.op <= kNumberMax);
  expect(!publish.data.empty() || publish.removes != nullptr || publish.removes_op);
  expect(publish.data.size() <= kDataBytesMax);
}

void check(const node::StoreFile& file) {
  expect(file.conn == kConn && valid_client_channel(file.drawing) && !file.body.empty());
  expect(file.name.empty() || valid_file_name(file.name));
}

void check(const node::LoadFile& file) {
  expect(file.conn == kConn && valid_channel(file_channel(file.drawing, file.name)));
}

void check(const node::RemoveFile& file) {
  expect(file.conn == kConn && is_file(file_channel(file.drawing, file.name)) && !file.caller.empty());
}

void check(const node::StoreDocument& document) {
  expect(document.conn == kConn && valid_client_channel(document.drawing) && document.body != nullptr);
}

void check(const node::LoadDocument& document) {
  expect(document.conn == kConn && valid_client_channel(document.drawing));
}

void check(const node::HistoryCall& call) {
  expect(call.conn == kConn && valid_client_channel(call.drawing) && call.ts <= kNumberMax);
}

void check(const DeleteChannel& request) {
  expect(request.conn == kConn && valid_client_channel(request.channel));
}

void check(const node::RevocationCall& call) {
  const RevokedTokens& tokens = call.tokens;
  expect(call.conn == kConn && tokens.before_s >= 0);
  expect(tokens.token_id.empty() ? valid_user(tokens.user) && tokens.before_s > 0 : tokens.user.empty());
}

void check(const StartAt& start) {
  expect(start.since <= kNumberMax && start.last <= kLastMax);
  for (const auto& [origin, seq] : start.cursor.seqs())
    expect(plausible_origin(origin) && seq <= kNumberMax);
}

void check(const HistoryRequest& ask) {
  expect(ask.conn == kConn && valid_client_channel(ask.channel));
  check(ask.start);
}

/// The cursor comes back as the id of the first event, where it must be one line that means the same.
void check(const server::FollowEvents& follow) {
  expect(follow.conn == kConn && valid_client_channel(follow.channel));
  expect(follow.poll_wait_ms.value_or(0) <= server::kPollMs);
  check(follow.start);
  std::string id;
  wire::append_cursor(id, follow.start.cursor);
  expect(id.find_first_of("\r\n") == std::string::npos && wire::parse_cursor(id) == follow.start.cursor);
}

void check(const Event& event) {
  if (const auto* publish = std::get_if<Publish>(&event)) return check(*publish);
  if (const auto* sent = std::get_if<SignalSent>(&event))
    return expect(valid_client_channel(sent->channel) && valid_client(sent->signal.client) &&
                  !sent->signal.data.empty());
  if (const auto* ask = std::get_if<HistoryRequest>(&event)) return check(*ask);
  if (const auto* const freeze = std::get_if<Freeze>(&event))
    return check(DeleteChannel{freeze->conn, 0, freeze->channel});
  check(std::get<DeleteChannel>(event));
}

template <typename Request>
void check(server::Allowed<Request>& request) {
  check(request.take());
}

template <typename... Requests>
void check_one_of(server::ServiceRequest& request) {
  const auto checks = [](const auto* one) {
    if (one != nullptr) check(*one);
    return one != nullptr;
  };
  expect((checks(request.as<Requests>()) || ...));
}

void check(server::ServiceRequest& request) {
  check_one_of<node::ReportWanted, node::SurveyWanted, node::StoreFile, node::LoadFile, node::RemoveFile,
               node::StoreDocument, node::LoadDocument, node::HistoryCall, node::RevocationCall>(request);
}

void check_action(server::HttpAction action) {
  std::visit([](auto& what) { check(what); }, action);
}

/// Without `auth` the body of a revocation is not read. The same bytes also stand for the data of a peer's stroke.
void check_as_revocation(server::HttpRequest request) {
  auto rights = std::make_shared<Rights>();
  rights->add("*", Right::admin);
  request.access.rights = std::move(rights);
  if (const auto revocation = core::revocation_in(request.body))
    expect(core::revocation_data(*revocation) == request.body);
  request.target = "/revocations";
  check_action(node::route(std::move(request)));
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  static const server::HttpResponse page = [] {
    server::HttpResponse made;
    made.body = "<!doctype html>";
    return made;
  }();
  static const server::HttpFiles files = [](const std::string& path, bool /*gzip*/) {
    return path == "/" ? &page : nullptr;
  };

  auto rest = fuzz::text_of(bytes, size);
  auto line = fuzz::cut(rest, '\n');
  server::HttpRequest request;
  request.conn = kConn;
  request.access = {};  // everything
  request.may_list = true;
  request.method = fuzz::cut(line, ' ');
  request.target = line;
  request.body = rest;
  request.last_event_id = rest;
  if (const auto* const own = server::find_page(request.target, rest, files)) check(*own);
  check_as_revocation(request);
  const fuzz::Growth growth = line.find("/documents/") == std::string_view::npos ? kGrowth : kDocumentGrowth;
  auto action = fuzz::within(growth, size, [&] { return node::route(std::move(request)); });
  check_action(std::move(action));

  if (server::valid_websocket_key(line)) expect(line.size() == 24);
  return 0;
}
