// What has reached the server's machine is handled, however the connection ends while the server is not reading it.
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <csignal>
#include <optional>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "access/tls.h"
#include "server/limits.h"
#include "server_fixture.h"
#include "tls_client.h"

namespace inkmesh::server::test::arrived_test {
namespace {

enum class Ending { close, half_close, reset };

/// A client with or without TLS.
class Peer {
 public:
  Peer(std::uint16_t port, bool encrypted) {
    constexpr int receive_buffer = 4'096;
    if (encrypted) {
      tls_.emplace(port, false, receive_buffer);
    } else {
      plain_.emplace(port, "127.0.0.1", receive_buffer);
    }
  }

  /// Returns once the server's kernel has the bytes.
  void deliver(const std::string& bytes) {
    ASSERT_TRUE(raw().send_raw(tls_ ? tls_->sealed(bytes) : bytes));
    const auto deadline = RealClock::now() + kPatience;
    for (int unsent = 0; ioctl(raw().fd(), SIOCOUTQ, &unsent) == 0 && unsent > 0;) {
      ASSERT_LT(RealClock::now(), deadline);
      std::this_thread::sleep_for(Millis(1));
    }
  }
  void read_until(std::string_view end) {
    for (std::string text; text.find(end) == std::string::npos;) {
      const std::string more = tls_ ? tls_->read_some() : plain_->read_some();
      ASSERT_NE(more, "") << "before " << end;
      text += more;
    }
  }
  void end(Ending ending) {
    if (ending == Ending::half_close) {
      shutdown(raw().fd(), SHUT_WR);
      return;
    }
    const linger hard{1, 0};
    if (ending == Ending::reset) setsockopt(raw().fd(), SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
    raw().close_now();
  }

 private:
  RawClient& raw() {
    return tls_ ? tls_->raw : *plain_;
  }

  std::optional<RawClient> plain_;
  std::optional<TlsClient> tls_;
};

std::string publishes(std::size_t count) {
  std::string frames;
  for (std::size_t op = 1; op <= count; ++op) {
    frames += client_frame(kFin | kText,
                           R"({"type":"publish","id":1,"channel":"d","data":1,"op":)" + std::to_string(op) + "}");
  }
  return frames;
}

std::string posts(std::size_t count) {
  std::string requests;
  for (std::size_t i = 0; i < count; ++i)
    requests += "POST /a HTTP/1.1\r\nHost: x\r\nContent-Length: 600\r\n\r\n" + std::string(600, 'x');
  return requests;
}

/// The parameters: whether clients use TLS, and how they end.
class Arrived : public ServerTest, public ::testing::WithParamInterface<std::tuple<bool, Ending>> {
 protected:
  static constexpr std::size_t kCount = 300;

  Arrived() {
    // As the node does: OpenSSL writes to sockets that clients have closed.
    std::signal(SIGPIPE, SIG_IGN);
    stop_clock();
    node.on_http = [this](HttpRequest&& request) {
      node.look([&] { asked_.push_back(request.conn); });
      return true;
    };
    if (!std::get<bool>(GetParam())) return;
    const Certificate made;
    settings.tls = access::client_context(
        {folder_.write("certificate.pem", made.certificate), folder_.write("key.pem", made.key)});
  }
  ~Arrived() override {
    server.reset();  // it uses `asked_`
  }

  Peer& connect() {
    start();
    return peer_.emplace(server->port(), std::get<bool>(GetParam()));
  }
  /// Opens a WebSocket that the server does not read.
  ConnId connect_paused() {
    connect().deliver(upgrade_request() + client_frame(kFin | kText, R"({"type":"hello","client":"ann"})"));
    peer_->read_until("welcome");
    const ConnId conn = node.conn_of("ann");
    server->pause(conn, true);
    send({conn}, "paused");
    peer_->read_until("paused");
    return conn;
  }
  void end() {
    peer_->end(std::get<Ending>(GetParam()));
  }

