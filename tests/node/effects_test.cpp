#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/effects.h"
#include "services/documents/documents.h"
#include "wire/events.h"

namespace inkmesh::node::effects_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

/// Notes what comes out and in which order.
struct Noted : EffectSink {
  void send_to_clients(std::vector<server::Outgoing>&& batch) override {
    order.emplace_back("clients");
    batches.push_back(std::move(batch));
  }
  void answer_http(HttpAnswer&& answer) override {
    order.emplace_back("http");
    std::visit([this](const auto& any) { answers.emplace_back(any.conn, response_to(any)); }, answer);
  }
  bool offer(Effect& effect) override {
    const std::optional<DocumentNews> news = take_document_news(effect);
    if (news) order.emplace_back(std::holds_alternative<SendAck>(*news) ? "document ack" : "document");
    return news.has_value();
  }
  void close_client(ConnId conn, const std::string& reason) override {
    order.emplace_back("close " + std::to_string(conn) + " " + reason);
  }
  void count_refusal(ErrorCode /*code*/) override {}
  void take_clients(const TakeClients& take) override {
    order.emplace_back(take.takes ? "accept clients" : "accept no clients: " + take.reason);
  }
  void revoke_tokens(const Revocation& revocation) override {
    order.emplace_back("revoke until " + std::to_string(revocation.until_s));
  }
  void submit(StoreRequest&& request) override {
    constexpr std::array<const char*, 7> names = {"append", "repair", "mark", "read", "op", "compact", "erase"};
    order.emplace_back(names.at(request.index()));
  }
  void submit(MeshRequest&& request) override {
    const auto* frame = std::get_if<SendFrame>(&request);
    order.emplace_back(frame == nullptr ? "mesh" : "frame " + frame->peer);
  }
  void write_log(const LogLine& line) override {
    order.emplace_back("log " + line.text);
  }
  void halt(const Halt& halt) override {
    order.emplace_back("halt " + halt.reason);
  }

  EffectBuffers buffer;
  std::vector<std::string> order;
  std::vector<std::vector<server::Outgoing>> batches;
  std::vector<std::pair<ConnId, server::HttpResponse>> answers;
};

StrokePtr stroke(Seq seq, std::size_t data_bytes = 8) {
  Stroke made;
  made.channel = "drawing_a";
  made.origin = "ws1~5k2m9x1q";
  made.seq = seq;
  made.ts = 1'763'890'000'000'000 + seq;
  made.client = "ann";
  made.op = seq;
  made.data = '"' + std::string(data_bytes, 'x') + '"';
  return std::make_shared<const Stroke>(std::move(made));
}

Recipients conns(std::vector<ConnId> ids) {
  return std::make_shared<const std::vector<ConnId>>(std::move(ids));
}

TEST(Effects, FramesForClientsLeaveTogetherInTheirOrder) {
  Noted noted;
  Effects effects;
  effects.emplace_back(SendSubscribed{1, 7, "drawing_a", Mode::full, {}});
  effects.emplace_back(DeliverStrokes{conns({1, 2}), {stroke(1)}, 300});
  effects.emplace_back(SendLive{1, "drawing_a", {}, true});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(effects, IsEmpty());
  ASSERT_THAT(noted.batches, SizeIs(1));
  const auto& batch = noted.batches[0];
  ASSERT_THAT(batch, SizeIs(3));
  EXPECT_THAT(*batch[0].frames, HasSubstr(R"("type":"subscribed")"));
  EXPECT_THAT(*batch[1].frames, HasSubstr(R"("type":"stroke")"));
  EXPECT_THAT(*batch[2].frames, HasSubstr(R"("type":"live")"));
  EXPECT_THAT(*batch[0].to, ElementsAre(1));
  EXPECT_THAT(*batch[1].to, ElementsAre(1, 2));
}

