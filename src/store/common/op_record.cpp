#include "store/common/op_record.h"

#include "base/varint.h"
#include "store/common/record.h"
#include "store/common/record_bytes.h"
#include "store/common/single_records.h"

namespace inkmesh::store {
namespace {

/// A span has three varints and a name.
constexpr std::size_t kOpsValueBytesMax = 2 * kChecksumBytes + kOpSpansMax * (3 * sizeof(Op) + 1 + kOriginBytesMax);

OpSpans take_spans(PayloadReader& reader, Op next) {
  OpSpans spans;
  std::string_view origin;
  while (!reader.at_end()) {
    OpSpan& span = spans.emplace_back();
    span.first = next + reader.varint();
    span.last = span.first + reader.varint();
    span.seq = reader.varint();
    if (span.seq != 0) {
      if (const std::string_view name = reader.name(); !name.empty() || origin.empty()) {
        if (!valid_origin(name)) return {};
        origin = name;
      }
      span.origin = origin;
    }
    const Seq last_seq = span.seq + (span.last - span.first);
    if (!reader.good() || spans.size() > kOpSpansMax || !in_range(span.last, 1) || !in_range(last_seq, 0)) return {};
    next = span.last + 1;
  }
  return spans;
}

}  // namespace

std::string encode_ops(std::string_view key, OpSpans::const_iterator begin, OpSpans::const_iterator end) {
  std::string body;
  append_first(body, RecordKind::ops, begin->first);
  Op next = begin->first;
  std::string_view origin;
  for (auto span = begin; span != end; ++span) {
    put_varint(body, span->first - next);
    put_varint(body, span->last - span->first);
    put_varint(body, span->seq);
    next = span->last + 1;
    if (span->is_removed()) continue;
    append_short_text(body, span->origin == origin ? std::string_view() : span->origin);
    origin = span->origin;
  }
  return with_checksum(key, body);
}

OpSpans decode_ops(std::string_view key, std::string_view value) {
  if (value.size() > kOpsValueBytesMax || !is_intact(key, value)) return {};
  PayloadReader reader(value);
  const std::optional<Op> first = take_first(reader, RecordKind::ops);
  OpSpans spans = first ? take_spans(reader, *first) : decode_single_op(op_in_key(key), value);
  if (!spans.empty() && spans.back().last != op_in_key(key)) spans.clear();
  return spans;
}

}  // namespace inkmesh::store
