// Links over a longer time, and what they do with peers and strangers that misbehave.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <numeric>
#include <string>
#include <thread>
#include <zmq.hpp>

#include "kernel_timeouts.h"
#include "mesh/limits.h"
#include "mesh_bench.h"
#include "raw_peer.h"
#include "wire/mesh_codec.h"

namespace inkmesh::mesh::links_test {
namespace {

using std::chrono::steady_clock;

/// Of another process than the bench's ws2.
const Hello kHello{"ws2", "00000007", 1};

std::vector<std::uint64_t> up_to(std::uint64_t last) {
  std::vector<std::uint64_t> numbers(last);
  std::iota(numbers.begin(), numbers.end(), 1U);
  return numbers;
}

/// ws2 gets the frames 1 to `last` of ws1, whose backlog began at `began`. The kernel may end the link only if this process has stalled for
/// kTcpMaxRetransmit. ws1 must then report that, and ws2 must have got the first frames without a gap.
void expect_backlog(Bench& bench, std::uint64_t last, RealClock::time_point began) {
  const auto is_whole = [&] { return bench.numbers("ws2", "ws1").size() == last; };
  ASSERT_TRUE(bench.until([&] { return is_whole() || bench.disconnects("ws1", "ws2") != 0; }));
  EXPECT_TRUE(is_whole() || RealClock::now() - began >= kTcpMaxRetransmit);
  const std::vector<std::uint64_t> numbers = bench.numbers("ws2", "ws1");
  EXPECT_EQ(numbers, up_to(numbers.size()));
}

class Links : public ::testing::Test {
 protected:
  explicit Links(const std::vector<NodeId>& ids = {"ws1", "ws2"}) : bench_(ids) {}

  bool all_up() {
    return bench_.until([&] { return bench_.connects("ws1", "ws2") == 1 && bench_.connects("ws2", "ws1") == 1; });
  }
  /// A connection to ws1.
  RawPeer dial() {
    RawPeer peer(bench_.settings("ws1").mesh.listen);
    EXPECT_TRUE(peer.connected());
    return peer;
  }
  bool malformed(std::uint64_t count) {
    return bench_.until([&] { return bench_.mesh("ws1").stats().malformed >= count; });
  }
  /// The mesh goes on as before.
  void expect_unharmed() {
    run_clock_without_stalls();
    ASSERT_TRUE(bench_.until([&] { return bench_.connects("ws2", "ws1") == 1; }));
    EXPECT_TRUE(bench_.until([&] {
      // The bench accepts the latest process of a name, which may have been the test.
      bench_.mesh("ws2").send(SendFrame{"ws1", frame_of(4711)});
      const auto numbers = bench_.numbers("ws1", "ws2");
      return !numbers.empty() && numbers.back() == 4711;
    }));
    EXPECT_EQ(bench_.disconnects("ws2", "ws1"), 0U);
    EXPECT_TRUE(bench_.gossip_arrives("ws2", "ws1"));
  }