  /// Sends a frame, and waits until the server is done with it.
  void write_to(ConnId conn) {
    const std::size_t before = node.look([&] { return node.written[conn]; });
    send({conn}, "news", settings.limits.outbox_bytes);
    EXPECT_TRUE(eventually([&] {
      advance_clock(Millis(1));
      return node.look([&] { return node.written[conn] > before; });
    }));
  }
  std::size_t handled() {
    return node.look([&] { return node.requests.size(); });
  }
  std::size_t handled_when_closed() {
    EXPECT_TRUE(node.wait([&] { return !node.closed.empty(); }));
    return handled();
  }
  /// Waits for the HTTP request with this index. 0: it did not come.
  ConnId asked(std::size_t index) {
    const bool came = eventually([&] { return node.look([&] { return asked_.size() > index; }); });
    return came ? node.look([&] { return asked_[index]; }) : 0;
  }

  std::optional<Peer> peer_;

 private:
  Folder folder_;
  std::vector<ConnId> asked_;
};

TEST_P(Arrived, MessagesAreHandledAfterWritesHaveFailed) {
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  end();
  for (int i = 0; i < 3; ++i)
    write_to(conn);
  EXPECT_EQ(handled(), 0U) << "the pause holds";
  server->pause(conn, false);
  EXPECT_EQ(handled_when_closed(), kCount);
}

TEST_P(Arrived, PublishesOverTheRateWaitIfTheClientHasGone) {
  settings.limits.publish_per_s = settings.limits.back_end_publish_per_s = 10;
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  end();
  server->pause(conn, false);
  ASSERT_TRUE(node.wait([&] { return node.requests.size() >= 100; }));
  std::size_t seconds = 0;
  ASSERT_TRUE(eventually([&] {
    advance_clock(Millis(1'000));
    ++seconds;
    std::this_thread::sleep_for(Millis(20));
    constexpr std::size_t of_one_read = 20;
    EXPECT_LE(handled(), 100 + 10 * seconds + of_one_read);
    return node.look([&] { return !node.closed.empty(); });
  }));
  EXPECT_EQ(handled(), kCount);
}

TEST_P(Arrived, AStoppingServerHandlesPublishesOverTheRate) {
  settings.limits.publish_per_s = settings.limits.back_end_publish_per_s = 10;
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  end();
  server->pause(conn, false);
  ASSERT_TRUE(node.wait([&] { return node.requests.size() >= 100; }));
  server->stop(60'000, 100);
  EXPECT_EQ(handled(), kCount);
}

TEST_P(Arrived, PipelinedPostsAreHandled) {
  connect().deliver(posts(20));
  ASSERT_NE(asked(0), 0U);
  end();
  server->set_free_memory(0, true);
  for (std::size_t i = 0; i < 20; ++i) {
    ASSERT_NE(asked(i), 0U) << i;
    server->answer(asked(i), HttpResponse{});
  }
}

INSTANTIATE_TEST_SUITE_P(Endings, Arrived,
                         ::testing::Combine(::testing::Bool(),
                                            ::testing::Values(Ending::close, Ending::half_close, Ending::reset)));

/// Cases in which the kind of ending makes no difference.
class ArrivedLate : public Arrived {};

TEST_P(ArrivedLate, MessagesAreHandledAfterTheOutboxHasOverflowed) {
  settings.limits.outbox_bytes = 512U << 10U;
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  for (int i = 0; i < 40; ++i)
    send({conn}, std::string(100'000, 'x'));
  write_to(conn);
  server->pause(conn, false);
  EXPECT_EQ(handled_when_closed(), kCount);
  EXPECT_EQ(server->stats().outbox_bytes, 0U);
}

TEST_P(ArrivedLate, MessagesAreHandledWhenAClientThatReadsNoAnswersTimesOut) {
  settings.limits.idle_ms = 1'000;
  const ConnId conn = connect_paused();
  send({conn}, std::string(1'000'000, 'x'));
  server->pause(conn, false);
  ASSERT_TRUE(eventually([&] { return server->stats().outbox_bytes > 500'000; }));
  peer_->deliver(publishes(kCount));
  ASSERT_TRUE(eventually([&] {
    advance_clock(Millis(settings.limits.idle_ms));
    std::this_thread::sleep_for(kGlance / 3);
    return server->stats().outbox_bytes == 0;
  }));
  EXPECT_EQ(handled_when_closed(), kCount);
}

TEST_P(ArrivedLate, AStoppingServerReadsAConnectedClientBeforeItCloses) {
  settings.limits.publish_per_s = settings.limits.back_end_publish_per_s = 10;
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  std::thread stopping([&] { server->stop(60'000, 100); });
  peer_->read_until("goaway");
  server->pause(conn, false);
  EXPECT_TRUE(node.wait([&] { return node.requests.size() == kCount; }));
  advance_clock(Millis(100));
  peer_->read_until("the node stops");
  end();
  stopping.join();
}

TEST_P(ArrivedLate, RefusalsAreSentBeforeTheAnswerToACloseFrame) {
  settings.limits.outbox_bytes = 1U << 20U;
  settings.limits.publish_per_s = settings.limits.back_end_publish_per_s = 10;
  const ConnId conn = connect_paused();
  const std::string last = client_frame(kFin | kText, R"({"type":"publish","id":777,"channel":"d","data":1,"op":777})");
  peer_->deliver(publishes(110) + last + client_frame(kFin | kClose, "\x03\xE8"));
  // The socket is full when the server gets to the close frame.
  send({conn}, std::string(settings.limits.outbox_bytes / 2, 'x'), settings.limits.outbox_bytes / 2);
  server->pause(conn, false);
  ASSERT_TRUE(eventually([&] { return server->stats().messages_in == 112; }));
  peer_->read_until(R"("id":777,"code":"rate_limited")");
}

TEST_P(ArrivedLate, APauseIsNeitherSilenceNorASlowMessage) {
  const ConnId conn = connect_paused();
  const std::string message = client_frame(kFin | kText, R"({"type":"ping"})" + std::string(5'000, ' '));
  server->pause(conn, false);
  peer_->deliver(client_frame(kFin | kText, R"({"type":"ping"})") + message.substr(0, 100));
  peer_->read_until("pong");
  server->pause(conn, true);
  write_to(conn);
  for (int i = 0; i < 3; ++i) {
    advance_clock(Millis(settings.limits.idle_ms));
    std::this_thread::sleep_for(kGlance / 2);
  }
  server->pause(conn, false);
  write_to(conn);
  advance_clock(Millis(kMessageMs / 2));
  std::this_thread::sleep_for(kGlance / 2);
  peer_->deliver(message.substr(100));
  peer_->read_until("pong");
}

TEST_P(ArrivedLate, AClientThatHasGoneIsNotKeptForever) {
  const ConnId conn = connect_paused();
  peer_->deliver(publishes(kCount));
  end();
  write_to(conn);
  advance_clock(Millis(kLastInputMs));
  EXPECT_EQ(handled_when_closed(), 0U);
}

TEST_P(ArrivedLate, PipelinedPostsAreHandledIfTheNodeDoesNotAnswer) {
  connect().deliver(posts(2));
  ASSERT_NE(asked(0), 0U);
  end();
  advance_clock(Millis(kHttpAnswerMs + 100));
  ASSERT_NE(asked(1), 0U);
  EXPECT_NE(asked(1), asked(0)) << "a late answer must not reach the next request";
}

INSTANTIATE_TEST_SUITE_P(Reset, ArrivedLate, ::testing::Combine(::testing::Bool(), ::testing::Values(Ending::reset)));

class ArrivedEarly : public ServerTest {};

TEST_F(ArrivedEarly, APostIsHandledIfItsConnectionWasResetBeforeItWasAccepted) {
  settings.shards = 0;
  std::size_t asked = 0;
  node.on_http = [&](HttpRequest&&) { return ++asked > 0; };
  asio::io_context io;
  Server idle(settings, node.sink(), files, io);
  Peer peer(idle.port(), false);
  peer.deliver(posts(1));
  peer.end(Ending::reset);
  EXPECT_TRUE(eventually([&] {
    io.poll();
    idle.serve_next();
    return asked == 1;
  }));
}

}  // namespace
}  // namespace inkmesh::server::test::arrived_test
