#include "net/socket.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <asio/executor_work_guard.hpp>

#include "support/patience.h"

namespace inkmesh::net::socket_test {
namespace {

using asio::ip::tcp;

/// Reads up to four bytes each time that it is called.
struct Collector final : Socket::Reader, std::enable_shared_from_this<Collector> {
  explicit Collector(TcpSocket&& connected) : socket(std::move(connected)) {}

  void await() {
    socket.await_input(shared_from_this());
  }
  void on_readable(const asio::error_code& error) override {
    std::array<char, 4> part;
    const ssize_t got = error ? 0 : socket.read_now(part.data(), part.size());
    const bool was_empty = got < 0 && errno == EAGAIN;
    empty_reads += was_empty ? 1 : 0;
    ended = got <= 0 && !was_empty;
    if (got > 0) bytes.append(part.data(), static_cast<std::size_t>(got));
    if (!ended && !pauses) await();
  }

  Socket socket;
  std::string bytes;
  int empty_reads = 0;
  bool ended = false;
  bool pauses = false;
};

class Sockets : public ::testing::Test {
 protected:
  /// The reader waits, and knows that its socket is empty.
  Sockets() {
    tcp::acceptor acceptor(io_, {asio::ip::address_v4::loopback(), 0});
    peer_.connect(acceptor.local_endpoint());
    peer_.set_option(tcp::no_delay(true));
    reader_ = std::make_shared<Collector>(acceptor.accept(io_));
    reader_->await();
    io_.poll();
    reader_->empty_reads = 0;
  }

  void send(std::string_view bytes) {
    peer_.send(asio::buffer(bytes));
  }
  /// Waits until the kernel has this event for the reader's socket.
  bool kernel_has(short event) {
    pollfd wanted{reader_->socket.native_handle(), event, 0};
    return poll(&wanted, 1, static_cast<int>(std::chrono::milliseconds(kPatience).count())) == 1;
  }
  template <typename Done>
  bool run_until(Done done) {
    io_.restart();
    while (!done() && io_.run_one_for(kPatience) > 0) {
    }
    return done();
  }

  asio::io_context io_{1};
  tcp::socket peer_{io_};
  std::shared_ptr<Collector> reader_;
};

TEST_F(Sockets, NoReadFindsTheSocketEmpty) {
  std::string all;
  for (const std::string_view message : {"a", "four", "more than one read"}) {
    send(message);
    all += message;
    ASSERT_TRUE(run_until([&] { return reader_->bytes == all; }));
    io_.poll();
  }
  EXPECT_EQ(reader_->empty_reads, 0);
}

TEST_F(Sockets, AnEndThatArrivesWithTheLastBytesIsRead) {
  send("end");
  peer_.shutdown(tcp::socket::shutdown_send);
  ASSERT_TRUE(kernel_has(POLLRDHUP));
  EXPECT_TRUE(run_until([&] { return reader_->ended; }));
  EXPECT_EQ(reader_->bytes, "end");
}

TEST_F(Sockets, AResetThatArrivesWithTheLastBytesIsRead) {
  send("end");
  ASSERT_TRUE(kernel_has(POLLIN));
  peer_.set_option(tcp::socket::linger(true, 0));
  peer_.close();
  ASSERT_TRUE(kernel_has(POLLHUP));
  EXPECT_TRUE(run_until([&] { return reader_->ended; }));
  EXPECT_EQ(reader_->bytes, "end");
}

TEST_F(Sockets, BytesThatArriveWhileNobodyWaitsAreRead) {
  const auto work = asio::make_work_guard(io_);
  reader_->pauses = true;
  send("a");
  ASSERT_TRUE(run_until([&] { return reader_->bytes == "a"; }));
  send("b");
  ASSERT_TRUE(kernel_has(POLLIN));
  io_.poll();
  reader_->await();
  EXPECT_TRUE(run_until([&] { return reader_->bytes == "ab"; }));
}

TEST_F(Sockets, ClosingEndsTheWaitAndReleasesTheReader) {
  reader_->socket.close();
  EXPECT_TRUE(run_until([&] { return reader_->ended; }));
  EXPECT_EQ(reader_.use_count(), 1);
}

}  // namespace
}  // namespace inkmesh::net::socket_test
