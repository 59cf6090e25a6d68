// A channel's view, as readers and compaction see it: random drawings against the protocol's rules for painting, and what each job costs.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "model/hidden_strokes.h"
#include "model/removal_marks.h"
#include "model/withholding_reader.h"
#include "support/memory_store.h"
#include "support/painting.h"

namespace inkmesh::view_test {
namespace {

const Channel kBoard = "board";
const Origin kEarlier = "ws1~00000001";

constexpr TimeUs kSkewUs = 40;

/// Draws, retries, erases, clears and moves shapes at several nodes.
class RandomDrawing {
 public:
  RandomDrawing(Channel channel, unsigned seed) : channel_(std::move(channel)), random_(seed) {
    const bool has_wrong_clocks = chance(50);
    for (std::uint64_t node = 1 + below(5); node > 0; --node)
      nodes_.push_back(
          {"ws" + std::to_string(node) + "~0000000" + std::to_string(node), has_wrong_clocks ? below(kSkewUs) : 0});
    removals_percent_ = std::vector<unsigned>{0, 5, 30, 70}[below(4)];
  }

  std::uint64_t below(std::uint64_t bound) {
    return random_() % bound;
  }
  bool chance(unsigned percent) {
    return below(100) < percent;
  }

  Strokes next(std::uint64_t count) {
    const std::size_t before = all_.size();
    for (; count > 0; --count)
      act();
    return Strokes(all_.begin() + static_cast<std::ptrdiff_t>(before), all_.end());
  }

 private:
  struct Node {
    Origin origin;
    TimeUs clock_ahead_us = 0;
    Seq seq = 0;
    TimeUs ts = 0;
  };

  void act() {
    Stroke stroke;
    stroke.client = chance(50) ? "ann" : "bob";
    stroke.op = ++last_op_;
    stroke.data = "1";
    if (!all_.empty() && chance(removals_percent_)) {
      const Stroke& named = recent();
      RangeSet removes(
          {{named.origin, {{named.seq - (chance(20) ? below(std::min<Seq>(named.seq, 300)) : 0), named.seq}}}});
      if (chance(2)) removes = everything_but_one_origin();
      if (chance(15)) core::add_marked(removes, core::kExpunged);
      if (chance(30) && !named.data.empty()) removes.add(painting::shape(named), {1, 1});
      if (chance(60)) stroke.data.clear();
      if (!removes.empty()) stroke.removes = std::make_shared<const RangeSet>(std::move(removes));
      if (stroke.removes == nullptr) stroke.data = "1";
    } else if (!all_.empty() && chance(3)) {
      const Stroke& retried = recent();
      if (has_op(retried)) stroke = retried;
    } else if (removals_percent_ != 0 && chance(4)) {
      // The stroke that this one replaces is lost, and its client may send it again.
      lost_.push_back(stroke);
      stroke.op = ++last_op_;
      stroke.removes = std::make_shared<const RangeSet>(
          RangeSet({{"ws9~00000009", {{stroke.op, stroke.op}}}, {painting::shape(lost_.back()), {{1, 1}}}}));
    } else if (!lost_.empty() && chance(10)) {
      stroke = lost_.back();
      lost_.pop_back();
    }
    add(std::move(stroke));
    remove_orphans();
  }

  const Stroke& recent() {
    return *all_[all_.size() - 1 - below(chance(80) ? std::min<std::size_t>(all_.size(), 8) : all_.size())];
  }
  RangeSet everything_but_one_origin() {
    RangeSet removes;
    for (const Node& node : nodes_) {
      if (node.seq != 0 && (&node != &nodes_.front() || chance(50))) removes.add(node.origin, {1, node.seq});
    }
    return removes;
  }

  void add(Stroke stroke) {
    Node& node = nodes_[below(1 + below(nodes_.size()))];
    Strokes& copies = copies_[stroke.op];
    if (std::any_of(copies.begin(), copies.end(), [&](const StrokePtr& copy) { return copy->origin == node.origin; }))
      return;
    // Times of different nodes are often equal.
    if (chance(70) || node.ts >= now_ + node.clock_ahead_us) ++now_;
    stroke.channel = channel_;
    stroke.origin = node.origin;
    stroke.seq = ++node.seq;
    stroke.ts = node.ts = now_ + node.clock_ahead_us;
    if (stroke.removes != nullptr) removed_.add(*stroke.removes);
    all_.push_back(std::make_shared<const Stroke>(std::move(stroke)));
    copies.push_back(all_.back());
    if (copies.size() == 2) retried_.push_back(all_.back()->op);
  }

