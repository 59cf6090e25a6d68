// The bytes of the store: every value is decoded as it was encoded, and damage is detected.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <vector>

#include "store/common/op_record.h"
#include "store/common/record.h"
#include "store/common/run_record.h"
#include "store/fixture.h"
#include "store/format_4.h"

namespace inkmesh::store::record_test {
namespace {

StrokePtr decoded(const Key& key, const std::string& value) {
  const RunEntries run = decode_run(RecordKind::strokes, key.bytes(), value);
  return run.empty() ? nullptr : run.front().stroke;
}

/// The parameter is the store's format.
class StrokeRecord : public testing::TestWithParam<int> {
 protected:
  static std::string encoded(const Key& key, const Stroke& stroke) {
    if (GetParam() == 4) return format_4::encode_stroke(key.bytes(), stroke);
    const RunEntries run = {{std::make_shared<Stroke>(stroke)}};
    return encode_run(RecordKind::strokes, key.bytes(), run.begin(), run.end());
  }
};
INSTANTIATE_TEST_SUITE_P(Format, StrokeRecord, testing::Values(4, 5), testing::PrintToStringParamName());

TEST(Record, KeysSortByChannelThenOriginThenSeq) {
  const std::vector<Key> keys = {
      Key::of_stroke("a", "n1~00000000", 1),   Key::of_stroke("a", "n1~00000000", 255),
      Key::of_stroke("a", "n1~00000000", 256), Key::of_stroke("a", "n1~00000000", kNumberMax),
      Key::of_stroke("a", "n1~00000001", 1),   Key::of_stroke("a", "n1~000000010", 1),
      Key::of_stroke("a-", "n1~00000000", 1),  Key::of_stroke("a.b", "n1~00000000", 1),
      Key::of_stroke("a:b", "n1~00000000", 1), Key::of_stroke("aa", "n1~00000000", 1),
  };
  for (std::size_t i = 1; i < keys.size(); ++i)
    EXPECT_LT(keys[i - 1].bytes(), keys[i].bytes()) << i;
}

TEST(Record, SetSeqGivesTheSameKeyAsANewOne) {
  Key key = Key::of_stroke("drawing", "ws1~00000000", 1);
  key.set_seq(77);
  EXPECT_EQ(key.bytes(), Key::of_stroke("drawing", "ws1~00000000", 77).bytes());
}

TEST(Record, TheLongestNamesFitLmdbsKeyLimit) {
  const std::string channel(kChannelBytesMax, 'c');
  const std::string origin(kOriginBytesMax, 'o');
  const std::string client(kClientBytesMax, 'u');
  EXPECT_LE(Key::of_stroke(channel, origin, kNumberMax).bytes().size(), 511U);
  EXPECT_LE(Key::of_op(channel, client, kNumberMax).bytes().size(), 511U);
  EXPECT_EQ(channel_in_head_key(Key::of_head(channel, origin).bytes()), channel);
  EXPECT_EQ(origin_in_head_key(Key::of_head(channel, origin).bytes(), Key::of_heads(channel).bytes()), origin);
}

TEST(RecordDeathTest, AnInvalidNameInAKeyAborts) {
  EXPECT_DEATH(Key::of_heads(std::string(kFileChannelBytesMax + 1, 'c')), "194 bytes in the store");
  EXPECT_DEATH(Key::of_head("", "ws1~00000000"), "0 bytes in the store");
}

TEST_P(StrokeRecord, AStrokeIsDecodedAsItWasEncoded) {
  for (const std::size_t size : {std::size_t{1}, std::size_t{240}, kDataBytesMax}) {
    auto stroke =
        std::make_shared<Stroke>(*make_stroke("drawing", "ws1~00000000", kNumberMax, std::string(size, '\0')));
    stroke->ts = kNumberMax;
    stroke->op = kNumberMax;
    stroke->client = std::string(kClientBytesMax, 'u');
    const Key key = Key::of_stroke(stroke->channel, stroke->origin, stroke->seq);
    for (const bool duplicate : {false, true}) {
      stroke->duplicate = duplicate;
      const std::string value = encoded(key, *stroke);
      const StrokePtr back = decoded(key, value);
      ASSERT_NE(back, nullptr);
      EXPECT_TRUE(same_content(*back, *stroke));
      EXPECT_EQ(back->duplicate, duplicate);
    }
  }
}

TEST_P(StrokeRecord, AnInvalidStrokeIsDamagedEvenWithTheRightChecksum) {
  const StrokePtr good = make_stroke("drawing", "ws1~00000000", 3, "[1,2,3]");
  const Key key = Key::of_stroke(good->channel, good->origin, good->seq);
  ASSERT_NE(decoded(key, encoded(key, *good)), nullptr);
  const std::vector<void (*)(Stroke&)> changes = {
      [](Stroke& stroke) { stroke.data.clear(); },
      [](Stroke& stroke) { stroke.data.assign(kDataBytesMax + 1, ' '); },
      [](Stroke& stroke) { stroke.client.clear(); },
      [](Stroke& stroke) { stroke.client.assign(kClientBytesMax + 1, 'u'); },
      [](Stroke& stroke) { stroke.client = "a b"; },
      [](Stroke& stroke) { stroke.op = 0; },
      [](Stroke& stroke) { stroke.op = kNumberMax + 1; },
      [](Stroke& stroke) { stroke.ts = kNumberMax + 1; },
  };
  for (std::size_t i = 0; i < changes.size(); ++i) {
    Stroke stroke = *good;
    changes[i](stroke);
    const std::string value = encoded(key, stroke);
    EXPECT_EQ(decoded(key, value), nullptr) << i;
  }
}

TEST_P(StrokeRecord, EveryFlippedBitAndTruncationOfAStrokeIsDetected) {
  const StrokePtr stroke = make_stroke("drawing", "ws1~00000000", 3, "[1,2,3]");
  const Key key = Key::of_stroke(stroke->channel, stroke->origin, stroke->seq);
  const std::string value = encoded(key, *stroke);
  for (std::size_t bit = 0; bit < value.size() * 8; ++bit) {
    std::string bad = value;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_EQ(decoded(key, bad), nullptr) << bit;
  }
  for (std::size_t size = 0; size < value.size(); ++size) {
    EXPECT_EQ(decoded(key, value.substr(0, size)), nullptr) << size;
  }
}

TEST_P(StrokeRecord, AValueUnderAnotherKeyIsDamaged) {
  const StrokePtr stroke = make_stroke("drawing", "ws1~00000000", 3);
  const Key key = Key::of_stroke(stroke->channel, stroke->origin, stroke->seq);
  const std::string value = encoded(key, *stroke);
  EXPECT_EQ(decoded(Key::of_stroke("drawing", "ws1~00000000", 4), value), nullptr);
  EXPECT_EQ(decoded(Key::of_stroke("drawing", "ws2~00000000", 3), value), nullptr);
  EXPECT_EQ(decoded(Key::of_stroke("drawinh", "ws1~00000000", 3), value), nullptr);
}

TEST(Record, HeadsAndOpsOfFormat4AreDecodedAndTheirDamageIsDetected) {
  const Key head_key = Key::of_head("drawing", "ws1~00000000");
  std::string head(kHeadValueBytes, '?');
  encode_head(head_key.bytes(), {42, 0xfeedULL, 99}, head.data());
  const auto head_back = decode_head(head_key.bytes(), head);
  ASSERT_TRUE(head_back);
  EXPECT_EQ(head_back->seq, 42U);
  EXPECT_EQ(head_back->running_hash, 0xfeedU);
  EXPECT_EQ(head_back->ts, 99U);

  const Key op_key = Key::of_op("drawing", "ann", 17);
  const std::string op = format_4::encode_op(op_key.bytes(), {"ws1~00000000", 42, 99, 0xbeefULL});
  const OpSpan op_back = decode_ops(op_key.bytes(), op).at(0);
  EXPECT_EQ(op_back.origin, "ws1~00000000");
  EXPECT_EQ(op_back.seq, 42U);
  EXPECT_EQ(op_back.first, 17U);

  EXPECT_EQ(op_in_key(op_key.bytes()), 17U);
  EXPECT_TRUE(same_author(op_key.bytes(), Key::of_op("drawing", "ann", 18).bytes()));
  EXPECT_FALSE(same_author(op_key.bytes(), Key::of_op("drawing", "bob", 17).bytes()));

  for (std::size_t i = 0; i < head.size(); ++i) {
    std::string bad = head;
    bad[i] = static_cast<char>(bad[i] ^ 4);
    EXPECT_FALSE(decode_head(head_key.bytes(), bad)) << i;
  }
  for (std::size_t i = 0; i < op.size(); ++i) {
    std::string bad = op;
    bad[i] = static_cast<char>(bad[i] ^ 4);
    EXPECT_TRUE(decode_ops(op_key.bytes(), bad).empty()) << i;
  }
  EXPECT_FALSE(decode_head(head_key.bytes(), ""));
  EXPECT_TRUE(decode_ops(op_key.bytes(), "").empty());
}

// ---- removals and gaps ----------------------------------------------------------------------------------------------

const RangeSet kNamed({{"ws1~00000000", {{1, 2}}}, {"ws2~00000000", {{5, 5}, {7, kNumberMax}}}});

TEST(Record, TheBytesOfFormat3AreDecoded) {
  const OfFormat3 old;
  const Key key = Key::of_stroke("drawing", "ws1~00000000", 1);
  EXPECT_EQ(format_4::encode_stroke(key.bytes(), old.stroke), old.record);
  const StrokePtr back = decoded(key, old.record);
  ASSERT_NE(back, nullptr);
  EXPECT_TRUE(same_content(*back, old.stroke));
  EXPECT_EQ(next_running_hash(0, old.stroke), old.running_hash) << "nodes of both formats compare their hashes";
  const auto head = decode_head(Key::of_head("drawing", "ws1~00000000").bytes(), old.head);
  ASSERT_TRUE(head);
  EXPECT_EQ(head->seq, 1U);
  EXPECT_FALSE(head->has_removals);
  const Key op_key = Key::of_op("drawing", "ann", 7);
  EXPECT_EQ(format_4::encode_op(op_key.bytes(), {old.stroke.origin, 1, old.stroke.ts, data_hash("{}")}), old.op);
  EXPECT_EQ(decode_ops(op_key.bytes(), old.op).at(0).seq, 1U);
  const auto entry = decode_wal_entry(old.wal_entry);
  ASSERT_TRUE(entry);
  const auto strokes = strokes_of(*entry);
  ASSERT_TRUE(strokes && strokes->size() == 1);
  EXPECT_TRUE(same_content(*strokes->front().stroke, old.stroke));
}

TEST_P(StrokeRecord, RemovalsAndGapsAreDecodedAsTheyWereEncoded) {
  auto with_user = std::make_shared<Stroke>(*removing(make_stroke("drawing", "ws1~00000000", 9), kNamed, false));
  with_user->user = "bob";
  for (const StrokePtr& stroke :
       {removing(make_stroke("drawing", "ws1~00000000", 9), kNamed), StrokePtr(with_user),
        make_gap("drawing", "ws1~00000000", 9, 9), make_gap("drawing", "ws1~00000000", 1, kNumberMax / 100),
        make_gap("drawing", "ws1~00000000", 5, 9, kNamed)}) {
    const Key key = Key::of_stroke(stroke->channel, stroke->origin, stroke->seq);
    const std::string value = encoded(key, *stroke);
    const StrokePtr back = decoded(key, value);
    ASSERT_NE(back, nullptr) << first_seq(*stroke) << " " << stroke->seq << " " << value.size();
    EXPECT_TRUE(same_content(*back, *stroke));
    for (std::size_t bit = 0; bit < value.size() * 8; ++bit) {
      std::string bad = value;
      bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
      EXPECT_EQ(decoded(key, bad), nullptr) << bit;
    }
    for (std::size_t size = 0; size < value.size(); ++size)
      EXPECT_EQ(decoded(key, value.substr(0, size)), nullptr) << size;
  }
}

TEST(Record, AnImpossibleGapOfFormat4IsDamagedEvenWithTheRightChecksum) {
  const auto accepted = [](const StrokePtr& gap) {
    const Key key = Key::of_stroke(gap->channel, gap->origin, gap->seq);
    return decoded(key, format_4::encode_stroke(key.bytes(), *gap)) != nullptr;
  };
  EXPECT_TRUE(accepted(make_gap("drawing", "ws1~00000000", 3, 9)));
  EXPECT_FALSE(accepted(make_gap("drawing", "ws1~00000000", 0, 9)));
  EXPECT_FALSE(accepted(make_gap("drawing", "ws1~00000000", 10, 9))) << "it begins after its end";
  auto with_author = std::make_shared<Stroke>(*make_gap("drawing", "ws1~00000000", 3, 9));
  with_author->client = "ann";
  EXPECT_FALSE(accepted(with_author));
  with_author->client.clear();
  with_author->user = "ann";
  EXPECT_FALSE(accepted(with_author));
}

TEST(Record, RemovedOpsOfFormat4AreDecodedAndTheirDamageIsDetected) {
  const Key key = Key::of_op("drawing", "ann", 17);
  const std::string value = format_4::encode_removed_ops(key.bytes(), 5);
  const OpSpan span = decode_ops(key.bytes(), value).at(0);
  EXPECT_TRUE(span.is_removed() && span.first == 5 && span.last == 17);
  EXPECT_TRUE(decode_ops(key.bytes(), format_4::encode_removed_ops(key.bytes(), 18)).empty())
      << "the range ends before it begins";
  for (std::size_t i = 0; i < value.size(); ++i) {
    std::string bad = value;
    bad[i] = static_cast<char>(bad[i] ^ 4);
    EXPECT_TRUE(decode_ops(key.bytes(), bad).empty()) << i;
  }
}

TEST(Record, AHeadKeepsWhetherThereWereRemovals) {
  const Key key = Key::of_head("drawing", "ws1~00000000");
  for (const bool has_removals : {false, true}) {
    std::string head(kHeadValueBytes, '?');
    encode_head(key.bytes(), {kNumberMax, 1, 2, has_removals}, head.data());
    const auto back = decode_head(key.bytes(), head);
    ASSERT_TRUE(back);
    EXPECT_EQ(back->seq, kNumberMax);
    EXPECT_EQ(back->has_removals, has_removals);
  }
}

TEST(Record, RandomBytesAreNotAStroke) {
  std::mt19937_64 random(1);
  const StrokePtr stroke = make_stroke("drawing", "ws1~00000000", 1);
  const Key key = Key::of_stroke(stroke->channel, stroke->origin, stroke->seq);
  for (int i = 0; i < 2000; ++i) {
    std::string value(random() % 100, '\0');
    for (char& c : value)
      c = static_cast<char>(random());
    EXPECT_EQ(decoded(key, value), nullptr);
  }
}

// ---- entries of the write-ahead log ---------------------------------------------------------------------------------

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~00000000";

std::vector<Append::Item> items_of(const std::vector<Append>& appends) {
  std::vector<Append::Item> items;
  for (const Append& append : appends)
    items.insert(items.end(), append.items.begin(), append.items.end());
  return items;
}

std::string entry_of(const std::vector<Append::Item>& items, std::uint64_t generation = 3, std::uint64_t previous = 3) {
  WalEntryWriter writer;
  writer.begin();
  for (const Append::Item& item : items)
    writer.add(item);
  std::uint64_t checksum = 0;
  return std::string(writer.finish(generation, previous, checksum));
}

TEST(WalEntry, StrokesAreDecodedAsTheyWereEncoded) {
  const auto items = items_of({make_append("drawing", kA, 1, 3, "[1,2]"), make_append("drawing", kB, 7, 8),
                               make_append(Channel(kChannelBytesMax, 'c'), kA, 1, 1, std::string(kDataBytesMax, '1'))});
  const std::string bytes = entry_of(items, 9, 77);
  EXPECT_EQ(bytes.size() % kWalBlockBytes, 0U);
  const auto entry = decode_wal_entry(bytes);
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->generation, 9U);
  EXPECT_EQ(entry->previous, 77U);
  EXPECT_EQ(entry->bytes(), bytes.size());
  const auto back = strokes_of(*entry);
  ASSERT_TRUE(back);
  ASSERT_EQ(back->size(), items.size());
  for (std::size_t i = 0; i < items.size(); ++i) {
    EXPECT_TRUE(same_content(*(*back)[i].stroke, *items[i].stroke)) << i;
    EXPECT_EQ((*back)[i].running_hash, items[i].running_hash) << i;
  }
}

TEST(WalEntry, RemovalsAreDecodedAsTheyWereEncoded) {
  const auto items = append_of({removing(make_stroke("drawing", kA, 1), kNamed), make_stroke("drawing", kA, 2),
                                removing(make_stroke("drawing", kA, 3), kNamed, false)})
                         .items;
  const std::string bytes = entry_of(items);
  const auto entry = decode_wal_entry(bytes);
  ASSERT_TRUE(entry);
  const auto back = strokes_of(*entry);
  ASSERT_TRUE(back);
  ASSERT_EQ(back->size(), items.size());
  for (std::size_t i = 0; i < items.size(); ++i)
    EXPECT_TRUE(same_content(*(*back)[i].stroke, *items[i].stroke)) << i;
}

TEST(WalEntry, AReusedWriterKeepsNothingOfTheEntryBefore) {
  WalEntryWriter writer;
  std::uint64_t checksum = 0;
  writer.begin();
  for (const auto& item : make_append("drawing", kA, 1, 90, "\"long ago\"").items)
    writer.add(item);
  writer.finish(1, 1, checksum);
  const auto items = make_append("drawing", kA, 91, 91).items;
  writer.begin();
  writer.add(items[0]);
  EXPECT_EQ(std::string(writer.finish(3, 3, checksum)), entry_of(items));
}

TEST(WalEntry, EveryChangedByteIsDetected) {
  const std::string bytes = entry_of(make_append("drawing", kA, 1, 2).items);
  const std::size_t used = kWalHeaderBytes + decode_wal_entry(bytes)->payload.size();
  for (std::size_t at = 0; at < used; ++at) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 0x10);
    EXPECT_FALSE(decode_wal_entry(changed)) << at;
  }
}