  Bench bench_;
};

TEST_F(Links, ThatAreQuietStay) {
  ASSERT_TRUE(all_up());
  // Each answer shows that the peer is up.
  constexpr std::size_t answers = 2 + 2 * kLinkTimeout / kHelloInterval;
  EXPECT_TRUE(bench_.until([&] { return bench_.all<PeerAnswered>("ws1").size() >= answers; }));
  EXPECT_EQ(bench_.disconnects("ws1", "ws2") + bench_.disconnects("ws2", "ws1"), 0U);
}

TEST_F(Links, SurviveALoopThatIsLate) {
  ASSERT_TRUE(all_up());
  for (int n = 0; n < 3; ++n) {
    std::this_thread::sleep_for(kHelloInterval);  // until the kernel's timers have expired, too
    advance_clock(kLinkTimeout * 3 / 4);
    bench_.settle();
  }
  EXPECT_EQ(bench_.disconnects("ws1", "ws2") + bench_.disconnects("ws2", "ws1"), 0U);
}

TEST_F(Links, ABacklogArrivesWholeAndInOrder) {
  ASSERT_TRUE(all_up());
  // Nobody reads meanwhile: past what the kernel takes, it waits in our queue.
  constexpr std::uint64_t kFrames = 400;
  const auto began = RealClock::now();
  for (std::uint64_t n = 1; n <= kFrames; ++n)
    bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(n, 20'000 + 97 * n)});
  expect_backlog(bench_, kFrames, began);
}

TEST(EncryptedLinks, SmallFramesAndABacklogArriveWholeAndInOrder) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  const std::array keys = {access::NodeKey::generate(), access::NodeKey::generate()};
  for (std::size_t i = 0; i < keys.size(); ++i)
    bench.config.nodes[i].keys = {keys[i].public_text()};
  bench.start_with(bench.config, "ws1", kEpoch, "ws1", &keys.front());
  bench.start_with(bench.config, "ws2", kEpoch, "ws2", &keys.back());
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1 && bench.connects("ws2", "ws1") == 1; }));
  stop_clock();  // no later Hello wakes a reader that has missed bytes
  bench.settle();
  std::uint64_t sent = 0;
  // First several records in one read, then more than the kernel takes.
  for (const std::size_t bytes : {std::size_t{16}, std::size_t{40'000}}) {
    const auto began = RealClock::now();
    for (int n = 0; n < 300; ++n)
      bench.mesh("ws1").send(SendFrame{"ws2", frame_of(++sent, bytes)});
    expect_backlog(bench, sent, began);
  }
}

TEST_F(Links, QueuedFramesArriveThoughTheSenderEnds) {
  ASSERT_TRUE(all_up());
  stop_clock();  // kLinger does not run out
  bench_.settle();
  constexpr std::uint64_t kFrames = 200;
  const auto began = RealClock::now();
  for (std::uint64_t n = 1; n <= kFrames; ++n)
    bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(n, 20'000)});
  std::thread end([&] { bench_.processes.at("ws1").reset(); });
  const auto until = RealClock::now() + kPatience;
  // Only a stall of this process lets the kernel end the link.
  auto read_at = began;
  bool has_stalled = false;
  while (bench_.numbers("ws2", "ws1").size() < kFrames && !has_stalled && RealClock::now() < until) {
    const auto turn_began = RealClock::now();
    bench_.turn("ws2", bench_.seen["ws2"]);
    has_stalled = RealClock::now() - read_at >= kTcpMaxRetransmit / 2;
    read_at = turn_began;
  }
  run_clock_without_stalls();
  end.join();
  bench_.processes.erase("ws1");
  const std::vector<std::uint64_t> numbers = bench_.numbers("ws2", "ws1");
  EXPECT_EQ(numbers, up_to(has_stalled ? numbers.size() : kFrames));
}

TEST_F(Links, ATurnTakesABoundedNumberOfMessages) {
  stop_clock();
  constexpr std::uint64_t kFrames = 3'000;
  RawPeer peer = dial();
  std::string all = on_link(kHello);
  for (std::uint64_t n = 1; n <= kFrames; ++n)
    all += on_link(frame_of(n));
  ASSERT_TRUE(peer.say(all));
  std::vector<Event> events;
  std::size_t most = 0;
  ASSERT_TRUE(bench_.until([&] {
    events.clear();
    bench_.turn("ws1", events);
    most = std::max(most, events.size());
    bench_.seen["ws1"].insert(bench_.seen["ws1"].end(), events.begin(), events.end());
    return bench_.numbers("ws1", "ws2").size() >= kFrames;
  }));
  EXPECT_LE(most, 800U);
  EXPECT_EQ(bench_.numbers("ws1", "ws2"), up_to(kFrames));
}

TEST_F(Links, BytesMayComeInAnyPieces) {
  stop_clock();
  std::string all = on_link(kHello);
  for (std::uint64_t n = 1; n <= 6; ++n)
    all += on_link(frame_of(n, n * n * 500)) + on_link(kHello);
  std::size_t at_once = 1;
  const RawPeer peer = dial();
  for (std::size_t at = 0; at < all.size(); at += at_once, at_once = at_once * 5 / 4 + 1) {
    ASSERT_TRUE(peer.say(std::string_view(all).substr(at, at_once)));
    bench_.turn("ws1", bench_.seen["ws1"]);
  }
  ASSERT_TRUE(bench_.until([&] { return bench_.numbers("ws1", "ws2").size() == 6; }));
  EXPECT_EQ(bench_.numbers("ws1", "ws2"), up_to(6));
}

TEST_F(Links, FramesThatCameBeforeTheEndAreTaken) {
  {
    const RawPeer peer = dial();
    std::string all = on_link(kHello);
    for (std::uint64_t n = 1; n <= 3; ++n)
      all += on_link(kHello) + on_link(frame_of(n));
    ASSERT_TRUE(peer.say(all));
    // Closed at once: answers to its Hellos find a connection that was reset.
  }
  ASSERT_TRUE(bench_.until([&] { return bench_.numbers("ws1", "ws2").size() == 3; }));
}

TEST_F(Links, AConnectionReplacesTheEarlierOneOfTheSameProcess) {
  stop_clock();
  const auto hellos = [&] {
    return bench_.hellos("ws1", [](const Hello& hello) { return hello.epoch == kHello.epoch; });
  };
  RawPeer earlier = dial();
  ASSERT_TRUE(earlier.say(on_link(Hello{"ws2", "00000007", 1})));
  ASSERT_TRUE(bench_.until([&] { return hellos() == 1; }));
  RawPeer probe = dial();
  ASSERT_TRUE(probe.say(on_link(Hello{"ws2", "00000007", 1, "", true})));
  ASSERT_TRUE(bench_.until([&] { return hellos() == 2; }));
  EXPECT_FALSE(earlier.closed()) << "a probe replaces nothing";
  RawPeer later = dial();
  ASSERT_TRUE(later.say(on_link(Hello{"ws2", "00000007", 1})));
  EXPECT_TRUE(bench_.until([&] { return earlier.closed(); }));
  EXPECT_FALSE(later.closed());
}

TEST_F(Links, SilentAndSlowStrangersAreCut) {
  RawPeer mute = dial();
  RawPeer dripping = dial();
  RawPeer silent = dial();
  const std::string hello = on_link(kHello);
  ASSERT_TRUE(silent.say(on_link(Hello{"ws2", "00000007", 1})));
  std::size_t dripped = 0;
  auto next = steady_clock::now();
  EXPECT_TRUE(bench_.until([&] {
    if (steady_clock::now() >= next && dripped + 1 < hello.size()) {
      dripping.say(hello.substr(dripped++, 1));
      next = steady_clock::now() + kHelloInterval;
    }
    return mute.closed() && dripping.closed() && silent.closed();
  }));
  EXPECT_LT(dripped + 1, hello.size()) << "they were cut while bytes still came";
}

TEST_F(Links, StandThoughManyStrangersConnect) {
  ASSERT_TRUE(all_up());
  bench_.mesh("ws2").send(SendFrame{"ws1", frame_of(1)});
  ASSERT_TRUE(bench_.until([&] { return bench_.numbers("ws1", "ws2").size() == 1; }));
  stop_clock();
  std::vector<RawPeer> strangers;
  for (int n = 0; n < 200; ++n) {
    strangers.push_back(dial());
    bench_.turn("ws1", bench_.seen["ws1"]);
  }
  const auto open = [&] {
    return std::count_if(strangers.begin(), strangers.end(), [](RawPeer& each) { return !each.closed(); });
  };
  EXPECT_TRUE(bench_.until([&] { return open() <= 40; })) << "the oldest go first";
  EXPECT_GE(open(), 30);
  expect_unharmed();
}

TEST_F(Links, GarbageIsCountedAndEndsItsConnection) {
  stop_clock();
  using namespace std::string_literals;
  Frame cut = frame_of(1);
  std::string half = wire::encode(cut);
  half.resize(half.size() / 2);
  std::uint64_t count = 0;
  for (const std::string& bytes :
       {on_link(1, "garbage"), on_link(7, "x"), on_link(frame_of(1)), on_link(kHello) + on_link(2, half),
        on_link(kHello) + on_link(Hello{"ws1", kEpoch})}) {
    RawPeer stranger = dial();
    ASSERT_TRUE(stranger.say(bytes));
    EXPECT_TRUE(malformed(++count)) << count;
    EXPECT_TRUE(bench_.until([&] { return stranger.closed(); })) << count;
  }
  for (const std::string& bytes : {"\0\0\0\0"s, "\xff\xff\xff\xff\1"s, "\0\2\0\0\1"s, "GET / HTTP/1.1\r\n\r\n"s}) {
    RawPeer stranger = dial();
    ASSERT_TRUE(stranger.say(bytes));
    EXPECT_TRUE(bench_.until([&] { return stranger.closed(); })) << "a length that no Hello has";
  }
  EXPECT_TRUE(bench_.numbers("ws1", "ws2").empty());
  expect_unharmed();
}

TEST_F(Links, AnOversizeFrameIsRefusedWhenItIsAnnounced) {
  stop_clock();
  RawPeer peer = dial();
  const std::size_t size = kMaxMessageBytes + 1;
  std::string head = on_link(Hello{"ws2", "00000007", 1});
  for (unsigned shift = 0; shift < 32; shift += 8)
    head += static_cast<char>(size >> shift & 0xFFU);
  ASSERT_TRUE(peer.say(head));
  EXPECT_TRUE(bench_.until([&] { return peer.closed(); }));
  expect_unharmed();
}

TEST_F(Links, ANodeThatIsNotOnTheListIsReportedAndItsFramesAreNot) {
  stop_clock();
  RawPeer stranger = dial();
  const std::string hello = on_link(Hello{"ws9", kEpoch});
  ASSERT_TRUE(stranger.say(hello + on_link(frame_of(1)) + hello));
  ASSERT_TRUE(
      bench_.until([&] { return bench_.hellos("ws1", [](const Hello& each) { return each.node == "ws9"; }) == 2; }));
  EXPECT_TRUE(bench_.all<FrameReceived>("ws1").empty());
  expect_unharmed();
}

TEST_F(Links, AnotherVersionIsReportedAndAnswered) {
  stop_clock();
  std::string hello = wire::encode(kHello);
  hello.front() = static_cast<char>(wire::kMeshVersion + 1);
  RawPeer peer = dial();
  ASSERT_TRUE(peer.say(on_link(1, hello)));
  ASSERT_TRUE(bench_.until([&] { return !bench_.all<OtherVersion>("ws1").empty(); }));
  const auto other = bench_.all<OtherVersion>("ws1").front();
  EXPECT_EQ(other.peer, "ws2");
  EXPECT_EQ(other.version, wire::kMeshVersion + 1);
  EXPECT_TRUE(bench_.until([&] { return !peer.closed() && !peer.heard().empty(); }));
  EXPECT_EQ(bench_.mesh("ws1").stats().other_version, 1U);
  EXPECT_EQ(bench_.mesh("ws1").stats().malformed, 0U);
  expect_unharmed();
}

// ---- a peer's end by hand -------------------------------------------------------------------------------------------

/// ws1 is a mesh. The test itself answers for ws2, and reads when it wants to. The clock is stopped.
class RawAnswer : public ::testing::Test {
 protected:
  RawAnswer() : bench_({}) {
    bench_.config = cluster_of({"ws1", "ws2"});
    stop_clock();
  }
  /// The link of ws1, answered.
  RawPeer answer(const RawListener& listener) {
    RawPeer peer = listener.accept();
    EXPECT_TRUE(peer.say(on_link(Hello{"ws2", "00000002", 1, kEpoch})));
    return peer;
  }
  bool connected(std::size_t times) {
    return bench_.until([&] { return bench_.connects("ws1", "ws2") == times; });
  }
  /// Sends until a frame is refused; gives how many were taken.
  std::uint64_t fill() {
    std::uint64_t sent = 0;
    while (bench_.mesh("ws1").stats().peers[0].send_failed == 0 && sent < 1000)
      bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(++sent, 1'000'000)});
    return sent - 1;
  }

  Bench bench_;
};

