#include "store/lmdb/op_table.h"

#include <algorithm>

namespace inkmesh::store {
namespace {

/// The span with this op, or else the next one.
OpSpans::iterator span_from(OpSpans& spans, Op op) {
  return std::partition_point(spans.begin(), spans.end(), [op](const OpSpan& span) { return span.last < op; });
}

std::optional<OpSpan> span_with(OpSpans& spans, Op op) {
  const auto span = span_from(spans, op);
  return span != spans.end() && span->first <= op ? std::optional(span->from(op)) : std::nullopt;
}

/// Joins the span to the last one if it continues that.
void append_span(OpSpans& spans, const OpSpan& span) {
  const bool continues = !spans.empty() && spans.back().last + 1 == span.first && spans.back().origin == span.origin &&
                         (span.is_removed() || span.seq - spans.back().seq == span.first - spans.back().first);
  if (continues) {
    spans.back().last = span.last;
  } else {
    spans.push_back(span);
  }
}

}  // namespace

std::optional<OpSpan> OpReader::find(const Channel& channel, const ClientName& client, Op op) {
  const Key wanted = Key::of_op(channel, client, op);
  const auto record = table_.find(MDB_SET_RANGE, wanted.bytes());
  if (!record || !same_author(record->key, wanted.bytes())) return std::nullopt;
  if (record->key != key_) spans_ = decode_ops(key_ = record->key, record->value);
  return span_with(spans_, op);
}

Op OpReader::highest(const Channel& channel, const ClientName& client) {
  const Key past_all = Key::of_op(channel, client, UINT64_MAX);
  const auto last = table_.find_before(past_all.bytes());
  return last && same_author(last->key, past_all.bytes()) ? op_in_key(last->key) : 0;
}

bool OpWriter::add(const Stroke& stroke) {
  if (!has_op(stroke)) return false;
  open(stroke.channel, stroke.client, stroke.op);
  if (const auto known = span_with(open_.spans, stroke.op))
    return known->seq != stroke.seq || known->origin != stroke.origin;
  return assign({stroke.op, stroke.op, stroke.origin, stroke.seq});
}

bool OpWriter::add_if_new(const Stroke& first, Op last) {
  open(first.channel, first.client, first.op);
  const auto next = span_from(open_.spans, first.op);
  if (last > open_.ops.last || (next != open_.spans.end() && next->first <= last)) return false;
  assign({first.op, last, first.origin, first.seq});
  return true;
}

bool OpWriter::remove(const Channel& channel, const RangeSet& ops) {
  bool was_known = false;
  for (const auto& [client, ranges] : ops.entries()) {
    for (const NumberRange& range : ranges) {
      for (Op next = range.first; next <= range.last; next = open_.ops.last + 1) {
        open(channel, client, next);
        was_known = assign({next, std::min(range.last, open_.ops.last)}) || was_known;
      }
    }
  }
  return was_known;
}

void OpWriter::forget(const Channel& channel, const RangeSet& ops) {
  for (const auto& [client, ranges] : ops.entries()) {
    flush();
    for (const NumberRange& range : ranges) {
      open(channel, client, range.first);
      const auto span = span_from(open_.spans, range.first);
      if (span == open_.spans.end() || span->first != range.first || span->last != range.last || !span->is_removed())
        continue;
      // The record's key has its last op.
      if (span + 1 == open_.spans.end()) {
        const Key key = Key::of_op(channel, client, span->last);
        if (const auto record = table_.find(MDB_SET_KEY, key.bytes())) table_.erase(*record);
      }
      open_.spans.erase(span);
      open_.is_changed = !open_.spans.empty();
    }
  }
  flush();
}

void OpWriter::repack(std::string_view channel, std::string_view client, Op op) {
  open(channel, client, op);
  open_.is_changed = !open_.spans.empty();
}

void OpWriter::erase_record(std::string_view key) {
  flush();
  if (const auto record = table_.find(MDB_SET_KEY, key)) table_.erase(*record);
}

/// Opens the first record that ends at or after the op. Past the client's last record it opens a new one, which flush() joins to that.
void OpWriter::open(std::string_view channel, std::string_view client, Op op) {
  const bool is_open =
      op >= open_.ops.first && op <= open_.ops.last && client == open_.client && channel == open_.channel;
  // The limit keeps an insertion cheap, whatever the order of the ops.
  if (is_open && open_.spans.size() < 4 * kOpSpansMax) return;
  flush();
  open_ = {Channel(channel), ClientName(client), {op, kNumberMax}};
  const Key wanted = Key::of_op(channel, client, op);
  for (auto record = table_.find(MDB_SET_RANGE, wanted.bytes()); record && same_author(record->key, wanted.bytes());
       record = table_.find(MDB_SET_RANGE, wanted.bytes())) {
    if (op_in_key(record->key) < op) throw LmdbError(MDB_CORRUPTED, "the keys of the table ops are out of order");
    open_.spans = decode_ops(record->key, record->value);
    if (!open_.spans.empty()) {
      open_.ops = {std::min(op, open_.spans.front().first), open_.spans.back().last};
      return;
    }
    table_.erase(*record);
    damaged_.emplace(channel);
  }
}

/// Puts the span in place of what the open record has for its ops. Returns true if it had any of them.
bool OpWriter::assign(const OpSpan& span) {
  OpSpans& spans = open_.spans;
  const auto begin = span_from(spans, span.first);
  const bool was_known = begin != spans.end() && begin->first <= span.last;
  const OpSpans later(span_from(spans, span.last + 1), spans.end());
  const bool keeps_start = begin != spans.end() && begin->first < span.first;
  if (keeps_start) begin->last = span.first - 1;
  spans.erase(keeps_start ? begin + 1 : begin, spans.end());
  append_span(spans, span);
  for (const OpSpan& rest : later)
    append_span(spans, rest.from(std::max(rest.first, span.last + 1)));
  open_.is_changed = true;
  return was_known;
}

/// Takes the spans of the record before the open one, if both fit one record. Returns the op in its key, or 0.
Op OpWriter::absorb_previous() {
  const Op first = open_.spans.front().first;
  const Key key = Key::of_op(open_.channel, open_.client, first);
  const auto before = table_.find_before(key.bytes());
  if (!before || !same_author(before->key, key.bytes())) return 0;
  OpSpans both = decode_ops(before->key, before->value);
  if (both.empty() || both.back().last >= first) return 0;
  for (const OpSpan& span : open_.spans)
    append_span(both, span);
  if (both.size() > kOpSpansMax) return 0;
  open_.spans = std::move(both);
  return op_in_key(before->key);
}

/// The last record that this writes replaces the open one, unless forget() has deleted that.
void OpWriter::flush() {
  open_.ops = {};
  if (!std::exchange(open_.is_changed, false)) return;
  if (const Op absorbed = absorb_previous()) erase_record(Key::of_op(open_.channel, open_.client, absorbed).bytes());
  for (auto begin = open_.spans.cbegin(); begin != open_.spans.cend();) {
    const auto end = begin + std::min<std::ptrdiff_t>(kOpSpansMax, open_.spans.cend() - begin);
    const Key key = Key::of_op(open_.channel, open_.client, end[-1].last);
    table_.put(key.bytes(), encode_ops(key.bytes(), begin, end));
    begin = end;
  }
}

}  // namespace inkmesh::store
