// The exact text of every message that clients get, and its WebSocket frame.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidjson/document.h>

#include "wire/client_codec.h"
#include "wire/frames.h"

namespace inkmesh::wire::client_encode_test {
namespace {

using testing::ElementsAre;

std::vector<std::string> encode_strokes(const Strokes& strokes) {
  std::vector<std::string> messages;
  for (std::size_t next = 0; next < strokes.size();)
    next = append_strokes(messages.emplace_back(), strokes, next);
  return messages;
}

const Cursor kCursor(Cursor::Map{{"ws1~5k2m9x1q", 42}, {"ws2~h80c3jzt", 7}});

StrokePtr stroke(Seq seq, std::string data = "{\"x\":1.0}", bool duplicate = false) {
  return std::make_shared<Stroke>(
      Stroke{"drawing_abc123", "ws1~5k2m9x1q", seq, 1763890000000123, "ann", 17, std::move(data), duplicate});
}

SendPresence presence(std::vector<Present> clients) {
  const std::size_t total = clients.size();
  return {1, 3, "c", std::make_shared<const std::vector<Present>>(std::move(clients)), total};
}

TEST(ClientEncode, Welcome) {
  EXPECT_EQ(encode_welcome("ws1", "ann", {98304, 256, 200, 50}, std::nullopt),
            R"({"type":"welcome","node":"ws1","client":"ann",)"
            R"("limits":{"message_bytes":98304,"channels":256,"publish_per_s":200,"signal_per_s":50}})");
  EXPECT_EQ(
      encode_welcome("ws1", "ann", {98304, 256, 200, 50}, 60),
      R"({"type":"welcome","node":"ws1","client":"ann",)"
      R"("limits":{"message_bytes":98304,"channels":256,"publish_per_s":200,"signal_per_s":50},"token_expires_in_s":60})");
  EXPECT_EQ(encode_renewed(7, 3600), R"({"type":"token","id":7,"token_expires_in_s":3600})");
}

TEST(ClientEncode, RemovedHasNoHashOfTheVersion) {
  Stroke version = *stroke(2);
  version.removes = std::make_shared<const RangeSet>(
      RangeSet({{"1234~original", {{1, 1}}}, {"16-99~replaced", {{1, 1}}}, {"ws1~5k2m9x1q", {{1, 1}}}}));
  std::string out;
  append_removed(out, version);
  EXPECT_EQ(out, R"({"type":"removed","removes":{"16-99~replaced":[[1,1]],"ws1~5k2m9x1q":[[1,1]]}})");
}

TEST(ClientEncode, PongAndGoaway) {
  EXPECT_EQ(encode_pong(), R"({"type":"pong"})");
  EXPECT_EQ(encode_goaway(500), R"({"type":"goaway","retry_ms":500})");
}

TEST(ClientEncode, SubscribedInEachMode) {
  EXPECT_EQ(encode(SendSubscribed{1, 9, "c", Mode::delta, kCursor}),
            R"({"type":"subscribed","id":9,"channel":"c","mode":"delta",)"
            R"("cursor":{"ws1~5k2m9x1q":42,"ws2~h80c3jzt":7}})");
  const std::string head = R"({"type":"subscribed","id":0,"channel":"c","mode":")";
  EXPECT_EQ(encode(SendSubscribed{1, 0, "c", Mode::full, {}}), head + R"(full","cursor":{}})");
  EXPECT_EQ(encode(SendSubscribed{1, 0, "c", Mode::since, {}}), head + R"(since","cursor":{}})");
  EXPECT_EQ(encode(SendSubscribed{1, 0, "c", Mode::live, {}}), head + R"(live","cursor":{}})");
}

TEST(ClientEncode, Live) {
  EXPECT_EQ(encode(SendLive{1, "c", kCursor, true}),
            R"({"type":"live","channel":"c","cursor":{"ws1~5k2m9x1q":42,"ws2~h80c3jzt":7},"complete":true})");
  EXPECT_EQ(encode(SendLive{1, "c", {}, false}), R"({"type":"live","channel":"c","cursor":{},"complete":false})");
}

