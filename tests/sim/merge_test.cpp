// The disks that a cluster has lost come back as folders, and the shipped FolderMerger gives them to the running nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <vector>

#include "cli/backup/folder_merger.h"
#include "cli/backup/history_merger.h"
#include "core/sync/lost_strokes.h"
#include "model/removal_marks.h"
#include "scene.h"
#include "support/sanitizers.h"

namespace inkmesh::sim::merge_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr unsigned kDrawings = 12;
/// Some of these fill a page.
constexpr unsigned kLargeBytes = 60'000;

Channel drawing(std::uint64_t number) {
  return "drawing_" + std::to_string(number);
}

/// A copy of a node's disk, whose strokes a test may change.
class DiskCopy final : public cli::FolderHistory {
 public:
  explicit DiskCopy(store::MemoryStore& disk) : heads(disk.heads()) {
    for (const StoredHead& head : heads) {
      Read read{0, head.channel, {}, SIZE_MAX, SIZE_MAX, head.origin};
      logs[{head.channel, head.origin}] = disk.read(read).strokes;
      read.removed = Read::Removed::alone;
      histories[{head.channel, head.origin}] = disk.read(read).strokes;
    }
  }

  std::uint64_t count() const override {
    return heads.size();
  }
  std::vector<StoredHead> heads_after(const Channel& channel, const Origin& origin, std::size_t max) override {
    std::vector<StoredHead> page;
    for (const StoredHead& head : heads) {
      if (page.size() < max && std::tie(head.channel, head.origin) > std::tie(channel, origin)) page.push_back(head);
    }
    return page;
  }
  void read(const StoredHead& log, const std::function<bool(const StrokePtr&)>& visit) override {
    const Strokes& strokes = logs.at({log.channel, log.origin});
    static_cast<void>(std::all_of(strokes.begin(), strokes.end(), visit));
  }
  void read_history(const StoredHead& log, const std::function<void(const AgedStroke&)>& visit) override {
    for (const StrokePtr& stroke : histories.at({log.channel, log.origin}))
      visit({stroke, age_minutes});
  }

  /// Of a copy with one log: gives it other strokes from `first` on, and makes it `last` strokes long.
  void fork(Seq first, Seq last) {
    Strokes& strokes = logs.begin()->second;
    strokes.resize(first - 1);
    while (strokes.size() < last) {
      Stroke other = *strokes.back();
      ++other.seq, ++other.ts, other.op += 100;
      strokes.push_back(std::make_shared<const Stroke>(other));
    }
    StoredHead& head = heads.at(0) = {strokes[0]->channel, strokes[0]->origin, last, 0, strokes.back()->ts};
    for (const StrokePtr& stroke : strokes)
      head.running_hash = next_running_hash(head.running_hash, *stroke);
  }

  std::vector<StoredHead> heads;
  std::map<std::pair<Channel, Origin>, Strokes> logs;
  std::map<std::pair<Channel, Origin>, Strokes> histories;
  std::uint64_t age_minutes = 0;  ///< of all of these
};

Options with_large_strokes(Options options) {
  options.data_bytes_max = kLargeBytes;
  return options;
}

class Restore : public Scene {
 public:
  explicit Restore(const Options& options) : Scene(with_large_strokes(options)) {}

