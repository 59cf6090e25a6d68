// inkmesh delete, against a server that gives the answers of docs/reference/protocol.md.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "cli/common/commands.h"
#include "cli/common/usage_error.h"
#include "cli/fake_node.h"

namespace inkmesh::cli::delete_test {
namespace {

using ::testing::HasSubstr;

std::string answer(int status, const std::string& body) {
  return "HTTP/1.1 " + std::to_string(status) + " x\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

DeleteArguments arguments_for(const Server& server) {
  DeleteArguments arguments;
  arguments.url = "http://127.0.0.1:" + std::to_string(server.address().port);
  arguments.channel = "drawing_demo";
  arguments.token = "secret";
  arguments.yes = true;
  arguments.quiet = true;
  return arguments;
}

TEST(DeleteCommand, SendsADeleteRequestAndAsksABusyNodeAgain) {
  std::vector<std::string> requests;
  {
    const Server server([&requests](int fd, const std::string& request) {
      requests.push_back(request);
      const std::string text =
          requests.size() == 1 ? answer(503, R"({"type":"error","code":"unavailable","message":"busy","retry_ms":50})")
                               : answer(200, R"({"channel":"drawing_demo","deleted":true})");
      ::send(fd, text.data(), text.size(), MSG_NOSIGNAL);
    });
    send_delete(arguments_for(server));
  }
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_THAT(requests[1], ::testing::StartsWith("DELETE /channels/drawing_demo HTTP/1.1\r\n"));
  EXPECT_THAT(requests[1], HasSubstr("\r\nAuthorization: Bearer secret\r\n"));
}

std::string refusal_of(int status, const std::string& message) {
  const Server server(answer(status, R"({"type":"error","code":"x","message":")" + message + "\"}"));
  try {
    send_delete(arguments_for(server));
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return "deleted";
}

TEST(DeleteCommand, ARefusalSaysWhatToDo) {
  EXPECT_EQ(refusal_of(401, "the token has expired"),
            "the node wants a valid token with the right admin: --token names it (the token has expired)");
  EXPECT_THAT(refusal_of(403, "no"),
              HasSubstr("this token may not delete drawing_demo: it needs the right admin (no)"));
  EXPECT_THAT(refusal_of(404, "there is nothing at this address"), HasSubstr("it is not the client address of a node"));
  EXPECT_THAT(refusal_of(405, ""), HasSubstr("it is not the client address of a node"));
  EXPECT_EQ(refusal_of(500, "broken"), "the node answers with HTTP status 500 (broken)");
}

TEST(DeleteCommand, WithoutATerminalItNeedsYes) {
  bool asked = false;
  {
    const Server server([&asked](int /*fd*/, const std::string& /*request*/) { asked = true; });
    DeleteArguments arguments = arguments_for(server);
    arguments.yes = false;
    const int terminal = ::dup(STDIN_FILENO);
    ASSERT_NE(std::freopen("/dev/null", "r", stdin), nullptr);
    EXPECT_THROW(run_delete(arguments), UsageError);
    ::dup2(terminal, STDIN_FILENO);
    ::close(terminal);
  }
  EXPECT_FALSE(asked);
}

}  // namespace
}  // namespace inkmesh::cli::delete_test
