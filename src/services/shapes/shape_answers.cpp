#include "services/shapes/shape_answers.h"

#include <variant>

#include "base/json_writer.h"
#include "model/drawing_size.h"
#include "node/http/answers.h"
#include "server/client_requests.h"
#include "server/http.h"

namespace inkmesh::node {
namespace {

/// An older stroke has reached all nodes that answer, because its origin and anti-entropy have sent it to them.
constexpr TimeUs kUnacknowledgedUsMax = 600'000'000;

server::HttpResponse shapes_incomplete() {
  return server::http_error(503, "nodes that may have later changes of the drawing do not answer: try again");
}

/// `shape` also tells this 404 from that of a proxy or of an earlier release.
server::HttpResponse response_to_refusal(const shapes::StepRefusal& refusal) {
  server::HttpResponse response = server::http_error(refusal.code, refusal.reason);
  response.body.insert(response.body.rfind('}'), ",\"shape\":" + json_string(refusal.id));
  return response;
}

server::HttpResponse response_to_read(const ShapeRequest& request, const shapes::PresentShapes& present,
                                      bool complete) {
  JsonWriter json;
  json.begin_object();
  if (request.id.empty()) {
    present.write_all(json.key("shapes"));
  } else if (const auto versions = present.versions_of(request.id); !versions.empty()) {
    json.member("id", request.id).key("fields").raw(shapes::merged(versions).fields());
  } else {
    return complete ? response_to_refusal({ErrorCode::not_found, shapes::kNoSuchShape, request.id})
                    : shapes_incomplete();
  }
  return json_response(200, json.member("complete", complete).end_object().take());
}

server::HttpResponse response_to_step(const ShapeRequest& request, const shapes::Step& step) {
  JsonWriter json;
  json.begin_object();
  if (request.id.empty()) {
    json.member("channel", request.drawing).member("saved", true);
  } else if (step.fields.empty()) {
    json.member("id", request.id).member("deleted", true);
  } else {
    json.member("id", request.id).key("fields").raw(step.fields);
  }
  return json_response(200, json.end_object().take());
}

/// The core stores nothing for it. Its acknowledgement covers the earlier strokes of that origin too.
Publish retry_of(const Stroke& stroke) {
  Publish retry{0, 0, stroke.channel, stroke.client, stroke.op, stroke.data, true};
  retry.user = stroke.user;
  retry.removes = stroke.removes;
  return retry;
}

}  // namespace

std::size_t ShapeAnswer::bytes() const {
  std::size_t sum = response.body.size();
  for (const Publish& publish : publishes)
    sum += sizeof(Publish) + server::stroke_bytes(publish);
  return sum;
}

ShapeAnswer ShapeAnswers::answer(const ShapeRequest& request, const shapes::PresentShapes& present, bool complete,
                                 TimeUs now) {
  if (!request.changes) return {request.conn, response_to_read(request, present, complete)};
  // A change that an unseen version undoes would be reported as done.
  if (!complete) return {request.conn, shapes_incomplete()};
  auto planned = planner_.plan(present, *request.changes, now);
  if (const auto* const refusal = std::get_if<shapes::StepRefusal>(&planned))
    return {request.conn, response_to_refusal(*refusal)};
  auto& step = std::get<shapes::Step>(planned);
  ShapeAnswer answer{request.conn, response_to_step(request, step), publishes_of(std::move(step.parts), request)};
  if (step.repeats) {
    for (const StrokePtr& stroke : present.last_strokes(now - kUnacknowledgedUsMax))
      answer.publishes.push_back(retry_of(*stroke));
  }
  for (Publish& publish : answer.publishes) {
    publish.share = request.share;
    server::apply_access(publish, request.access);
  }
  return answer;
}

std::vector<Publish> ShapeAnswers::publishes_of(std::vector<shapes::Step::Part>&& parts,
                                                const ShapeRequest& request) const {
  Stroke stroke;
  stroke.client = access::full_name(request.access, author_).value();
  stroke.user = request.access.user_id();
  std::vector<Publish> publishes;
  for (shapes::Step::Part& part : parts) {
    stroke.data = std::move(part.data);
    stroke.removes = std::move(part.removes);
    // So a size limit refuses the whole step or none of it.
    if (!publishes.empty()) publishes.front().announced_bytes += core::counted_bytes(stroke);
    Publish& publish =
        publishes.emplace_back(Publish{0, 0, request.drawing, stroke.client, part.op, std::move(stroke.data)});
    publish.user = stroke.user;
    publish.removes = stroke.removes;
  }
  return publishes;
}

}  // namespace inkmesh::node