  /// Throws like FolderMerger::run().
  cli::MergeReport merge(DiskCopy& folder) {
    return cli::FolderMerger(call(), folder, show, clock).run();
  }
  /// Returns the obstacle. `days_later`: after the folder's last stroke.
  std::string merge_history(DiskCopy& folder, unsigned days_later = 0) {
    TimeUs last_us = 0;
    for (const StoredHead& head : folder.heads)
      last_us = std::max(last_us, head.ts);
    return cli::HistoryMerger(call(), folder, show, clock, last_us + days_later * 86'400_s).run({});
  }
  /// As through a load balancer, each request goes to any node.
  cli::CallCluster call() {
    return [this](const BackupRequest& request) {
      const auto answer = std::make_shared<std::optional<BackupAnswer>>();
      while (!answer->has_value()) {
        if (world.failed()) throw std::logic_error(world.checker().first_violation()->text);
        const NodeIndex relay = any_node();
        if (relay == unreachable) continue;
        world.node(relay).survey({request.question, {}, request.nodes},
                                 [answer](const surveys::Result& result) { *answer = result.backup; });
        world.run_until_true([&] { return answer->has_value(); }, 4_s);
      }
      return **answer;
    };
  }

  NodeIndex any_node() {
    return static_cast<NodeIndex>(world.random().below(world.size()));
  }

  /// The drawing gets strokes from one origin.
  SimClient& draw(const Channel& channel, unsigned strokes, NodeIndex node = 0) {
    SimClient& author = world.client("author" + std::to_string(world.clients().size()), node);
    for (unsigned i = 0; i < strokes; ++i)
      author.publish(channel, world.random().chance(10) ? kLargeBytes : 8);
    EXPECT_TRUE(acknowledged(author, 30_s));
    return author;
  }

  /// New authors draw, and remove some of their strokes, a part of them permanently.
  void use_drawings() {
    for (unsigned visit = 0; visit < kDrawings; ++visit) {
      const Channel channel = drawing(world.random().below(kDrawings));
      SimClient& author = draw(channel, 1 + static_cast<unsigned>(world.random().below(30)), any_node());
      if (author.acks().empty() || world.random().chance(2)) continue;
      RangeSet removed({{author.acks().back().origin, {{author.acks().back().seq, author.acks().back().seq}}}});
      if (world.random().chance(2)) core::add_marked(removed, core::kExpunged);
      author.remove(channel, std::move(removed));
      EXPECT_TRUE(acknowledged(author, 30_s));
    }
    world.clients().back()->delete_channel(drawing(world.random().below(kDrawings)));
    world.run_for(2_s);
  }

  void expunge(SimClient& author, const Channel& channel, Seq seq) {
    RangeSet removed({{author.acks().back().origin, {{seq, seq}}}});
    core::add_marked(removed, core::kExpunged);
    author.remove(channel, std::move(removed));
    EXPECT_TRUE(acknowledged(author, 30_s));
    world.run_for(2_s);
  }

  /// Returns what the disks had.
  std::vector<DiskCopy> lose_disks(unsigned count) {
    std::vector<DiskCopy> folders;
    for (NodeIndex node = 0; node < count; ++node)
      world.node(node).crash(true);
    for (NodeIndex node = 0; node < count; ++node) {
      folders.emplace_back(world.node(node).store());
      world.lose_disk(node);
    }
    world.start();
    // Until the others have noticed, the loss is like one just after the merge.
    world.run_for(1500_ms);
    return folders;
  }

  /// Within the next seconds, a node crashes or is cut off for a moment.
  void plan_outage() {
    const NodeIndex node = any_node();
    const bool crashes = world.random().chance(2);
    const SimUs begin = world.random().below(world.random().chance(2) ? 300_ms : 4_s);
    world.agenda().after(
        begin, [this, node, crashes] { crashes ? world.node(node).crash(false) : world.network().isolate(node); });
    world.agenda().after(begin + world.random().below(3_s), [this] {
      world.network().heal_all();
      world.start();
    });
  }

  /// Of the folder's log. Deleted drawings count as stored everywhere.
  unsigned copies_of(const StoredHead& head) {
    const auto record = world.checker().channels().find(head.channel);
    const bool may_be_deleted = record != world.checker().channels().end() && record->second.delete_asked;
    unsigned copies = 0;
    for (NodeIndex node = 0; node < world.size(); ++node)
      copies += may_be_deleted || world.node(node).store().head(head.channel, head.origin) >= head.seq ? 1U : 0U;
    return copies;
  }

  std::optional<NodeIndex> unreachable;  ///< for the requests of a merge
  const cli::ShowProgress show = [](double, const std::string&) {};
  const cli::FolderMerger::Clock clock{[this] { return world.now() / 1_ms; },
                                       [this](MonotonicMs ms) { world.run_for(ms * 1_ms); }};
};

/// Strokes 1 to 3 of a drawing were erased, and all disks were lost. The folder of a home has brought back the logs, with a gap.
class ErasedAndLost : public Restore {
 public:
  explicit ErasedAndLost(unsigned replicas = 2) : Restore(compacting(replicas)) {
    const NodeIndex home = replicas == 0 ? 0 : world.homes(kPlan).front();
    author = &draw(kPlan, 4, home);
    origin = author->acks().back().origin;
    author->remove(kPlan, RangeSet({{origin, {{1, 3}}}}));
    EXPECT_TRUE(acknowledged(*author, 30_s));
    uncompacted.emplace(world.node(home).store());
    world.run_for(5_s);
    folder.emplace(lose_disks(3).at(home));
    merge(*folder);
  }

