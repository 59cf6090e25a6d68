#include "yjs/update.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/utf8.h"
#include "yjs/lib0.h"

namespace inkmesh::yjs {
namespace {

constexpr std::string_view kHalf = "\xEF\xBF\xBD";  // U+FFFD, which Yjs writes for half of a pair

/// Cuts the letters of `from` after `units` of UTF-16. `rest` gets those behind.
void cut_letters(Struct& from, Struct& rest, Clock units) {
  const char* const begin = from.bytes.data();
  const char* const end = begin + from.bytes.size();
  const char* at = begin;
  const char* behind = nullptr;
  if (from.begins_with_half) --units;
  while (units > 0 && at != end) {
    const char* const ascii_end = past_ascii(at, at + std::min(units, static_cast<Clock>(end - at)));
    units -= static_cast<Clock>(ascii_end - at);
    at = ascii_end;
    if (units == 0 || at == end) break;
    const std::size_t length = utf8_multibyte(at, end);
    if (length == 4 && units == 1) {
      behind = at + length;
      break;
    }
    units -= length == 4 ? 2 : 1;
    at += length;
  }
  const bool halves = behind != nullptr;
  if (!halves) behind = at;
  from.bytes = {begin, static_cast<std::size_t>(at - begin)};
  from.ends_with_half = halves;
  rest.bytes = {behind, static_cast<std::size_t>(end - behind)};
  rest.begins_with_half = halves;
}

void cut_values(Struct& from, Struct& rest, Clock count) {
  Lib0Reader in(from.bytes);
  const char* const begin = in.position();
  for (; count > 0; --count) {
    if (from.content == Content::any) {
      in.skip_any(kDepthMax);
    } else {
      in.bytes();
    }
  }
  const std::size_t size = in.since(begin).size();
  rest.bytes.remove_prefix(size);
  from.bytes = from.bytes.substr(0, size);
}

/// Drops the clocks before `begin`. False: nothing is left.
bool begin_at(Struct& part, Clock begin) {
  if (part.end() <= begin) return false;
  if (part.id.clock < begin) part = cut(part, begin - part.id.clock);
  return true;
}

/// True when Yjs would join the two structs, which may be written as one then.
bool continues(const Struct& before, const Struct& next) {
  if (next.content != before.content || next.id != Id{before.id.client, before.end()}) return false;
  switch (next.content) {
    case Content::collected:
      return true;
    case Content::deleted:
    case Content::json:
    case Content::string:
    case Content::any:
      return next.has_left && next.left == Id{before.id.client, before.end() - 1} &&
             next.has_right == before.has_right && next.right == before.right;
    default:
      return false;
  }
}

using StructIterator = std::vector<Struct>::const_iterator;

/// The structs from `begin` that are written as one end here.
StructIterator end_of_run(StructIterator begin, StructIterator end) {
  while (++begin != end && continues(*std::prev(begin), *begin)) {
  }
  return begin;
}

void put_id(std::string& out, const Id& id) {
  put_number(out, id.client);
  put_number(out, id.clock);
}

void put_text(std::string& out, StructIterator begin, StructIterator end) {
  std::size_t size = 0;
  for (auto at = begin; at != end; ++at)
    size += at->bytes.size() + (at->begins_with_half ? kHalf.size() : 0) + (at->ends_with_half ? kHalf.size() : 0);
  put_number(out, size);
  for (auto at = begin; at != end; ++at) {
    if (at->begins_with_half) out += kHalf;
    out += at->bytes;
    if (at->ends_with_half) out += kHalf;
  }
}

/// Writes structs that continue each other as one.
void put_run(std::string& out, StructIterator begin, StructIterator end) {
  const Struct& first = *begin;
  out.push_back(static_cast<char>(static_cast<unsigned>(first.content) | (first.has_left ? 0x80U : 0U) |
                                  (first.has_right ? 0x40U : 0U) | (first.has_key ? 0x20U : 0U)));
  if (first.has_left) put_id(out, first.left);
  if (first.has_right) put_id(out, first.right);
  out += first.parent;
  if (first.content == Content::string) {
    put_text(out, begin, end);
    return;
  }
  const bool counted = first.content == Content::json || first.content == Content::any ||
                       first.content == Content::deleted || first.content == Content::collected;
  if (counted) put_number(out, std::prev(end)->end() - first.id.clock);
  for (; begin != end; ++begin)
    out += begin->bytes;
}

/// Writes the structs of one client, with a Skip in each gap.
void put_client(std::string& out, StructIterator begin, StructIterator end) {
  constexpr char kSkip = 10;
  std::string structs;
  std::uint64_t count = 0;
  Clock behind = begin->id.clock;
  for (auto at = begin; at != end;) {
    if (at->id.clock != behind) {
      structs.push_back(kSkip);
      put_number(structs, at->id.clock - behind);
      ++count;
    }
    const StructIterator run_end = end_of_run(at, end);
    put_run(structs, at, run_end);
    ++count;
    at = run_end;
    behind = std::prev(at)->end();
  }
  put_number(out, count);
  put_id(out, begin->id);
  out += structs;
}

/// Calls `put(begin, end)` for the parts of each client, behind the number of clients.
template <typename Part, typename ClientOf, typename Put>
void put_clients(std::string& out, const std::vector<Part>& parts, ClientOf&& client_of, Put&& put) {
  const auto end_of_client = [&](auto at) {
    return std::find_if(at, parts.end(), [&](const Part& part) { return client_of(part) != client_of(*at); });
  };
  std::uint64_t count = 0;
  for (auto at = parts.begin(); at != parts.end(); at = end_of_client(at))
    ++count;
  put_number(out, count);
  for (auto at = parts.begin(); at != parts.end();) {
    const auto end = end_of_client(at);
    put(at, end);
    at = end;
  }
}

/// Appends the parts of all updates to those of the first one.
template <typename Part>
std::vector<Part> all_of(std::vector<Update>& updates, std::vector<Part> Update::*parts) {
  if (updates.empty()) return {};
  std::size_t size = 0;
  for (const Update& update : updates)
    size += (update.*parts).size();
  std::vector<Part> all = std::move(updates.front().*parts);
  all.reserve(size);
  for (std::size_t i = 1; i < updates.size(); ++i)
    all.insert(all.end(), (updates[i].*parts).begin(), (updates[i].*parts).end());
  return all;
}

template <typename Part, typename Before>
void sort_parts(std::vector<Part>& parts, Before&& before) {
  if (!std::is_sorted(parts.begin(), parts.end(), before)) std::sort(parts.begin(), parts.end(), before);
}

/// Of two structs that begin together the longer one comes first, because it has both halves of its emoji. Of equal ones
/// the one without content comes first.
bool comes_before(const Struct& a, const Struct& b) {
  if (a.id != b.id) return a.id < b.id;
  return std::tie(b.length, a.content) < std::tie(a.length, b.content);
}

/// Keeps each clock once.
void drop_copies(std::vector<Struct>& structs) {
  auto kept = structs.begin();
  for (Struct& part : structs) {
    const bool same_client = kept != structs.begin() && std::prev(kept)->id.client == part.id.client;
    if (same_client && !begin_at(part, std::prev(kept)->end())) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  structs.erase(kept, structs.end());
}

void join(std::vector<ClockRange>& ranges) {
  auto kept = ranges.begin();
  for (const ClockRange& range : ranges) {
    const auto last = kept == ranges.begin() ? ranges.end() : std::prev(kept);
    if (last != ranges.end() && last->first.client == range.first.client && last->end >= range.first.clock) {
      last->end = std::max(last->end, range.end);
    } else {
      *kept++ = range;
    }
  }
  ranges.erase(kept, ranges.end());
}

}  // namespace

Struct cut(Struct& from, Clock length) {
  Struct rest = from;
  rest.id.clock += length;
  rest.length -= length;
  from.length = length;
  if (from.content == Content::collected) return rest;
  rest.has_left = true;
  rest.left = {rest.id.client, rest.id.clock - 1};
  rest.has_key = false;
  rest.parent = {};
  if (from.content == Content::string) {
    cut_letters(from, rest, length);
  } else if (from.content == Content::any || from.content == Content::json) {
    cut_values(from, rest, length);
  }
  return rest;
}

std::string write(const Update& update) {
  std::string out;
  put_clients(
      out, update.structs, [](const Struct& part) { return part.id.client; },
      [&out](auto begin, auto end) { put_client(out, begin, end); });
  put_clients(
      out, update.deletions, [](const ClockRange& range) { return range.first.client; },
      [&out](auto begin, auto end) {
        put_number(out, begin->first.client);
        put_number(out, static_cast<std::uint64_t>(end - begin));
        for (; begin != end; ++begin) {
          put_number(out, begin->first.clock);
          put_number(out, begin->end - begin->first.clock);
        }
      });
  return out;
}

Update merge(std::vector<Update> updates) {
  Update all{all_of(updates, &Update::structs), all_of(updates, &Update::deletions)};
  sort_parts(all.structs, comes_before);
  drop_copies(all.structs);
  sort_parts(all.deletions, [](const ClockRange& a, const ClockRange& b) { return a.first < b.first; });
  join(all.deletions);
  return all;
}

Update newer(Update update, const StateVector& than) {
  auto kept = update.structs.begin();
  Id known{kNumberMax + 1, 0};  // the first clock that the document lacks
  for (Struct& part : update.structs) {
    if (part.id.client != known.client) {
      const auto found = std::lower_bound(than.begin(), than.end(), Id{part.id.client, 0});
      const bool is_known = found != than.end() && found->client == part.id.client;
      known = {part.id.client, is_known ? found->clock : 0};
    }
    if (!begin_at(part, known.clock)) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  update.structs.erase(kept, update.structs.end());
  return update;
}

Update without(Update update, const SharedDeletions& known) {
  if (known == nullptr) return update;
  const auto is_known = [&known](const ClockRange& range) {
    const auto behind = std::upper_bound(known->begin(), known->end(), range.first,
                                         [](const Id& id, const ClockRange& other) { return id < other.first; });
    if (behind == known->begin()) return false;
    const ClockRange& before = *std::prev(behind);
    return before.first.client == range.first.client && before.end >= range.end;
  };
  Deletions& all = update.deletions;
  all.erase(std::remove_if(all.begin(), all.end(), is_known), all.end());
  return update;
}

}  // namespace inkmesh::yjs
