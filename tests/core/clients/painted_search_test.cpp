// Readers that start at the newest strokes: what they cost, and what happens while their start is being searched.
// tests/core/log/view_test.cpp compares the search with the protocol's rules.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "model/removal_marks.h"
#include "model/withholding_reader.h"
#include "store/common/store.h"
#include "support/painting.h"

namespace inkmesh::painted_search_test {
namespace {

const Channel kChat = "chat";
const Origin kOld = "ws1~aaaaaaaa";
const Origin kOwn = "me~bbbbbbbb";
constexpr Seq kMillion = 1'000'000;

StartAt newest(std::uint32_t count) {
  return {StartAt::Kind::last, {}, 0, count};
}

RangeSet erasing(Seq seq) {
  return RangeSet({{kOld, {{seq, seq}}}});
}

/// Readers get a gap in place of such a stroke at once.
RangeSet outdating(Seq seq) {
  RangeSet removes = erasing(seq);
  core::add_marked(removes, core::kOutdated);
  return removes;
}

/// A single node. Its store makes up the strokes of earlier processes, and counts the records that it reads.
class PaintedSearchTest : public testing::Test {
 protected:
  /// Each origin has a million strokes, whose times are their numbers.
  void start_with(const std::vector<Origin>& origins) {
    std::vector<StoredHead> heads;
    for (const Origin& origin : origins) {
      heads.push_back({kChat, origin, kMillion, 7, kMillion});
      heads_[origin] = kMillion;
    }
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    core_ = std::make_unique<IndexedCore>(settings, heads);
    run(2000);
  }

  void turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : events)
      core_->step(std::move(event), now, effects);
    core_->end_turn(now, effects);
    for (const Read& read : all<Read>(effects))
      reads_.push_back(read);
    for (const Append& append : all<Append>(effects))
      appends_.push_back(append);
    for (const SendSubscribed& answer : all<SendSubscribed>(effects))
      subscribed_.push_back(answer);
    for (const HistoryPage& page : all<HistoryPage>(effects))
      pages_.push_back(page);
    for (const SendLive& live : all<SendLive>(effects))
      lives_.push_back(live);
    for (const DeliverStrokes& deliver : all<DeliverStrokes>(effects)) {
      for (const ConnId conn : *deliver.to) {
        got_[conn].insert(got_[conn].end(), deliver.strokes.begin(), deliver.strokes.end());
        turn({SendCredit{conn, deliver.credit_bytes}});
      }
    }
  }
  /// The store answers all reads meanwhile.
  void run(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end; ms_ += 50) {
      turn({Tick{}});
      for (; !reads_.empty(); reads_.pop_front()) {
        turn({reader_.read(reads_.front())});
        turn({});
      }
    }
  }
  void publish(std::string data, RangeSet removes = {}) {
    Publish stroke{0, 1, kChat, "ann", ++op_, std::move(data)};
    if (!removes.empty()) stroke.removes = std::make_shared<const RangeSet>(std::move(removes));
    turn({std::move(stroke)});
    for (const Append& append : std::exchange(appends_, {})) {
      for (const Append::Item& item : append.items) {
        own_.push_back(item.stroke);
        if (item.stroke->removes != nullptr) core::add_forgotten(*item.stroke->removes, forgotten_);
      }
      heads_[kOwn] = own_.size();
      turn({Committed{append.ticket}});
    }
  }
  void subscribe(ConnId conn, std::uint32_t count, std::uint64_t share = 1) {
    turn({ConnOpened{conn, "c" + std::to_string(conn), share}, Subscribe{conn, 1, kChat, newest(count)}});
  }
  /// What a new subscriber paints. `records_` is its cost afterwards.
  std::vector<std::string> painted(std::uint32_t count) {
    records_ = 0;
    subscribe(++last_conn_, count);
    run(500);
    EXPECT_EQ(subscribed_.back().conn, last_conn_);
    EXPECT_EQ(subscribed_.back().mode, Mode::last);
    std::vector<std::string> places;
    for (const StrokePtr& stroke : painting::drawing(got_[last_conn_]))
      places.push_back(painting::place_of(*stroke));
    return places;
  }

  /// The store answers the oldest open read.
  void answer_read() {
    ASSERT_FALSE(reads_.empty());
    const Read read = reads_.front();
    reads_.pop_front();
    turn({reader_.read(read)});
  }
  /// The number of strokes that the first connection paints at that `live`.
  std::size_t painted_at(const SendLive& live) {
    Strokes before;
    std::copy_if(got_[1].begin(), got_[1].end(), std::back_inserter(before),
                 [&live](const StrokePtr& entry) { return entry->seq <= live.cursor.at(entry->origin); });
    return painting::drawing(before).size();
  }

  ReadDone read_stored(const Read& read) {
    ReadDone done{read.ticket, {}, false, {}, read.after, forgotten_};
    store::Page page(read, done);
    for (const auto& [origin, head] : heads_) {
      if (!read.only.empty() && origin != read.only) continue;
      const Seq last = read.upto.empty() ? head : std::min(head, read.upto.at(origin));
      for (Seq seq = read.after.at(origin) + 1; seq <= last && !done.more; ++seq) {
        if (origin == kOld && seq == damaged_) {
          done.damaged.push_back({origin, seq});
          break;
        }
        ++records_;
        done.more = !page.add(origin == kOwn ? own_.at(seq - 1)
                                             : std::make_shared<Stroke>(Stroke{
                                                   kChat, origin, seq, seq, "at-" + origin.substr(0, 4), seq, "{}"}));
      }
    }
    return done;
  }

  std::unique_ptr<IndexedCore> core_;
  MonotonicMs ms_ = 2000;
  Op op_ = 0;
  ConnId last_conn_ = 1000;

  std::map<Origin, Seq> heads_;
  Strokes own_;
  RangeSet forgotten_;
  Seq damaged_ = 0;  ///< of kOld
  std::size_t records_ = 0;
  core::WithholdingReader reader_{[this](const Read& read) { return read_stored(read); }};

  std::deque<Read> reads_;
  std::vector<Append> appends_;
  std::vector<SendSubscribed> subscribed_;
  std::vector<HistoryPage> pages_;
  std::vector<SendLive> lives_;
  std::map<ConnId, Strokes> got_;
};

