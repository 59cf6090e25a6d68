// The values that several mesh messages contain, as bytes: names, lists of hashes, cursors and runs of strokes.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/invariant.h"
#include "inkmesh/cursor.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/stroke.h"
#include "wire/byte_archive.h"

namespace inkmesh::wire {

// The smallest size of each value in bytes. The reader refuses a count of more values than fit into the message.
constexpr std::size_t kNameBytesMin = 2;
constexpr std::size_t kOriginBytesMin = 11;
constexpr std::size_t kSeqBytesMin = 1;
constexpr std::size_t kCountBytesMin = 1;
constexpr std::size_t kStrokeBytesMin = 5;

/// The memory of a cursor's entry.
constexpr std::size_t kCursorEntryMemory = sizeof(Cursor::Map::value_type);

inline bool valid_epoch(std::string_view epoch) {
  return epoch.size() == kEpochBytes && std::all_of(epoch.begin(), epoch.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
         });
}

/// Empty: none is known.
inline bool valid_epoch_or_none(std::string_view epoch) {
  return epoch.empty() || valid_epoch(epoch);
}

inline Name channel_name(Channel& value) {
  return {value, valid_channel};
}
inline Name channel_or_none(Channel& value) {
  return {value, [](std::string_view name) { return name.empty() || valid_channel(name); }};
}
inline Name origin_name(Origin& value) {
  return {value, valid_origin};
}
inline Name client_name(ClientName& value) {
  return {value, valid_client};
}
/// Empty: the client had no token.
inline Name user_id(std::string& value) {
  return {value, [](std::string_view id) { return valid_text(id, kUserBytesMax); }};
}
/// Empty: the signal has none.
inline Name key_of_signal(std::string& value) {
  return {value, [](std::string_view key) { return key.empty() || valid_client(key); }};
}
inline Number seq_from_1(Seq& value) {
  return {value, 1};
}

/// A list of hashes or connection ids.
struct Bits64List {
  std::vector<std::uint64_t>& values;
  std::size_t count_max = SIZE_MAX;
};

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Bits64List& list) {
  ar.varint(list.values.size());
  for (const std::uint64_t value : list.values)
    ar.fixed64(value);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Bits64List& list) {
  list.values.resize(ar.count(sizeof(std::uint64_t), list.count_max, sizeof(std::uint64_t)));
  for (std::uint64_t& value : list.values)
    value = ar.fixed64();
}

/// A list of nodes or channels.
struct NameList {
  std::vector<std::string>& values;
  bool (*valid)(std::string_view);
  std::size_t count_max = SIZE_MAX;
};

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const NameList& list) {
  ar.varint(list.values.size());
  for (const std::string& name : list.values)
    put_name(ar, name);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, NameList& list) {
  list.values.resize(ar.count(kNameBytesMin, list.count_max, sizeof(std::string)));
  for (std::string& name : list.values)
    ar(Name{name, list.valid});
}

/// An enumerator from 0 to `last`, as one byte.
template <class Enum>
struct EnumByte {
  Enum& value;
  Enum last;
};
template <class Enum>
EnumByte(Enum&, Enum) -> EnumByte<Enum>;

template <class Enum>
void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const EnumByte<Enum>& field) {
  ar.byte(static_cast<std::uint8_t>(field.value));
}
template <class Enum>
void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, EnumByte<Enum>& field) {
  field.value = static_cast<Enum>(checked_number(ar.byte(), 0, static_cast<std::uint8_t>(field.last)));
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Cursor& cursor) {
  ar.varint(cursor.size());
  for (const auto& [origin, seq] : cursor.seqs()) {
    put_name(ar, origin);
    ar.varint(seq);
  }
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Cursor& cursor) {
  const std::size_t count = ar.count(kOriginBytesMin + kSeqBytesMin, SIZE_MAX, kCursorEntryMemory);
  Cursor::Map seqs;
  seqs.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::string_view origin = checked_name(ar, ar.byte(), valid_origin);
    if (!seqs.empty() && origin <= seqs.back().first) throw Malformed("a cursor out of order");
    seqs.emplace_back(origin, checked_number(ar.varint(), 1, kNumberMax));
  }
  cursor = Cursor(std::move(seqs));
}

