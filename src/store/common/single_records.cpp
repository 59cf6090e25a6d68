#include "store/common/single_records.h"

#include <memory>
#include <utility>

namespace inkmesh::store {
namespace {

constexpr unsigned kDuplicateFlag = 1;
constexpr unsigned kUserFlag = 2;     ///< the user follows the client
constexpr unsigned kRemovesFlag = 4;  ///< the ranges that it removes follow
constexpr unsigned kGapFlag = 8;
constexpr unsigned kFlagsMax = 15;

/// False for a stroke that the core cannot have written.
bool take_single_stroke(PayloadReader reader, Stroke& stroke) {
  stroke.ts = reader.number();
  const std::uint64_t op_or_first = reader.number();
  const unsigned flags = reader.number<std::uint8_t>();
  if (flags > kFlagsMax || !in_range(stroke.ts, 0) || !in_range(op_or_first, 1)) return false;
  stroke.duplicate = (flags & kDuplicateFlag) != 0;
  stroke.client = reader.name();
  if ((flags & kUserFlag) != 0) {
    stroke.user = reader.name();
    if (!valid_user(stroke.user)) return false;
  }
  if ((flags & kRemovesFlag) != 0) {
    std::optional<RangeSet> removes = RangeSet::from_bytes(reader.bytes(reader.number<std::uint32_t>()));
    if (!removes || removes->empty()) return false;
    stroke.removes = std::make_shared<const RangeSet>(std::move(*removes));
  }
  if ((flags & kGapFlag) == 0) {
    stroke.op = op_or_first;
    stroke.data = reader.rest();
    return reader.good() && valid_author(stroke.client) && stroke.data.size() <= kDataBytesMax &&
           (!stroke.data.empty() || stroke.removes != nullptr);
  }
  const std::uint64_t running_hash = reader.number();
  std::optional<RangeSet> ops = RangeSet::from_bytes(reader.rest());
  if (!reader.good() || !ops || op_or_first > stroke.seq) return false;
  stroke.gap = std::make_shared<const Gap>(Gap{op_or_first, running_hash, std::move(*ops)});
  return stroke.client.empty() && stroke.user.empty() && !stroke.duplicate;
}

}  // namespace

RunEntry decode_single_stroke(RecordKind kind, std::string_view key, std::string_view value, const KeyNames& names) {
  if (value.size() > kUnpackedBytesMax) return {};
  auto stroke = std::make_shared<Stroke>();
  stroke->channel = names.channel;
  stroke->origin = names.other;
  stroke->seq = seq_in_key(key);
  std::uint64_t removed_at = 0;
  std::string key_with_time;
  // In the history, `removed_at` precedes the value, and extends the key for the checksum.
  if (kind == RecordKind::history) {
    PayloadReader reader(value);
    removed_at = reader.number();
    value = reader.rest();
    append_number(key_with_time.assign(key), removed_at);
    key = key_with_time;
  }
  if (!is_intact(key, value) || !in_range(stroke->seq, 1) || !in_range(removed_at, 0)) return {};
  if (!take_single_stroke(PayloadReader(value.substr(kChecksumBytes)), *stroke)) return {};
  return {std::move(stroke), removed_at};
}

OpSpans decode_single_op(Op op, std::string_view value) {
  PayloadReader reader(value.substr(kChecksumBytes));
  const std::uint64_t seq_or_first = reader.number();
  if (!in_range(seq_or_first, 1) || !in_range(op, 1)) return {};
  if (reader.at_end()) return seq_or_first <= op ? OpSpans{{seq_or_first, op}} : OpSpans();
  const TimeUs ts = reader.number();
  reader.number();  // the hash of the stroke's data
  const std::string_view origin = reader.rest();
  return in_range(ts, 0) && valid_origin(origin) ? OpSpans{{op, op, Origin(origin), seq_or_first}} : OpSpans();
}

}  // namespace inkmesh::store