using Places = std::vector<std::string>;

// ---- the cost -------------------------------------------------------------------------------------------------------

TEST_F(PaintedSearchTest, TheCostFollowsTheCountAndTheOrigins) {
  std::vector<Origin> origins;
  for (int node = 10; node < 30; ++node)
    origins.push_back("ws" + std::to_string(node) + "~aaaaaaaa");
  start_with(origins);
  EXPECT_EQ(painted(0), Places());
  EXPECT_EQ(records_, 0U);
  EXPECT_EQ(painted(2), (Places{"ws28~aaaaaaaa:1000000", "ws29~aaaaaaaa:1000000"})) << "equal times go by origin";
  EXPECT_LE(records_, 4 * origins.size());
  EXPECT_EQ(painted(kLastMax).size(), kLastMax);
  EXPECT_LE(records_, 4 * kLastMax);
}

TEST_F(PaintedSearchTest, AClearedDrawingCostsNothingBeforeItIsCompacted) {
  start_with({kOld});
  publish("", RangeSet({{kOld, {{1, kMillion}}}}));
  EXPECT_EQ(painted(50), Places());
  EXPECT_EQ(got_[last_conn_].size(), 0U);
  EXPECT_LE(records_, 5U);
  publish("1");
  publish("2");
  EXPECT_EQ(painted(kLastMax), (Places{kOwn + ":2", kOwn + ":3"}));
  EXPECT_LE(records_, 10U);
}

TEST_F(PaintedSearchTest, FewerStrokesThanAskedForEndTheSearchAtTheRemovedOnes) {
  start_with({kOld});
  publish("", RangeSet({{kOld, {{1, kMillion - 2}}}}));
  EXPECT_EQ(painted(50), (Places{kOld + ":999999", kOld + ":1000000"}));
  EXPECT_LE(records_, 100U);
}

TEST_F(PaintedSearchTest, APermanentRemovalDoesNotMakeTheStoreReadTheWholeLog) {
  start_with({kOld});
  publish("", RangeSet({{kOld, {{kMillion, kMillion}}}, {"aaaaaaaa~outdated", {{kMillion, kMillion}}}}));
  EXPECT_EQ(painted(1), Places{kOld + ":999999"});
  EXPECT_LE(records_, 20U);
}

TEST_F(PaintedSearchTest, APlainPageIsFullBehindAnyNumberOfErasedStrokes) {
  start_with({kOld});
  publish("", RangeSet({{kOld, {{51, kMillion}}}}));
  turn({HistoryRequest{1, kChat, newest(50), false, false, true}});
  run(200);
  EXPECT_EQ(pages_.at(0).strokes.size(), 50U);
  EXPECT_LE(records_, 100U);
}

// ---- during the search ----------------------------------------------------------------------------------------------

TEST_F(PaintedSearchTest, StrokesThatComeDuringTheSearchFollow) {
  start_with({kOld});
  subscribe(1, 1);
  ASSERT_EQ(reads_.size(), 1U);
  publish("1");
  EXPECT_TRUE(got_.empty());
  run(200);
  publish("2");
  ASSERT_EQ(got_[1].size(), 3U);
  EXPECT_EQ(subscribed_.at(0).cursor, Cursor(Cursor::Map{{kOld, kMillion - 1}}));
}

TEST_F(PaintedSearchTest, ASubscriberThatLeavesOrSubscribesAgainEndsItsSearch) {
  start_with({kOld});
  for (ConnId conn = 1; conn <= 10; ++conn)
    subscribe(conn, kLastMax);
  for (ConnId conn = 2; conn <= 10; ++conn)
    turn({ConnClosed{conn}});
  turn({Subscribe{1, 2, kChat, newest(1)}});
  run(200);
  ASSERT_EQ(subscribed_.size(), 1U);
  EXPECT_EQ(subscribed_[0].id, 2U);
  EXPECT_LE(records_, 3100U) << "one window of each search that has begun";
}