TEST(ClientEncode, Unsubscribed) {
  EXPECT_EQ(encode(SendUnsubscribed{1, 4, "c"}), R"({"type":"unsubscribed","id":4,"channel":"c"})");
}

TEST(ClientEncode, Ack) {
  SendAck ack{1, 2, "c", "ws1~5k2m9x1q", 43, kNumberMax, 2, false};
  EXPECT_EQ(encode(ack),
            R"({"type":"ack","id":2,"channel":"c","origin":"ws1~5k2m9x1q","seq":43,"ts":9007199254740991,"copies":2})");
  ack.duplicate = true;
  EXPECT_EQ(encode(ack), R"({"type":"ack","id":2,"channel":"c","origin":"ws1~5k2m9x1q","seq":43,)"
                         R"("ts":9007199254740991,"copies":2,"duplicate":true})");
}

TEST(ClientEncode, AckOfARemovedStroke) {
  SendAck ack{1, 7, "c", {}, 0, 0, 0, false};
  ack.removed = true;
  EXPECT_EQ(encode(ack), R"({"type":"ack","id":7,"channel":"c","removed":true})");
}

TEST(ClientEncode, Error) {
  EXPECT_EQ(encode(SendError{1, 2, ErrorCode::rate_limited, "slow down", 500}),
            R"({"type":"error","id":2,"code":"rate_limited","message":"slow down","retry_ms":500})");
  EXPECT_EQ(encode(SendError{1, std::nullopt, ErrorCode::bad_message, "", 0}),
            R"({"type":"error","code":"bad_message","message":""})");
  EXPECT_EQ(encode(SendError{1, 0, ErrorCode::unavailable, "x", 0}),
            R"({"type":"error","id":0,"code":"unavailable","message":"x"})");
}

TEST(ClientEncode, ErrorMessagesAreEscaped) {
  const auto message = [](std::string text) {
    return encode(SendError{1, std::nullopt, ErrorCode::bad_message, std::move(text), 0});
  };
  const std::string head = R"({"type":"error","code":"bad_message","message":)";
  EXPECT_EQ(message("a\"b\\c\n\t\x01\x1F/"), head + R"("a\"b\\c\u000a\u0009\u0001\u001f/"})");
  EXPECT_EQ(message(std::string(1, '\0')), head + R"("\u0000"})");
  EXPECT_EQ(message("caf\xC3\xA9 \xF0\x9F\x98\x80"), head + "\"caf\xC3\xA9 \xF0\x9F\x98\x80\"}");
  EXPECT_EQ(message("\xFFx\xC3"), head + R"("?x?"})");
}

TEST(ClientEncode, Presence) {
  EXPECT_EQ(encode(presence({{"ann", "ws1"}, {"bob", "ws2"}})),
            R"({"type":"presence","id":3,"channel":"c",)"
            R"("clients":[{"client":"ann","node":"ws1"},{"client":"bob","node":"ws2"}],"total":2})");
  SendPresence partial = presence({});
  partial.unreachable = {"ws2", "ws3"};
  EXPECT_EQ(encode(partial),
            R"({"type":"presence","id":3,"channel":"c","clients":[],"unreachable":["ws2","ws3"],"total":0})");
  EXPECT_EQ(encode(presence({})), R"({"type":"presence","id":3,"channel":"c","clients":[],"total":0})");
  EXPECT_EQ(encode(SendPresenceChange{nullptr, "c", {{"ann", "ws1"}}, {}, 250}),
            R"({"type":"presence","channel":"c","joined":[{"client":"ann","node":"ws1"}],"left":[],"total":250})");
  EXPECT_EQ(encode(SendPresenceChange{nullptr, "c", {}, {{"ann", "ws1"}, {"b", "n"}}, 1}),
            R"({"type":"presence","channel":"c","joined":[],)"
            R"("left":[{"client":"ann","node":"ws1"},{"client":"b","node":"n"}],"total":1})");
}