  /// As nodes do.
  void remove_orphans() {
    const auto is_removed = [this](const StrokePtr& copy) { return removed_.has(copy->origin, copy->seq); };
    RangeSet orphans;
    for (const Op op : retried_) {
      const Strokes& copies = copies_[op];
      if (std::none_of(copies.begin(), copies.end(), is_removed)) continue;
      for (const StrokePtr& copy : copies) {
        if (!is_removed(copy)) orphans.add(copy->origin, {copy->seq, copy->seq});
      }
    }
    if (orphans.empty()) return;
    Stroke removal;
    removal.client = "node";
    removal.op = ++last_op_;
    removal.removes = std::make_shared<const RangeSet>(std::move(orphans));
    add(std::move(removal));
  }

  const Channel channel_;
  std::mt19937_64 random_;
  std::vector<Node> nodes_;
  unsigned removals_percent_ = 0;
  TimeUs now_ = 1000;
  Op last_op_ = 0;
  Strokes all_;
  RangeSet removed_;
  std::map<Op, Strokes> copies_;
  std::vector<Op> retried_;
  std::vector<Stroke> lost_;
};

/// A single node with a store in memory.
class ViewTest : public testing::Test {
 protected:
  /// What earlier processes have stored.
  void preload(const Strokes& strokes) {
    Append append;
    for (const StrokePtr& stroke : strokes) {
      std::uint64_t& running_hash = hashes_[stroke->origin];
      running_hash = next_running_hash(running_hash, *stroke);
      append.items.push_back({stroke, running_hash});
    }
    ASSERT_EQ(store_->append({&append}).result, store::WriteResult::ok);
  }
  void start() {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    settings.compact_after_ms = 20'000;
    settings.epoch = epoch_from_bits(++processes_);
    settings.meta = store_->meta();
    own_ = make_origin("me", settings.epoch);
    store_->begin_process(settings.epoch);
    core_ = std::make_unique<Core>(settings, store_->at_start());
    run(1500);
  }

