// The query and the JSON body of an HTTP request, whose names are checked against wire/request_fields.h. All functions throw BadRequest.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/cursor.h"
#include "wire/json_fields.h"
#include "wire/request_fields.h"

namespace inkmesh::server {

class QueryParameters {
 public:
  QueryParameters() = default;
  /// Refuses a parameter that is unknown, repeated, or not valid percent-encoding.
  QueryParameters(std::string_view query, const wire::RequestFields& allowed);

  bool has(std::string_view name) const;
  /// Empty if the parameter is missing.
  std::string text(std::string_view name) const;
  /// From `cursor=JSON`, or from `cursor[ORIGIN]=N` or `ORIGIN=N` as generated clients send an object. Nothing: it is missing or invalid.
  std::optional<Cursor> cursor() const;
  /// The values of `lastEventId` in any spelling. It may be repeated, because polyfills append theirs to the app's.
  const std::vector<std::string>& event_ids() const {
    return event_ids_;
  }

 private:
  using Values = std::map<std::string, std::string, std::less<>>;

  Values values_;
  Values cursor_entries_;  ///< by origin
  std::vector<std::string> event_ids_;
};

/// Refuses a JSON body with an unknown or repeated field, and a body with arguments where the route takes none. Turns a JSON body into
/// UTF-8, because .NET and PowerShell send a byte order mark, or UTF-16.
void check_body(std::string& body, const wire::RequestFields& allowed);

/// The values in a JSON body that check_body() has accepted. `null` counts as absent.
class BodyFields {
 public:
  /// `body` must outlive the object.
  explicit BodyFields(std::string_view body) : fields_(body) {}

  bool has(std::string_view name) const;
  /// `form`: follows "must be a string" in the error.
  std::optional<std::string> text(const std::string& name, const std::string& form = {}) const;
  /// False if it is absent.
  bool flag(const std::string& name) const;

 private:
  wire::JsonFields fields_;
};

/// Decimal digits, up to kNumberMax. Nothing: it is something else.
std::optional<std::uint64_t> parse_whole_number(std::string_view digits);

}  // namespace inkmesh::server
