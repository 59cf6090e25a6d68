// Attacks on open connections that websocketpp alone does not resist. They must neither take much memory nor
// keep other clients from being served.
#include <sys/socket.h>

#include <algorithm>
#include <thread>

#include "server/limits.h"
#include "server_fixture.h"

namespace inkmesh::server::test::hazards_test {
namespace {

constexpr std::size_t kMegabyte = std::size_t{1} << 20;

std::string repeated(const std::string& one, std::size_t times) {
  std::string out;
  out.reserve(one.size() * times);
  for (std::size_t i = 0; i < times; ++i)
    out += one;
  return out;
}

class Hazards : public ServerTest {
 protected:
  /// The close code that a client gets for these bytes.
  unsigned close_code_for(const std::string& bytes) {
    RawClient one = client();
    one.open();
    one.send_raw(bytes);
    return one.read_close();
  }

  /// Sends the same bytes without reading until the server closes.
  static void flood(RawClient& attacker, const std::string& bytes) {
    EXPECT_TRUE(eventually([&] { return attacker.send_some(bytes) < 0; })) << "the server did not close";
  }
};

TEST_F(Hazards, CompressedFramesCloseWith1002) {
  start();
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kText, std::string(1'000, '\0'))), 1002U);
}

TEST_F(Hazards, BrokenFramesCloseWith1002) {
  start();
  EXPECT_EQ(close_code_for(client_frame(kFin | kText, "{}", false)), 1002U) << "not masked";
  EXPECT_EQ(close_code_for(client_frame(kFin | 3, "")), 1002U) << "a reserved opcode";
  EXPECT_EQ(close_code_for(client_frame(kFin, "")), 1002U) << "a continuation of nothing";
  EXPECT_EQ(close_code_for(client_frame(kText, "a") + client_frame(kFin | kText, "b")), 1002U)
      << "a message in a message";
  EXPECT_EQ(close_code_for(client_frame(kPing, "")), 1002U) << "a ping in pieces";
  EXPECT_EQ(close_code_for(client_frame(kFin | kPing, std::string(126, 'x'))), 1002U) << "a large ping";
  EXPECT_EQ(close_code_for(std::string("\x81\xFE\x00\x05", 4) + "mask" + "hello"), 1002U)
      << "a length that is not in its shortest form";
}

TEST_F(Hazards, TextThatIsNotUtf8ClosesWith1007AndBinaryWith1003) {
  start();
  EXPECT_EQ(close_code_for(client_frame(kFin | kText, "{\"type\":\"\xC3\x28\"}")), 1007U);
  EXPECT_EQ(close_code_for(client_frame(kFin | kText, "\xED\xA0\x80")), 1007U);
  EXPECT_EQ(close_code_for(client_frame(kFin | kText, "1234567\xFF and more")), 1007U);
  EXPECT_EQ(close_code_for(client_frame(kText, "\xC3") + client_frame(0, "ASCII") + client_frame(kFin, "\xA4")), 1007U)
      << "within a character";
  EXPECT_EQ(close_code_for(client_frame(kFin | kBinary, "{\"type\":\"ping\"}")), 1003U);
}

TEST_F(Hazards, AMessageOverTheLimitClosesWith1009AndOneAtTheLimitIsRead) {
  start();
  const std::string begin = R"({"type":"ping","x_pad":")";
  const std::string fits = begin + std::string(kCursorRequestBytesMax - begin.size() - 2, 'x') + "\"}";
  ASSERT_EQ(fits.size(), kCursorRequestBytesMax);
  RawClient one = client();
  one.open().send_text(fits);
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})");

  EXPECT_EQ(close_code_for(client_frame(kFin | kText, fits + " ")), 1009U);
  const std::string half = std::string(kCursorRequestBytesMax / 2 + 1, ' ');
  EXPECT_EQ(close_code_for(client_frame(kText, half) + client_frame(kFin, half)), 1009U) << "in fragments";
  // An announced length of 2^63 - 1 bytes.
  EXPECT_EQ(close_code_for(std::string("\x81\xFF\x7F\xFF\xFF\xFF\xFF\xFF\xFF\xFF", 10) + "mask"), 1009U);
}