  /// Runs turns until the store has nothing left to answer.
  void feed(Event event) {
    for (std::deque<Event> events = {std::move(event)}; !events.empty() || core_->next_wakeup() < ms_;) {
      Effects effects;
      const Now now{ms_, ms_ * 1000};
      if (events.empty()) events.emplace_back(Tick{});
      for (Event& next : std::exchange(events, {}))
        core_->step(std::move(next), now, effects);
      core_->end_turn(now, effects);
      for (const Effect& effect : effects)
        take(effect, events);
      if (events.empty() && effects.empty()) break;
    }
  }
  void take(const Effect& effect, std::deque<Event>& events) {
    if (const auto* const read = std::get_if<Read>(&effect)) {
      ReadDone done = reader_.read(*read);
      entries_read_ += done.strokes.size();
      events.emplace_back(std::move(done));
    } else if (const auto* const append = std::get_if<Append>(&effect)) {
      events.emplace_back(Committed{append->ticket, store_->append({append}).duplicates});
    } else if (const auto* const compact = std::get_if<Compact>(&effect)) {
      if (!compact->forget_before) compactions_.push_back(*compact);
      events.emplace_back(compacts_ ? store_->compact(*compact) : Compacted{compact->ticket, kBoard});
    } else if (const auto* const erase = std::get_if<Erase>(&effect)) {
      ++other_requests_;
      events.emplace_back(store_->erase(erase->channel));
    } else if (const auto* const ask = std::get_if<AskIndex>(&effect)) {
      ++other_requests_;
      events.emplace_back(IndexAnswered{ask->ticket, store_->ask(ask->query)});
    } else if (const auto* const entry = std::get_if<MetaEntry>(&effect)) {
      store_->set_meta(*entry);
    } else if (const auto* const deliver = std::get_if<DeliverStrokes>(&effect)) {
      for (const ConnId conn : *deliver->to) {
        got_[conn].insert(got_[conn].end(), deliver->strokes.begin(), deliver->strokes.end());
        events.emplace_back(SendCredit{conn, deliver->credit_bytes});
      }
    } else if (const auto* const page = std::get_if<HistoryPage>(&effect)) {
      page_ = *page;
    } else if (const auto* const error = std::get_if<SendError>(&effect)) {
      errors_.push_back(error->code);
    }
  }
  void run(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end; ms_ += 250)
      feed(Tick{});
    core_->check_invariants();
  }
  /// Until the drawing is compacted and cold.
  void rest() {
    compacts_ = true;
    for (int rounds = 0; rounds < 100 && !core_->committed(kBoard).empty(); ++rounds)
      run(10'000);
    ASSERT_TRUE(core_->committed(kBoard).empty());
  }

  void publish(std::string data, RangeSet removes = {}) {
    Publish stroke{0, 1, kBoard, "cleo", ++op_, std::move(data)};
    if (!removes.empty()) stroke.removes = std::make_shared<const RangeSet>(std::move(removes));
    feed(std::move(stroke));
  }
  void expunge(const Origin& origin, Seq seq) {
    RangeSet removes({{origin, {{seq, seq}}}});
    core::add_marked(removes, core::kExpunged);
    publish("", std::move(removes));
  }
  /// With a new store.
  void start_cold(const Strokes& strokes) {
    store_ = std::make_unique<store::MemoryStore>();
    hashes_.clear();
    preload(strokes);
    start();
    rest();
    entries_read_ = other_requests_ = 0;
    compactions_.clear();
  }
  bool is_searched_at_loading() {
    return std::get<LookedUp>(store_->ask(LookUp{{kBoard}})).channels.at(0).upkeep.has_duplicates;
  }
  ConnId subscribe(StartAt start, bool may_see_removed) {
    feed(ConnOpened{++last_conn_, "reader"});
    feed(Subscribe{last_conn_, 1, kBoard, std::move(start), may_see_removed});
    run(250);
    return last_conn_;
  }
  Strokes subscribed(StartAt start, bool may_see_removed) {
    const ConnId conn = subscribe(std::move(start), may_see_removed);
    feed(ConnClosed{conn});
    return std::exchange(got_[conn], {});
  }
  /// All pages.
  Strokes history(HistoryRequest request) {
    Strokes entries;
    do {
      page_.reset();
      feed(request);
      if (!page_) run(250);
      if (!page_) break;
      entries.insert(entries.end(), page_->strokes.begin(), page_->strokes.end());
      request.start = {StartAt::Kind::cursor, page_->cursor};
    } while (page_->more);
    return entries;
  }

  std::unique_ptr<store::MemoryStore> store_ = std::make_unique<store::MemoryStore>();
  core::WithholdingReader reader_{[this](const Read& read) { return store_->read(read); }};
  std::map<Origin, std::uint64_t> hashes_;
  std::unique_ptr<Core> core_;
  std::uint64_t processes_ = 1000;
  Origin own_;
  MonotonicMs ms_ = 100'000;
  Op op_ = 0;
  ConnId last_conn_ = 0;
  bool compacts_ = false;

  std::size_t entries_read_ = 0;
  std::size_t other_requests_ = 0;  ///< erasures of channels, and queries to the index
  std::vector<Compact> compactions_;
  std::map<ConnId, Strokes> got_;
  std::optional<HistoryPage> page_;
  std::vector<ErrorCode> errors_;
};

StartAt newest(std::uint64_t count) {
  return {StartAt::Kind::last, {}, 0, static_cast<std::uint32_t>(count)};
}

HistoryRequest page_of(StartAt start, bool may_see_removed, bool is_plain = false) {
  return {1, kBoard, std::move(start), false, false, is_plain, {}, may_see_removed};
}

StrokePtr entry_of(const Origin& origin, Seq seq, TimeUs ts, std::string data, RangeSet removes = {}) {
  Stroke stroke{kBoard, origin, seq, ts, "at-" + origin.substr(0, 3), seq, std::move(data)};
  if (!removes.empty()) stroke.removes = std::make_shared<const RangeSet>(std::move(removes));
  return std::make_shared<const Stroke>(std::move(stroke));
}

Strokes drawn(Seq count) {
  Strokes strokes;
  for (Seq seq = 1; seq <= count; ++seq)
    strokes.push_back(entry_of(kEarlier, seq, seq, "1"));
  return strokes;
}

using Places = std::vector<std::string>;

Places with_data(const Strokes& entries) {
  Places places;
  for (const StrokePtr& entry : entries) {
    if (!entry->data.empty()) places.push_back(painting::place_of(*entry));
  }
  return places;
}

// ---- random drawings ------------------------------------------------------------------------------------------------

TEST_F(ViewTest, EachReaderPaintsWhatTheRulesSayAndAViewerGetsNothingRemoved) {
  unsigned exact = 0;
  constexpr unsigned seeds = 30;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    store_ = std::make_unique<store::MemoryStore>();
    hashes_.clear();
    RandomDrawing drawing(kBoard, seed);
    for (int round = 0; round < 3; ++round) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", round " + std::to_string(round));
      preload(drawing.next(1 + drawing.below(seed % 4 == 0 ? 300 : 30)));
      compacts_ = drawing.chance(30);
      start();
      if (compacts_) run(25'000);
      const Strokes all = history(page_of({}, true));
      const Strokes painted = painting::drawing(all);
      RangeSet removed;
      for (const StrokePtr& entry : all)
        removed.add(entry->removes == nullptr ? RangeSet() : *entry->removes);
      for (const std::size_t count : {drawing.below(3), drawing.below(20), drawing.below(600)}) {
        const bool may_see_removed = drawing.chance(50);
        for (const Strokes& got :
             {subscribed(newest(count), may_see_removed), history(page_of(newest(count), may_see_removed))}) {
          ASSERT_EQ(painting::newest_fault(all, got, count), "") << "last " << count;
          for (const StrokePtr& entry : got)
            ASSERT_TRUE(may_see_removed || entry->data.empty() || !removed.has(entry->origin, entry->seq));
          if (painting::has_early_removal(all)) continue;
          ASSERT_LE(painting::drawing(got).size(), count);
          ++exact;
        }
        const Strokes last(painted.end() - static_cast<std::ptrdiff_t>(std::min(count, painted.size())), painted.end());
        ASSERT_EQ(with_data(history(page_of(newest(count), may_see_removed, true))), with_data(last));
      }
    }
  }
  EXPECT_GT(exact, seeds * 3);
}