// ---- a run of strokes -----------------------------------------------------------------------------------------------

/// The difference as a number whose lowest bit is the sign.
inline std::uint64_t delta_of(std::uint64_t before, std::uint64_t value) {
  const std::uint64_t forward = value - before;
  return value >= before ? forward << 1U : (~forward << 1U) | 1U;
}
inline std::uint64_t after_delta(std::uint64_t before, std::uint64_t delta) {
  return before + ((delta & 1U) == 0 ? delta >> 1U : ~(delta >> 1U));
}

// The lowest bits of an entry's first number. The others are the size of its data.
constexpr std::uint64_t kDuplicateBit = 1;
constexpr std::uint64_t kRemovesBit = 2;
constexpr std::uint64_t kGapBit = 4;
constexpr unsigned kEntryBits = 3;

inline void put_ranges(ByteWriter& ar, const RangeSet& ranges) {
  const std::string bytes = ranges.to_bytes();
  ar.varint(bytes.size());
  ar.bytes(bytes);
}

/// `valid`: for the names.
inline RangeSet take_ranges(BoundedReader& ar, bool (*valid)(std::string_view)) {
  const std::string_view bytes = ar.bytes(checked_number(ar.varint(), 0, ar.remaining()));
  // A range has at least two bytes. A name takes a vector and a string.
  ar.charge(bytes.size() * sizeof(NumberRange));
  std::optional<RangeSet> ranges = RangeSet::from_bytes(bytes);
  if (!ranges) throw Malformed("invalid ranges");
  for (const auto& [name, of_name] : ranges->entries()) {
    if (!valid(name)) throw Malformed("ranges of an invalid name");
  }
  return std::move(*ranges);
}

inline void put_gap(ByteWriter& ar, const Stroke& gap, const Stroke* before) {
  ar.varint(kGapBit | (gap.removes == nullptr ? 0 : kRemovesBit));
  ar.varint(gap.seq - gap.gap->first + 1);
  ar.varint(delta_of(before == nullptr ? 0 : before->ts, gap.ts));
  ar.fixed64(gap.gap->running_hash);
  put_ranges(ar, gap.gap->ops);
}

inline void take_gap(BoundedReader& ar, Stroke& into, Seq first, const Stroke* before) {
  Gap gap;
  gap.first = first;
  into.seq = first + checked_number(ar.varint(), 1, kNumberMax + 1 - first) - 1;
  into.ts = checked_number(after_delta(before == nullptr ? 0 : before->ts, ar.varint()), 0, kNumberMax);
  gap.running_hash = ar.fixed64();
  gap.ops = take_ranges(ar, valid_author);
  into.gap = std::make_shared<const Gap>(std::move(gap));
}

inline void put_stroke(ByteWriter& ar, const Stroke& stroke, const Stroke* before) {
  // All fields are named, so that a new one does not compile until it is encoded.
  const auto& [channel, origin, seq, ts, client, op, data, duplicate, user, removes, gap] = stroke;
  ar.varint(std::uint64_t{data.size()} << kEntryBits | (removes == nullptr ? 0 : kRemovesBit) |
            (duplicate ? kDuplicateBit : 0));
  const bool same_author = before != nullptr && before->client == client && before->user == user;
  put_name(ar, same_author ? std::string_view{} : client);
  if (!same_author) put_name(ar, user);
  ar.varint(delta_of(before == nullptr ? 0 : before->ts, ts));
  ar.varint(delta_of(before == nullptr ? 0 : before->op, op));
  ar.bytes(data);
}

