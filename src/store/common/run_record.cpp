#include "store/common/run_record.h"

#include <memory>
#include <utility>

#include "base/invariant.h"
#include "base/varint.h"
#include "store/common/compression.h"
#include "store/common/record.h"
#include "store/common/single_records.h"

namespace inkmesh::store {
namespace {

enum RunFlag : unsigned {
  is_duplicate = 1,
  has_new_author = 2,
  has_removes = 4,
  is_gap = 8,
  skips_numbers = 16,
  has_new_removed_at = 32,
  all_run_flags = 63,
};

/// Entries are stored as their differences from these values.
struct PreviousEntry {
  Seq seq = 0;
  TimeUs ts = 0;
  Op op = 0;
  std::uint64_t removed_at = 0;
  std::string_view client = {};
  std::string_view user = {};
};

/// The lowest bit is the sign.
void put_difference(std::string& out, std::uint64_t& previous, std::uint64_t number) {
  put_varint(out, number >= previous ? 2 * (number - previous) : 2 * (previous - number) + 1);
  previous = number;
}

std::uint64_t take_difference(PayloadReader& reader, std::uint64_t& previous) {
  const std::uint64_t stored = reader.varint();
  return previous = stored % 2 == 0 ? previous + stored / 2 : previous - stored / 2;
}

void put_long_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out.append(text);
}

std::optional<RangeSet> take_ranges(PayloadReader& reader) {
  return RangeSet::from_bytes(reader.bytes(reader.varint()));
}

void put_entry(std::string& out, const RunEntry& entry, PreviousEntry& previous) {
  // All fields are named, so that a new field does not compile until it is stored.
  const auto& [channel, origin, seq, ts, client, op, data, duplicate, user, removes, gap] = *entry.stroke;
  require(first_seq(*entry.stroke) > previous.seq, "the entries of a run are in order");
  const Seq skipped = first_seq(*entry.stroke) - std::exchange(previous.seq, seq) - 1;
  const bool is_new_author = gap == nullptr && (client != previous.client || user != previous.user);
  const bool is_new_removed_at = entry.removed_at != previous.removed_at;
  const auto flag = [](RunFlag bit, bool is_set) { return is_set ? bit : 0U; };
  out.push_back(static_cast<char>(flag(is_duplicate, duplicate && gap == nullptr) |
                                  flag(has_new_author, is_new_author) | flag(has_removes, removes != nullptr) |
                                  flag(is_gap, gap != nullptr) | flag(skips_numbers, skipped != 0) |
                                  flag(has_new_removed_at, is_new_removed_at)));
  if (skipped != 0) put_varint(out, skipped);
  if (is_new_removed_at) put_difference(out, previous.removed_at, entry.removed_at);
  put_difference(out, previous.ts, ts);
  if (removes != nullptr) put_long_text(out, removes->to_bytes());
  if (gap != nullptr) {
    put_varint(out, seq - gap->first);
    append_number(out, gap->running_hash);
    put_long_text(out, gap->ops.to_bytes());
    return;
  }
  if (is_new_author) {
    append_short_text(out, previous.client = client);
    append_short_text(out, previous.user = user);
  }
  put_difference(out, previous.op, op);
  put_long_text(out, data);
}

// The functions below return false for an entry that the core cannot have written, because peers would refuse it.

bool take_gap(PayloadReader& reader, unsigned flags, Stroke& stroke) {
  const Seq first = std::exchange(stroke.seq, stroke.seq + reader.varint());
  const std::uint64_t running_hash = reader.number();
  std::optional<RangeSet> ops = take_ranges(reader);
  if (!ops || (flags & (is_duplicate | has_new_author)) != 0) return false;
  stroke.gap = std::make_shared<const Gap>(Gap{first, running_hash, std::move(*ops)});
  return true;
}

bool take_content(PayloadReader& reader, unsigned flags, PreviousEntry& previous, Stroke& stroke) {
  if ((flags & has_new_author) != 0) {
    previous.client = reader.name();
    previous.user = reader.name();
    if (!valid_author(previous.client) || (!previous.user.empty() && !valid_user(previous.user))) return false;
  }
  stroke.client = previous.client;
  if (!previous.user.empty()) stroke.user = previous.user;
  stroke.duplicate = (flags & is_duplicate) != 0;
  stroke.op = take_difference(reader, previous.op);
  stroke.data = reader.bytes(reader.varint());
  return !stroke.client.empty() && in_range(stroke.op, 1) && stroke.data.size() <= kDataBytesMax &&
         (!stroke.data.empty() || stroke.removes != nullptr);
}

bool take_entry(PayloadReader& reader, PreviousEntry& previous, Stroke& stroke) {
  const unsigned flags = reader.number<std::uint8_t>();
  stroke.seq = previous.seq + 1 + ((flags & skips_numbers) != 0 ? reader.varint() : 0);
  if ((flags & has_new_removed_at) != 0) take_difference(reader, previous.removed_at);
  stroke.ts = take_difference(reader, previous.ts);
  if ((flags & has_removes) != 0) {
    std::optional<RangeSet> removes = take_ranges(reader);
    if (!removes || removes->empty()) return false;
    stroke.removes = std::make_shared<const RangeSet>(std::move(*removes));
  }
  const bool is_valid =
      (flags & is_gap) != 0 ? take_gap(reader, flags, stroke) : take_content(reader, flags, previous, stroke);
  previous.seq = stroke.seq;
  return is_valid && reader.good() && flags <= all_run_flags && in_range(stroke.seq, 1) && in_range(stroke.ts, 0) &&
         in_range(previous.removed_at, 0);
}

std::optional<RunHeader> take_header(PayloadReader& value, RecordKind kind) {
  const std::optional<Seq> first = take_first(value, kind);
  const RunHeader header{first.value_or(0), value.number<std::uint8_t>(), value.varint()};
  const bool is_valid = first && value.good() && header.entries >= 1 && header.entries <= kRunEntriesMax &&
                        header.unpacked_bytes <= kUnpackedBytesMax;
  return is_valid ? std::optional(header) : std::nullopt;
}

RunEntries take_entries(std::string_view plain, const RunHeader& header, const KeyNames& names, Seq last) {
  PayloadReader reader(plain);
  PreviousEntry previous{header.first - 1};
  RunEntries entries;
  entries.reserve(header.entries);
  while (entries.size() < header.entries) {
    auto stroke = std::make_shared<Stroke>();
    stroke->channel = names.channel;
    stroke->origin = names.other;
    if (!take_entry(reader, previous, *stroke)) return {};
    entries.push_back({std::move(stroke), previous.removed_at});
  }
  if (!reader.at_end() || first_seq(*entries.front().stroke) != header.first || previous.seq != last) return {};
  return entries;
}

}  // namespace