TEST_F(ViewTest, ARemovalFromASlowClockMovesTheStartBack) {
  const Origin fast = "ws2~00000002";
  preload({entry_of(kEarlier, 1, 1, "1"), entry_of(kEarlier, 2, 2, "", RangeSet({{fast, {{2, 2}}}})),
           entry_of(kEarlier, 3, 3, "1"), entry_of(fast, 1, 80'000'000, "1"), entry_of(fast, 2, 80'000'001, "1"),
           entry_of(fast, 3, 80'000'002, "1")});
  start();
  EXPECT_EQ(with_data(subscribed(newest(1), true)), Places{fast + ":3"});
  EXPECT_EQ(with_data(painting::drawing(subscribed(newest(2), true))),
            (Places{kEarlier + ":3", fast + ":1", fast + ":3"}));
}

TEST_F(ViewTest, AFirstVersionThatIsStoredAfterItsSuccessorHidesIt) {
  const Origin other = "ws2~00000002";
  Strokes strokes;
  for (Seq seq = 1; seq <= 200; ++seq)
    strokes.push_back(entry_of(other, seq, 10 * seq, "1"));
  const auto replacing = [](const Stroke& first) {
    return RangeSet({{"ws9~00000009", {{first.op, first.op}}}, {painting::shape(first), {{1, 1}}}});
  };
  // One is hidden by the next stroke, and one by a stroke many pages later.
  strokes.push_back(entry_of(kEarlier, 1, 15, "2", replacing(*strokes[189])));
  strokes.push_back(entry_of(kEarlier, 2, 1505, "2", replacing(*strokes[150])));
  preload(strokes);
  start();
  const auto scrolled_back = [this] {
    Strokes all;
    HistoryRequest request = page_of(newest(20), true, true);
    do {
      const Strokes page = history(request);
      all.insert(all.begin(), page.begin(), page.end());
      request.before = page_.value().before;
    } while (!request.before.value().is_start());
    return with_data(all);
  };
  EXPECT_EQ(scrolled_back(), with_data(painting::drawing(strokes)));

  publish("2", RangeSet({{core::implicit_shape("cleo", 2), {{1, 1}}}}));
  run(2000);
  EXPECT_EQ(scrolled_back().back(), own_ + ":1");
  publish("1");
  const Places shown = scrolled_back();
  EXPECT_EQ(shown.size(), 201U);
  EXPECT_EQ(shown.back(), own_ + ":2");
}

