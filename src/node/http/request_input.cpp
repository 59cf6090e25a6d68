#include "node/http/request_input.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <iterator>
#include <utility>

#include "base/query.h"
#include "base/text.h"
#include "wire/client_codec.h"
#include "wire/json_scanner.h"

namespace inkmesh::node {
namespace {

/// Bounds the time that comparing names takes on the core's thread.
constexpr std::size_t kExtraParametersMax = 100;

/// The parameters and fields of all routes, and what other APIs call paging, conditions and trial runs. As stem_of() returns them.
constexpr std::string_view kMeaningfulNames[] = {
    "after",   "before", "channel",        "client",   "count",     "cursor",     "data",   "end",     "filter",
    "format",  "from",   "includeremoved", "jti",      "limit",     "method",     "node",   "nodes",   "offset",
    "op",      "order",  "page",           "pagesize", "pagetoken", "perpage",    "prefix", "removed", "removes",
    "replace", "retry",  "reverse",        "room",     "seq",       "since",      "skip",   "sort",    "start",
    "sub",     "to",     "until",          "user",     "version",   "maxresults", "mode",   "next",    "overwrite",
    "first",   "last",   "latest",         "tail"};

/// These ask for something also as the start of a name, as in `after_seq` and `startTime`.
constexpr std::string_view kMeaningfulStarts[] = {"after", "before", "since", "start", "until"};

/// The starts of names that ask for a condition, a trial run or a lifetime, in a query or a body.
constexpr std::string_view kUnsupportedStarts[] = {"ifmatch",      "ifno",    "ifunmod",  "ifversion",
                                                   "ifseq",        "ifempty", "expected", "dryrun",
                                                   "validateonly", "ttl",     "expire",   "ephemeral"};

/// With what tracing, audit logs and API gateways add.
constexpr std::string_view kCacheBusters[] = {"apikey", "apiversion", "timestamp", "ts",     "cb",        "nonce",
                                              "pretty", "r",          "rand",      "random", "requestid", "rnd",
                                              "t",      "traceid",    "v",         "reason", "comment"};

template <typename Names>
bool is_among(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

template <typename Starts>
bool starts_with_any(std::string_view stem, const Starts& starts) {
  return std::any_of(std::begin(starts), std::end(starts), [stem](auto start) { return starts_with(stem, start); });
}

/// The letters before any subscript, in lower case: `dryrun` for `dry_run`, `dryRun` and `dry-run[0]`.
std::string stem_of(std::string_view name) {
  std::string stem;
  for (const char c : name.substr(0, name.find_first_of("[."))) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalpha(byte) != 0) stem += static_cast<char>(std::tolower(byte));
  }
  return stem;
}

/// True if they differ by at most one added, missing, wrong or swapped letter after the first.
bool resembles(std::string_view a, std::string_view b) {
  const auto same = static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  if (same == 0) return false;
  a.remove_prefix(same);
  b.remove_prefix(same);
  while (!a.empty() && !b.empty() && a.back() == b.back()) {
    a.remove_suffix(1);
    b.remove_suffix(1);
  }
  return (a.size() <= 1 && b.size() <= 1) || (a.size() == 2 && b.size() == 2 && a[0] == b[1] && a[1] == b[0]);
}

bool is_tolerated(std::string_view name, std::string_view value, const std::vector<std::string>& known, Extras extras) {
  const std::string stem = stem_of(name);
  // These describe the answer that the caller gets anyway.
  if ((name == "format" && value == "json") || (name == "limit" && value == "1000" && is_among(known, "since")))
    return true;
  if (starts_with_any(stem, kMeaningfulStarts) || starts_with_any(stem, kUnsupportedStarts)) return false;
  // As in `sinse`, `since_ms` and `nextCursor`.
  const auto is_meant = [&stem](const std::string& own) {
    return resembles(stem, own) || starts_with(stem, own) || ends_with(stem, own);
  };
  if (is_among(kMeaningfulNames, stem) || std::any_of(known.begin(), known.end(), is_meant)) return false;
  const bool is_number = name.find_first_not_of("0123456789.") == std::string_view::npos;
  if (extras == Extras::meaningless) return true;
  // Without a value it may be the end of a room's name, as in `plan?v2`, unless it is a random number.
  if (value.empty()) return stem == "nocache" || (is_number && name.size() > 4);
  return is_number || starts_with(name, "_") || starts_with(name, "utm_") || is_among(kCacheBusters, stem) ||
         stem.find("cache") != std::string::npos || stem.find("bust") != std::string::npos;
}

/// Nothing: the parameter is no entry of a cursor.
std::optional<std::string> origin_in(const std::string& name) {
  constexpr std::string_view start = "cursor[";
  if (starts_with(name, start) && ends_with(name, "]"))
    return name.substr(start.size(), name.size() - start.size() - 1);
  return valid_origin(name) ? std::optional(name) : std::nullopt;
}

bool is_json_string(const wire::JsonSlice& value, std::string_view text) {
  return value.kind == wire::JsonKind::string && wire::unescape(value.text) == text;
}

}  // namespace

