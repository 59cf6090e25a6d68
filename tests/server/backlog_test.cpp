// While the cluster has a backlog, an address that sends much waits, and others do not.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <variant>

#include "server_fixture.h"

namespace inkmesh::server::test::backlog_test {
namespace {

class Backlog : public ServerTest {
 protected:
  Backlog() {
    use_shards(1);
    start();
    sender_ = std::make_unique<RawClient>(client("127.0.0.2"));
    sender_->open();
    stop_clock();
    server->set_backlog(true);
    // Calls keep their order, so the server knows of the backlog when this has arrived.
    RawClient other = named("other");
    send({node.conn_of("other")}, "ready");
    EXPECT_EQ(other.read_text(), "ready");
    // The third one passes the burst of 128 KiB.
    for (unsigned op = 1; op <= 3; ++op)
      sender_->send_text(publish("large", op, 50'000));
    EXPECT_TRUE(has_publishes("large", 3));
    sender_->send_text(publish("large", 4, 1));
  }

  static std::string publish(const std::string& channel, unsigned op, std::size_t bytes) {
    return R"({"type":"publish","id":1,"channel":")" + channel + R"(","op":)" + std::to_string(op) + R"(,"data":")" +
           std::string(bytes, 'x') + R"("})";
  }
  bool has_publishes(const Channel& channel, long count, Millis timeout = kPatience) {
    const auto is_of_channel = [&channel](const Event& event) {
      const auto* const one = std::get_if<Publish>(&event);
      return one != nullptr && one->channel == channel;
    };
    return node.wait([&] { return std::count_if(node.requests.begin(), node.requests.end(), is_of_channel) == count; },
                     timeout);
  }

  std::unique_ptr<RawClient> sender_;
};

TEST_F(Backlog, OthersAreReadMeanwhileAndTheSenderAfterItsEnd) {
  RawClient neighbour = client("127.0.0.2");
  neighbour.send_raw(upgrade_request());
  RawClient other = named("ann");
  other.send_text(publish("small", 1, 1));
  EXPECT_TRUE(has_publishes("small", 1));
  EXPECT_FALSE(has_publishes("large", 4, kGlance));

  server->set_backlog(false);
  EXPECT_TRUE(has_publishes("large", 4));
  EXPECT_NE(neighbour.read_head().find(" 101 "), std::string::npos);
  EXPECT_GT(server->stats().throttled, 0U);
}

TEST_F(Backlog, ALongOneSlowsTheSenderButDoesNotStopIt) {
  run_clock_without_stalls();
  EXPECT_TRUE(has_publishes("large", 4));
}

}  // namespace
}  // namespace inkmesh::server::test::backlog_test
