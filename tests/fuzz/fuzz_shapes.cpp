// The first line is the body of POST /channels/c/shapes, and each other line the data of a stroke. A step that is not refused gives
// valid strokes, after which its last shape has the fields that were answered.
#include <memory>
#include <string>
#include <variant>

#include "base/json_scanner.h"
#include "services/shapes/shape_routes.h"
#include "target.h"

namespace {

bool is_stroke_data(std::string_view text, unsigned depth_max = inkmesh::kDataDepthMax) {
  inkmesh::JsonScanner scanner(text, depth_max);
  inkmesh::JsonSlice value;
  return scanner.value(value) && scanner.end();
}

std::vector<inkmesh::shapes::Change> shape_changes_in(std::string_view body) {
  using namespace inkmesh;
  server::HttpRequest request{0, "POST", "", std::string(body)};
  try {
    server::check_body(request.body, wire::takes::kShapeStep);
    server::HttpAction action = node::read_shape_changes(request, {});
    auto* const asked = std::get_if<server::ServiceRequest>(&action);
    return asked == nullptr ? std::vector<shapes::Change>() : asked->as<node::ShapeRequest>()->changes.value();
  } catch (const server::BadRequest&) {
    return {};
  }
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  std::string_view rest = fuzz::text_of(bytes, size);
  const std::vector<shapes::Change> changes = shape_changes_in(fuzz::cut(rest, '\n'));
  shapes::PresentShapes present;
  Seq seq = 0;
  const auto add = [&](std::string_view data, std::shared_ptr<const RangeSet> removes) {
    ++seq;
    present.add(std::make_shared<const Stroke>(
        Stroke{"c", "ws1~aaaaaaaa", seq, seq, "ann", seq, std::string(data), false, {}, std::move(removes)}));
  };
  while (!rest.empty()) {
    if (const std::string_view data = fuzz::cut(rest, '\n'); is_stroke_data(data)) add(data, nullptr);
  }
  JsonWriter json;
  present.write_all(json);
  fuzz::expect(is_stroke_data(json.take(), kDataDepthMax + 1));

  const auto planned = shapes::StepPlanner().plan(present, changes, 1);
  const auto* const step = std::get_if<shapes::Step>(&planned);
  if (step == nullptr || changes.empty()) return 0;
  for (const shapes::Step::Part& part : step->parts) {
    fuzz::expect(part.data.empty() ? part.removes != nullptr : is_stroke_data(part.data));
    add(part.data, part.removes);
  }
  const auto versions = present.versions_of(changes.back().id);
  fuzz::expect(step->fields == (versions.empty() ? "" : shapes::merged(versions).fields()));
  return 0;
}
