// Servers on loopback that give the answers of a test.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "base/websocket_frame.h"
#include "cli/common/node_client.h"

namespace inkmesh::cli {

/// Serves one connection at a time: reads a request's head and hands it over with the socket.
class Server {
 public:
  using Serve = std::function<void(int fd, const std::string& request)>;

  explicit Server(Serve serve) : serve_(std::move(serve)), fd_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in place{};
    place.sin_family = AF_INET;
    place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof place;
    if (::bind(fd_, reinterpret_cast<sockaddr*>(&place), size) != 0 || ::listen(fd_, 64) != 0 ||
        ::getsockname(fd_, reinterpret_cast<sockaddr*>(&place), &size) != 0) {
      ADD_FAILURE() << "no port to listen at";
    }
    address_ = {"127.0.0.1", ntohs(place.sin_port)};
    thread_ = std::thread([this] { run(); });
  }
  /// Answers each request with the same bytes. The first ones go one by one.
  explicit Server(const std::string& answer)
      : Server([answer](int fd, const std::string& /*request*/) {
          constexpr std::size_t single_bytes = 256;
          for (std::size_t at = 0; at < answer.size();) {
            const ssize_t sent = ::send(fd, &answer[at], at < single_bytes ? 1 : answer.size() - at, MSG_NOSIGNAL);
            if (sent <= 0) break;
            at += static_cast<std::size_t>(sent);
          }
        }) {}
  ~Server() {
    ::shutdown(fd_, SHUT_RDWR);
    thread_.join();
    ::close(fd_);
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  const Address& address() const {
    return address_;
  }

 private:
  void run() {
    for (int peer = ::accept(fd_, nullptr, nullptr); peer >= 0; peer = ::accept(fd_, nullptr, nullptr)) {
      std::string request;
      char buffer[4096];
      while (request.find("\r\n\r\n") == std::string::npos) {
        const ssize_t got = ::recv(peer, buffer, sizeof buffer, 0);
        if (got <= 0) break;
        request.append(buffer, static_cast<std::size_t>(got));
      }
      serve_(peer, request);
      ::close(peer);
    }
  }

  Serve serve_;
  int fd_;
  Address address_;
  std::thread thread_;
};

/// A node that sends `frames` to each client that connects, and `later_frames` to all but the first if there are any.
class Node {
 public:
  explicit Node(std::string frames, std::string later_frames = {})
      : frames_(std::move(frames)), later_frames_(std::move(later_frames)) {
    server_.emplace([this](int fd, const std::string& request) { serve(fd, request); });
  }

  ClusterConnection::Settings settings() const {
    return {server_->address(), true, "ann", {}};
  }
  ClusterConnection connection() {
    return ClusterConnection(settings(), [this](const std::string& note) { notes += note; });
  }

  /// Ends the server. Returns the payloads of the client's frames, joined.
  std::string stop() {
    server_.reset();
    return received_;
  }

  std::string notes;

 private:
  void serve(int fd, const std::string& request) {
    EXPECT_THAT(request, ::testing::HasSubstr("Sec-WebSocket-Protocol: inkmesh.v1\r\n"));
    std::string answer =
        "HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n";
    websocket::append_server_frame(websocket::Opcode::text,
                                   R"({"type":"welcome","node":"ws1","limits":{"publish_per_s":200}})", answer);
    answer += frames_;
    if (!later_frames_.empty()) frames_ = later_frames_;
    ::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL);
    std::string bytes;
    char buffer[4096];
    for (ssize_t got = 0; (got = ::recv(fd, buffer, sizeof buffer, 0)) > 0;) {
      bytes.append(buffer, static_cast<std::size_t>(got));
      websocket::Frame frame;
      std::size_t used = 0;
      while (parse_frame(bytes.data(), bytes.size(), 4096, frame, used) == websocket::Parsed::frame) {
        received_ += frame.payload;
        if (frame.opcode == websocket::Opcode::close) return;
        bytes.erase(0, used);
      }
    }
  }

  std::string frames_;
  std::string later_frames_;
  std::string received_;
  std::optional<Server> server_;
};

}  // namespace inkmesh::cli