TEST(ClientEncode, Signal) {
  const auto encoded = [](const Signal& signal) {
    std::string out;
    append(out, "c", signal);
    return out;
  };
  EXPECT_EQ(encoded({"ann", "", "[1, 2]"}), R"({"type":"signal","channel":"c","client":"ann","data":[1, 2]})");
  EXPECT_EQ(encoded({"ann", "at", "1"}), R"({"type":"signal","channel":"c","client":"ann","key":"at","data":1})");
}

const std::string kFields43 =
    R"("origin":"ws1~5k2m9x1q","seq":43,"ts":1763890000000123,"client":"ann","op":17,"data":{"x":1.0})";

TEST(ClientEncode, OneStroke) {
  EXPECT_THAT(encode_strokes({stroke(43)}),
              ElementsAre(R"({"type":"stroke","channel":"drawing_abc123",)" + kFields43 + "}"));
  EXPECT_THAT(encode_strokes({stroke(43, "{\"x\":1.0}", true)}),
              ElementsAre(R"({"type":"stroke","channel":"drawing_abc123",)" + kFields43 + R"(,"duplicate":true})"));
}

TEST(ClientEncode, ManyStrokes) {
  EXPECT_THAT(encode_strokes({stroke(43), stroke(44, "null", true)}),
              ElementsAre(R"({"type":"strokes","channel":"drawing_abc123","strokes":[{)" + kFields43 +
                          R"(},{"origin":"ws1~5k2m9x1q","seq":44,"ts":1763890000000123,"client":"ann","op":17,)"
                          R"("data":null,"duplicate":true}]})"));
}

TEST(ClientEncode, HistoryPage) {
  HistoryPage page{1, "drawing_abc123", {stroke(43), stroke(44, "[]")}, kCursor, true, false};
  EXPECT_EQ(encode(page), R"({"strokes":[{)" + kFields43 +
                              R"(},{"origin":"ws1~5k2m9x1q","seq":44,"ts":1763890000000123,"client":"ann","op":17,)"
                              R"("data":[]}],"cursor":{"ws1~5k2m9x1q":42,"ws2~h80c3jzt":7},"more":true,)"
                              R"("complete":false,"version":"15ab9f588610f205"})");
  EXPECT_EQ(encode(HistoryPage{1, "c", {}, {}, false, true}),
            R"({"strokes":[],"cursor":{},"more":false,"complete":true,"version":"0000000000000000"})");
}

// ---- removals and gaps ----------------------------------------------------------------------------------------------

std::shared_ptr<const RangeSet> named(RangeSet::Entries entries) {
  return std::make_shared<const RangeSet>(std::move(entries));
}

StrokePtr gap(Seq first, Seq last, std::shared_ptr<const RangeSet> removes = nullptr,
              const Origin& origin = "ws1~5k2m9x1q") {
  Stroke gap;
  gap.channel = "drawing_abc123";
  gap.origin = origin;
  gap.seq = last;
  gap.ts = 5;
  gap.removes = std::move(removes);
  gap.gap = std::make_shared<const Gap>(Gap{first, 77, RangeSet({{"ann", {{first, last}}}})});
  return std::make_shared<const Stroke>(std::move(gap));
}

/// The elements of the batch.
std::string batch_of(const Strokes& strokes) {
  const std::string head = R"({"type":"strokes","channel":"drawing_abc123","strokes":[)";
  const std::vector<std::string> messages = encode_strokes(strokes);
  EXPECT_EQ(messages.size(), 1U);
  EXPECT_EQ(messages.front().substr(0, head.size()), head);
  return messages.front().substr(head.size(), messages.front().size() - head.size() - 2);
}

const std::string kRemoves = R"("removes":{"ws1~5k2m9x1q":[[43,43],[50,61]],"ws2~h80c3jzt":[[1,2]]})";
const RangeSet::Entries kNamed = {{"ws1~5k2m9x1q", {{43, 43}, {50, 61}}}, {"ws2~h80c3jzt", {{1, 2}}}};