  /// The number of nodes that have the stroke in their history.
  unsigned histories_with(Seq seq) {
    unsigned count = 0;
    for (NodeIndex node = 0; node < world.size(); ++node)
      count += world.node(node).store().has_in_history(kPlan, origin, seq) ? 1U : 0U;
    return count;
  }

  const Channel kPlan = "plan";
  SimClient* author = nullptr;
  Origin origin;
  std::optional<DiskCopy> uncompacted;  ///< the same disk, before its compaction
  std::optional<DiskCopy> folder;

 private:
  static Options compacting(unsigned replicas) {
    Options options = calm(3, replicas, 1);
    options.compact_after_ms = 1000;
    return options;
  }
};

TEST(MergeHistory, GivesErasedStrokesToEachHomeWhetherTheFolderHasCompactedThemOrNot) {
  for (const unsigned replicas : {0U, 2U}) {
    for (const bool is_compacted : {true, false}) {
      ErasedAndLost scene(replicas);
      ASSERT_EQ(scene.histories_with(1), 0U);
      EXPECT_EQ(scene.merge_history(is_compacted ? *scene.folder : *scene.uncompacted), "");
      for (const Seq seq : {Seq{1}, Seq{3}, Seq{5}})
        EXPECT_EQ(scene.histories_with(seq), std::max(replicas, 1U)) << seq;
    }
  }
}

TEST(MergeHistory, BringsBackNothingThatHasExpiredOrWasRemovedPermanently) {
  ErasedAndLost scene;
  EXPECT_EQ(scene.merge_history(*scene.folder, 8), "") << "the folder's clock has stood still";
  scene.folder->age_minutes = 7 * 1440 + 1;
  EXPECT_EQ(scene.merge_history(*scene.folder), "");
  EXPECT_EQ(scene.histories_with(1), 0U);
  RangeSet removed({{scene.origin, {{2, 2}}}});
  core::add_marked(removed, core::kExpunged);
  scene.author->remove(scene.kPlan, std::move(removed));
  scene.world.run_for(40_s);  // a later check of the history would postpone the next one by hours
  scene.folder->age_minutes = 7 * 1440 - 1;
  EXPECT_EQ(scene.merge_history(*scene.folder), "");
  EXPECT_EQ(scene.histories_with(1), 2U);
  EXPECT_EQ(scene.histories_with(2), 0U);
  scene.world.run_for(200_s);
  EXPECT_EQ(scene.histories_with(1), 0U);
}

TEST(MergeHistory, NamesAHomeThatIsFullButDoesWithoutOneThatIsDown) {
  ErasedAndLost scene;
  SimNode& home = scene.world.node(scene.world.homes(scene.kPlan).back());
  scene.world.run_for(3_s);
  home.feed(StoreFill{true});
  EXPECT_EQ(scene.merge_history(*scene.folder), "the store of " + home.id() + " is full");
  home.crash(false);
  scene.unreachable = scene.world.index_of(home.id());
  EXPECT_EQ(scene.merge_history(*scene.folder), "");
  EXPECT_EQ(scene.histories_with(1), 1U);
}

TEST(Merge, BringsBackEveryStrokeOfLostDisksDespiteOutages) {
  for (std::uint64_t seed = 1; seed <= random_rounds(60); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto nodes = static_cast<unsigned>(3 + seed % 4);
    const auto copies = static_cast<unsigned>(seed % 5 == 0 ? 3 : 2);
    Options options = calm(nodes, copies, copies);
    options.seed = seed;
    Restore scene(options);
    scene.use_drawings();
    DiskCopy outdated(scene.world.node(scene.any_node()).store());
    scene.use_drawings();
    std::vector<DiskCopy> folders = scene.lose_disks(2 + static_cast<unsigned>(scene.world.random().below(nodes - 1)));
    if (scene.world.random().chance(2)) scene.draw("after_the_loss", 5);
    folders.push_back(std::move(outdated));
    for (DiskCopy& folder : folders) {
      scene.plan_outage();
      scene.world.client("meanwhile" + std::to_string(scene.world.clients().size()), scene.any_node())
          .publish("after_the_loss");
      const cli::MergeReport report = scene.merge(folder);
      ASSERT_THAT(report.forked, IsEmpty());
      ASSERT_THAT(report.damaged, IsEmpty());
      for (const StoredHead& head : folder.heads)
        ASSERT_GE(scene.copies_of(head), copies) << head.channel << " " << head.origin;
    }
    scene.world.run_for(8_s);
    scene.world.add_newcomers();
    ASSERT_TRUE(scene.converges(60_s));
    for (DiskCopy& folder : folders)
      ASSERT_EQ(scene.merge(folder).strokes, 0U);
  }
}

TEST(Merge, GivesEachDrawingOnlyToItsHomes) {
  Restore scene(calm(6, 2, 2));
  for (unsigned number = 0; number < kDrawings; ++number)
    scene.draw(drawing(number), 3);
  EXPECT_EQ(scene.merge(scene.lose_disks(6).front()).strokes, 3 * kDrawings);
  for (unsigned number = 0; number < kDrawings; ++number)
    EXPECT_FALSE(scene.world.node(scene.non_home(drawing(number))).store().has_channel(drawing(number)));
}

TEST(Merge, DoesNotSucceedWithoutAQuorum) {
  Restore scene(calm(3, 2, 2));
  scene.draw("plan", 3);
  DiskCopy folder = scene.lose_disks(3).front();
  scene.world.run_for(5_s);
  scene.world.node(1).crash(true);
  scene.world.node(2).crash(true);
  EXPECT_THROW(scene.merge(folder), std::runtime_error);
  scene.world.node(1).start();
  scene.merge(folder);
  EXPECT_EQ(scene.copies_of(folder.heads.at(0)), 2U);
}

TEST(Merge, FindsAForkWhicheverSideIsAhead) {
  for (const Seq last : {Seq{4}, Seq{5}, Seq{7}}) {
    Restore scene(calm(3, 2, 2));
    scene.draw("plan", 5);
    DiskCopy folder(scene.world.node(0).store());
    const Origin origin = folder.heads.at(0).origin;
    scene.world.node(0).crash(false);
    scene.world.start();
    folder.fork(3, last);
    EXPECT_THAT(scene.merge(folder).forked, ElementsAre("plan")) << last;
    EXPECT_EQ(scene.world.checker().stored("plan").at(origin), 5U);
    EXPECT_TRUE(scene.converges(30_s));
  }
}

/// The node has numbered 5 strokes, and still runs. Its clone has the first `shared` of them, and `last` in all.
struct Cloned : Restore {
  Cloned(const Options& options, bool is_home, Seq shared, Seq last)
      : Restore(options),
        writer(is_home ? world.homes("plan").back() : non_home("plan")),
        author(draw("plan", 5, writer)),
        clone(world.node(writer).store()) {
    clone.fork(shared + 1, last);
    world.run_for(1_s);
  }

