// Reads the query of a request, and decides about parameters and fields that its route does not know. They are ignored, with one warning in
// the log, unless the call would then do something other than what it asks. wire/unsupported_parts.h decides that.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/cursor.h"
#include "wire/unsupported_parts.h"

namespace inkmesh::node {

/// route() answers it with 400. The message never repeats a value, which could be a secret.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

using wire::CallKind;

class QueryParameters {
 public:
  /// Throws BadRequest for an unknown parameter that cannot be ignored, and for a known one with two different values.
  QueryParameters(std::string_view query, const std::vector<std::string>& known, CallKind kind);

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

}  // namespace inkmesh::node
