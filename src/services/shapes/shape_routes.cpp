#include "services/shapes/shape_routes.h"

#include <string_view>
#include <utility>

#include "base/json_scanner.h"
#include "base/utf8.h"
#include "server/http.h"
#include "services/shapes/shape_format.h"
#include "wire/json_fields.h"
#include "wire/readable.h"

namespace inkmesh::node {
namespace {

using server::BadRequest;
using shapes::Change;

/// In UTF-16 code units, as the Editor counts.
constexpr std::size_t kShapeIdLengthMax = 256;

std::string checked_shape_id(std::string id) {
  std::size_t length = 0;
  for (const char character : id) {
    const auto byte = static_cast<unsigned char>(character);
    length += byte >= 0xF0 ? 2 : (byte & 0xC0U) == 0x80 ? 0 : 1;
  }
  if (length == 0 || length > kShapeIdLengthMax || !is_utf8(id))
    throw BadRequest("the id of a shape must be a text of 1 to 256 characters");
  return id;
}

/// Empty if it is no string.
std::string string_in(const JsonSlice& slice) {
  return slice.kind == JsonKind::string ? json_unescape(slice.text).value_or("") : "";
}

/// `list`: valid JSON. `expected`: the error if it is no array.
template <typename Visit>
void for_elements(const JsonSlice& list, const char* expected, const Visit& visit) {
  JsonScanner scanner(list.text, kDataDepthMax);
  if (!scanner.begin_array()) throw BadRequest(expected);
  for (JsonSlice element; scanner.next_element() && scanner.value(element);)
    visit(element);
}

std::string shape_fields_in(const JsonSlice& fields) {
  if (fields.text == "[]") return "{}";  // as PHP writes an empty map
  if (fields.kind != JsonKind::object) throw BadRequest(R"(fields must be an object, as in {"fields":{"x":5}})");
  // A version's data has one level more.
  if (JsonSlice whole; !JsonScanner(fields.text, kDataDepthMax - 1).value(whole))
    throw BadRequest("fields is nested deeper than " + std::to_string(kDataDepthMax - 1) + " levels");
  return std::string(fields.text);
}

Change shape_change_of(std::string_view method, std::string id, const wire::JsonFields& body) {
  Change change{Change::Kind::remove, checked_shape_id(std::move(id))};
  const bool has_fields = body["fields"].kind != JsonKind::null;
  const bool has_unset = body["unset"].kind != JsonKind::null;
  if (method == "DELETE" && !has_fields && !has_unset) return change;
  if (method != "PATCH" && (method != "PUT" || has_unset))
    throw BadRequest("method must be PUT with fields, PATCH with fields or unset, or DELETE with neither");
  change.kind = method == "PUT" ? Change::Kind::set : Change::Kind::update;
  if (has_fields || !has_unset) change.fields = shape_fields_in(body["fields"]);
  if (!has_unset) return change;
  constexpr const char* expected = "unset must be a list of the names of fields";
  for_elements(body["unset"], expected, [&](const JsonSlice& name) {
    if (name.kind != JsonKind::string) throw BadRequest(expected);
    change.unset.push_back(string_in(name));
  });
  if (shapes::has_any_field(change.fields, change.unset))
    throw BadRequest("a field cannot be both in fields and in unset");
  return change;
}

Change shape_change_in(std::string_view element) {
  const wire::JsonFields body(element);
  if (!body.syntax_error().empty()) throw BadRequest("a change must be an object");
  if (const std::string error = body.name_error(wire::takes::kShapeChange); !error.empty()) throw BadRequest(error);
  return shape_change_of(string_in(body["method"]), string_in(body["id"]), body);
}

ShapeRequest shape_request_of(const server::HttpRequest& request, const server::RouteAddress& address) {
  ShapeRequest asked{request.conn, address.drawing, request.access, request.share};
  if (address.parameters.size() > 1) asked.id = checked_shape_id(address.parameters[1]);
  return asked;
}

}  // namespace

server::HttpAction read_shapes(server::HttpRequest& request, const server::RouteAddress& address) {
  return server::ServiceRequest::of(shape_request_of(request, address));
}

server::HttpAction read_shape_change(server::HttpRequest& request, const server::RouteAddress& address) {
  ShapeRequest asked = shape_request_of(request, address);
  wire::make_readable(request.body);
  const wire::JsonFields body(request.method == "DELETE" ? std::string_view("{}") : request.body);
  asked.changes = {{shape_change_of(request.method, asked.id, body)}};
  return server::ServiceRequest::of(std::move(asked));
}

server::HttpAction read_shape_changes(server::HttpRequest& request, const server::RouteAddress& address) {
  ShapeRequest asked = shape_request_of(request, address);
  std::vector<Change>& changes = asked.changes.emplace();
  wire::make_readable(request.body);
  bool has_too_many = false;
  for_elements(wire::JsonFields(request.body)["changes"], "changes must be a list", [&](const JsonSlice& element) {
    has_too_many = changes.size() == kShapeChangesMax;
    try {
      if (!has_too_many) changes.push_back(shape_change_in(element.text));
    } catch (const BadRequest& error) {
      throw BadRequest("changes[" + std::to_string(changes.size()) + "]: " + error.what());
    }
  });
  if (has_too_many) return server::http_error(413, "a step may have " + std::to_string(kShapeChangesMax) + " changes");
  return server::ServiceRequest::of(std::move(asked));
}

}  // namespace inkmesh::node
