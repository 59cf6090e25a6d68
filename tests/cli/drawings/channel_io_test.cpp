#include "cli/drawings/channel_io.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "cli/common/usage_error.h"
#include "cli/fake_node.h"

namespace inkmesh::cli::channel_io_test {
namespace {

std::string frames_of(std::initializer_list<const char*> messages) {
  std::string frames;
  for (const char* message : messages)
    websocket::append_server_frame(websocket::Opcode::text, message, frames);
  return frames;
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
  const ChannelSession session{node.settings(), "c", [](const std::string&) {},
                               [&](const std::string& text) { shown = text; }};
  const WholeDrawing drawing = read_drawing(session);
  EXPECT_TRUE(drawing.complete);
  const std::vector<DrawnStroke> strokes = drawing.strokes.loaded();
  ASSERT_EQ(strokes.size(), 3U);
  EXPECT_EQ(strokes[0].origin, "ws2~h80c3jzt");
  EXPECT_EQ(strokes[2].json, R"({"origin":"ws1~5k2m9x1q","seq":2,"ts":6,"client":"ann","op":2,"data":2})");
  EXPECT_EQ(drawing.cursor.at("ws1~5k2m9x1q"), 2U);
  EXPECT_EQ(shown, "3 strokes read");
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
