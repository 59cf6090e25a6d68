#include "node/http/request_input.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <set>
#include <utility>

#include "base/json_scanner.h"
#include "base/mutex.h"
#include "base/query.h"
#include "base/text.h"
#include "base/unicode_text.h"
#include "node/process/logging.h"
#include "wire/client_codec.h"

namespace inkmesh::node {
namespace {

template <typename Names>
bool is_among(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

/// The parameters or the fields of one request that its route does not know.
class UnknownParts {
 public:
  /// `noun`: "parameter" or "field". `known` outlives this.
  UnknownParts(const char* noun, const std::vector<std::string>& known) : noun_(noun), known_(known) {}

  void add(const std::string& name, bool has_value, bool misleads) {
    constexpr std::size_t names_max = 10;
    if (misleads) {
      throw BadRequest(std::string("the ") + noun_ + " " + shown_name(name) +
                       " is not supported here, and ignoring it would change the result. Nothing was done" +
                       (known_.empty() ? "" : ". This call takes " + joined(known_)));
    }
    // Cache busters often have a random name without a value.
    if (has_value && names_.size() < names_max) names_.insert(shown_name(name));
  }

  /// Logs each set of names once, and only a limited number of them, because clients choose the names.
  void warn() const {
    constexpr std::size_t warnings_max = 20;
    static Mutex mutex;
    static std::set<std::string> logged;
    if (names_.empty()) return;
    const std::string names = joined({names_.begin(), names_.end()});
    const MutexLock lock(mutex);
    if (logged.size() >= warnings_max || !logged.insert(names).second) return;
    log_each(Severity::warning, std::string("an HTTP request has a ") + noun_ + " that its route ignores",
             {{"names", names}, {"route_takes", known_.empty() ? "none" : joined(known_)}});
  }

 private:
  const char* const noun_;
  const std::vector<std::string>& known_;
  std::set<std::string> names_;
};

/// False if `body` is no JSON object.
bool check_fields(std::string_view body, const std::vector<std::string>& known, CallKind kind) {
  JsonScanner scanner(body, static_cast<unsigned>(kDataDepthMax));
  if (!scanner.begin_object()) return false;
  UnknownParts unknown("field", known);
  std::string_view key;
  for (JsonSlice value; scanner.next_member(key) && scanner.value(value);) {
    const std::string name = json_unescape(key).value_or(std::string());
    const bool has_value = value.kind != JsonKind::null && value.text != "false" && value.text != R"("")";
    if (!is_among(known, name)) unknown.add(name, has_value, wire::field_misleads(kind, name, value));
  }
  unknown.warn();
  return true;
}

/// Nothing: the parameter is no entry of a cursor.
std::optional<std::string> origin_in(const std::string& name) {
  constexpr std::string_view start = "cursor[";
  if (starts_with(name, start) && ends_with(name, "]"))
    return name.substr(start.size(), name.size() - start.size() - 1);
  return valid_origin(name) ? std::optional(name) : std::nullopt;
}

}  // namespace

QueryParameters::QueryParameters(std::string_view query, const std::vector<std::string>& known, CallKind kind,
                                 BelongsToApp belongs_to_app) {
  const bool takes_cursor = is_among(known, "cursor");
  UnknownParts unknown("parameter", known);
  while (!query.empty()) {
    const QueryParameter parameter = take_parameter(query);
    if (parameter.name.empty()) continue;
    std::string name;
    append_percent_decoded(name, parameter.name);
    const std::optional<std::string> origin = takes_cursor ? origin_in(name) : std::nullopt;
    const bool is_of_app = belongs_to_app != nullptr && belongs_to_app(name, parameter.value.value_or(""));
    if (!origin && (is_of_app || !is_among(known, name))) {
      const std::string value = parameter.value.value_or("%");
      unknown.add(name, !value.empty(), wire::parameter_misleads(kind, name, value));
      continue;
    }
    const std::string own = origin ? "an entry of cursor" : name;
    if (!parameter.value) throw BadRequest("the query is not valid percent-encoding in " + own);
    std::string& kept =
        (origin ? cursor_entries_ : values_).emplace(origin.value_or(name), *parameter.value).first->second;
    // A form sends a ticked checkbox as `removed=0&removed=1`.
    if (kept != *parameter.value && name != "removed") throw BadRequest("the query has " + own + " twice");
    kept = *parameter.value;
  }
  if (!cursor_entries_.empty() && values_.count("cursor") != 0) throw BadRequest("the query has cursor twice");
  unknown.warn();
}

bool QueryParameters::has(std::string_view name) const {
  return values_.count(name) != 0 || (name == "cursor" && !cursor_entries_.empty());
}

std::string QueryParameters::text(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::string() : found->second;
}

std::optional<Cursor> QueryParameters::cursor() const {
  if (cursor_entries_.empty()) return wire::parse_cursor(text("cursor"));
  Cursor::Map seqs;
  seqs.reserve(cursor_entries_.size());
  for (const auto& [origin, digits] : cursor_entries_) {
    const std::optional<std::uint64_t> seq = parse_whole_number(digits);
    if (!seq || !valid_origin(origin))
      throw BadRequest("cursor[ORIGIN]=N must have an origin and a whole number from an earlier answer");
    seqs.emplace_back(origin, *seq);
  }
  return Cursor(std::move(seqs));
}

StrictFields::StrictFields(std::string_view json, std::vector<std::string> known, const std::string& expected) {
  constexpr unsigned depth_max = 16;
  JsonScanner scanner(json, depth_max);
  if (!scanner.begin_object()) throw BadRequest("the body must be a JSON object with " + expected);
  std::string_view key;
  for (JsonSlice value; scanner.next_member(key) && scanner.value(value);) {
    const std::string name = json_unescape(key).value_or(std::string());
    if (!is_among(known, name)) {
      const std::string last = " and " + known.back();
      known.pop_back();
      throw BadRequest("the body may have only the fields " + joined(known) + last + ", not " + shown_name(name));
    }
    if (values_.count(name) != 0) throw BadRequest("the body has " + name + " twice");
    if (value.kind != JsonKind::null) values_.emplace(name, value);
  }
  if (scanner.fault() != nullptr || !scanner.end())
    throw BadRequest("the body is not valid JSON, at byte " + std::to_string(scanner.fault_at()));
}

std::optional<std::string> StrictFields::text(const std::string& name, const std::string& form) const {
  const auto found = values_.find(name);
  if (found == values_.end()) return std::nullopt;
  auto value = found->second.kind == JsonKind::string ? json_unescape(found->second.text) : std::nullopt;
  if (!value) throw BadRequest(name + " must be a string" + form);
  return value;
}

bool StrictFields::flag(const std::string& name) const {
  const auto found = values_.find(name);
  const std::string_view value = found == values_.end() ? "false" : found->second.text;
  if (value != "true" && value != "false") throw BadRequest(name + " must be true or false");
  return value == "true";
}

std::optional<std::uint64_t> parse_whole_number(std::string_view digits) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size() || number > kNumberMax) return std::nullopt;
  return number;
}