TEST(WalEntry, EveryTruncationIsDetected) {
  const std::string bytes = entry_of(make_append("drawing", kA, 1, 2).items);
  const std::size_t used = kWalHeaderBytes + decode_wal_entry(bytes)->payload.size();
  for (std::size_t size = 0; size < used; ++size)
    EXPECT_FALSE(decode_wal_entry(std::string_view(bytes).substr(0, size))) << size;
}

std::optional<std::vector<Append::Item>> strokes_in(std::string_view payload) {
  WalEntry entry;
  entry.payload = payload;
  return strokes_of(entry);
}

TEST(WalEntry, EntriesOfEarlierReleasesHaveNoUsers) {
  const auto items = make_append("drawing", kA, 1, 1).items;
  ASSERT_TRUE(items[0].stroke->user.empty());
  std::string payload(decode_wal_entry(entry_of(items))->payload);
  const std::size_t user_bytes = 1 + 7 + 1 + kA.size() + 1 + items[0].stroke->client.size();
  ASSERT_EQ(payload[user_bytes], 0);
  payload.erase(user_bytes, 1);
  WalEntry earlier;
  earlier.payload = payload;
  earlier.has_users = false;
  const auto back = strokes_of(earlier);
  ASSERT_TRUE(back && back->size() == 1);
  EXPECT_TRUE(same_content(*back->front().stroke, *items[0].stroke));
}