TEST(ClientEncode, ARemovalHasRangesAndPerhapsData) {
  Stroke removal = *stroke(8, "");
  removal.removes = named(kNamed);
  const std::string head = R"({"type":"stroke","channel":"drawing_abc123","origin":"ws1~5k2m9x1q","seq":8,)"
                           R"("ts":1763890000000123,"client":"ann","op":17,)";
  EXPECT_THAT(encode_strokes({std::make_shared<Stroke>(removal)}), ElementsAre(head + kRemoves + "}"));
  removal.data = "[1]";
  EXPECT_THAT(encode_strokes({std::make_shared<Stroke>(removal)}),
              ElementsAre(head + R"("data":[1],)" + kRemoves + "}"));
}

TEST(ClientEncode, AGapAloneHasItsFirstAndLastNumber) {
  const std::string head = R"({"type":"stroke","channel":"drawing_abc123",)";
  EXPECT_THAT(encode_strokes({gap(51, 58)}), ElementsAre(head + R"("origin":"ws1~5k2m9x1q","first":51,"seq":58})"));
  EXPECT_THAT(encode_strokes({gap(51, 58, named(kNamed))}),
              ElementsAre(head + R"("origin":"ws1~5k2m9x1q","first":51,"seq":58,)" + kRemoves + "}"));
}

TEST(ClientEncode, AGapBecomesAPartOfTheStrokeAfterIt) {
  const std::string with_first =
      R"({"origin":"ws1~5k2m9x1q","first":40,"seq":43,)" + kFields43.substr(kFields43.find("\"ts\"")) + "}";
  EXPECT_EQ(batch_of({gap(40, 42), stroke(43)}), with_first);
  EXPECT_EQ(batch_of({gap(40, 42), stroke(43), gap(44, 45)}),
            with_first + R"(,{"origin":"ws1~5k2m9x1q","first":44,"seq":45})");
  const HistoryPage page{1, "drawing_abc123", {gap(40, 42), stroke(43)}, {}, false, true};
  EXPECT_EQ(encode(page), R"({"strokes":[)" + with_first +
                              R"(],"cursor":{},"more":false,"complete":true,"version":"0000000000000000"})");
}

TEST(ClientEncode, AGapStaysAloneWhereItMust) {
  const std::string of_43 = "{" + kFields43 + "}";
  EXPECT_EQ(batch_of({gap(40, 42, named(kNamed)), stroke(43)}),
            R"({"origin":"ws1~5k2m9x1q","first":40,"seq":42,)" + kRemoves + "}," + of_43)
      << "what it removes has no place in the stroke after it";
  EXPECT_EQ(batch_of({gap(40, 42, nullptr, "ws0~00000000"), stroke(43)}),
            R"({"origin":"ws0~00000000","first":40,"seq":42},)" + of_43)
      << "another origin's stroke follows";
  EXPECT_EQ(batch_of({gap(40, 42), gap(43, 50)}),
            R"({"origin":"ws1~5k2m9x1q","first":40,"seq":42},{"origin":"ws1~5k2m9x1q","first":43,"seq":50})");
}

TEST(ClientEncode, LargeRemovalsFitTheirBatch) {
  RangeSet::Ranges ranges;
  for (std::uint64_t seq = kNumberMax; ranges.size() < 1000; seq -= 2)
    ranges.push_back({seq, seq});
  Stroke removal = *stroke(8, std::string(kDataBytesMax, '1'));
  removal.removes = named({{"ws1~5k2m9x1q", ranges}});
  for (const std::string& message : encode_strokes(std::vector<StrokePtr>(9, std::make_shared<Stroke>(removal))))
    EXPECT_LE(message.size(), kBatchBytesMax);
}

/// The seqs of a batch, after checking that it is one.
std::vector<Seq> seqs_of(const std::string& message) {
  rapidjson::Document document;
  document.Parse(message.data(), message.size());
  EXPECT_FALSE(document.HasParseError());
  EXPECT_STREQ(document["type"].GetString(), "strokes");
  std::vector<Seq> seqs;
  for (const auto& item : document["strokes"].GetArray())
    seqs.push_back(item["seq"].GetUint64());
  EXPECT_FALSE(seqs.empty());
  return seqs;
}

std::string json_of(std::size_t bytes) {
  return bytes == 1 ? "1" : "\"" + std::string(bytes - 2, 'x') + "\"";
}

