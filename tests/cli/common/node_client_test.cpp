// The client for nodes, against servers that answer correctly, and others.
#include "cli/common/node_client.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "base/cluster_config.h"
#include "base/websocket_frame.h"
#include "cli/fake_node.h"
#include "support/patience.h"

namespace inkmesh::cli::node_client_test {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;

std::string failure_of(const std::string& text) {
  const Server server(text);
  try {
    http_get(server.address(), "/status", kPatience);
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return "accepted";
}

TEST(HttpClient, ReadsAnswersWithAndWithoutALength) {
  const Server with_length("HTTP/1.1 503 Service Unavailable\r\ncontent-LENGTH: 2\r\n\r\n{}and more");
  const HttpAnswer answer = http_get(with_length.address(), "/readyz", kPatience);
  EXPECT_EQ(answer.status, 503);
  EXPECT_EQ(answer.body, "{}");
  const Server without("HTTP/1.0 200 OK\r\nA: b\r\n\r\nall of it");
  EXPECT_EQ(http_get(without.address(), "/", kPatience).body, "all of it");
}

TEST(HttpClient, SendsAGetRequest) {
  std::string request;
  std::string port;
  {
    const Server server([&request](int fd, const std::string& received) {
      request = received;
      ::send(fd, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", 38, MSG_NOSIGNAL);
    });
    http_get(server.address(), "/status", kPatience);
    port = std::to_string(server.address().port);
  }
  EXPECT_THAT(request, ::testing::StartsWith("GET /status HTTP/1.1\r\nHost: 127.0.0.1:" + port + "\r\n"));
}

TEST(HttpClient, ExplainsInvalidAnswers) {
  EXPECT_THAT(failure_of(""), HasSubstr("closed before an answer"));
  EXPECT_THAT(failure_of("SSH-2.0-OpenSSH\r\n\r\n"), HasSubstr("not an HTTP server"));
  EXPECT_THAT(failure_of("HTTP/1.1 abc\r\n\r\n"), HasSubstr("not an HTTP server"));
  EXPECT_THAT(failure_of("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nabc"), HasSubstr("closed within the answer"));
  EXPECT_THAT(failure_of("HTTP/1.1 200 OK\r\n" + std::string(200'000, 'x')), HasSubstr("not an HTTP server"));
}

TEST(HttpClient, NamesTheAddressThatRefusesConnections) {
  Address nobody;
  {
    const Server server("");
    nobody = server.address();
  }
  try {
    http_get(nobody, "/", kPatience);
    FAIL() << "there was an answer";
  } catch (const std::runtime_error& error) {
    EXPECT_THAT(error.what(), HasSubstr("127.0.0.1:" + std::to_string(nobody.port) + ": Connection refused"));
  }
}

TEST(HttpClient, GivesUpAfterTheTimeout) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in place{};
  place.sin_family = AF_INET;
  place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof place;
  ASSERT_EQ(::bind(fd, reinterpret_cast<sockaddr*>(&place), size), 0);
  ASSERT_EQ(::listen(fd, 1), 0);
  ASSERT_EQ(::getsockname(fd, reinterpret_cast<sockaddr*>(&place), &size), 0);
  try {
    http_get(Address{"127.0.0.1", ntohs(place.sin_port)}, "/", milliseconds(50));
    FAIL() << "there was an answer";
  } catch (const std::runtime_error& error) {
    EXPECT_THAT(error.what(), HasSubstr("no answer in time"));
  }
  ::close(fd);
}

using websocket::append_server_frame;
using websocket::Opcode;

TEST(ClusterConnection, ReceivesWholeMessagesAndAnswersPings) {
  const std::string large = '"' + std::string(200'000, 'x') + '"';
  std::string frames;
  append_server_frame(Opcode::ping, "ping", frames);
  append_server_frame(Opcode::text, large, frames);
  append_server_frame(Opcode::text, R"({"type":)", frames);
  frames[frames.size() - 10] = '\x01';  // without FIN: a fragment
  append_server_frame(Opcode::continuation, R"("stroke"})", frames);
  Node node(frames);
  {
    ClusterConnection connection = node.connection();
    connection.connect();
    EXPECT_EQ(connection.publish_rate(0), 190);
    EXPECT_EQ(connection.publish_rate(50), 50);
    EXPECT_EQ(connection.receive(kPatience), large);
    EXPECT_EQ(connection.receive(kPatience), R"({"type":"stroke"})");
    connection.send("last");
    connection.close();
    EXPECT_FALSE(connection.is_open());
  }
  EXPECT_EQ(node.notes, "");
}

TEST(ClusterConnection, ReconnectsWhenTheNodeEndsTheConnection) {
  std::string frames;
  append_server_frame(Opcode::close, std::string("\x03\xf4", 2) + "restart", frames);
  Node node(frames);
  ClusterConnection connection = node.connection();
  connection.connect();
  EXPECT_EQ(connection.receive(kPatience), std::nullopt);
  EXPECT_FALSE(connection.is_open());
  EXPECT_EQ(node.notes, "lost the connection to ws1: closed by the node (restart)");
  connection.connect();
  EXPECT_TRUE(connection.is_open());
  EXPECT_EQ(connection.reconnects(), 1U);
}

TEST(ClusterConnection, ExplainsARefusedHandshake) {
  const Server server("HTTP/1.1 503 Service Unavailable\r\n\r\n");
  ClusterConnection connection({server.address(), true, {}, {}}, [](const std::string&) {});
  try {
    connection.connect();
    FAIL() << "connected";
  } catch (const std::runtime_error& error) {
    EXPECT_THAT(error.what(), HasSubstr("HTTP status 503"));
  }
}

}  // namespace
}  // namespace inkmesh::cli::node_client_test
