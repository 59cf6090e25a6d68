// Reads the query of a request, and decides about parameters and fields that its route does not know. They are ignored, with one warning in
// the log, unless the call would then do something other than what it asks. wire/unsupported_parts.h decides that.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/cursor.h"
#include "server/http_messages.h"
#include "wire/unsupported_parts.h"

namespace inkmesh::node {

using server::BadRequest;
using wire::CallKind;

class QueryParameters {
 public:
  /// True if a parameter with a known name is the app's own, and so counts as unknown. `value` is empty if it cannot be decoded.
  using BelongsToApp = bool (*)(std::string_view name, std::string_view value);

  /// Throws BadRequest for an unknown parameter that cannot be ignored, and for a known one with two different values.
  /// `belongs_to_app`: needed if an earlier release of the route ignored some of the `known` names.
  QueryParameters(std::string_view query, const std::vector<std::string>& known, CallKind kind,
                  BelongsToApp belongs_to_app = nullptr);

  bool has(std::string_view name) const;
  /// Empty if the parameter is missing.
  std::string text(std::string_view name) const;
  /// From `cursor=JSON`, or from `cursor[ORIGIN]=N` or `ORIGIN=N` as generated clients send an object. Nothing: it is missing or invalid.
  std::optional<Cursor> cursor() const;

 private:
  using Values = std::map<std::string, std::string, std::less<>>;

  Values values_;
  Values cursor_entries_;  ///< by origin
};

/// The fields of a JSON body in which nothing may be ignored. `null` counts as absent. All functions throw BadRequest.
class StrictFields {
 public:
  /// `json` must outlive the object. `expected`: the fields in words, for a body that is no object.
  StrictFields(std::string_view json, std::vector<std::string> known, const std::string& expected);

  /// `form`: follows "must be a string" in the error.
  std::optional<std::string> text(const std::string& name, const std::string& form = {}) const;
  /// False if it is absent.
  bool flag(const std::string& name) const;

 private:
  std::map<std::string, JsonSlice> values_;
};

/// Decimal digits, up to kNumberMax.
std::optional<std::uint64_t> parse_whole_number(std::string_view digits);

/// A caller's name of a parameter or field, for an error message. A placeholder if it looks like a token or key.
std::string shown_name(std::string_view name);

// These throw BadRequest.

/// For a route without parameters.
void check_query(std::string_view query, CallKind kind);
/// For a route that takes no body. Its arguments may be there all the same, as JSON or as a form.
void check_unused_body(std::string_view body, CallKind kind);
/// `body` is a valid JSON object.
void check_stroke_fields(std::string_view body);
void check_signal_fields(std::string_view body);

}  // namespace inkmesh::node
