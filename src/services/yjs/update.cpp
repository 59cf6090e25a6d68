#include "services/yjs/update.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/utf8.h"
#include "services/yjs/update_reader.h"
#include "services/yjs/update_writer.h"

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

std::string write(const Update& update) {
  UpdateWriter writer;
  for (const Struct& part : update.structs)
    writer.add(part);
  for (const ClockRange& range : update.deletions)
    writer.add_deletion(range);
  return writer.take();
}

Update without(Update update, const SharedDeletions& known) {
  if (known == nullptr) return update;
  const auto is_known = [&known](const ClockRange& range) { return covers(*known, range); };
  Deletions& all = update.deletions;
  all.erase(std::remove_if(all.begin(), all.end(), is_known), all.end());
  return update;
}

}  // namespace inkmesh::yjs