std::size_t unpacked_bytes_of(const Stroke& stroke) {
  constexpr std::size_t numbers_bytes = 8;
  return numbers_bytes + stroke.data.size() + (stroke.removes == nullptr ? 0 : stroke.removes->to_bytes().size()) +
         (stroke.gap == nullptr ? 0 : sizeof(Gap::running_hash) + stroke.gap->ops.to_bytes().size());
}

std::string encode_run(RecordKind kind, std::string_view key, RunEntries::const_iterator begin,
                       RunEntries::const_iterator end) {
  const Seq first = first_seq(*begin->stroke);
  thread_local std::string plain;
  plain.clear();
  PreviousEntry previous{first - 1};
  for (auto entry = begin; entry != end; ++entry)
    put_entry(plain, *entry, previous);
  constexpr std::size_t header_bytes_max = 32;
  const std::string_view stored = packed(plain);
  std::string value(kChecksumBytes, '\0');
  value.reserve(header_bytes_max + stored.size());
  append_first(value, kind, first);
  append_number(value, static_cast<std::uint8_t>(end - begin));
  put_varint(value, plain.size());
  value.append(stored);
  seal(key, value.data(), value.size());
  return value;
}

RunEntries decode_run(RecordKind kind, std::string_view key, std::string_view value) {
  const std::optional<KeyNames> names = names_in_key(key, sizeof(Seq));
  if (!names) return {};
  PayloadReader reader(value);
  const std::optional<RunHeader> header = take_header(reader, kind);
  const std::string_view stored = reader.rest();
  // A damaged page can name a value that ends past the end of the file, so its size is checked before its checksum.
  if (header && stored.size() <= header->unpacked_bytes && is_intact(key, value)) {
    const std::optional<std::string_view> plain = unpacked(stored, header->unpacked_bytes);
    return plain ? take_entries(*plain, *header, *names, seq_in_key(key)) : RunEntries();
  }
  RunEntry single = decode_single_stroke(kind, key, value, *names);
  return single.stroke == nullptr ? RunEntries() : RunEntries{std::move(single)};
}

std::optional<RunHeader> peek_run(RecordKind kind, std::string_view value) {
  // A removed stroke of format 4 has random bytes in place of the kind, but it begins with a small number instead of a checksum.
  if (kind == RecordKind::history && PayloadReader(value).number() <= UINT32_MAX) return std::nullopt;
  PayloadReader reader(value);
  return take_header(reader, kind);
}

std::size_t entries_in_run(RecordKind kind, std::string_view value) {
  const std::optional<RunHeader> header = peek_run(kind, value);
  return header ? header->entries : 1;
}

bool is_removed_intact(std::string_view key, std::string_view value) {
  return names_in_key(key, sizeof(Seq)) ? !decode_run(RecordKind::history, key, value).empty()
                                        : decode_forgotten(key, value).has_value();
}

}  // namespace inkmesh::store