std::string shown_name(std::string_view name) {
  constexpr std::size_t bytes_max = 19;  // 120 random bits take 20 characters
  const bool is_plain = std::all_of(name.begin(), name.end(), [](char c) { return c >= ' ' && c <= '~'; });
  return is_plain && name.size() <= bytes_max ? std::string(name) : "(name not shown)";
}

void check_query(std::string_view query, CallKind kind) {
  static_cast<void>(QueryParameters(query, {}, kind));
}

void check_unused_body(std::string_view body, CallKind kind) {
  const std::string text = as_utf8(body);
  if (check_fields(text, {}, kind)) return;
  JsonScanner list(text, static_cast<unsigned>(kDataDepthMax));
  if (kind == CallKind::deletion && list.begin_array() && list.next_element())
    throw BadRequest("the body is a list, but this call can only delete everything. Nothing was done");
  check_query(text, kind);
}

void check_stroke_fields(std::string_view body) {
  static const std::vector<std::string> fields = {"client", "op", "data", "removes", "retry"};
  check_fields(body, fields, CallKind::write);
}

void check_signal_fields(std::string_view body) {
  static const std::vector<std::string> fields = {"client", "data", "key", "to"};
  check_fields(body, fields, CallKind::write);
}

}  // namespace inkmesh::node
