#include "node/http/other_pages.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>

#include "wire/unsupported_parts.h"

namespace inkmesh::node {
namespace {

// Names as plain_name() returns them.

/// Apps have no other use for these.
constexpr std::string_view kPagingNames[] = {
    "before",   "offset",  "until",     "olderthan",  "maxid",         "minid",        "beforeid",
    "afterid",  "sinceid", "pagetoken", "nexttoken",  "nextpagetoken", "endingbefore", "startingafter",
    "beforets", "afterts", "beforeseq", "startafter", "endbefore",     "continuation", "continuationtoken"};
/// These may also name a person or a view, so they count only with a number or a cursor.
constexpr std::string_view kAmbiguousNames[] = {"page", "skip", "after", "from", "to", "start", "end", "latest"};
constexpr std::string_view kUpperBounds[] = {"before", "until", "olderthan", "beforets", "to", "end", "latest"};
constexpr std::string_view kUnsetValues[] = {"", "0", "-1", "null", "undefined", "None", "nil", "false", "{}", "now"};

template <typename Names>
bool includes(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

/// In seconds, milliseconds, microseconds or nanoseconds. A caller's clock may be a little slow.
bool is_present_or_future(std::string_view value, std::int64_t now_s) {
  constexpr std::int64_t seconds_max = 100'000'000'000;
  constexpr std::int64_t slow_clock_s = 5;
  if (value == "Infinity") return true;
  std::int64_t time = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), time);
  if (error != std::errc() || (end != value.data() + value.size() && *end != '.')) return false;
  while (time >= seconds_max)
    time /= 1000;
  return time + slow_clock_s >= now_s;
}

}  // namespace

bool asks_for_other_page(std::string_view name, std::string_view value, std::int64_t now_s) {
  const std::string plain = wire::plain_name(name);
  if (includes(kUnsetValues, value) || (plain == "page" && value == "1")) return false;
  if (includes(kUpperBounds, plain) && is_present_or_future(value, now_s)) return false;
  const bool is_position = value.front() == '{' || (value.front() >= '0' && value.front() <= '9');
  return includes(kPagingNames, plain) || (includes(kAmbiguousNames, plain) && is_position);
}

}  // namespace inkmesh::node