/// The clock is stopped and the queue has room, so only the kernel can end this link. A stall only makes that take longer.
TEST_F(RawAnswer, APeerThatDoesNotReadIsCutByTheKernel) {
  const RawListener listener(bench_.settings("ws2").mesh.listen, 64 * 1024);
  bench_.start("ws1");
  const RawPeer deaf = answer(listener);
  ASSERT_TRUE(connected(1));
  const auto began = RealClock::now();
  bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(1, 1'000'000)});
  ASSERT_TRUE(bench_.until([&] { return bench_.disconnects("ws1", "ws2") == 1; }));
  EXPECT_GE(RealClock::now() - began, kTcpMaxRetransmit);
  run_clock_without_stalls();
  EXPECT_TRUE(bench_.until([&] { return listener.is_dialled(); }));
}

TEST_F(RawAnswer, AFullQueueEndsTheLinkAndNeverBlocks) {
  const WithoutKernelTimeout only_the_queue;
  const RawListener listener(bench_.settings("ws2").mesh.listen, 64 * 1024);
  ASSERT_TRUE(listener.listening());
  bench_.start("ws1");
  const RawPeer deaf = answer(listener);
  ASSERT_TRUE(connected(1));
  const std::uint64_t taken = fill();
  EXPECT_LT(taken, 60U) << "the queue has no bound in bytes";
  EXPECT_GT(taken, 4U);
  EXPECT_TRUE(bench_.until([&] { return bench_.disconnects("ws1", "ws2") == 1; }));
  run_clock_without_stalls();
  ASSERT_TRUE(bench_.until([&] { return listener.is_dialled(); }));
  const RawPeer next = answer(listener);
  EXPECT_TRUE(connected(2)) << "it is dialled again";
}

