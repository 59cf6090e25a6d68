#include "wire/unsupported_parts.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <string>

namespace inkmesh::wire {
namespace {

// Names as plain_name() returns them.

/// On every write.
constexpr std::string_view kTrialRuns[] = {"dryrun", "validateonly"};
constexpr std::string_view kConditions[] = {"ifmatch", "ifversion", "expectedversion", "expectedseq"};
/// An update is always merged into its document.
constexpr std::string_view kReplacements[] = {"replace", "overwrite"};
/// A deletion is always permanent and takes everything.
constexpr std::string_view kDeletionOptions[] = {"soft", "ifempty"};
constexpr std::string_view kPermanence[] = {"permanent", "hard"};
constexpr std::string_view kDeletionConditions[] = {"ifnonematch", "ifunmodifiedsince"};
constexpr std::string_view kDeletionFilters[] = {"before", "after",   "since",  "until",  "olderthan", "cursor",
                                                 "limit",  "keep",    "filter", "where",  "prefix",    "op",
                                                 "ids",    "removes", "file",   "stroke", "strokes",   "strokeid"};
/// Filters too, but WebSocket clients may put them on every message, to say who sends it or to number it.
constexpr std::string_view kEnvelope[] = {"from", "to", "user", "client", "origin", "seq"};
/// Each list has some of these. Without its filter a list has everything, and scripts act on each entry.
constexpr std::string_view kListFilters[] = {"prefix", "startswith", "name",   "id",      "channel", "room",  "user",
                                             "userid", "sub",        "client", "node",    "filter",  "where", "q",
                                             "query",  "search",     "match",  "pattern", "cursor",  "after", "since",
                                             "from",   "before",     "until",  "offset",  "skip",    "page"};

/// How languages write false and an absent value. In lower case.
constexpr std::string_view kNegations[] = {"0", "0.0", "false", "f", "no", "n", "off", "none", "null", "undefined"};

template <typename Names>
bool is_listed(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

std::string in_lower_case(std::string_view text) {
  std::string lower;
  for (const char c : text)
    lower += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

}  // namespace

std::string plain_name(std::string_view name) {
  std::string plain = in_lower_case(name.substr(0, name.find('[')));
  plain.erase(std::remove_if(plain.begin(), plain.end(), [](char c) { return c == '_' || c == '-'; }), plain.end());
  return plain;
}

bool parameter_misleads(CallKind kind, std::string_view name, std::string_view value) {
  if (kind == CallKind::read) return false;
  const std::string plain = plain_name(name);
  const bool is_off = is_listed(kNegations, in_lower_case(value));
  const bool is_set = !value.empty() && !is_off;
  if (kind == CallKind::listing) return is_set && is_listed(kListFilters, plain);
  if (is_listed(kTrialRuns, plain)) return !is_off;
  if (kind == CallKind::deletion || kind == CallKind::deletion_message) {
    if (is_listed(kPermanence, plain)) return is_off;
    if (is_listed(kDeletionOptions, plain)) return !is_off;
    const bool selects =
        is_listed(kDeletionFilters, plain) || is_listed(kConditions, plain) || is_listed(kDeletionConditions, plain);
    // In a query, an empty value may come from an unset variable, which must not widen a deletion. But typed languages use one struct
    // for all messages, whose unset fields are empty or 0.
    if (kind == CallKind::deletion && (selects || is_listed(kEnvelope, plain))) return true;
    if (selects) return is_set && value != "{}" && value != "[]";
  }
  if (kind == CallKind::document_update && is_listed(kReplacements, plain)) return is_set;
  // -1 is the usual word for "forever", and * for "any version".
  if (plain == "ttl") return is_set && value != "-1";
  return is_listed(kConditions, plain) && !value.empty() && value != "*";
}

bool field_misleads(CallKind kind, std::string_view name, const JsonSlice& value) {
  // Serializers of typed languages write these for a field that is not set.
  if (value.kind == JsonKind::null) return false;
  const bool is_blank = value.text == R"("")" || (value.text == "false" && kind != CallKind::deletion_message);
  if (is_blank && kind != CallKind::deletion) return false;
  const bool is_string = value.kind == JsonKind::string;
  return parameter_misleads(kind, name, is_string ? value.text.substr(1, value.text.size() - 2) : value.text);
}

}  // namespace inkmesh::wire
