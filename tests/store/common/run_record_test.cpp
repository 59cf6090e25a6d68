// The bytes of format 5, and its bounds. common/record_test.cpp tests single strokes in all formats.
#include "store/common/run_record.h"

#include <gtest/gtest.h>

#include "store/common/compression.h"
#include "store/common/op_record.h"
#include "store/format_4.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::run_record_test {
namespace {

const Origin kA = "a~00000000";
const Origin kB = "b~00000000";

std::string key_of(Seq seq) {
  return std::string(Key::of_stroke("plan", kA, seq).bytes());
}

std::string encoded(const RunEntries& run, RecordKind kind = RecordKind::strokes) {
  return encode_run(kind, key_of(run.back().stroke->seq), run.begin(), run.end());
}

bool decodes_to(const std::string& value, const RunEntries& run, RecordKind kind = RecordKind::strokes) {
  const RunEntries back = decode_run(kind, key_of(run.back().stroke->seq), value);
  return std::equal(run.begin(), run.end(), back.begin(), back.end(), [](const RunEntry& a, const RunEntry& b) {
    return same_content(*a.stroke, *b.stroke) && a.stroke->duplicate == b.stroke->duplicate &&
           a.removed_at == b.removed_at;
  });
}

RunEntries run_of(const Append& append) {
  RunEntries run;
  for (const Append::Item& item : append.items)
    run.push_back({item.stroke});
  return run;
}

RunEntry entry(Seq seq, TimeUs ts, Op op, const std::string& data, bool duplicate = false) {
  return {std::make_shared<Stroke>(Stroke{"plan", kA, seq, ts, "ann", op, data, duplicate, "u"})};
}

TEST(RunRecord, HasTheseBytes) {
  Stroke gap{"plan", kA, 12, 104, {}, 0, {}};
  gap.gap = std::make_shared<const Gap>(Gap{10, 0x77, RangeSet({{"bo", {{5, 7}}}})});
  const RunEntries run = {entry(5, 100, 7, "{}"),
                          entry(6, 103, 6, "1", true),
                          {removing(entry(9, 103, 8, "").stroke, RangeSet({{kA, {{1, 2}}}}))},
                          {std::make_shared<Stroke>(gap)}};
  const std::string body = from_hex(
      "05000000000000730438"                      // first, kind, entries, unpacked bytes
      "02c80103616e6e01750e027b7d"                // flags, ts, client, user, op, data
      "0106030131"                                // a duplicate with a lower op
      "1402000e0a617e30303030303030300101010400"  // a removal after two missing numbers
      "08020277000000000000000602626f010502");    // a gap
  EXPECT_EQ(encoded(run), with_checksum(key_of(12), body));
  EXPECT_TRUE(decodes_to(with_checksum(key_of(12), body), run));
  EXPECT_TRUE(decode_run(RecordKind::strokes, key_of(13), with_checksum(key_of(13), body)).empty());
}

TEST(RunRecord, OfTheHistoryHasTheseBytes) {
  const RunEntries run = {{entry(5, 1, 7, "1").stroke, 9}, {entry(7, 2, 8, "2").stroke, 8}};
  const std::string value =
      with_checksum(key_of(7), from_hex("0500000000000068021322120203616e6e01750e013130010302020132"));
  EXPECT_EQ(encoded(run, RecordKind::history), value);
  EXPECT_TRUE(decodes_to(value, run, RecordKind::history));
}

/// Other versions of zstd compress to other bytes, so only the decoder is tested.
TEST(RunRecord, TheseCompressedBytesAreDecoded) {
  const std::string body = from_hex("050000000000007301b70228b52ffd6037009d000060020203616e6e01750eac02310100282a4802");
  EXPECT_TRUE(decodes_to(with_checksum(key_of(5), body), {entry(5, 1, 7, std::string(300, '1'))}));
}

TEST(RunRecord, IsNotTakenForARecordOfAnotherTable) {
  const RunEntries run = {{entry(5, 1, 7, "1").stroke, 9}};
  const std::string of_format_4 = format_4::encode_removed(key_of(5), *run[0].stroke, 9);
  EXPECT_TRUE(decodes_to(of_format_4, run, RecordKind::history));
  for (const std::string& removed : {encoded(run, RecordKind::history), of_format_4})
    EXPECT_TRUE(decode_run(RecordKind::strokes, key_of(5), removed).empty());
  EXPECT_TRUE(decode_run(RecordKind::history, key_of(5), encoded(run)).empty());
  EXPECT_TRUE(decode_ops(key_of(5), encoded(run)).empty());
}

TEST(RunRecord, DataThatDoesNotCompressIsStoredAsItIs) {
  const RunEntries run = run_of(make_noise("plan", kA, 1, 3, 1'000));
  const std::string value = encoded(run);
  EXPECT_LT(value.size(), 3'060U);
  EXPECT_NE(value.find(run[1].stroke->data), std::string::npos);
  EXPECT_TRUE(decodes_to(value, run));
}

TEST(RunRecord, EveryChangedByteAndTruncationOfACompressedRunIsDetected) {
  const RunEntries run = run_of(make_pen_strokes("plan", kA, 1, 5));
  const std::string value = encoded(run);
  ASSERT_LT(value.size(), 5 * 150U);
  ASSERT_TRUE(decodes_to(value, run));
  for (std::size_t at = 0; at < value.size(); ++at) {
    std::string changed = value;
    ++changed[at];
    const std::string cut = with_checksum(key_of(5), value.substr(kChecksumBytes, at));
    EXPECT_TRUE(decode_run(RecordKind::strokes, key_of(5), changed).empty()) << at;
    EXPECT_EQ(decode_run(RecordKind::strokes, key_of(5), cut).empty(), cut != value) << at;
  }
}

TEST(RunRecord, ItsEntriesAndItsUnpackedSizeAreBounded) {
  const auto is_accepted = [](Seq entries, std::size_t bytes) {
    const RunEntries run = run_of(make_append("plan", kA, 1, entries, std::string(bytes, '1')));
    return decodes_to(encoded(run), run);
  };
  EXPECT_TRUE(is_accepted(kRunEntriesMax, 1));
  EXPECT_FALSE(is_accepted(kRunEntriesMax + 1, 1));
  EXPECT_TRUE(is_accepted(8, kUnpackedBytesMax / 8 - 10));
  EXPECT_FALSE(is_accepted(8, kUnpackedBytesMax / 8));
  const std::string frame(packed(std::string(1'000, '1')));
  for (const std::size_t claimed : {999U, 1'000U, 1'001U})
    EXPECT_EQ(unpacked(frame, claimed).has_value(), claimed == 1'000);
}

TEST(RunRecord, TheLargestStrokeAndGapOfFormat4Fit) {
  RangeSet ranges;
  for (std::uint64_t step = 1; step <= 16'384; ++step)
    ranges.add(kB, {step << 38U, (step << 38U) + 200});
  ASSERT_GE(ranges.to_bytes().size(), 128U << 10U);
  const auto removes = std::make_shared<const RangeSet>(ranges);
  const Stroke stroke{"plan",
                      kA,
                      kNumberMax,
                      kNumberMax,
                      std::string(kClientBytesMax, 'c'),
                      kNumberMax,
                      noise(kDataBytesMax, 1),
                      true,
                      std::string(kUserBytesMax, 'u'),
                      removes};
  const Stroke gap{
      "plan", kA, kNumberMax, kNumberMax, {}, 0, {}, false, {}, removes, std::make_shared<Gap>(Gap{1, 2, ranges})};
  for (const Stroke& largest : {stroke, gap}) {
    const RunEntries run = {{std::make_shared<Stroke>(largest)}};
    EXPECT_TRUE(decodes_to(encoded(run), run));
    EXPECT_TRUE(decodes_to(format_4::encode_stroke(key_of(kNumberMax), largest), run));
  }
}

TEST(OpRecord, HasTheseBytes) {
  const OpSpans spans = {{3, 5, kA, 20}, {6, 6}, {9, 9, kA, 2}, {10, 11, kB, 1}};
  const Key key = Key::of_op("plan", "ann", 11);
  const std::string body = from_hex(
      "030000000000006f"              // first, kind
      "0002140a617e3030303030303030"  // skipped ops, further ops, seq, origin
      "000000"                        // removed
      "02000200"                      // the same origin
      "0001010a627e3030303030303030");
  const std::string value = with_checksum(key.bytes(), body);
  EXPECT_EQ(encode_ops(key.bytes(), spans.begin(), spans.end()), value);
  const OpSpans back = decode_ops(key.bytes(), value);
  ASSERT_EQ(back.size(), spans.size());
  EXPECT_EQ(encode_ops(key.bytes(), back.begin(), back.end()), value);
  for (std::size_t size = 0; size < body.size(); ++size)
    EXPECT_TRUE(decode_ops(key.bytes(), with_checksum(key.bytes(), body.substr(0, size))).empty()) << size;
}

TEST(OpRecord, ItsSpansAreBounded) {
  OpSpans spans;
  for (Op count = 1; count <= kOpSpansMax + 1; ++count) {
    const Origin origin = std::string(kNodeIdBytesMax, count % 2 == 0 ? 'a' : 'b') + "~00000000";
    spans.push_back({count << 47U, (count << 47U) + (Op{1} << 46U), origin, kNumberMax / 2});
    const Key key = Key::of_op("plan", "ann", spans.back().last);
    EXPECT_EQ(decode_ops(key.bytes(), encode_ops(key.bytes(), spans.begin(), spans.end())).size(),
              count <= kOpSpansMax ? count : 0);
  }
}

TEST(ProofOfDeletion, FindsTextInTheCompleteBlocksOfACutFrame) {
  const std::string frame(packed("a-secret" + pen_data(200'000, 1)));
  for (const std::string& rest : {std::string(), std::string(100, '\0')})
    EXPECT_TRUE(holds_text_only_compressed("before" + frame.substr(0, frame.size() - 50) + rest, "a-secret"));
  EXPECT_FALSE(holds_text(frame, "another-secret"));
}

}  // namespace
}  // namespace inkmesh::store::run_record_test