TEST_F(PaintedSearchTest, ManySearchesOfOneAddressDoNotDelayAnotherAddress) {
  start_with({kOld});
  for (ConnId conn = 1; conn <= 100; ++conn)
    subscribe(conn, 10);
  subscribe(101, 10, 2);
  EXPECT_LE(reads_.size(), 3U);
  run(500);
  ASSERT_EQ(subscribed_.size(), 101U);
  std::size_t place = 0;
  while (subscribed_[place].conn != 101)
    ++place;
  EXPECT_LE(place, 5U);
}

TEST_F(PaintedSearchTest, ADamagedRecordIsAwaitedAndThenTheReaderStartsAtTheFirstStroke) {
  start_with({kOld});
  damaged_ = kMillion - 1;
  subscribe(1, 3);
  run(500);
  EXPECT_TRUE(subscribed_.empty());
  damaged_ = 0;
  run(500);
  EXPECT_EQ(got_[1].size(), 3U);

  damaged_ = kMillion - 1;
  turn({HistoryRequest{2, kChat, newest(3)}});
  run(2000);
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(pages_[0].strokes.at(0)->seq, 1U);
}

// ---- between the count and the delivery -----------------------------------------------------------------------------

TEST_F(PaintedSearchTest, ARemovalAfterTheCountFollowsLive) {
  start_with({kOld});
  subscribe(1, 3);
  publish("", erasing(kMillion));
  run(200);
  ASSERT_EQ(lives_.size(), 1U);
  EXPECT_TRUE(lives_[0].complete);
  EXPECT_EQ(painted_at(lives_[0]), 3U);
  EXPECT_EQ(painting::drawing(got_[1]).size(), 2U);
}

TEST_F(PaintedSearchTest, LaterStrokesOfAnotherOriginDoNotBlockTheReplay) {
  start_with({kOld});
  subscribe(1, 3);
  for (int stroke = 0; stroke < 3; ++stroke)
    publish('"' + std::string(20'000, 'x') + '"');
  run(200);
  EXPECT_EQ(painted_at(lives_.at(0)), 3U);
  EXPECT_EQ(got_[1].size(), 6U);
}

TEST_F(PaintedSearchTest, ACountedStrokeThatBecomesAGapMakesTheFirstLiveIncomplete) {
  start_with({kOld});
  subscribe(1, 3);
  answer_read();
  publish("", outdating(kMillion));
  run(200);
  ASSERT_EQ(lives_.size(), 2U);
  EXPECT_EQ(painted_at(lives_[0]), 2U);
  EXPECT_FALSE(lives_[0].complete);
  EXPECT_TRUE(lives_[1].complete);
}

TEST_F(PaintedSearchTest, APageEndsWhereItsCountBeganHoweverMuchIsErased) {
  start_with({kOld});
  for (const bool may_write : {true, false}) {
    core_->readers_may_write = may_write;
    pages_.clear();
    turn({HistoryRequest{1, kChat, newest(10)}});
    std::size_t reads = 0;
    for (; pages_.empty() && !reads_.empty(); ++reads) {
      publish("", RangeSet({{kOld, {{kMillion - 50 * (op_ + 1), kMillion}}}}));
      answer_read();
    }
    EXPECT_EQ(reads, 2U);
    EXPECT_TRUE(pages_.at(0).complete);
    EXPECT_EQ(painting::drawing(pages_[0].strokes).size(), 10U);
  }
}

TEST_F(PaintedSearchTest, ACountedStrokeThatBecomesAGapMakesThePageIncomplete) {
  start_with({kOld});
  turn({HistoryRequest{1, kChat, newest(3)}});
  answer_read();
  publish("", outdating(kMillion));
  run(200);
  EXPECT_FALSE(pages_.at(0).complete);
}

// ---- history pages --------------------------------------------------------------------------------------------------

TEST_F(PaintedSearchTest, FurtherPagesGoByTheCursor) {
  start_with({kOld});
  turn({HistoryRequest{1, kChat, newest(1500)}});
  run(200);
  ASSERT_TRUE(pages_.at(0).more);
  EXPECT_EQ(pages_[0].strokes.front()->seq, kMillion - 1499);
  turn({HistoryRequest{2, kChat, {StartAt::Kind::cursor, pages_[0].cursor}}});
  run(200);
  EXPECT_TRUE(pages_.at(1).complete);
  EXPECT_EQ(pages_[0].strokes.size() + pages_[1].strokes.size(), 1500U);
}

TEST_F(PaintedSearchTest, APageWithRemovedStrokesStartsAtTheTimeOfTheOldestStroke) {
  start_with({kOld});
  turn({HistoryRequest{1, kChat, newest(5), false, true}});
  ASSERT_EQ(reads_.size(), 1U);
  turn({reader_.read(reads_.front())});
  ASSERT_EQ(reads_.size(), 2U);
  EXPECT_EQ(reads_.back().since, kMillion - 4);
  EXPECT_EQ(reads_.back().removed, Read::Removed::in_place);
}

}  // namespace
}  // namespace inkmesh::painted_search_test