TEST_F(RawAnswer, TheEndWaitsForNoPeerThatDoesNotRead) {
  const WithoutKernelTimeout only_the_linger;
  const RawListener listener(bench_.settings("ws2").mesh.listen, 64 * 1024);
  bench_.start("ws1");
  const RawPeer deaf = answer(listener);
  ASSERT_TRUE(connected(1));
  for (std::uint64_t n = 1; n <= 10; ++n)
    bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(n, 1'000'000)});
  run_clock_without_stalls();
  bench_.mesh("ws1").finish();
  bench_.mesh("ws1").take(bench_.seen["ws1"]);
  EXPECT_EQ(bench_.disconnects("ws1", "ws2"), 0U) << "it has waited until the link failed";
}

TEST_F(RawAnswer, APeerThatFallsSilentIsCutWithinThreeSeconds) {
  const RawListener listener(bench_.settings("ws2").mesh.listen);
  bench_.start("ws1");
  RawPeer silent = answer(listener);
  ASSERT_TRUE(connected(1));
  ASSERT_TRUE(bench_.until([&] { return !silent.closed() && !silent.heard().empty(); }));
  const std::size_t hello_bytes = silent.heard().size();
  run_clock_without_stalls();
  EXPECT_TRUE(bench_.until([&] { return silent.closed(); }));
  EXPECT_EQ(bench_.disconnects("ws1", "ws2"), 1U);
  // After its first Hello, ws1 has sent one in each interval.
  const auto intervals = static_cast<int>(silent.heard().size() / hello_bytes) - 1;
  EXPECT_GE(intervals * kHelloInterval, kLinkTimeout);
  EXPECT_LT(intervals * kHelloInterval, std::chrono::seconds(3));
}

