// A value of the store's tables. The first byte selects the table, the rest is the value. Random bytes hardly ever have
// the right checksum, so the value is also decoded with the right one before it. The result: a refusal, or a record
// that is equal after it is encoded and decoded again. Its bytes may differ, because it may be of an earlier format.
#include <algorithm>
#include <string>

#include "../store/fixture.h"
#include "store/common/op_record.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using store::RecordKind;

/// For each unpacked byte. The base covers the entries and a thread's first use of zstd.
constexpr fuzz::Growth kRunGrowth{4 + fuzz::kRangesGrowth, 256 << 10};
constexpr fuzz::Growth kOpsGrowth{0, 8 * store::kOpSpansMax * sizeof(store::OpSpan)};
const Channel kChannel = "drawing_abc123";
const Origin kOrigin = "ws1~5k2m9x1q";
const ClientName kClient = "ann";
constexpr Seq kSeq = 42;

void check(const Stroke& stroke) {
  expect(stroke.ts <= kNumberMax && (stroke.removes == nullptr || !stroke.removes->empty()));
  if (stroke.gap != nullptr) {
    expect(stroke.gap->first <= stroke.seq && stroke.data.empty() && stroke.client.empty());
  } else {
    expect(stroke.op >= 1 && stroke.op <= kNumberMax && valid_author(stroke.client));
    expect(stroke.data.size() <= kDataBytesMax && (!stroke.data.empty() || stroke.removes != nullptr));
  }
}

void try_run(RecordKind kind, std::string_view value) {
  const store::Key key = store::Key::of_stroke(kChannel, kOrigin, kSeq);
  const std::size_t unpacked_bytes = store::peek_run(kind, value).value_or(store::RunHeader()).unpacked_bytes;
  expect(unpacked_bytes <= store::kUnpackedBytesMax);
  const auto decode = [&] { return store::decode_run(kind, key.bytes(), value); };
  const store::RunEntries run = fuzz::within(kRunGrowth, std::max(value.size(), unpacked_bytes), decode);
  if (run.empty()) return;
  const auto again = store::decode_run(kind, key.bytes(), store::encode_run(kind, key.bytes(), run.begin(), run.end()));
  expect(again.size() == run.size() && store::entries_in_run(kind, value) == run.size() &&
         run.back().stroke->seq == kSeq);
  for (std::size_t at = 0; at < run.size(); ++at) {
    const Stroke& stroke = *run[at].stroke;
    check(stroke);
    expect(first_seq(stroke) > (at == 0 ? 0 : run[at - 1].stroke->seq));
    expect(store::same_content(stroke, *again[at].stroke) && stroke.duplicate == again[at].stroke->duplicate);
    expect(run[at].removed_at == again[at].removed_at);
  }
}

void try_head(std::string_view value) {
  const store::Key key = store::Key::of_head(kChannel, kOrigin);
  expect(store::channel_in_head_key(key.bytes()) == kChannel);
  const auto head = fuzz::within({0, 0}, 0, [&] { return store::decode_head(key.bytes(), value); });
  if (!head) return;
  char again[store::kHeadValueBytes];
  store::encode_head(key.bytes(), *head, again);
  expect(std::string_view(again, sizeof again) == value);
  expect(head->seq >= 1 && head->seq <= kNumberMax);
}

void try_ops(std::string_view value) {
  const store::Key key = store::Key::of_op(kChannel, kClient, 17);
  const auto spans = fuzz::within(kOpsGrowth, 0, [&] { return store::decode_ops(key.bytes(), value); });
  if (spans.empty()) return;
  const auto again = store::decode_ops(key.bytes(), store::encode_ops(key.bytes(), spans.begin(), spans.end()));
  expect(again.size() == spans.size() && spans.back().last == 17);
  for (std::size_t at = 0; at < spans.size(); ++at) {
    const auto& [first, last, origin, seq] = spans[at];
    expect(first > (at == 0 ? 0 : spans[at - 1].last) && first <= last);
    expect(seq == 0 ? origin.empty() : valid_origin(origin) && seq + (last - first) <= kNumberMax);
    expect(first == again[at].first && last == again[at].last && origin == again[at].origin && seq == again[at].seq);
  }
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size == 0) return 0;
  const auto value = fuzz::text_of(bytes + 1, size - 1);
  const std::string key(store::Key::of_stroke(kChannel, kOrigin, kSeq).bytes());
  const std::string removed_at = store::from_hex("0900000000000000");  // as format 4 has it
  switch (bytes[0] % 4) {
    case 0:
      try_run(RecordKind::strokes, value);
      try_run(RecordKind::strokes, store::with_checksum(key, value));
      break;
    case 1:
      try_head(value);
      try_head(store::with_checksum(store::Key::of_head(kChannel, kOrigin).bytes(), value));
      break;
    case 2:
      try_ops(value);
      try_ops(store::with_checksum(store::Key::of_op(kChannel, kClient, 17).bytes(), value));
      break;
    default:
      try_run(RecordKind::history, value);
      try_run(RecordKind::history, store::with_checksum(key, value));
      try_run(RecordKind::history, removed_at + store::with_checksum(key + removed_at, value));
  }
  return 0;
}