  /// The writer draws again, and each home ends up with the same log.
  testing::AssertionResult keeps_new_strokes() {
    for (int stroke = 0; stroke < 12; ++stroke)
      author.publish("plan");
    world.run_for(5_s);
    for (const NodeIndex home : world.homes("plan")) {
      if (DiskCopy(world.node(home).store()).heads.at(0).running_hash !=
          DiskCopy(world.node(writer).store()).heads.at(0).running_hash)
        return testing::AssertionFailure() << world.node(home).id() << " has other strokes";
    }
    return converges(30_s);
  }

  const NodeIndex writer;
  SimClient& author;
  DiskCopy clone;
};

TEST(Merge, AddsNothingToTheLogOfARunningOrigin) {
  for (const unsigned nodes : {3U, 5U}) {
    for (const bool is_home : {false, true}) {
      for (const auto& [shared, last] :
           {std::pair(5U, 12U), std::pair(3U, 12U), std::pair(3U, 5U), std::pair(3U, 3U)}) {
        SCOPED_TRACE(testing::Message() << nodes << " nodes, home " << is_home << ", " << shared << " of " << last);
        Cloned scene(calm(nodes, 2, 2), is_home, shared, last);
        const cli::MergeReport report = scene.merge(scene.clone);
        EXPECT_EQ(report.strokes, 0U);
        EXPECT_EQ(report.forked.empty(), shared == last);
        EXPECT_TRUE(scene.keeps_new_strokes());
      }
    }
  }
}

TEST(Merge, WaitsForAnOriginThatMayBeCutOff) {
  for (const bool do_homes_restart : {false, true}) {
    Cloned scene(calm(3, 2, 2), false, 5, 12);
    scene.world.network().isolate(scene.writer);
    scene.unreachable = scene.writer;
    for (const NodeIndex home : do_homes_restart ? scene.world.homes("plan") : std::vector<NodeIndex>())
      scene.world.node(home).crash(false);
    scene.world.start();
    scene.world.run_for(5_s);
    EXPECT_THAT([&scene] { scene.merge(scene.clone); }, testing::ThrowsMessage<std::runtime_error>(testing::HasSubstr(
                                                            scene.world.node(scene.writer).id() + " does not answer")));
    scene.world.network().heal_all();
    EXPECT_TRUE(scene.keeps_new_strokes());
  }
}

TEST(Merge, TakesTheStrokesOfAnEndedOriginWhileItsNodeIsDown) {
  Restore scene(calm(3, 2, 2));
  const NodeIndex writer = scene.non_home("plan");
  scene.draw("plan", 5, writer);
  DiskCopy folder(scene.world.node(writer).store());
  scene.lose_disks(3);
  scene.world.run_for(5_s);
  scene.world.node(writer).crash(true);
  scene.unreachable = writer;
  EXPECT_EQ(scene.merge(folder).strokes, 5U);
}

TEST(Merge, BringsBackTheStrokesThatARunningOriginHasDropped) {
  Options options = calm(3, 2, 2);
  options.extra_copies_ms = 1000;
  Restore scene(options);
  const NodeIndex writer = scene.non_home("plan");
  SimClient& author = scene.draw("plan", 5, writer);
  DiskCopy folder(scene.world.node(writer).store());
  DiskCopy clone = folder;
  clone.fork(6, 7);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !scene.world.node(writer).store().has_channel("plan"); }, 300_s));
  for (const NodeIndex home : scene.world.homes("plan"))
    scene.world.node(home).crash(true);
  for (const NodeIndex home : scene.world.homes("plan"))
    scene.world.lose_disk(home);
  scene.world.start();
  EXPECT_THAT(scene.merge(clone).forked, ElementsAre("plan"));
  EXPECT_EQ(scene.merge(folder).strokes, 5U);
  author.publish("plan");
  EXPECT_TRUE(scene.acknowledged(author, 30_s));
  EXPECT_TRUE(scene.converges(30_s));
}

