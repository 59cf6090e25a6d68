// Reads the query and checks the body of a request for all routes, so that no call succeeds by ignoring a part that would change its result.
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

namespace inkmesh::node {

/// route() answers it with 400. The message never repeats a value, which could be a secret.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The unknown parameters that a route tolerates.
enum class Extras : std::uint8_t {
  /// All but misspellings of its own, and names that ask for something, such as `limit` or `dry_run`.
  meaningless,
  /// Only the usual cache busters and tracing ids. For lists, where an ignored filter returns everything, and for permanent deletions.
  cache_busters,
};

class QueryParameters {
 public:
  /// Throws BadRequest for a parameter that is neither `known` nor tolerated, or that has two different values.
  QueryParameters(std::string_view query, const std::vector<std::string>& known, Extras extras = Extras::meaningless);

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

/// Decimal digits, up to kNumberMax.
std::optional<std::uint64_t> parse_whole_number(std::string_view digits);

/// A caller's name of a parameter or field, for an error message. A placeholder if it looks like a token or key.
std::string shown_name(std::string_view name);

// These throw BadRequest.

void expect_no_parameters(std::string_view query, Extras extras = Extras::meaningless);
/// Tolerates what clients send in place of nothing, such as `{}`.
void expect_no_body(std::string_view body);
/// Refuses fields that are misspelled, have two values, or contradict the URL. `body` is a valid JSON object.
void check_stroke_fields(std::string_view body, std::string_view channel);

}  // namespace inkmesh::node