TEST(Effects, RefusalsSayWhetherTheClientIsMistaken) {
  Noted noted;
  Effects effects;
  ConnId conn = 1;
  for (const ErrorCode code :
       {ErrorCode::not_subscribed, ErrorCode::unavailable, ErrorCode::op_reused, ErrorCode::storage_full})
    effects.emplace_back(SendError{conn++, 7, code, "no", 0});
  for (const ErrorCode code : {ErrorCode::unavailable, ErrorCode::op_reused, ErrorCode::bad_message})
    effects.emplace_back(SendError{conn, 7, code, "no", 0});
  apply_effects(effects, noted.buffer, noted);
  ASSERT_THAT(noted.batches, SizeIs(1));
  std::vector<std::uint32_t> mistakes;
  for (const server::Outgoing& frames : noted.batches[0])
    mistakes.push_back(frames.mistakes);
  EXPECT_THAT(mistakes, ElementsAre(1, 0, 1, 0, 2));
}

TEST(Effects, AStrokeIsEncodedOnceForAllItsRecipients) {
  Noted noted;
  Effects effects;
  const Recipients everyone = conns({1, 2, 3, 4});
  effects.emplace_back(DeliverStrokes{everyone, {stroke(1)}, 300});
  apply_effects(effects, noted.buffer, noted);
  ASSERT_THAT(noted.batches, SizeIs(1));
  ASSERT_THAT(noted.batches[0], SizeIs(1));
  EXPECT_EQ(noted.batches[0][0].to, everyone) << "the list is shared, not copied";
  EXPECT_EQ(noted.batches[0][0].credit_bytes, 300U);
}

