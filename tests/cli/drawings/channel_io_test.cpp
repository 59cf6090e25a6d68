#include "cli/drawings/channel_io.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "cli/common/usage_error.h"
#include "cli/fake_node.h"

namespace inkmesh::cli::channel_io_test {
namespace {

using ::testing::HasSubstr;
using Result = OrderedPublisher::Result;

std::string frames_of(std::initializer_list<const char*> messages) {
  std::string frames;
  for (const char* message : messages)
    websocket::append_server_frame(websocket::Opcode::text, message, frames);
  return frames;
}

ChannelSession session_with(
    const Node& node, Report report = [](const std::string&) {}) {
  return {node.settings(), "c", std::move(report), [](const std::string&) {}};
}

constexpr const char* kSubscribed = R"({"type":"subscribed","id":1,"channel":"c","mode":"full","cursor":{}})";
constexpr const char* kIncomplete = R"({"type":"live","channel":"c","cursor":{},"complete":false})";
constexpr const char* kComplete = R"({"type":"live","channel":"c","cursor":{},"complete":true})";

TEST(ReadDrawing, ReadsUntilTheNodeKnowsTheWholeDrawing) {
  Node node(frames_of(
      {kSubscribed,
       R"({"type":"strokes","channel":"c","strokes":[
                         {"origin":"ws1~5k2m9x1q","seq":1,"ts":5,"client":"ann","op":1,"data":1},
                         {"origin":"ws1~5k2m9x1q","seq":2,"ts":6,"client":"ann","op":2,"data":2}]})",
       kIncomplete, R"({"type":"error","id":1,"code":"unavailable","message":"busy","retry_ms":50})",
       R"({"type":"stroke","channel":"c","origin":"ws2~h80c3jzt","seq":1,"ts":4,"client":"bob","op":1,"data":3})",
       kComplete}));
  std::string shown;
  ChannelSession session = session_with(node);
  session.progress = [&](const std::string& text) { shown = text; };
  const WholeDrawing drawing = read_drawing(session);
  EXPECT_TRUE(drawing.complete);
  ASSERT_EQ(drawing.strokes.size(), 3U);
  EXPECT_EQ(drawing.strokes[0].origin, "ws2~h80c3jzt");
  EXPECT_EQ(drawing.strokes[2].json, R"({"origin":"ws1~5k2m9x1q","seq":2,"ts":6,"client":"ann","op":2,"data":2})");
  EXPECT_EQ(drawing.cursor.at("ws1~5k2m9x1q"), 2U);
  EXPECT_EQ(shown, "3 strokes read");
}

TEST(FilesOfADrawing, AreThoseThatTheStrokesName) {
  const std::string image(64, 'a');
  const std::string other(64, 'b');
  std::vector<DrawnStroke> strokes(3);
  strokes[0].json = R"({"client":"ann","data":{"f":{"id":"7","hash":")" + image + "\"}}}";
  strokes[1].json = R"({"data":[")" + other + R"(",")" + image + R"("]})";
  strokes[2].json = R"({"data":"not )" + std::string(64, 'c') + R"("})";
  EXPECT_THAT(names_of_files(strokes), ::testing::ElementsAre(image, other));
}

TEST(OrderedPublisher, SendsAStrokeAgainUntilItIsAcknowledged) {
  Node node(frames_of(
      {kSubscribed, kComplete, R"({"type":"error","id":1,"code":"rate_limited","message":"slow down","retry_ms":60})",
       R"({"type":"stroke","channel":"c","origin":"ws1~5k2m9x1q","seq":1,"ts":5,"client":"ann","op":1,"data":1})",
       R"({"type":"ack","id":1,"channel":"c","origin":"ws1~5k2m9x1q","seq":1,"ts":5,"copies":2})",
       R"({"type":"ack","id":2,"channel":"c","origin":"ws1~5k2m9x1q","seq":2,"ts":6,"copies":2,"duplicate":true})",
       R"({"type":"ack","id":3,"channel":"c","removed":true})"}));
  const auto begin = std::chrono::steady_clock::now();
  {
    OrderedPublisher publisher(session_with(node));
    EXPECT_EQ(publisher.publish(1, "[1.50]"), Result::stored);
    EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(60));
    EXPECT_EQ(publisher.publish(2, {}, R"({"a~1":[[1,2]]})"), Result::known);
    EXPECT_EQ(publisher.publish(3, "3"), Result::known);
  }
  const std::string first = R"({"type":"publish","id":1,"channel":"c","op":1,"retry":true,"data":[1.50]})";
  EXPECT_THAT(node.stop(),
              HasSubstr(R"({"type":"subscribe","id":1,"channel":"c","live":true})" + first + first +
                        R"({"type":"publish","id":2,"channel":"c","op":2,"retry":true,"removes":{"a~1":[[1,2]]}})"));
}

TEST(OrderedPublisher, ContinuesAtAnotherNodeIfOneIsUnavailable) {
  Node node(frames_of({kSubscribed, kComplete,
                       R"({"type":"error","id":1,"code":"unavailable","message":"busy","retry_ms":50})"}),
            frames_of({kSubscribed, kComplete,
                       R"({"type":"ack","id":1,"channel":"c","origin":"ws1~5k2m9x1q","seq":1,"ts":5,"copies":2})"}));
  std::string notes;
  OrderedPublisher publisher(session_with(node, [&](const std::string& note) { notes += note + "\n"; }));
  EXPECT_EQ(publisher.publish(1, "1"), Result::stored);
  EXPECT_THAT(notes, HasSubstr("unavailable: busy. Trying another node\nconnected to ws1"));
}

TEST(OrderedPublisher, AFinalRefusalHasTheReason) {
  Node node(frames_of(
      {kSubscribed, kComplete, R"({"type":"error","id":1,"code":"storage_full","message":"no room","retry_ms":9})"}));
  OrderedPublisher publisher(session_with(node));
  try {
    publisher.publish(1, "1");
    FAIL() << "accepted";
  } catch (const std::runtime_error& error) {
    EXPECT_STREQ(error.what(), "storage_full: no room");
  }
}

TEST(ChannelSettings, TheChannelMustBeValid) {
  ChannelArguments arguments;
  arguments.url = "http://127.0.0.1:1";
  arguments.channel = "a b";
  Console console("test");
  EXPECT_THROW(session_of(arguments, console), UsageError);
  arguments.channel = "drawing_demo";
  arguments.token = "secret";
  EXPECT_EQ(session_of(arguments, console).settings.token, "secret");
}

}  // namespace
}  // namespace inkmesh::cli::channel_io_test
