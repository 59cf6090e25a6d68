// The search for the newest strokes, over each kind of store, against the protocol's rules for painting.
#include "model/newest_strokes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <type_traits>
#include <vector>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/withholding_reader.h"
#include "store/each_store.h"
#include "support/painting.h"
#include "support/sanitizers.h"

namespace inkmesh::store::newest_strokes_test {
namespace {

constexpr TimeUs kClockErrorUs = 40;

/// Draws, retries, erases, clears and moves shapes at several nodes.
class RandomDrawing {
 public:
  RandomDrawing(Channel channel, unsigned seed) : channel_(std::move(channel)), random_(seed) {
    const bool has_wrong_clocks = chance(50);
    for (std::uint64_t node = 1 + below(5); node > 0; --node)
      nodes_.push_back({"ws" + std::to_string(node) + "~0000000" + std::to_string(node),
                        has_wrong_clocks ? below(kClockErrorUs) : 0});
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
  Cursor heads() const {
    Cursor heads;
    for (const Node& node : nodes_)
      heads.set(node.origin, node.seq);
    return heads;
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
};

template <typename Kind>
class NewestStrokesInStore : public EachStore<Kind> {
 protected:
  ReadDone read(Read read) {
    read.is_for_client = true;
    return reader_.read(read);
  }

  /// `between`: runs before each read, which has at most `page_strokes`.
  template <typename Between>
  Cursor start_of(const Channel& channel, std::size_t count, std::size_t page_strokes, const Between& between) {
    std::vector<core::NewestStrokes::Head> heads;
    const LookedUp stored = std::get<LookedUp>(this->store().ask(LookUp{{channel}}));
    for (const StoredHead& head : stored.channels.at(0).heads)
      heads.push_back({head.origin, head.seq, head.ts, head.has_removals});
    core::NewestStrokes newest(heads, count, kClockErrorUs);
    while (const auto wanted = newest.wanted()) {
      between();
      Read page = read_of(channel, Cursor(Cursor::Map{{wanted->origin, wanted->seqs.first - 1}}), page_strokes);
      page.only = wanted->origin;
      const Strokes entries = read(page).strokes;
      const auto is_taken = [&newest](const StrokePtr& entry) { return newest.add(*entry); };
      if (std::find_if_not(entries.begin(), entries.end(), is_taken) != entries.begin()) continue;
      ADD_FAILURE() << "no progress at " << wanted->origin << ":" << wanted->seqs.first;
      break;
    }
    return newest.start().cursor;
  }

 private:
  core::WithholdingReader reader_{[this](const Read& read) { return this->store().read(read); }};
};
TYPED_TEST_SUITE(NewestStrokesInStore, Kinds, KindNames);

TYPED_TEST(NewestStrokesInStore, AReaderPaintsTheEndOfTheDrawing) {
  const unsigned seeds = from_environment("INKMESH_SEEDS", random_rounds(std::is_same_v<TypeParam, Memory> ? 60 : 8));
  unsigned exact = 0;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    const Channel channel = "drawing_" + std::to_string(seed);
    RandomDrawing drawing(channel, seed);
    for (int round = 0; round < 4; ++round) {
      const Cursor earlier = drawing.heads();
      ASSERT_EQ(write(this->store(), append_of(drawing.next(1 + drawing.below(seed % 4 == 0 ? 400 : 30)))).result,
                WriteResult::ok);
      const auto compact_sometimes = [&] {
        if (drawing.chance(5))
          this->store().compact(Compact{1, channel, drawing.chance(50) ? earlier : drawing.heads()});
      };
      for (const std::size_t count : {drawing.below(3), drawing.below(20), drawing.below(600)}) {
        SCOPED_TRACE(channel + ", round " + std::to_string(round) + ", last " + std::to_string(count));
        const bool may_get_more = painting::has_early_removal(this->read(read_of(channel)).strokes);
        const Cursor start = this->start_of(channel, count, 1 + drawing.below(300), compact_sometimes);
        const Strokes got = this->read(read_of(channel, start)).strokes;
        ASSERT_EQ(painting::newest_fault(this->read(read_of(channel)).strokes, got, count), "");
        if (may_get_more) continue;
        ASSERT_LE(painting::drawing(got).size(), count);
        ++exact;
      }
    }
  }
  EXPECT_GT(exact, seeds * 3);
}

TYPED_TEST(NewestStrokesInStore, ARemovalFromASlowClockMovesTheStartBack) {
  const Origin slow = "ws1~00000000";
  const Origin fast = "ws2~00000000";
  const auto at = [](TimeUs ts, const StrokePtr& stroke) {
    Stroke timed = *stroke;
    timed.ts = ts;
    return std::make_shared<const Stroke>(timed);
  };
  write(this->store(), append_of({at(1, make_stroke("c", slow, 1)),
                                  at(2, removing(make_stroke("c", slow, 2), RangeSet({{fast, {{2, 2}}}}))),
                                  at(3, make_stroke("c", slow, 3)), at(8, make_stroke("c", fast, 1)),
                                  at(9, make_stroke("c", fast, 2)), at(10, make_stroke("c", fast, 3))}));
  EXPECT_EQ(this->start_of("c", 1, 10, [] {}), Cursor(Cursor::Map{{slow, 3}, {fast, 2}}));
  EXPECT_EQ(this->start_of("c", 2, 10, [] {}), Cursor(Cursor::Map{{slow, 1}})) << "three strokes, and the removal";
}

}  // namespace
}  // namespace inkmesh::store::newest_strokes_test