TEST(Merge, AnotherFolderFillsTheHolesOfADamagedOne) {
  Restore scene(calm(1, 1, 1));
  scene.draw("plan", 5);
  DiskCopy intact = scene.lose_disks(1).front();
  DiskCopy damaged = intact;
  Strokes& strokes = damaged.logs.begin()->second;
  strokes.pop_back();
  strokes.erase(strokes.begin() + 1);
  scene.world.checker().stroke_lost("plan", strokes[0]->origin, 2);
  const auto with_data = [&scene] {
    const Strokes stored = DiskCopy(scene.world.node(0).store()).logs.begin()->second;
    return std::count_if(stored.begin(), stored.end(), [](const StrokePtr& stroke) { return !stroke->data.empty(); });
  };
  EXPECT_THAT(scene.merge(damaged).damaged, ElementsAre("plan"));
  EXPECT_EQ(with_data(), 3);
  EXPECT_THAT(scene.merge(intact).damaged, IsEmpty());
  EXPECT_EQ(with_data(), 5);
  EXPECT_TRUE(scene.holds());
}

TEST(Merge, FindsAForkWhoseLastNumberTheClusterHasRemoved) {
  Restore scene(calm(3, 2, 2));
  SimClient& author = scene.draw("plan", 5);
  DiskCopy folder(scene.world.node(0).store());
  folder.fork(3, 4);
  scene.expunge(author, "plan", 4);
  EXPECT_THAT(scene.merge(folder).forked, ElementsAre("plan"));
}