TEST_F(RawAnswer, AnotherNodeAtTheAddressIsNotThePeer) {
  const RawListener listener(bench_.settings("ws2").mesh.listen);
  bench_.start("ws1");
  const RawPeer other = listener.accept();
  ASSERT_TRUE(other.say(on_link(Hello{"ws3", "00000002", 1, kEpoch})));
  EXPECT_TRUE(bench_.until([&] { return bench_.mesh("ws1").stats().malformed == 1; }));
  EXPECT_EQ(bench_.connects("ws1", "ws2"), 0U);
}

TEST_F(RawAnswer, FramesWaitUntilThePeerAcceptsThisProcess) {
  const RawListener listener(bench_.settings("ws2").mesh.listen);
  bench_.start("ws1");
  const RawPeer peer = listener.accept();
  ASSERT_TRUE(peer.say(on_link(Hello{"ws2", "00000002", 1, "00000001"})));
  ASSERT_TRUE(connected(1));
  bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(1)});
  EXPECT_EQ(bench_.mesh("ws1").stats().peers[0].bytes_sent, 0U);
  ASSERT_TRUE(peer.say(on_link(Hello{"ws2", "00000002", 1, kEpoch})));
  ASSERT_TRUE(bench_.until([&] { return bench_.all<PeerAnswered>("ws1").back().hello.accepts == kEpoch; }));
  bench_.mesh("ws1").send(SendFrame{"ws2", frame_of(2)});
  EXPECT_GT(bench_.mesh("ws1").stats().peers[0].bytes_sent, 0U);
}

// ---- gossip of strangers --------------------------------------------------------------------------------------------

TEST(GossipOfStrangers, IsCountedAndHarmless) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  zmq::context_t context;
  zmq::socket_t publisher(context, zmq::socket_type::pub);
  publisher.set(zmq::sockopt::linger, 0);
  publisher.bind("tcp://127.0.0.1:" + std::to_string(bench.settings("ws2").gossip.listen.port));
  bench.start("ws1");
  for (const std::string& bytes : {std::string("garbage"), wire::encode(heartbeat("ws9", 1)),
                                   wire::encode(heartbeat("ws1", 1)), wire::encode(frame_of(1))}) {
    const std::uint64_t before = bench.mesh("ws1").stats().malformed;
    EXPECT_TRUE(bench.until([&] {
      publisher.send(zmq::buffer(bytes), zmq::send_flags::none);
      return bench.mesh("ws1").stats().malformed > before;
    }));
  }
  EXPECT_TRUE(bench.all<GossipReceived>("ws1").empty());
  EXPECT_TRUE(bench.until([&] {
    publisher.send(zmq::buffer(wire::encode(heartbeat("ws2", 1))), zmq::send_flags::none);
    return bench.heartbeats("ws1", "ws2") > 0;
  }));
}

}  // namespace
}  // namespace inkmesh::mesh::links_test