inline void take_stroke(BoundedReader& ar, Stroke& into, std::uint64_t size_and_bits, const Stroke* before) {
  auto& [channel, origin, seq, ts, client, op, data, duplicate, user, removes, gap] = into;
  if (const std::size_t name_size = ar.byte(); name_size > 0) {
    client = checked_name(ar, name_size, valid_author);
    ar(user_id(user));
  } else if (before != nullptr) {
    ar.charge(before->client.size() + before->user.size());
    client = before->client;
    user = before->user;
  } else {
    throw Malformed("a first stroke without its author");
  }
  ts = checked_number(after_delta(before == nullptr ? 0 : before->ts, ar.varint()), 0, kNumberMax);
  op = checked_number(after_delta(before == nullptr ? 0 : before->op, ar.varint()), 1, kNumberMax);
  duplicate = (size_and_bits & kDuplicateBit) != 0;
  const std::uint64_t size_min = (size_and_bits & kRemovesBit) != 0 ? 0 : 1;
  const std::string_view bytes = ar.bytes(checked_number(size_and_bits >> kEntryBits, size_min, kDataBytesMax));
  ar.charge(bytes.size());
  data.assign(bytes);
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const StrokeRun& run) {
  auto& [strokes, repair] = run;
  require(!strokes.empty(), "a run of no strokes");
  const Channel& run_channel = run.channel();
  const Origin& run_origin = run.origin();
  Seq expected = first_seq(*strokes.front());
  put_name(ar, run_channel);
  put_name(ar, run_origin);
  ar(repair);
  ar.varint(expected);
  ar.varint(strokes.size());
  const Stroke* before = nullptr;
  for (const StrokePtr& stroke : strokes) {
    // The receiver numbers strokes by their position: a missing one would give two strokes the same seq.
    const bool is_of_run =
        stroke == strokes.front() || (stroke->origin == run_origin && stroke->channel == run_channel);
    if (first_seq(*stroke) != expected || !is_of_run) {
      const auto name = [](Seq seq, const Origin& origin, const Channel& channel) {
        return "seq " + std::to_string(seq) + " of " + origin + " in " + channel;
      };
      const std::string found = name(first_seq(*stroke), stroke->origin, stroke->channel);
      require(false, ("a run has " + found + " instead of " + name(expected, run_origin, run_channel)).c_str());
    }
    expected = stroke->seq + 1;
    if (stroke->gap != nullptr) {
      put_gap(ar, *stroke, before);
    } else {
      put_stroke(ar, *stroke, before);
      before = stroke.get();
    }
    if (stroke->removes != nullptr) put_ranges(ar, *stroke->removes);
  }
}

inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, StrokeRun& run) {
  Channel run_channel;
  Origin run_origin;
  ar(channel_name(run_channel), origin_name(run_origin), run.repair);
  Seq next = checked_number(ar.varint(), 1, kNumberMax);
  const std::size_t memory = sizeof(StrokePtr) + sizeof(Stroke) + 2 * sizeof(void*);
  const std::size_t count = ar.count(kStrokeBytesMin, kNumberMax, memory + run_channel.size() + run_origin.size());
  if (count == 0) throw Malformed("a run of no strokes");
  run.strokes.reserve(count);
  const Stroke* before = nullptr;
  for (std::size_t i = 0; i < count; ++i) {
    if (next > kNumberMax) throw Malformed("a run past the last number");
    auto stroke = std::make_shared<Stroke>();
    const bool last = i + 1 == count;
    stroke->channel = last ? std::move(run_channel) : run_channel;
    stroke->origin = last ? std::move(run_origin) : run_origin;
    stroke->seq = next;
    const std::uint64_t size_and_bits = ar.varint();
    if ((size_and_bits & kGapBit) != 0) {
      if ((size_and_bits & ~kRemovesBit) != kGapBit) throw Malformed("a gap with data");
      take_gap(ar, *stroke, next, before);
    } else {
      take_stroke(ar, *stroke, size_and_bits, before);
      before = stroke.get();
    }
    if ((size_and_bits & kRemovesBit) != 0) {
      stroke->removes = std::make_shared<const RangeSet>(take_ranges(ar, valid_origin));
      if (stroke->removes->empty()) throw Malformed("a removal of nothing");
    }
    next = stroke->seq + 1;
    run.strokes.push_back(std::move(stroke));
  }
}

}  // namespace inkmesh::wire