QueryParameters::QueryParameters(std::string_view query, const std::vector<std::string>& known, Extras extras) {
  const bool takes_cursor = is_among(known, "cursor");
  for (std::size_t extra_count = 0; !query.empty();) {
    const QueryParameter parameter = take_parameter(query);
    if (parameter.name.empty()) continue;
    std::string name;
    append_percent_decoded(name, parameter.name);
    const std::optional<std::string> origin = takes_cursor ? origin_in(name) : std::nullopt;
    if (origin || is_among(known, name)) {
      const std::string own = origin ? "an entry of cursor" : name;
      if (!parameter.value) throw BadRequest("the query is not valid percent-encoding in " + own);
      const auto kept = (origin ? cursor_entries_ : values_).emplace(origin.value_or(name), *parameter.value).first;
      if (kept->second != *parameter.value) throw BadRequest("the query has " + own + " twice");
    } else if (!is_tolerated(name, parameter.value.value_or(""), known, extras)) {
      throw BadRequest("the query has an unknown parameter, " + shown_name(name) + ". This address takes " +
                       (known.empty() ? "none" : joined(known)));
    } else if (++extra_count > kExtraParametersMax) {
      throw BadRequest("the query has more than " + std::to_string(kExtraParametersMax) + " unknown parameters");
    }
  }
  if (!cursor_entries_.empty() && values_.count("cursor") != 0) throw BadRequest("the query has cursor twice");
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

void expect_no_parameters(std::string_view query, Extras extras) {
  static_cast<void>(QueryParameters(query, {}, extras));
}

void expect_no_body(std::string_view body) {
  if (starts_with(body, "null")) body.remove_prefix(4);
  if (body.find_first_not_of("{}[]\" \t\r\n") != std::string_view::npos)
    throw BadRequest("this call takes no body: its arguments belong in the URL");
}

void check_stroke_fields(std::string_view body, std::string_view channel) {
  constexpr std::string_view fields[] = {"client", "op", "data", "removes", "retry"};
  std::map<std::string, std::string_view, std::less<>> given;
  std::map<std::string_view, std::string> lookalikes;
  wire::JsonScanner scanner(body, static_cast<unsigned>(kDataDepthMax));
  scanner.begin_object();
  std::string_view key;
  for (wire::JsonSlice value; scanner.next_member(key) && scanner.value(value);) {
    const std::string name = wire::unescape(key).value_or(std::string());
    if (is_among(fields, name)) {
      if (given.emplace(name, value.text).first->second != value.text)
        throw BadRequest("the body has " + name + " twice");
    } else if (value.kind != wire::JsonKind::null && value.text != "false" && value.text != R"("")") {
      if (name == "channel" && !is_json_string(value, channel))
        throw BadRequest("the body names another channel than the URL");
      const std::string stem = stem_of(name);
      if (starts_with_any(stem, kUnsupportedStarts))
        throw BadRequest("the body has the field " + shown_name(name) + ", which a publish does not support");
      for (const std::string_view field : fields) {
        if (resembles(stem, field)) lookalikes.emplace(field, name);
      }
    }
  }
  // Next to `data`, a field such as `date` is the caller's own.
  for (const auto& [field, name] : lookalikes) {
    if (given.count(field) == 0)
      throw BadRequest("the body has an unknown field, " + shown_name(name) + ": write " + std::string(field));
  }
}

}  // namespace inkmesh::node