TEST(ClientEncode, BatchesHoldAtMost256KiBAndEveryStrokeOnce) {
  const std::vector<std::vector<std::size_t>> shapes = {
      std::vector<std::size_t>(5000, 200),
      std::vector<std::size_t>(20, kDataBytesMax),
      std::vector<std::size_t>(9000, 1),
      {1, kDataBytesMax, 1, kDataBytesMax, kDataBytesMax, kDataBytesMax, kDataBytesMax, 7, 7}};
  for (const auto& sizes : shapes) {
    Strokes strokes;
    std::size_t bytes = 0;
    for (const std::size_t size : sizes) {
      strokes.push_back(stroke(strokes.size() + 1, json_of(size), size == 7));
      bytes += size;
    }
    std::vector<Seq> seen;
    const auto messages = encode_strokes(strokes);
    for (const std::string& message : messages) {
      const auto seqs = seqs_of(message);
      EXPECT_LE(message.size(), seqs.size() > 1 ? std::size_t{32} << 10 : kBatchBytesMax);
      seen.insert(seen.end(), seqs.begin(), seqs.end());
    }
    ASSERT_EQ(seen.size(), sizes.size());
    for (std::size_t i = 0; i < seen.size(); ++i)
      ASSERT_EQ(seen[i], i + 1);
    // Two messages in a row are larger than one may be.
    EXPECT_LE(messages.size(), 2 + 2 * (bytes + 600 * sizes.size()) / (std::size_t{32} << 10));
  }
}

TEST(ClientEncode, LongestNamesFitTheirBatch) {
  const auto longest = std::make_shared<Stroke>(
      Stroke{std::string(kChannelBytesMax, 'c'), std::string(kNodeIdBytesMax, 'n') + "~00000000", kNumberMax,
             kNumberMax, std::string(kClientBytesMax, 'a'), kNumberMax, std::string(kDataBytesMax, '1'), true});
  for (std::size_t n = 2; n <= 12; ++n) {
    for (const std::string& message : encode_strokes(std::vector<StrokePtr>(n, longest)))
      EXPECT_LE(message.size(), kBatchBytesMax);
  }
}

TEST(TextFrame, HeadersHaveTheShortestLengthForm) {
  const std::vector<std::pair<std::size_t, std::string>> headers = {
      {0, std::string("\x81\x00", 2)},
      {125, "\x81\x7D"},
      {126, std::string("\x81\x7E\x00\x7E", 4)},
      {65'535, "\x81\x7E\xFF\xFF"},
      {65'536, std::string("\x81\x7F\x00\x00\x00\x00\x00\x01\x00\x00", 10)}};
  for (const auto& [size, header] : headers) {
    const std::string text(size, 'x');
    EXPECT_EQ(*frame_of(text), header + text) << size;
    std::string out = "before";
    append_text_frame(out, [&text = text](std::string& to) { to += text; });
    EXPECT_EQ(out, "before" + header + text) << size;
  }
}

TEST(ClientEncode, ErrorCodesHaveNamesAndHttpStatusCodes) {
  const std::vector<std::tuple<ErrorCode, std::string, int>> codes = {
      {ErrorCode::bad_message, "bad_message", 400},       {ErrorCode::bad_channel, "bad_channel", 400},
      {ErrorCode::too_large, "too_large", 413},           {ErrorCode::rate_limited, "rate_limited", 429},
      {ErrorCode::forbidden, "forbidden", 403},           {ErrorCode::unauthorized, "unauthorized", 401},
      {ErrorCode::not_subscribed, "not_subscribed", 409}, {ErrorCode::too_many_channels, "too_many_channels", 429},
      {ErrorCode::storage_full, "storage_full", 507},     {ErrorCode::op_reused, "op_reused", 409},
      {ErrorCode::unavailable, "unavailable", 503}};
  for (const auto& [code, name, status] : codes) {
    EXPECT_EQ(name_of(code), name);
    EXPECT_EQ(http_status_of(code), status);
  }
}

}  // namespace
}  // namespace inkmesh::wire::client_encode_test