// ---- readers that may not see removed strokes -----------------------------------------------------------------------

TEST_F(ViewTest, AViewerGetsAGapByEveryRouteBeforeAndAfterARestartAndACompaction) {
  start();
  const Origin author = own_;
  publish("1");
  publish("2");
  publish("", RangeSet({{author, {{1, 1}}}}));
  EXPECT_EQ(with_data(subscribed({}, true)).size(), 2U);
  const auto check = [&] {
    const Places left = {author + ":2"};
    HistoryRequest with_history = page_of({}, false);
    with_history.removed = true;
    EXPECT_EQ(with_data(history(with_history)), left);
    for (const StartAt& start : {StartAt{}, StartAt{StartAt::Kind::since, {}, 1}, newest(5)}) {
      EXPECT_EQ(with_data(history(page_of(start, false))), left);
      EXPECT_EQ(with_data(subscribed(start, false)), left);
    }
  };
  check();
  start();
  check();
  rest();
  check();
}

TEST_F(ViewTest, AViewerGetsNothingWhileARecordThatMayBeARemovalIsDamaged) {
  const Origin other = "ws2~00000002";
  preload({entry_of(kEarlier, 1, 1, "1"), entry_of(other, 1, 2, "", RangeSet({{kEarlier, {{1, 1}}}}))});
  store_->damage(kBoard, other, 1);
  start();
  EXPECT_EQ(with_data(history(page_of({}, false))), Places());
  EXPECT_EQ(errors_, std::vector{ErrorCode::unavailable});
  EXPECT_EQ(with_data(subscribed({}, false)), Places());
  EXPECT_EQ(with_data(history(page_of({}, true))).size(), 1U);
}

// ---- costs ----------------------------------------------------------------------------------------------------------

