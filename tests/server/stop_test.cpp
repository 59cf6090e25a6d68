// Starting and stopping a server.
#include <stdexcept>
#include <thread>

#include "server_fixture.h"

namespace inkmesh::server::test::stop_test {
namespace {

using Stop = ServerTest;

TEST_F(Stop, SendsGoawayThenClosesWith1012) {
  stop_clock();
  start();
  RawClient one = named("one");
  RawClient nameless = client();
  nameless.open();
  const ConnId conn = node.conn_of("one");
  for (int i = 0; i < 50; ++i)
    send({conn}, "frame " + std::to_string(i), 1);
  std::thread stopping([&] { server->stop(5'000, 1'234); });
  for (int i = 0; i < 50; ++i)
    EXPECT_EQ(one.read_text(), "frame " + std::to_string(i));
  for (RawClient* each : {&one, &nameless}) {
    EXPECT_EQ(each->read_text(), R"({"type":"goaway","retry_ms":1234})");
    EXPECT_EQ(each->read_close(), 1012U);
    each->send_raw(client_frame(kFin | kClose, "\x03\xF4"));
    each->close_now();
  }
  stopping.join();  // no time has passed: it ends because all clients have disconnected
  EXPECT_EQ(node.closed, std::vector<ConnId>{conn});
  EXPECT_EQ(server->stats().connections, 0U);
}

TEST_F(Stop, EndsDespiteStalledAndFloodingClients) {
  settings.limits.outbox_bytes = 4U << 20U;
  settings.limits.idle_ms = 3'600'000;  // only the end of the grace time cuts the deaf client
  stop_clock();
  node.on_http = [](HttpRequest&&) { return true; };
  start();
  std::vector<RawClient> half;
  for (int i = 0; i < 50; ++i)
    half.push_back(client());
  for (RawClient& one : half)
    one.send_raw("GET /ws HT");
  RawClient asking = client();
  asking.send_raw("GET /status HTTP/1.1\r\nHost: x\r\n\r\n");
  RawClient deaf = named("deaf", 4'096);
  RawClient silent = named("silent");
  const ConnId conn = node.conn_of("deaf");
  for (int i = 0; i < 3'000; ++i)
    send({conn}, std::string(1'000, 'x'), 1'000);
  RawClient flooding = client();
  flooding.open();
  std::atomic<bool> over{false};
  std::thread flood([&] {
    while (!over && flooding.send_some(client_frame(kFin | kText, R"({"type":"ping"})")) >= 0)
      std::this_thread::sleep_for(Millis(1));
  });
  std::thread sender([&] {
    while (!over) {
      send({conn}, "more", 4);
      std::this_thread::sleep_for(Millis(1));
    }
  });
  EXPECT_TRUE(eventually([&] { return server->stats().connections == 3; }));
  run_clock_without_stalls();
  server->stop(500, 100);
  over = true;
  flood.join();
  sender.join();
  EXPECT_EQ(node.closed.size(), node.opened.size());
  for (RawClient& one : half)
    EXPECT_TRUE(one.closed_within());
  EXPECT_TRUE(asking.closed_within());
  EXPECT_TRUE(silent.closed_within());
  server->stop(500, 100);
  send({conn}, "after the end");
  EXPECT_THROW(client(), std::exception) << "the port is closed";
}

TEST_F(Stop, WithoutGraceClosesAtOnceAfterGoaway) {
  stop_clock();
  start();
  RawClient one = named("one");
  server->stop(0, 50);
  EXPECT_EQ(one.read_text(), R"({"type":"goaway","retry_ms":50})");
  EXPECT_EQ(one.read_close(), 1012U);
  EXPECT_EQ(node.closed.size(), 1U);
}

TEST_F(Stop, CanBeRepeated) {
  for (int i = 0; i < 20; ++i) {
    start();
    RawClient one = client();
    if (i % 2 == 0) one.open();
    server.reset();
    EXPECT_TRUE(one.closed_within());
  }
}

TEST_F(Stop, TheErrorForAUsedPortNamesIt) {
  start();
  const TestServer* first = server.get();
  ServerSettings same = settings;
  same.listen.port = first->port();
  try {
    TestServer second(same, node.sink(), files);
    FAIL() << "two servers share port " << first->port();
  } catch (const std::runtime_error& refusal) {
    EXPECT_NE(std::string(refusal.what()).find("127.0.0.1:" + std::to_string(first->port())), std::string::npos)
        << refusal.what();
  }
}

TEST_F(Stop, AnUnknownHostNameIsAnError) {
  settings.listen.host = "no such host";
  EXPECT_THROW(start(), std::runtime_error);
}

TEST_F(Stop, FreesThePortAtOnce) {
  start();
  RawClient one = named("one");
  settings.listen.port = server->port();
  server.reset();
  start();
  EXPECT_TRUE(client().open().round_trip());
}

}  // namespace
}  // namespace inkmesh::server::test::stop_test