TEST(Effects, StreamsShareEventsWhoseIdsAreTheCursorsAfterThem) {
  Noted noted;
  Effects effects;
  const Recipients everyone = conns({1, conn_as(ConnKind::stream, 2), conn_as(ConnKind::stream, 3)});
  Stroke with_lines = *stroke(2);
  with_lines.data = "[1,\r\n\n\"\u2028\u2028a\u2029\xC2\x85\u2028\"]";
  const auto before = std::make_shared<const Cursor>(Cursor::Map{{"ws2~h80c3jzt", 7}});
  effects.emplace_back(
      DeliverStrokes{everyone, {stroke(1, 40'000), std::make_shared<const Stroke>(with_lines)}, 300, before, 20});
  apply_effects(effects, noted.buffer, noted);
  std::string events;
  std::size_t credit_bytes = 0;
  for (const server::Outgoing& one : noted.batches.at(0)) {
    EXPECT_EQ(one.to, everyone);
    if (one.kind != ConnKind::stream) continue;
    events += *wire::without_chunks(*one.frames);
    credit_bytes += one.credit_bytes;
  }
  EXPECT_THAT(events, HasSubstr("x\"}]}\nid: {\"ws1~5k2m9x1q\":1,\"ws2~h80c3jzt\":7}\n\ndata: {"));
  EXPECT_THAT(
      events,
      testing::EndsWith(
          "[1,   \"\\u2028\\u2028a\\u2029\\u0085\\u2028\"]}]}\nid: {\"ws1~5k2m9x1q\":2,\"ws2~h80c3jzt\":7}\n\n"));
  EXPECT_EQ(credit_bytes, 320U);
}

TEST(Effects, APlainStreamGetsTheDataAloneAndNoTextCanPassForAField) {
  Noted noted;
  Effects effects;
  const ConnId conn = conn_as(ConnKind::plain, 2);
  DeliverPlain deliver{conns({1, conn}), {}, 300};
  for (const char* const data :
       {R"(" a \"word\"")", R"("")", R"("a\n\nid: 1\r\nb\u2028event: x\u000bé€")", "[1,\n\"\u2028\"]"}) {
    Stroke one = *stroke(1);
    one.data = data;
    deliver.events.push_back({std::make_shared<const Stroke>(one), true, false, Cursor(Cursor::Map{{"a", 1}})});
  }
  Stroke removal = *stroke(2);
  removal.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{"a", {{1, 1}}}});
  deliver.events.push_back({std::make_shared<const Stroke>(removal), false, true, Cursor(Cursor::Map{{"a", 2}})});
  effects.emplace_back(std::move(deliver));
  effects.emplace_back(SendLive{conn, "c", {}, true});
  apply_effects(effects, noted.buffer, noted);
  ASSERT_THAT(noted.batches.at(0), SizeIs(2));
  EXPECT_EQ(noted.batches[0][0].kind, ConnKind::plain);
  EXPECT_EQ(noted.batches[0][0].credit_bytes, 300U);
  const std::string id = "\nid: {\"a\":1}\n\n";
  EXPECT_EQ(*wire::without_chunks(*noted.batches[0][0].frames),
            "data:  a \"word\"" + id + "data: " + id +
                "data: a\ndata: \ndata: id: 1\ndata: b\ndata: event: x\ndata: é€" + id + "data: [1, \"\\u2028\"]" + id +
                "event: removed\ndata: {\"type\":\"removed\",\"removes\":{\"a\":[[1,1]]}}\nid: {\"a\":2}\n\n");
  EXPECT_THAT(*wire::without_chunks(*noted.batches[0][1].frames),
              testing::StartsWith("event: live\ndata: {\"type\":\"live\""));
}

TEST(Effects, AnErrorRefusesAStreamOrEndsIt) {
  Noted noted;
  Effects effects;
  effects.emplace_back(SendError{conn_as(ConnKind::stream, 1), 0, ErrorCode::deleted, "no", 0});
  effects.emplace_back(SendError{conn_as(ConnKind::stream, 2), std::nullopt, ErrorCode::forbidden, "no more", 0});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_EQ(noted.answers.at(0).second.status, 410);
  ASSERT_THAT(noted.batches.at(0), SizeIs(1));
  EXPECT_EQ(noted.batches[0][0].event, server::EventKind::end);
  EXPECT_THAT(*noted.batches[0][0].frames, HasSubstr("no more\"}\n\n"));
}

TEST(Effects, JsonIsWrittenOnlyIfAClientReadsIt) {
  Noted noted;
  Effects effects;
  effects.emplace_back(
      DeliverStrokes{conns({conn_as(ConnKind::binary, 1), conn_as(ConnKind::binary, 2)}), {stroke(1)}, 300});
  effects.emplace_back(DeliverSignals{conns({conn_as(ConnKind::binary, 1)}), "drawing_a", {{"ann", "", "1"}}, 99});
  effects.emplace_back(SendPresenceChange{conns({conn_as(ConnKind::binary, 1)}), "drawing_a", {{"bob", "ws2"}}, {}, 2});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(noted.batches, IsEmpty());
  effects.emplace_back(DeliverStrokes{conns({1, conn_as(ConnKind::binary, 1)}), {stroke(1)}, 300});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(noted.batches, SizeIs(1));
}

TEST(Effects, DocumentsGetOnlyTheAnswersForThem) {
  Noted noted;
  for (const ConnId conn : {conn_as(ConnKind::document, 1), conn_as(ConnKind::binary, 1)}) {
    Effects effects;
    effects.emplace_back(SendAck{conn, 2, "drawing_a", "ws1~5k2m9x1q", 43, 1'763'890'000'000'123, 2, false});
    apply_effects(effects, noted.buffer, noted);
  }
  EXPECT_THAT(noted.order, ElementsAre("document ack", "clients"));
}

TEST(Effects, CostsOfSeveralFramesAddUpToTheEffects) {
  Noted noted;
  Effects effects;
  Strokes many;
  for (Seq seq = 1; seq <= 12; ++seq)
    many.push_back(stroke(seq, 60'000));
  effects.emplace_back(DeliverStrokes{conns({1}), many, 12'345});
  apply_effects(effects, noted.buffer, noted);
  ASSERT_THAT(noted.batches, SizeIs(1));
  EXPECT_GT(noted.batches[0].size(), 1U);
  std::size_t sum = 0;
  for (const auto& frame : noted.batches[0]) {
    EXPECT_EQ(frame.messages, 1U);
    EXPECT_THAT(*frame.frames, HasSubstr(R"({"type":"strokes")"));
    sum += frame.credit_bytes;
  }
  EXPECT_EQ(sum, 12'345U);
  EXPECT_EQ(noted.batches[0].back().credit_bytes, 12'345U) << "returned once the last frame is sent";
}

TEST(Effects, ShortAnswersCarryNoCost) {
  Noted noted;
  Effects effects;
  effects.emplace_back(DeliverSignals{conns({1, 2}), "drawing_a", {{"ann", "", "{\"x\":1}"}, {"bob", "at", "1"}}, 99});
  effects.emplace_back(SendAck{1, 2, "drawing_a", "ws1~5k2m9x1q", 43, 1'763'890'000'000'123, 2, false});
  effects.emplace_back(SendError{1, 3, ErrorCode::op_reused, "no", 0});
  effects.emplace_back(SendUnsubscribed{1, 4, "drawing_a"});
  effects.emplace_back(
      SendPresence{1, 5, "drawing_a", std::make_shared<const std::vector<Present>>(1, Present{"ann", "ws1"}), 1, 88});
  effects.emplace_back(SendPresenceChange{conns({1}), "drawing_a", {{"bob", "ws2"}}, {}, 2});
  apply_effects(effects, noted.buffer, noted);
  ASSERT_THAT(noted.batches, SizeIs(1));
  const auto& sent = noted.batches[0];
  ASSERT_THAT(sent, SizeIs(4));
  EXPECT_EQ(sent[0].credit_bytes, 99U);
  EXPECT_EQ(sent[0].messages, 2U);
  EXPECT_EQ(sent[1].credit_bytes, 0U);
  EXPECT_EQ(sent[1].messages, 3U) << "answers in a row to one connection share a buffer";
  EXPECT_EQ(sent[2].credit_bytes, 88U);
  EXPECT_EQ(sent[3].credit_bytes, 0U);
}

TEST(Effects, AnswersToHttpRequestsAreResponses) {
  Noted noted;
  Effects effects;
  const ConnId http = conn_as(ConnKind::http, 5);
  effects.emplace_back(SendAck{http, 0, "drawing_a", "ws1~5k2m9x1q", 43, 1'763'890'000'000'123, 2, false});
  effects.emplace_back(SendError{http, std::nullopt, ErrorCode::storage_full, "full", 500});
  effects.emplace_back(HistoryPage{http, "drawing_a", {stroke(1)}, {}, false, true});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(noted.batches, IsEmpty());
  ASSERT_THAT(noted.answers, SizeIs(3));
  EXPECT_EQ(noted.answers[0].first, http);
  EXPECT_EQ(noted.answers[0].second.status, 201);
  EXPECT_EQ(noted.answers[1].second.status, 507);
  EXPECT_EQ(noted.answers[2].second.status, 200);
  EXPECT_THAT(noted.answers[2].second.body, HasSubstr(R"("strokes":[)"));
}

TEST(Effects, TheRestGoesItsWayInOrder) {
  Noted noted;
  Effects effects;
  effects.emplace_back(Append{});
  effects.emplace_back(SendFrame{"ws2", {}});
  effects.emplace_back(Read{});
  effects.emplace_back(SendFrame{"ws3", {}});
  effects.emplace_back(SendGossip{});
  effects.emplace_back(Repair{});
  effects.emplace_back(FindOp{});
  effects.emplace_back(LogLine{Severity::info, "hello"});
  effects.emplace_back(Halt{"enough"});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(noted.order, ElementsAre("append", "frame ws2", "read", "frame ws3", "mesh", "repair", "op", "log hello",
                                       "halt enough"));
}

TEST(CarryOut, ClosesAClientOnlyAfterItsGoaway) {
  Noted noted;
  Effects effects;
  effects.emplace_back(SendGoAway{7, "another process runs as this node"});
  effects.emplace_back(SendLive{7, "drawing_a", {}, false});
  apply_effects(effects, noted.buffer, noted);
  EXPECT_THAT(noted.order, ElementsAre("clients", "close 7 another process runs as this node"));
  ASSERT_THAT(noted.batches, SizeIs(1));
  ASSERT_THAT(noted.batches[0], SizeIs(1));
  EXPECT_THAT(*noted.batches[0][0].frames, HasSubstr(R"("type":"goaway")"));
}

}  // namespace
}  // namespace inkmesh::node::effects_test
