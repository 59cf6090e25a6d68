#include "yjs/update.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/utf8.h"
#include "yjs/update_reader.h"
#include "yjs/update_writer.h"

namespace inkmesh::yjs {
namespace {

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

void skip_value(Lib0Reader& in, Content content) {
  if (content == Content::any) {
    in.skip_any();
  } else {
    in.bytes();
  }
}

void cut_values(Struct& from, Struct& rest, Clock count) {
  Lib0Reader in(from.bytes);
  const char* const begin = in.position();
  for (; count > 0; --count)
    skip_value(in, from.content);
  const std::size_t size = in.since(begin).size();
  rest.bytes.remove_prefix(size);
  from.bytes = from.bytes.substr(0, size);
}

Clock letters_within(const Struct& part, std::size_t bytes) {
  Clock units = part.begins_with_half ? 1 : 0;
  const char* const begin = part.bytes.data();
  const char* const end = begin + part.bytes.size();
  const char* const limit = begin + bytes;
  for (const char* at = begin; at != end;) {
    const char* const ascii_end = past_ascii(at, std::max(at, limit));
    units += static_cast<Clock>(ascii_end - at);
    at = ascii_end;
    if (at == end) break;
    const std::size_t length = static_cast<unsigned char>(*at) < 0x80 ? 1 : utf8_multibyte(at, end);
    at += length;
    if (at > limit && units > 0) break;
    units += length == 4 ? 2 : 1;
  }
  return units;
}

Clock values_within(const Struct& part, std::size_t bytes) {
  Lib0Reader in(part.bytes);
  Clock count = 0;
  for (skip_value(in, part.content); in.since(part.bytes.data()).size() <= bytes; skip_value(in, part.content))
    ++count;
  return std::max<Clock>(count, 1);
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

/// Sorts the structs, and keeps each clock once.
void drop_copies(std::vector<Struct>& structs) {
  if (!std::is_sorted(structs.begin(), structs.end(), comes_before)) {
    std::sort(structs.begin(), structs.end(), comes_before);
  }
  auto kept = structs.begin();
  for (Struct& part : structs) {
    const bool same_client = kept != structs.begin() && std::prev(kept)->id.client == part.id.client;
    if (same_client && !start_at(part, std::prev(kept)->end())) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  structs.erase(kept, structs.end());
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

bool start_at(Struct& part, Clock start) {
  if (part.end() <= start) return false;
  if (part.id.clock < start) part = cut(part, start - part.id.clock);
  return true;
}

Clock clocks_within(const Struct& part, std::size_t bytes) {
  if (part.length == 1 || part.bytes.size() <= bytes) return part.length;
  return part.content == Content::string ? letters_within(part, bytes) : values_within(part, bytes);
}

std::variant<Update, Refusal> read(std::string_view bytes, std::size_t parts_max) {
  UpdateReader reader(bytes);
  Update update;
  for (Struct part; update.parts() <= parts_max && reader.next_struct(part);)
    update.structs.push_back(part);
  for (ClockRange range; update.parts() <= parts_max && reader.next_deletion(range);)
    append(update.deletions, range);
  if (!reader.ok()) return reader.refusal();
  if (update.parts() > parts_max) return Refusal{"an update with more than 400,000 structs and deletions", true};
  if (!reader.is_regular()) {
    drop_copies(update.structs);
    sort_and_join(update.deletions);
  }
  return update;
}

std::string write(const Update& update) {
  UpdateWriter writer;
  for (const Struct& part : update.structs)
    writer.add(part);
  for (const ClockRange& range : update.deletions)
    writer.add_deletion(range);
  return writer.take();
}

Update merge(std::vector<Update> updates) {
  Update all{all_of(updates, &Update::structs), all_of(updates, &Update::deletions)};
  drop_copies(all.structs);
  sort_and_join(all.deletions);
  return all;
}

Update newer(Update update, const StateVector& than) {
  auto kept = update.structs.begin();
  Id known{kNumberMax + 1, 0};  // the first clock that the document lacks
  for (Struct& part : update.structs) {
    if (part.id.client != known.client) known = {part.id.client, clock_of(than, part.id.client)};
    if (!start_at(part, known.clock)) continue;
    if (&*kept != &part) *kept = part;
    ++kept;
  }
  update.structs.erase(kept, update.structs.end());
  return update;
}

Update without(Update update, const SharedDeletions& known) {
  if (known == nullptr) return update;
  const auto is_known = [&known](const ClockRange& range) { return covers(*known, range); };
  Deletions& all = update.deletions;
  all.erase(std::remove_if(all.begin(), all.end(), is_known), all.end());
  return update;
}

}  // namespace inkmesh::yjs
