#include "core/clients/fan_out.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace inkmesh::core::fan_out_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FanOutTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kUnsentBytesMax = 4 * kSentTogetherBytes;

  FanOutTest() {
    turn_.begin({}, effects_);
    for (const ConnId conn : {1U, 2U, 3U}) {
      connections_.open({conn, "c"});
      fan_out_.add(conn, log_);
    }
  }

  /// The next one of a peer.
  StrokePtr stroke(std::size_t bytes = 1) {
    Stroke made;
    made.origin = origin_log_.origin();
    made.seq = ++last_seq_;
    made.data.resize(bytes);
    return std::make_shared<const Stroke>(std::move(made));
  }
  const DeliverStrokes& frame(std::size_t at) const {
    return std::get<DeliverStrokes>(effects_.at(at));
  }

  void deliver(const Strokes& strokes) {
    for (const StrokePtr& one : strokes)
      fan_out_.deliver(log_, origin_log_, one);
  }
  /// Ends the turn, in which the channel must have got strokes.
  std::vector<FanOut::Stopped> flush() {
    std::vector<std::vector<FanOut::Stopped>> of_channels;
    fan_out_.flush([&](const ChannelLog& /*log*/, const auto& stopped) { of_channels.push_back(stopped); });
    EXPECT_EQ(of_channels.size(), 1U);
    return of_channels.at(0);
  }

  Effects effects_;
  Turn turn_;
  const ClusterMap cluster_{{{"ws1"}, 1, 1}, "ws1"};
  const DeletedChannels deleted_{};
  WitnessedTime witnessed_{turn_, {}};
  ChannelLogs logs_{turn_, cluster_, deleted_, witnessed_, "ws1~aaaaaaaa", Durability::sync, CoreLimits()};
  ChannelLog& log_ = logs_.wake("drawing_1", Urgency::urgent);
  OriginLog& origin_log_ = log_.of("ws2~aaaaaaaa");
  Seq last_seq_ = 0;
  Connections connections_{kUnsentBytesMax};
  FanOut fan_out_{turn_, logs_, connections_};
};

TEST_F(FanOutTest, APlainStreamGetsTheStrokesOfATurnInTheOrderOfPainting) {
  const ConnId conn = conn_as(ConnKind::plain, 9);
  connections_.open({conn, "reader"});
  fan_out_.add(conn, log_);
  fan_out_.follow(conn, log_);
  const auto arrives = [this](const Origin& origin, Seq seq, TimeUs ts) {
    fan_out_.deliver(log_, log_.of(origin),
                     std::make_shared<const Stroke>(Stroke{log_.name, origin, seq, ts, "ann", ts, "1"}));
  };
  arrives("ws3~aaaaaaaa", 1, 10);
  arrives("ws3~aaaaaaaa", 2, 30);
  arrives("ws3~aaaaaaaa", 3, 5);  // a false time
  arrives("ws4~aaaaaaaa", 1, 20);
  arrives("ws4~aaaaaaaa", 2, 40);
  flush();
  std::vector<TimeUs> times;
  for (const DeliverPlain::Event& event : std::get<DeliverPlain>(effects_.back()).events)
    times.push_back(event.entry->ts);
  EXPECT_THAT(times, ElementsAre(10, 20, 30, 5, 40));
}

TEST_F(FanOutTest, TheStrokesOfATurnAreOneFrameForAllThatFollow) {
  fan_out_.follow(3, log_);
  fan_out_.follow(1, log_);
  const Strokes strokes{stroke(), stroke()};
  deliver(strokes);
  EXPECT_THAT(flush(), IsEmpty());
  ASSERT_EQ(effects_.size(), 1U);
  EXPECT_THAT(*frame(0).to, ElementsAre(1, 3));
  EXPECT_EQ(frame(0).strokes, strokes);
  EXPECT_THAT(fan_out_.others(log_), ElementsAre(2));
  EXPECT_THAT(fan_out_.next_subscribers(log_, 1, 5), ElementsAre(2, 3));
  EXPECT_EQ(fan_out_.sent(), 4U);
}

TEST_F(FanOutTest, ASubscriberWithoutRoomStopsFollowingAtTheFirstStrokeThatItMisses) {
  fan_out_.follow(1, log_);
  fan_out_.follow(2, log_);
  ASSERT_TRUE(connections_.take_strokes(2, kUnsentBytesMax - kSentTogetherBytes * 3 / 2));
  const Strokes strokes{stroke(kSentTogetherBytes), stroke(kSentTogetherBytes), stroke()};
  deliver(strokes);
  const std::vector<FanOut::Stopped> stopped = flush();
  ASSERT_EQ(stopped.size(), 1U);
  EXPECT_THAT(stopped[0].conns, ElementsAre(2));
  EXPECT_THAT(stopped[0].missed, ElementsAre(strokes[1], strokes[2]));
  ASSERT_EQ(effects_.size(), 3U);
  EXPECT_THAT(*frame(0).to, ElementsAre(1, 2));
  EXPECT_THAT(*frame(1).to, ElementsAre(1));
  EXPECT_THAT(*frame(2).to, ElementsAre(1)) << "the small stroke would fit, but not in order";
}

TEST_F(FanOutTest, ALaterSubscriberIsNotSentStrokesThatNobodyTook) {
  deliver({stroke()});
  for (const ConnId conn : {1U, 2U, 3U})
    fan_out_.remove(conn, log_);
  EXPECT_THAT(flush(), IsEmpty());
  fan_out_.add(1, log_);
  fan_out_.follow(1, log_);
  const Strokes later{stroke()};
  deliver(later);
  flush();
  ASSERT_EQ(effects_.size(), 1U);
  EXPECT_EQ(frame(0).strokes, later);
}

}  // namespace
}  // namespace inkmesh::core::fan_out_test
