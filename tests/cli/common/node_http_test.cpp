// Requests and WebSockets through proxies, redirects and names with several addresses.
#include "cli/common/node_http.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdlib>
#include <future>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/descriptor.h"
#include "cli/common/node_socket.h"
#include "cli/fake_node.h"
#include "support/patience.h"

namespace inkmesh::cli::node_http_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using ::testing::ThrowsMessage;

constexpr const char* kSwitching = "HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n";

void reply(int fd, const std::string& bytes) {
  ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

/// Accepts WebSockets, and answers other requests with their own bytes.
void echo(int fd, const std::string& request) {
  const bool is_socket = request.find("Upgrade: websocket") != std::string::npos;
  reply(fd, is_socket ? kSwitching : "HTTP/1.1 200 OK\r\n\r\n" + request);
}

/// Redirects each request whose path does not begin with /new to the same path below `base`.
Server::Serve moved_to(const std::string& base) {
  return [base](int fd, const std::string& request) {
    const std::size_t begin = request.find(' ') + 1;
    const std::string path = request.substr(begin, request.find(' ', begin) - begin);
    if (path.rfind("/new", 0) == 0) return echo(fd, request);
    reply(fd, "HTTP/1.1 301 Moved\r\nContent-Length: 0\r\nLocation: " + base + path + "\r\n\r\n");
  };
}

std::string url_of(const Server& server) {
  return "http://" + format_address(server.address());
}

TEST(NodeHttp, ReadsAnAnswerInChunks) {
  const Server server(
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nInkmesh-Complete: false\r\nContent-Type: a/b\r\n\r\n"
      "2\r\n{\"\r\n5;x=y\r\na\":1}\r\n0\r\n\r\n");
  const HttpAnswer answer = http_get(server.address(), "/status", kPatience);
  EXPECT_EQ(answer.body, R"({"a":1})");
  EXPECT_EQ(answer.content_type, "a/b");
  EXPECT_FALSE(answer.complete);
}

TEST(NodeHttp, RefusesAnAnswerOverItsLimit) {
  const Server server("HTTP/1.1 200 OK\r\nContent-Length: 67108865\r\n\r\nabc");
  EXPECT_THAT([&] { http_get(server.address(), "/", kPatience); },
              ThrowsMessage<std::runtime_error>(HasSubstr("larger than 64 MiB")));
}

TEST(NodeHttp, SendsThePathAsItIsAndATokenInPlaceOfAPassword) {
  const Server server(echo);
  const NodeUrl url = parse_url("ann:secret@" + format_address(server.address()) + "/draw");
  EXPECT_THAT(
      http_get(url, "/channels/../strokes", kPatience).body,
      AllOf(StartsWith("GET /draw/channels/../strokes "), HasSubstr("Authorization: Basic YW5uOnNlY3JldA==\r\n")));
  EXPECT_THAT(http_delete(url, "/a", kPatience, "t").body,
              AllOf(StartsWith("DELETE /draw/a "), HasSubstr("Authorization: Bearer t\r\n"), Not(HasSubstr("Basic"))));
  EXPECT_THAT([&] { http_get(url, "/", kPatience, "t\r\nA: b"); },
              ThrowsMessage<std::runtime_error>(HasSubstr("line end")));
}

TEST(NodeHttp, SeveralThreadsCanAskAtOnce) {
  const Server server(echo);
  std::vector<std::future<HttpAnswer>> answers(6);
  for (std::size_t i = 0; i < answers.size(); ++i)
    answers[i] = std::async(std::launch::async,
                            [&, i] { return http_get(server.address(), "/" + std::to_string(i), kPatience); });
  for (std::size_t i = 0; i < answers.size(); ++i)
    EXPECT_THAT(answers[i].get().body, StartsWith("GET /" + std::to_string(i) + " "));
}

TEST(NodeHttp, ARedirectKeepsTheMethodAndTheToken) {
  const Server server(moved_to("/new"));
  EXPECT_THAT(http_post(server.address(), "/verify", "a/b", "", kPatience, "t").body,
              AllOf(StartsWith("POST /new/verify "), HasSubstr("Bearer t\r\n"), HasSubstr("Content-Length: 0\r\n")));
  EXPECT_EQ(WebSocket(server.address(), kPatience, true).url().path, "/new");
}

TEST(NodeHttp, ATokenDoesNotFollowARedirectToAnotherServer) {
  const Server other(echo);
  const Server server(moved_to(url_of(other)));
  const auto refused = ThrowsMessage<std::runtime_error>(HasSubstr("not sent to another server"));
  EXPECT_THAT([&] { http_get(server.address(), "/status", kPatience, "t"); }, refused);
  EXPECT_THAT([&] { const WebSocket socket(server.address(), kPatience, true); }, refused);
  EXPECT_EQ(http_get(server.address(), "/status", kPatience).status, 200);
  EXPECT_EQ(WebSocket(server.address(), kPatience, false).url().text(), url_of(other));
}

TEST(NodeHttp, ALoopOfRedirectsEnds) {
  const Server server(moved_to(""));
  EXPECT_THAT([&] { http_get(server.address(), "/status", kPatience); },
              ThrowsMessage<std::runtime_error>(HasSubstr("more than 5 redirects")));
}

/// Sets a variable of the environment, and removes it at its end.
class Variable {
 public:
  Variable(const char* name, const std::string& value) : name_(name) {
    ::setenv(name, value.c_str(), 1);
  }
  ~Variable() {
    ::unsetenv(name_);
  }
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;

 private:
  const char* name_;
};

TEST(NodeHttp, UsesTheProxyOfTheEnvironmentWhereTheAddressAllowsIt) {
  const Server node("HTTP/1.1 200 OK\r\n\r\ndirect");
  const Server proxy([](int fd, const std::string& request) {
    if (request.rfind("CONNECT ", 0) != 0) return echo(fd, request);
    reply(fd, "HTTP/1.1 200 Connected\r\n\r\n");
    std::string handshake(4096, '\0');
    if (::recv(fd, handshake.data(), handshake.size(), 0) > 0) echo(fd, handshake);
  });
  const Variable http_proxy("http_proxy", url_of(proxy));
  const Variable no_exceptions("no_proxy", "example.org");
  NodeUrl url = parse_url(url_of(node));
  EXPECT_EQ(http_get(url, "/status", kPatience).body, "direct");
  url.may_use_proxy = true;
  EXPECT_THAT(http_get(url, "/status", kPatience).body, StartsWith("GET " + url_of(node) + "/status "));
  EXPECT_TRUE(WebSocket(url, kPatience, false).is_open());
  const Variable no_proxy("no_proxy", "example.org,127.0.0.1");
  EXPECT_EQ(http_get(url, "/status", kPatience).body, "direct");
}

// For libcurl, localhost is 127.0.0.1 and then ::1.
TEST(NodeHttp, TriesTheNextAddressOfANameIfTheFirstIsSilent) {
  const Descriptor silent(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in first{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof first;
  ASSERT_EQ(::bind(silent.get(), reinterpret_cast<sockaddr*>(&first), size), 0);
  ASSERT_EQ(::getsockname(silent.get(), reinterpret_cast<sockaddr*>(&first), &size), 0);
  // With a full queue, the kernel ignores further attempts to connect.
  ASSERT_EQ(::listen(silent.get(), 0), 0);
  const Descriptor queued(::socket(AF_INET, SOCK_STREAM, 0));
  ASSERT_EQ(::connect(queued.get(), reinterpret_cast<sockaddr*>(&first), size), 0);

  const Descriptor listening(::socket(AF_INET6, SOCK_STREAM, 0));
  sockaddr_in6 second{AF_INET6, first.sin_port, 0, in6addr_loopback, 0};
  if (::bind(listening.get(), reinterpret_cast<sockaddr*>(&second), sizeof second) != 0) GTEST_SKIP() << "no IPv6";
  ASSERT_EQ(::listen(listening.get(), 1), 0);
  EXPECT_NO_THROW(key_at({"localhost", ntohs(first.sin_port)}, nullptr, kPatience));
}

}  // namespace
}  // namespace inkmesh::cli::node_http_test
