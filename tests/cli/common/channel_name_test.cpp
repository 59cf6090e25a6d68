#include "cli/common/channel_name.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "cli/common/usage_error.h"
#include "cli/fake_node.h"

namespace inkmesh::cli::channel_name_test {
namespace {

using ::testing::HasSubstr;

TEST(ChannelName, AValidNameIsThatChannel) {
  EXPECT_EQ(channel_named("plan"), "plan");
  EXPECT_EQ(channel_named("drawing_plan"), "drawing_plan");
  EXPECT_EQ(channel_named("drawing_u:Y2xhc3MgN2I"), "drawing_u:Y2xhc3MgN2I");
}

TEST(ChannelName, OtherTextNamesABoard) {
  EXPECT_EQ(channel_named("class 7b"), "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_named("drawing_class 7b"), "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_named("\xE4\xBC\x9A\xE8\xAE\xAE"), "drawing_u:5Lya6K6u");
  EXPECT_EQ(channel_named("https://draw.example.org/?board=class%207b"), "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_named("https://draw.example.org/pad?board=plan&stay=1#token=x"), "drawing_plan");
}

TEST(ChannelName, ARoomIsNamedAsItsAppDoes) {
  EXPECT_EQ(room_named("yjs/team 7/plan"), "team 7/plan");
  EXPECT_EQ(channel_named("yjs/team 7/plan"), "yjs:team:207:2fplan");
  EXPECT_EQ(room_named("yjs:plan"), "") << "a channel, for a drawing";
  EXPECT_EQ(channel_named("yjs:plan"), "yjs:plan");
  EXPECT_THROW(room_named("yjs/"), UsageError);
}

TEST(ChannelName, CommandsThatCannotEncryptRefuseEncryptedBoards) {
  EXPECT_THROW(refuse_encrypted_board(channel_named("https://draw.example.org/encrypted?board=plan")), UsageError);
  refuse_encrypted_board(channel_named("https://draw.example.org/?board=u::plan"));
}

TEST(ChannelName, ANameThatNoBoardCanHaveIsRefused) {
  for (const std::string& text : {std::string(), std::string(200, 'x'), std::string("\xE4")})
    EXPECT_THROW(channel_named(text), UsageError) << text;
}

/// A node on which somebody has drawn on one channel.
class UsedChannel {
 public:
  explicit UsedChannel(const Channel& used)
      : server_([used](int fd, const std::string& request) {
          const bool is_used = request.find("/channels/" + used + "/strokes") != std::string::npos;
          const std::string page = is_used ? R"({"strokes":[],"cursor":{"ws1~5k2m9x1q":1},"complete":true})"
                                           : R"({"strokes":[],"cursor":{},"complete":true})";
          const std::string answer = "HTTP/1.1 200 OK\r\n\r\n" + page;
          ::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL);
        }) {}

  ClusterConnection::Settings settings() const {
    return {server_.address(), true, {}, {}};
  }

 private:
  Server server_;
};

TEST(UnusedChannel, TheDrawingThatWasMeantIsFound) {
  const UsedChannel board("drawing_plan");
  EXPECT_EQ(meant_instead_of(board.settings(), "plan"), "drawing_plan");
  EXPECT_EQ(meant_instead_of(board.settings(), "other"), "");
  const UsedChannel plain("plan");
  EXPECT_EQ(meant_instead_of(plain.settings(), "drawing_plan"), "plan");
}

TEST(UnusedChannel, OnlyAnUnusedChannelWithALikelyOtherOneIsWorthAWarning) {
  const UsedChannel node("drawing_plan");
  std::string reported;
  const auto report = [&](const std::string& text) { reported += text; };
  warn_if_unused(node.settings(), "drawing_plan", report);
  warn_if_unused(node.settings(), "notes", report);
  EXPECT_EQ(reported, "");
  warn_if_unused(node.settings(), "plan", report);
  EXPECT_EQ(reported,
            "nobody has ever drawn on the channel plan. The board \"plan\" is the channel drawing_plan. This command "
            "draws into "
            "plan all the same. If you meant drawing_plan, `inkmesh clear " +
                node.settings().url.text() + " plan` removes the strokes again");
}

TEST(UnusedChannel, ANodeThatDoesNotAnswerCausesNoWarning) {
  const Server silent("");
  const ClusterConnection::Settings settings{silent.address(), true, {}, {}};
  EXPECT_TRUE(is_used(settings, "plan"));
  EXPECT_EQ(meant_instead_of(settings, "plan"), "");
}

}  // namespace
}  // namespace inkmesh::cli::channel_name_test