TEST(WalEntry, AnInvalidStrokeInAPayloadIsRefused) {
  const auto good = make_append("drawing", kA, 1, 1);
  const auto decode = [](const Append::Item& item) {
    const std::string bytes = entry_of({item});
    return strokes_of(*decode_wal_entry(bytes));
  };
  EXPECT_TRUE(decode(good.items[0]));
  const auto changed = [&](const auto& change) {
    auto stroke = std::make_shared<Stroke>(*good.items[0].stroke);
    change(*stroke);
    return Append::Item{stroke, 5};
  };
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.channel = "a b"; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.origin = "ws1"; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.client = "a b"; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.user = "a\nb"; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.seq = 0; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.seq = kNumberMax + 1; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.ts = kNumberMax + 1; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.op = 0; })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.data.clear(); })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.data.assign(kDataBytesMax + 1, '1'); })));
  EXPECT_FALSE(decode(changed([](Stroke& s) { s.removes = std::make_shared<const RangeSet>(); })));
  EXPECT_FALSE(decode(changed([](Stroke& s) {
    s.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{kA, {{0, 1}}}});
  })));
  EXPECT_FALSE(strokes_in(std::string(1, '\0'))) << "names as of the stroke before, but there is none";
}

TEST(WalEntry, ATruncatedPayloadIsRefused) {
  const std::string bytes = entry_of(make_append("drawing", kA, 1, 1).items);
  const std::string_view payload = decode_wal_entry(bytes)->payload;
  for (std::size_t size = 1; size < payload.size(); ++size)
    EXPECT_FALSE(strokes_in(payload.substr(0, size))) << size;
}

}  // namespace
}  // namespace inkmesh::store::record_test
