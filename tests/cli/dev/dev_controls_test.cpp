// The HTTP server behind the buttons of the cluster page.
#include "cli/dev/dev_controls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>

#include "support/patience.h"
#include "support/test_clock.h"

namespace inkmesh::cli::dev_controls_test {
namespace {

using asio::ip::tcp;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

const std::string kOwnPage = "http://127.0.0.1:8081";

std::string request(const std::string& method_and_path, const std::string& more = "",
                    const std::string& origin = kOwnPage) {
  return method_and_path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + (origin.empty() ? "" : "Origin: " + origin + "\r\n") +
         more + "\r\n";
}

/// The server runs on the test's thread, and its clock is stopped.
class DevControlsTest : public ::testing::Test {
 protected:
  DevControlsTest() {
    stop_clock();
  }
  ~DevControlsTest() override {
    run_clock_without_stalls();
  }

  tcp::socket connect() {
    const std::string& url = controls_.url();
    const auto port = static_cast<std::uint16_t>(std::stoul(url.substr(url.rfind(':') + 1)));
    tcp::socket socket(io_);
    socket.connect({asio::ip::address_v4::loopback(), port});
    socket.set_option(tcp::no_delay(true));
    return socket;
  }

  void send(tcp::socket& socket, std::string_view bytes) {
    asio::write(socket, asio::buffer(bytes));
    io_.poll();
  }

  /// All that arrives until the server closes the connection.
  std::string answer_on(tcp::socket& socket) {
    socket.non_blocking(true);
    std::string answer;
    for (const auto end = RealClock::now() + kPatience; RealClock::now() < end;) {
      io_.poll();
      std::array<char, 4'096> part{};
      asio::error_code error;
      answer.append(part.data(), socket.read_some(asio::buffer(part), error));
      if (error && error != asio::error::would_block) return answer;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    ADD_FAILURE() << "the connection is still open after: " << answer;
    return answer;
  }

  std::string answer_to(const std::string& text) {
    tcp::socket socket = connect();
    send(socket, text);
    return answer_on(socket);
  }

  /// The header line with the key.
  std::string authorization() {
    const std::string answer = answer_to(request("GET /"));
    const std::string_view before = R"({"key":")";
    const std::size_t begin = answer.find(before) + before.size();
    return "Authorization: Bearer " + answer.substr(begin, answer.find('"', begin) - begin) + "\r\n";
  }

  void let_pass(std::chrono::milliseconds time) {
    advance_clock(time);
    // A timer that is earlier than all others makes Asio look at the clock.
    asio::steady_timer earliest(io_, asio::steady_timer::time_point());
    bool expired = false;
    earliest.async_wait([&expired](const asio::error_code&) { expired = true; });
    while (!expired)
      io_.run_one();
    io_.poll();
  }

  std::vector<std::string> actions_;

 private:
  std::string act(const NodeId& node, const std::string& action) {
    if (node != "ws1") return "there is no node " + node;
    actions_.push_back(action);
    return {};
  }