TEST(Merge, GivesNothingToOtherNodesWhileAllHomesAreDown) {
  Restore scene(calm(5, 2, 2));
  const NodeIndex home = scene.world.homes("plan").front();
  SimClient& author = scene.draw("plan", 3, home);
  DiskCopy folder(scene.world.node(home).store());
  scene.expunge(author, "plan", 2);
  author.stop();
  for (const NodeIndex node : scene.world.homes("plan"))
    scene.world.node(node).crash(true);
  scene.world.run_for(5_s);
  EXPECT_THROW(scene.merge(folder), std::runtime_error);
  EXPECT_EQ(scene.copies_of(folder.heads.at(0)), 2U);
}

TEST(Merge, FillsHolesAtEveryHome) {
  // A node remembers a long hole as one range, but not 450 short ones.
  for (const auto& [hole, step] : {std::pair(1U, 1U), std::pair(900U, 1U), std::pair(900U, 2U)}) {
    SCOPED_TRACE(std::to_string(hole) + " by " + std::to_string(step));
    Restore scene(calm(3, 2, 2));
    SimClient& author = scene.world.client("author", 0);
    for (unsigned i = 0; i < hole + 2; ++i) {
      author.publish("plan");
      ASSERT_TRUE(i % 100 != 1 || scene.acknowledged(author, 30_s));
    }
    ASSERT_TRUE(scene.acknowledged(author, 30_s));
    DiskCopy intact = scene.lose_disks(3).front();
    DiskCopy damaged = intact;
    Strokes& strokes = damaged.logs.begin()->second;
    for (Seq seq = hole + 1; seq >= 2; seq -= step) {
      strokes.erase(strokes.begin() + static_cast<std::ptrdiff_t>(seq - 1));
      scene.world.checker().stroke_lost("plan", strokes[0]->origin, seq);
    }
    EXPECT_THAT(scene.merge(damaged).damaged, ElementsAre("plan"));
    scene.world.run_for(60_s);
    EXPECT_EQ(scene.merge(intact).strokes, hole / step);
    for (const NodeIndex home : scene.world.homes("plan")) {
      const Strokes stored = DiskCopy(scene.world.node(home).store()).logs.begin()->second;
      EXPECT_TRUE(std::none_of(stored.begin(), stored.end(), [](const StrokePtr& one) { return one->data.empty(); }));
      EXPECT_THAT(scene.world.node(home).core().status().lost_strokes, IsEmpty());
    }
  }
}

TEST(Merge, FillsHolesInMoreDrawingsThanANodeLists) {
  constexpr std::size_t drawings = core::LostStrokes::kChannelsMax + 1;
  for (const unsigned nodes : {1U, 2U}) {
    SCOPED_TRACE(nodes);
    Restore scene(calm(nodes, nodes, nodes));
    SimClient& author = scene.world.client("author", 0);
    for (unsigned number = 0; number < drawings; ++number) {
      author.publish(drawing(number));
      author.publish(drawing(number));
      ASSERT_TRUE(number % 50 != 0 || scene.acknowledged(author, 30_s));
    }
    DiskCopy intact = scene.lose_disks(nodes).front();
    DiskCopy damaged = intact;
    for (auto& [log, strokes] : damaged.logs) {
      strokes.erase(strokes.begin());
      scene.world.checker().stroke_lost(log.first, log.second, 1);
    }
    EXPECT_EQ(scene.merge(damaged).damaged.size(), drawings) << "the history of each must be left out";
    scene.world.node(0).crash(false);
    scene.world.start();
    EXPECT_EQ(scene.world.node(0).core().status().lost_unlisted, 1U);
    EXPECT_EQ(scene.merge(intact).strokes, drawings);
    for (NodeIndex node = 0; node < nodes; ++node) {
      for (const auto& [log, strokes] : DiskCopy(scene.world.node(node).store()).logs)
        EXPECT_FALSE(strokes.front()->data.empty()) << log.first;
      const CoreStatus status = scene.world.node(node).core().status();
      EXPECT_THAT(status.lost_strokes, IsEmpty());
      EXPECT_EQ(status.lost_unlisted, 0U);
    }
    EXPECT_EQ(scene.merge(intact).strokes, 0U);
  }
}

}  // namespace
}  // namespace inkmesh::sim::merge_test
