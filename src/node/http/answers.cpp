#include "node/http/answers.h"

#include <utility>

#include "base/json_writer.h"
#include "inkmesh/problem_codes.h"
#include "wire/client_codec.h"

namespace inkmesh::node {

using server::HttpResponse;

HttpResponse json_response(int status, std::string body) {
  HttpResponse response;
  response.status = status;
  response.body = std::move(body);
  return response;
}

HttpResponse abandoned_response() {
  return json_response(503, {});
}

HttpResponse refusal_response(int status, ErrorCode code, ProblemCode problem, std::string message) {
  SendError error{0, std::nullopt, code, std::move(message)};
  error.problem = problem;
  return json_response(status, wire::encode(error));
}

HttpResponse response_to(const SendDeleted& deleted) {
  JsonWriter json;
  return json_response(
      200, json.begin_object().member("channel", deleted.channel).member("deleted", true).end_object().take());
}

HttpResponse response_to(const SendFrozen& frozen) {
  JsonWriter json;
  return json_response(
      200, json.begin_object().member("channel", frozen.channel).member("frozen", frozen.frozen).end_object().take());
}

HttpResponse response_to(const SendAck& ack) {
  JsonWriter json;
  if (ack.removed) {
    return json_response(
        200, json.begin_object().member("channel", ack.channel).member("removed", true).end_object().take());
  }
  json.begin_object()
      .member("channel", ack.channel)
      .member("origin", ack.origin)
      .member("seq", ack.seq)
      .member("ts", ack.ts)
      .member("copies", ack.copies);
  if (ack.duplicate) json.member("duplicate", true);
  return json_response(201, json.end_object().take());
}

HttpResponse response_to(const SendError& error) {
  SendError without_id = error;
  without_id.id.reset();
  // For an Idempotency-Key, the standard's draft uses 409 to ask for a repetition.
  const int status = error.problem == ProblemCode::key_reused ? 422 : wire::http_status_of(error.code);
  HttpResponse response = json_response(status, wire::encode(without_id));
  if (error.retry_ms > 0) {
    response.headers.emplace_back("Retry-After", std::to_string((error.retry_ms + 999) / 1000));
  }
  return response;
}

HttpResponse response_to(const HistoryPage& page) {
  return json_response(200, wire::encode(page));
}

}  // namespace inkmesh::node