  asio::io_context io_{1};
  DevControls controls_{io_,
                        {kOwnPage},
                        {[] { return std::string(R"([{"id":"ws1"}])"); },
                         [this](const NodeId& node, const std::string& action) { return act(node, action); }}};
};

TEST_F(DevControlsTest, AnOwnPageGetsTheKeyAndTheNodes) {
  const std::string answer = answer_to(request("GET /"));
  const std::string body = answer.substr(answer.find("\r\n\r\n") + 4);
  EXPECT_THAT(answer, AllOf(StartsWith("HTTP/1.1 200 OK\r\n"), HasSubstr("\r\nConnection: close\r\n"),
                            HasSubstr("\r\nCache-Control: no-store\r\n"),
                            HasSubstr("\r\nAccess-Control-Allow-Origin: " + kOwnPage + "\r\n"),
                            HasSubstr("\r\nContent-Length: " + std::to_string(body.size()) + "\r\n")));
  EXPECT_THAT(body, AllOf(StartsWith(R"({"key":")"), EndsWith(R"(","nodes":[{"id":"ws1"}]})")));
}

TEST_F(DevControlsTest, AnActionNeedsTheKey) {
  EXPECT_THAT(answer_to(request("POST /ws1/kill")), StartsWith("HTTP/1.1 401 "));
  EXPECT_THAT(answer_to(request("POST /ws1/kill", "Authorization: Bearer wrong\r\n")), StartsWith("HTTP/1.1 401 "));
  EXPECT_THAT(actions_, IsEmpty());
  EXPECT_THAT(answer_to(request("POST /ws1/kill", authorization())), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(actions_, ElementsAre("kill"));
}

TEST_F(DevControlsTest, ImpossibleActionsAndUnknownAddressesAreRefused) {
  const std::string key = authorization();
  EXPECT_THAT(answer_to(request("POST /ws9/kill", key)),
              AllOf(StartsWith("HTTP/1.1 409 "), EndsWith(R"({"message":"there is no node ws9"})")));
  for (const char* unknown : {"POST /ws1", "GET /ws1/kill", "DELETE /"})
    EXPECT_THAT(answer_to(request(unknown, key)), StartsWith("HTTP/1.1 404 ")) << unknown;
  EXPECT_THAT(actions_, IsEmpty());
}

TEST_F(DevControlsTest, ARequestMayArriveByteByByte) {
  const std::string text = request("POST /ws1/stop", authorization() + "Content-Length: 2\r\n") + "{}";
  tcp::socket socket = connect();
  for (std::size_t at = 0; at < text.size(); ++at) {
    ASSERT_THAT(actions_, IsEmpty()) << "after " << at << " bytes";
    send(socket, text.substr(at, 1));
  }
  EXPECT_THAT(answer_on(socket), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(actions_, ElementsAre("stop"));
}

TEST_F(DevControlsTest, AHeadMayBeLongerThanOneRead) {
  const std::string cookie = "Cookie: " + std::string(5'000, 'x') + "\r\n";
  EXPECT_THAT(answer_to(request("GET /", cookie)), StartsWith("HTTP/1.1 200 "));
}

TEST_F(DevControlsTest, MalformedRequestsAreRefused) {
  for (const std::string& text : {std::string("nonsense\r\n\r\n"), std::string("GET / HTTP/1.1\r\n\r\n"),
                                  request("GET ws1"), request("POST /ws1/kill", "Content-Length: -1\r\n")}) {
    EXPECT_THAT(answer_to(text), AllOf(StartsWith("HTTP/1.1 400 "), HasSubstr(R"({"message":")"))) << text;
  }
  EXPECT_THAT(answer_to(request("GET /", "X: " + std::string(20'000, 'x') + "\r\n")), StartsWith("HTTP/1.1 431 "));
  EXPECT_THAT(answer_to(request("GET /")), StartsWith("HTTP/1.1 200 "));
}

TEST_F(DevControlsTest, ALargeBodyIsRefusedBeforeItArrives) {
  const std::string key = authorization();
  const auto head = [&](const std::string& bytes) {
    return request("POST /ws1/cut", key + "Content-Length: " + bytes + "\r\n");
  };
  for (const char* bytes : {"1025", "18446744073709551615"})
    EXPECT_THAT(answer_to(head(bytes)), StartsWith("HTTP/1.1 413 ")) << bytes;
  EXPECT_THAT(actions_, IsEmpty());
  EXPECT_THAT(answer_to(head("1024") + std::string(1'024, 'x')), StartsWith("HTTP/1.1 200 "));
}

TEST_F(DevControlsTest, AForeignPageCanNeitherReadNorAct) {
  const std::string key = authorization();
  for (const char* origin :
       {"https://elsewhere.example", "http://127.0.0.1:8082", "http://127.0.0.1:80810", "null", ""}) {
    for (const char* asked : {"GET /", "OPTIONS /ws1/kill", "POST /ws1/kill"}) {
      EXPECT_THAT(answer_to(request(asked, key, origin)),
                  AllOf(StartsWith("HTTP/1.1 403 "), Not(HasSubstr("Access-Control-")), Not(HasSubstr("\"key\""))))
          << asked << " from " << origin;
    }
  }
  EXPECT_THAT(actions_, IsEmpty());
}

TEST_F(DevControlsTest, OptionsAllowsTheAuthorizationHeader) {
  EXPECT_THAT(answer_to(request("OPTIONS /ws1/kill")),
              AllOf(StartsWith("HTTP/1.1 204 "), HasSubstr("\r\nAccess-Control-Allow-Origin: " + kOwnPage + "\r\n"),
                    HasSubstr("\r\nAccess-Control-Allow-Headers: Authorization\r\n"), Not(HasSubstr("Content-Length")),
                    EndsWith("\r\n\r\n")));
  EXPECT_THAT(actions_, IsEmpty());
}

TEST_F(DevControlsTest, ASilentConnectionBlocksNobodyAndIsClosedAfterTenSeconds) {
  tcp::socket silent = connect();
  tcp::socket late = connect();
  EXPECT_THAT(answer_to(request("GET /")), StartsWith("HTTP/1.1 200 "));
  let_pass(std::chrono::seconds(9));
  send(late, request("GET /"));
  EXPECT_THAT(answer_on(late), StartsWith("HTTP/1.1 200 "));
  let_pass(std::chrono::seconds(1));
  EXPECT_EQ(answer_on(silent), "");
}

}  // namespace
}  // namespace inkmesh::cli::dev_controls_test