TEST_F(Hazards, AnnouncedLengthsTakeNoMemory) {
  start();
  std::vector<RawClient> claimers;
  const std::size_t memory = resident_bytes();
  for (int i = 0; i < 300; ++i) {
    claimers.push_back(std::move(client().open()));
    claimers.back().send_raw(client_frame(kFin | kText, std::string(90'000, ' ')).substr(0, 100));
  }
  RawClient other = client();
  EXPECT_TRUE(other.open().round_trip());
  EXPECT_LT(growth_since(memory), memory_slack(8 * kMegabyte));
}

TEST_F(Hazards, APingFloodFromAClientThatDoesNotReadTakesNoMemory) {
  start();
  RawClient other = named("other");
  RawClient attacker = client("127.0.0.1", 4'096);
  attacker.open();
  const std::size_t memory = resident_bytes();
  flood(attacker, repeated(client_frame(kFin | kPing, std::string(125, 'p')), 500));
  EXPECT_LT(growth_since(memory), memory_slack(20 * kMegabyte));
  EXPECT_EQ(server->stats().closed_for_abuse, 1U);
  EXPECT_TRUE(other.round_trip());
}

TEST_F(Hazards, APingFloodClosesWith1013) {
  stop_clock();
  start();
  RawClient one = client();
  one.open();
  for (int i = 0; i < 20; ++i) {
    const std::string payload = "p" + std::to_string(i);
    one.send_raw(client_frame(kFin | kPing, payload));
    const auto pong = one.read_frame();
    ASSERT_TRUE(pong);
    EXPECT_EQ(pong->opcode(), kPong);
    EXPECT_EQ(pong->payload, payload);
  }
  one.send_raw(repeated(client_frame(kFin | kPing, ""), 200));
  EXPECT_EQ(one.read_close(), 1013U);
}

TEST_F(Hazards, OnlyTheLastPingDuringAStalledWriteIsAnswered) {
  settings.limits.outbox_bytes = 8U << 20U;
  start();
  RawClient slow = named("slow", 4'096);
  const ConnId conn = node.conn_of("slow");
  for (int i = 0; i < 6'000; ++i)
    send({conn}, std::string(1'000, 'x'), 1'000);
  ASSERT_TRUE(eventually([&] { return server->stats().frames_out == 6'001; }));
  ASSERT_GT(server->stats().outbox_bytes, 0U) << "the kernel has buffered everything";
  for (int i = 0; i < 50; ++i)
    slow.send_raw(client_frame(kFin | kPing, "p" + std::to_string(i)));
  slow.send_text(R"({"type":"ping"})");
  ASSERT_TRUE(eventually([&] { return server->stats().messages_in == 2; }));
  std::vector<std::string> pongs;
  for (std::string text; text != R"({"type":"pong"})";) {
    const auto frame = slow.read_frame();
    ASSERT_TRUE(frame);
    if (frame->opcode() == kPong) pongs.push_back(frame->payload);
    if (frame->opcode() == kText) text = frame->payload;
  }
  EXPECT_EQ(pongs, std::vector<std::string>{"p49"});
}

TEST_F(Hazards, AFloodOfEmptyFragmentsIsClosedWhileOthersAreServed) {
  start();
  RawClient other = named("other");
  RawClient attacker = client();
  attacker.open().send_raw(client_frame(kText, "{"));
  const std::size_t memory = resident_bytes();
  std::thread attack([&] { flood(attacker, repeated(client_frame(0, ""), 10'000)); });
  EXPECT_TRUE(other.round_trip());
  attack.join();
  EXPECT_LT(growth_since(memory), memory_slack(10 * kMegabyte));
  EXPECT_EQ(server->stats().closed_for_abuse, 1U);
  // The burst is 3,200 short fragments. With a running clock, the timeout of a message would also close with 1013.
  stop_clock();
  RawClient reading = client();
  reading.open().send_raw(client_frame(kText, "{") + repeated(client_frame(0, ""), 3'201));
  EXPECT_EQ(reading.read_close(), 1013U);
}

TEST_F(Hazards, AMessageInManyFragmentsIsRead) {
  start();
  RawClient one = client();
  one.open();
  const std::string text = R"({"type":"ping"   })";
  std::string bytes = client_frame(kText, text.substr(0, 1));
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    bytes += client_frame(0, text.substr(i, 1)) + client_frame(kFin | kPing, "between");
  }
  one.send_raw(bytes + client_frame(kFin, text.substr(text.size() - 1)));
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})");
}

TEST_F(Hazards, UnsolicitedPongsAreLimited) {
  stop_clock();
  start();
  EXPECT_EQ(close_code_for(repeated(client_frame(kFin | kPong, ""), 10'000)), 1013U);
}

TEST_F(Hazards, AFloodOfMessagesWaitsWhileOthersAreServed) {
  constexpr std::size_t signals = 7'000;
  constexpr std::size_t burst = 5'000;
  settings.limits.publish_per_s = 100;
  settings.limits.signal_per_s = 100;
  stop_clock();
  start();
  RawClient other = named("other");
  RawClient attacker = client();
  attacker.open();
  std::thread attack([&] {
    attacker.send_raw(repeated(client_frame(kFin | kText, R"({"type":"signal","channel":"d","data":1})"), signals));
  });
  EXPECT_TRUE(eventually([&] { return server->stats().messages_in > burst; }));
  std::this_thread::sleep_for(kGlance);
  EXPECT_TRUE(other.round_trip());
  EXPECT_LT(server->stats().messages_in, burst + 100) << "the rest waits for time to pass";
  EXPECT_EQ(node.look([&] { return node.requests.size(); }), 100U);

  run_clock_without_stalls();
  EXPECT_TRUE(eventually([&] { return server->stats().messages_in == signals + 2; }));
  attack.join();
  EXPECT_EQ(server->stats().closed_for_abuse, 0U) << "many messages are not abuse";
}

TEST_F(Hazards, TooManyErrorsCloseWith1013) {
  stop_clock();
  start();
  RawClient one = client();
  one.open();
  for (int i = 0; i < 50; ++i) {
    one.send_text("nonsense");
    EXPECT_NE(one.read_text().find(R"("code":"bad_message")"), std::string::npos);
  }
  EXPECT_TRUE(one.round_trip());
  for (int i = 0; i < 200; ++i)
    one.send_text("nonsense");
  EXPECT_EQ(one.read_close(), 1013U);
  EXPECT_EQ(server->stats().closed_for_abuse, 1U);
}

TEST_F(Hazards, AStalledReaderNeverHasMoreThanItsCreditUnsent) {
  settings.limits.outbox_bytes = 512U << 10U;
  start();
  RawClient reader = named("reader", 4'096);
  const ConnId conn = node.conn_of("reader");
  const std::size_t memory = resident_bytes();
  // As the node does: at most outbox_bytes without returned credit.
  const std::size_t credit = 4'096;
  std::size_t given = 0;
  const auto window_open = [&] { return given - node.written[conn] + credit <= settings.limits.outbox_bytes; };
  const auto frame = [](std::size_t number) { return std::to_string(number) + std::string(4'000, 'x'); };
  std::size_t sent = 0;
  const auto push_all = [&] {
    while (sent < 1'000 && node.look(window_open)) {
      send({conn}, frame(sent++), credit);
      given += credit;
    }
  };
  do {
    push_all();
  } while (sent < 1'000 && node.wait(window_open, kGlance));
  ASSERT_LT(sent, 1'000U) << "the window never closed";
  EXPECT_LE(server->stats().outbox_bytes_max, settings.limits.outbox_bytes + 4'096);
  EXPECT_LT(growth_since(memory), memory_slack(20 * kMegabyte));

  for (std::size_t got = 0; got < 1'000;) {
    push_all();
    // The reader can have the last frame before its credit is returned.
    if (got == sent) {
      ASSERT_TRUE(node.wait(window_open)) << "the window stays closed after " << got;
      continue;
    }
    const std::string text = reader.read_text();
    ASSERT_EQ(text, frame(got)) << got;
    ++got;
  }
  EXPECT_TRUE(node.wait([&] { return node.written[conn] == given; }))
      << node.look([&] { return node.written[conn]; }) << " of " << given;
  EXPECT_EQ(server->stats().outbox_bytes, 0U);
}

TEST_F(Hazards, RequestsOfAClientThatDoesNotReadArePausedAndNotLost) {
  settings.limits.outbox_bytes = 512U << 10U;
  settings.limits.publish_per_s = 200'000;
  node.busy = true;
  stop_clock();
  start();
  RawClient attacker = named("attacker", 4'096);
  RawClient other = named("other");
  const std::size_t memory = resident_bytes();
  // Padded, so that fewer of them fill the kernel's buffers.
  const std::string publish =
      client_frame(kFin | kText, R"({"type":"publish","id":1,"channel":"d","op":1,"data":1})" + std::string(200, ' '));
  const std::string bytes = repeated(publish, 1'000);
  std::size_t sent = 0;
  const auto answers_wait = [&] { return server->stats().outbox_bytes_max > settings.limits.outbox_bytes / 2; };
  auto moved = RealClock::now();
  while (RealClock::now() - moved < (answers_wait() ? kGlance : Millis(kPatience))) {
    const long some = attacker.send_some(std::string_view(bytes).substr(sent % bytes.size()));
    ASSERT_GE(some, 0) << "slow reading alone is no reason to close";
    sent += static_cast<std::size_t>(some);
    if (some > 0) moved = RealClock::now();
    if (some == 0) std::this_thread::sleep_for(Millis(5));
    ASSERT_LT(sent, 500 * kMegabyte) << "it is still being read";
  }
  EXPECT_LT(server->stats().outbox_bytes_max, settings.limits.outbox_bytes / 2 + 64 * 1'024);
  EXPECT_LT(growth_since(memory), memory_slack(20 * kMegabyte));
  EXPECT_TRUE(other.round_trip());

  std::thread finish([&] { attacker.send_raw(std::string_view(bytes).substr(sent % bytes.size())); });
  const std::size_t requests = (sent / bytes.size() + 1) * 1'000;
  std::size_t answers = 0;
  while (answers < requests && !attacker.read_text().empty())
    ++answers;
  finish.join();
  EXPECT_EQ(answers, requests);
}

TEST_F(Hazards, FramesWithoutCreditToAStalledReaderEndAtTheOutboxLimit) {
  settings.limits.outbox_bytes = 512U << 10U;
  start();
  RawClient reader = named("reader", 4'096);
  const ConnId conn = node.conn_of("reader");
  for (int i = 0; i < 20'000 && server->stats().connections > 0; ++i)
    send({conn}, std::string(1'000, 'x'));
  EXPECT_TRUE(node.wait([&] { return node.closed.size() == 1; }));
  EXPECT_LE(server->stats().outbox_bytes_max, 2 * settings.limits.outbox_bytes + kMegabyte);
}

TEST_F(Hazards, ASilentClientIsPingedThenCutOff) {
  settings.limits.idle_ms = 10'000;
  stop_clock();
  start();
  RawClient silent = named("silent");
  RawClient answering = named("answering");
  advance_clock(Millis(9'800));
  EXPECT_FALSE(silent.read_frame(kGlance));
  advance_clock(Millis(400));
  for (RawClient* one : {&silent, &answering}) {
    const auto ping = one->read_frame();
    ASSERT_TRUE(ping);
    EXPECT_EQ(ping->opcode(), kPing);
  }
  // The answer to its own ping shows that the server has read the pong.
  answering.send_raw(client_frame(kFin | kPong, "") + client_frame(kFin | kPing, ""));
  ASSERT_TRUE(answering.read_frame());

  advance_clock(Millis(9'600));
  EXPECT_FALSE(silent.closed_within(kGlance));
  advance_clock(Millis(400));
  EXPECT_TRUE(silent.closed_within());
  const ConnId conn = node.conn_of("silent");
  EXPECT_TRUE(node.wait([&] { return node.closed == std::vector<ConnId>{conn}; }));
  EXPECT_TRUE(answering.round_trip());
}

TEST_F(Hazards, ASlowReaderIsNotCutOff) {
  settings.limits.idle_ms = 10'000;
  settings.limits.outbox_bytes = 4U << 20U;
  stop_clock();
  start();
  RawClient slow = named("slow", 16'384);
  const ConnId conn = node.conn_of("slow");
  for (int i = 0; i < 3'000; ++i)
    send({conn}, std::string(1'000, 'x'), 1'000);
  ASSERT_TRUE(eventually([&] { return server->stats().frames_out == 3'001; }));
  for (int step = 0; step < 6; ++step) {
    advance_clock(Millis(settings.limits.idle_ms / 2));
    std::this_thread::sleep_for(kGlance);
    const std::uint64_t written = server->stats().bytes_out;
    ASSERT_TRUE(eventually([&] {
      slow.drop(30'000);
      return server->stats().bytes_out > written;
    })) << step;
  }
  EXPECT_GT(server->stats().outbox_bytes, 0U) << "it has read everything: not slow";
  EXPECT_EQ(server->stats().connections, 1U);
  EXPECT_TRUE(node.look([&] { return node.closed.empty(); }));
}

TEST_F(Hazards, AStalledReaderThatSendsNothingIsCutOff) {
  stop_clock();
  settings.limits.idle_ms = 300;
  settings.limits.outbox_bytes = 4U << 20U;
  start();
  RawClient dead = named("dead", 4'096);
  const ConnId conn = node.conn_of("dead");
  for (int i = 0; i < 3'000; ++i)
    send({conn}, std::string(1'000, 'x'), 1'000);
  ASSERT_TRUE(eventually([&] { return server->stats().frames_out == 3'001; }));
  run_clock_without_stalls();
  EXPECT_TRUE(node.wait([&] { return node.closed == std::vector<ConnId>{conn}; }));
  EXPECT_TRUE(eventually([&] { return server->stats().outbox_bytes == 0; }));
}

TEST_F(Hazards, AResetConnectionReportsConnClosedOnce) {
  start();
  RawClient one = named("one");
  const ConnId conn = node.conn_of("one");
  const linger hard{1, 0};
  setsockopt(one.fd(), SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
  one.close_now();
  EXPECT_TRUE(node.wait([&] { return node.closed == std::vector<ConnId>{conn}; }));
}

}  // namespace
}  // namespace inkmesh::server::test::hazards_test