TEST_F(ViewTest, AnErasureAndItsCompactionReadNothingOfALargeDrawing) {
  start_cold(drawn(5000));
  publish("", RangeSet({{kEarlier, {{4000, 4000}}}}));
  run(25'000);
  EXPECT_EQ(entries_read_, 0U);
  ASSERT_EQ(compactions_.size(), 1U);
  EXPECT_EQ(compactions_[0].removed, RangeSet({{kEarlier, {{4000, 4000}}}, {own_, {{1, 1}}}}));
}

TEST_F(ViewTest, TheNewestPageCostsTheSameBehindTenTimesTheErasedStrokes) {
  std::vector<std::size_t> costs;
  for (const Seq erased : {1000U, 10'000U}) {
    start_cold(drawn(erased + 500));
    publish("", RangeSet({{kEarlier, {{501, erased + 500}}}}));
    entries_read_ = 0;
    EXPECT_EQ(history(page_of(newest(50), false, true)).size(), 50U) << "before the compaction";
    rest();
    for (const bool is_plain : {false, true})
      EXPECT_EQ(with_data(history(page_of(newest(50), false, is_plain))).size(), 50U) << "cold";
    costs.push_back(entries_read_);
  }
  EXPECT_LE(costs[1], 2 * costs[0]);
  EXPECT_LE(costs[1], 1000U);
}

TEST_F(ViewTest, APermanentRemovalMakesNoLaterPageStrokeOrErasureReadTheDrawing) {
  start_cold(drawn(3000));
  expunge(kEarlier, 100);
  rest();
  for (const bool is_plain : {false, true}) {
    entries_read_ = 0;
    compactions_.clear();
    EXPECT_EQ(with_data(history(page_of(newest(50), false, is_plain))).size(), 50U);
    publish("1");
    publish("", RangeSet({{kEarlier, {{op_ + 200, op_ + 200}}}}));
    rest();
    EXPECT_LE(entries_read_, 200U);
    ASSERT_EQ(compactions_.size(), 1U);
    EXPECT_TRUE(compactions_[0].removed);
  }
}

TEST_F(ViewTest, AFirstVersionThatIsStoredAfterItsShapeWasFinishedIsNotShown) {
  start_cold({entry_of(kEarlier, 1, 1, "2", RangeSet({{core::implicit_shape("cleo", 2), {{1, 1}}}}))});
  expunge(kEarlier, 1);
  rest();
  EXPECT_TRUE(is_searched_at_loading());
  publish("1");
  EXPECT_EQ(with_data(history(page_of({}, true))), Places());
}

TEST_F(ViewTest, TenTimesThePermanentRemovalsCostAtMostTwelveTimesAsMuch) {
  std::vector<std::size_t> costs;
  for (const Seq count : {100U, 1000U}) {
    start_cold(drawn(2 * count));
    for (Seq seq = 1; seq <= count; ++seq)
      expunge(kEarlier, 2 * seq);
    rest();
    EXPECT_LE(compactions_.size(), 2U);
    costs.push_back(entries_read_ + other_requests_);
    EXPECT_EQ(with_data(history(page_of({}, true))).size(), count);
  }
  EXPECT_LE(costs[1], 12 * costs[0]);
}

TEST_F(ViewTest, TenTimesTheDeletionsCostAtMostTwelveTimesAsMuch) {
  std::vector<std::size_t> costs;
  for (const std::size_t count : {50U, 500U}) {
    start_cold(drawn(1000));
    std::vector<Channel> channels = {kBoard};
    while (channels.size() < count) {
      channels.push_back("sketch" + std::to_string(channels.size()));
      feed(Publish{0, 1, channels.back(), "cleo", 1, "1"});
    }
    for (const Channel& channel : channels)
      feed(DeleteChannel{0, 1, channel});
    run(1000);
    EXPECT_EQ(core_->status().channels, 1U) << "that of the deletions";
    EXPECT_EQ(core_->status().erasing_channels, 0U);
    EXPECT_LE(entries_read_, count) << "only the deletions themselves";
    costs.push_back(other_requests_);
  }
  EXPECT_LE(costs[1], 12 * costs[0]);
}

TEST_F(ViewTest, ADrawingIsEvictedAfterAPlainReader) {
  start();
  publish("1");
  EXPECT_EQ(history(page_of(newest(1), true, true)).size(), 1U);
  rest();
}

TEST_F(ViewTest, ARemovalOfStrokesThatHaveNotArrivedIsKnownAfterAnEviction) {
  preload({entry_of(kEarlier, 1, 1, "", RangeSet({{"ws2~00000002", {{1, 1}}}}))});
  start();
  subscribed({}, true);
  rest();
  EXPECT_TRUE(is_searched_at_loading());
}

TEST(RemovedSet, JoinsTheRemovalsOfOldStrokesSoThatReadersOnlyStartEarlier) {
  const Origin eraser = "ws2~00000002";
  constexpr Seq count = 3 * core::RemovedSet::kRemovalsMax;
  core::RemovedSet removed;
  for (Seq seq = 1; seq <= count; ++seq)
    removed.add(*entry_of(eraser, seq, seq, "", RangeSet({{kEarlier, {{seq, seq}}}})));
  EXPECT_EQ(removed.strokes().size(), 2U);
  const Cursor heads(Cursor::Map{{kEarlier, count}, {eraser, count}});
  const auto start_at_eraser = [&](Seq skipped) {
    Cursor start(Cursor::Map{{kEarlier, skipped}, {eraser, count}});
    EXPECT_FALSE(removed.include_removals(start, heads, {}, 0));
    return start.at(eraser);
  };
  EXPECT_EQ(start_at_eraser(count - 1000), count - 1000);
  EXPECT_LT(start_at_eraser(1001), 1001U);
}

}  // namespace
}  // namespace inkmesh::view_test
