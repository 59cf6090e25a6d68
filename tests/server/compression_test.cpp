// Compressed messages and answers of a running server.
#include "server/compression.h"

#include <chrono>
#include <future>
#include <string>
#include <thread>

#include "server/deflate.h"
#include "server_fixture.h"
#include "wire/frames.h"

namespace inkmesh::server::test::compression_test {
namespace {

constexpr const char* kOffer = "Sec-WebSocket-Extensions: permessage-deflate; client_max_window_bits\r\n";

std::string history(std::size_t strokes) {
  std::string text;
  for (std::size_t i = 0; i < strokes; ++i)
    text += R"({"client":"ann","op":)" + std::to_string(i) + R"(,"data":{"points":[[1,2],[3,4]]}},)";
  return text;
}

class CompressionTest : public ServerTest {
 protected:
  RawClient reader(const std::string& name, const char* more = kOffer) {
    RawClient one = client();
    one.open(more);
    one.send_text(R"({"type":"hello","client":")" + name + "\"}");
    one.read_text();
    return one;
  }

  CompressionTest() {
    settings.compression_wait_ms = 60'000;  // on a busy machine, too
  }

  /// The text of the next message. `compressed`: whether it came so.
  std::string read(RawClient& one, bool compressed) {
    const auto frame = one.read_frame();
    if (!frame) return "nothing";
    EXPECT_EQ((frame->first & kRsv1) != 0, compressed);
    if ((frame->first & kRsv1) == 0) return frame->payload;
    EXPECT_EQ(inflater.inflate(frame->payload, 10'000'000), Inflater::Result::message);
    return std::string(inflater.message());
  }

  /// The payload of a compressed message.
  static std::string pack(const std::string& text) {
    const std::string frame = Deflater().frames(*wire::frame_of(text)).value();
    return frame.substr(websocket::header_bytes(static_cast<std::uint8_t>(frame[1])));
  }

  unsigned close_code_for(const std::string& frames) {
    RawClient one = client();
    one.open(kOffer);
    one.send_raw(frames);
    return one.read_close();
  }

  static std::string get(const std::string& more) {
    return "GET /channels/drawing_a/strokes HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + more + "\r\n";
  }

  Inflater inflater;
};

TEST_F(CompressionTest, ClientsGetLongFramesAsTheyHaveAskedFor) {
  start();
  RawClient compressed = reader("compressed");
  RawClient also_compressed = reader("also_compressed");
  RawClient plain = reader("plain", "");
  const std::vector<ConnId> all = *node.everyone();
  const std::string text = history(1'000);
  for (int round = 0; round < 20; ++round) {
    send(all, text, 1'000);
    send(all, "short", 1);
  }
  for (int round = 0; round < 20; ++round) {
    for (RawClient* one : {&compressed, &also_compressed, &plain}) {
      ASSERT_EQ(read(*one, one != &plain), text);
      ASSERT_EQ(read(*one, false), "short");
    }
  }
  EXPECT_TRUE(node.wait([&] {
    return node.written.size() == 3 &&
           std::all_of(node.written.begin(), node.written.end(), [](const auto& one) { return one.second == 20'020; });
  })) << "send credit does not depend on compression";
  const ServerStats stats = server->stats();
  EXPECT_GT(stats.bytes_saved, 20 * text.size());
  EXPECT_EQ(stats.outbox_bytes, 0U);
}

TEST_F(CompressionTest, AStoppingServerSendsWhatIsBeingCompressed) {
  stop_clock();
  start();
  RawClient one = reader("one");
  const std::string text = history(2'000);
  send({node.conn_of("one")}, text);
  std::thread stopping([&] { server->stop(5'000, 1); });
  EXPECT_EQ(read(one, true), text);
  EXPECT_EQ(one.read_close(), 1012U);
  one.close_now();
  stopping.join();
}

TEST_F(CompressionTest, CompressedMessagesAreRead) {
  start();
  RawClient one = reader("one");
  const std::string ping = pack(R"({"type":"ping","x_pad":")" + std::string(50'000, 'x') + "\"}");
  one.send_raw(client_frame(kFin | kRsv1 | kText, ping));
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})");
  one.send_raw(client_frame(kRsv1 | kText, ping.substr(0, 10)) + client_frame(kFin | kPing, "") +
               client_frame(kFin, ping.substr(10)));
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})") << "in fragments";
  one.send_text(R"({"type":"ping"})");
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})") << "one that is not compressed";
}

TEST_F(CompressionTest, WrongMessagesCloseLikeThoseThatAreNotCompressed) {
  start();
  const std::string ping = pack(R"({"type":"ping","x_pad":")" + std::string(5'000, 'x') + "\"}");
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kText, pack(std::string(8'000'000, 'x')))), 1009U);
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kText, "\xff\xff")), 1007U) << "damaged";
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kText, pack(std::string(5'000, '\xff')))), 1007U) << "not UTF-8";
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kBinary, ping)), 1003U);
  EXPECT_EQ(close_code_for(client_frame(kFin | kRsv1 | kPing, "")), 1002U) << "a compressed ping";
  EXPECT_EQ(close_code_for(client_frame(kRsv1 | kText, ping) + client_frame(kFin | kRsv1, "")), 1002U)
      << "only the first fragment has the bit";
}

TEST_F(CompressionTest, HistoriesOverHttpAreCompressedForClientsThatAskForIt) {
  stop_clock();
  const std::string body = history(1'000);
  std::string type = "application/json";
  node.on_http = [&](HttpRequest&& request) {
    HttpResponse response;
    response.body = body;
    response.content_type = type;
    server->answer(request.conn, std::move(response));
    return true;
  };
  start();
  const auto ask = [&](const std::string& more) {
    RawClient one = client();
    one.send_raw(get(more));
    return one.read_all();
  };
  const std::string compressed = ask("Accept-Encoding: gzip, br\r\n");
  EXPECT_NE(compressed.find("Content-Encoding: gzip\r\n"), std::string::npos);
  EXPECT_NE(compressed.find("Vary: Accept-Encoding"), std::string::npos);
  EXPECT_LT(compressed.size(), body.size() / 3);
  const std::string plain = ask("");
  EXPECT_EQ(plain.find("Content-Encoding"), std::string::npos);
  EXPECT_NE(plain.find("Vary: Accept-Encoding"), std::string::npos);
  EXPECT_EQ(plain.substr(plain.find("\r\n\r\n") + 4), body);
  type = "image/png";
  const std::string image = ask("Accept-Encoding: gzip\r\n");
  EXPECT_EQ(image.substr(image.find("\r\n\r\n") + 4), body) << "images are left as they are";
}

TEST(CompressionThread, NothingIsCompressedAfterAJobThatHadToWait) {
  stop_clock();
  std::promise<bool> first;
  std::promise<void> first_may_end;
  std::promise<bool> second;
  const std::future<void> gate = first_may_end.get_future();
  std::future<bool> first_compresses = first.get_future();
  std::future<bool> second_compresses = second.get_future();
  Compression compression(20);
  ASSERT_TRUE(compression.run(1, [&](Deflater* deflater) {
    first.set_value(deflater != nullptr);
    gate.wait();
  }));
  EXPECT_TRUE(first_compresses.get());
  EXPECT_TRUE(compression.run(1, [&](Deflater* deflater) { second.set_value(deflater != nullptr); }));
  advance_clock(Millis(21));
  first_may_end.set_value();
  EXPECT_FALSE(second_compresses.get()) << "it had to wait";
  EXPECT_FALSE(compression.run(1, [](Deflater*) {}));
}

}  // namespace
}  // namespace inkmesh::server::test::compression_test
