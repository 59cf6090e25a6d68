#include "cli/backup/backup_copier.h"

#include <random>

#include "stored_cluster.h"

namespace inkmesh::cli::backup_copier_test {

bool asks(const BackupRequest& request, const NodeId& node) {
  return request.nodes == std::vector{node};
}

TEST(BackupCopier, CopiesEachStrokeOnceAndLaterOnlyWhatHasChanged) {
  StoredCluster cluster;
  for (std::size_t drawing = 0; drawing < 9; ++drawing)
    cluster.draw(drawing % 3, "drawing_" + std::to_string(drawing));
  EXPECT_EQ(cluster.back_up().strokes, 9U);
  cluster.draw(0, "drawing_0");
  cluster.draw(1, file_channel("drawing_1", std::string(kFileNameBytes, 'a')));
  cluster.listed = 0;
  const CopyReport report = cluster.back_up();
  EXPECT_TRUE(report.is_complete);
  EXPECT_EQ(report.strokes, 2U);
  EXPECT_EQ(cluster.listed, 4U);
}

TEST(BackupCopier, IsCompleteOnlyIfTheUnreadNodesAreNoQuorum) {
  StoredCluster cluster;
  cluster.draw(0, "a");
  cluster.nodes[0].is_up = false;
  cluster.nodes[1].is_resyncing = true;
  const CopyReport report = cluster.back_up();
  EXPECT_FALSE(report.is_complete);
  EXPECT_EQ(report.obstacles.size(), 2U);
  EXPECT_EQ(report.strokes, 1U);
  cluster.nodes[1].is_resyncing = false;
  EXPECT_TRUE(cluster.back_up().is_complete);
}

TEST(BackupCopier, FindsADrawingThatMovesToANodeWhichWasReadBefore) {
  StoredCluster cluster;
  cluster.draw(1, "a");
  cluster.nodes[2].is_up = false;
  cluster.before_call = [&cluster](const BackupRequest& request) {
    if (!asks(request, "ws1")) return;
    cluster.catch_up(0, "a");
    cluster.nodes[1].store->ask(GiveAway{{{"a", {}}}});
  };
  EXPECT_TRUE(cluster.back_up().is_complete);
  EXPECT_EQ(cluster.backed_up("a").size(), 1U);
}

TEST(BackupCopier, ANodeThatSendsLessThanItListsDoesNotCountAndIsAskedAgain) {
  StoredCluster cluster;
  cluster.draw(0, "a");
  cluster.tamper = [](BackupAnswer& answer) {
    if (auto* const page = std::get_if<StrokePage>(&answer.findings)) page->entries.assign(page->entries.size(), {});
  };
  EXPECT_FALSE(cluster.back_up().is_complete);
  cluster.tamper = [](BackupAnswer&) {};
  EXPECT_EQ(cluster.back_up().strokes, 1U);
}

TEST(BackupCopier, KeepsWhatTheClusterHasLostAndSaysSo) {
  StoredCluster cluster;
  cluster.draw(0, "a");
  cluster.back_up();
  cluster.wipe(0);
  cluster.wipe(1);
  cluster.draw(0, "b");
  cluster.back_up();
  cluster.back_up();  // as after a run that was killed before it could report the loss
  EXPECT_EQ(decode_manifest(cluster.backup->meta()[kManifestEntry]).value().reset, (std::set<NodeId>{"ws0", "ws1"}));
  EXPECT_EQ(cluster.backed_up("a").size(), 1U);
  EXPECT_EQ(cluster.backed_up("b").size(), 1U);
}

TEST(BackupCopier, NamesADrawingWhoseDeletionTheClusterHasLost) {
  StoredCluster cluster;
  cluster.delete_drawing("back_again");
  cluster.back_up();
  for (std::size_t node = 0; node < 3; ++node)
    cluster.wipe(node);
  cluster.draw(0, "back_again");
  const CopyReport report = cluster.back_up();
  EXPECT_FALSE(report.is_complete);
  EXPECT_NE(report.obstacles.at("ws0").find("back_again"), std::string::npos);
  cluster.delete_drawing("back_again");
  EXPECT_TRUE(cluster.back_up().is_complete);
}

TEST(BackupCopier, RefusesStrokesThatItHasNotAskedFor) {
  const Origin origin = "ws0~00000000";
  const StrokePtr first = store::make_stroke("a", origin, 1);
  const std::vector<StrokePage> wrong{{{{store::make_stroke("other", origin, 1)}}},
                                      {{{store::make_stroke("a", origin, 2)}}},
                                      {{Strokes{first, first}}},
                                      {{Strokes{first}, Strokes{first}}},
                                      {{Strokes()}, true},
                                      {}};
  StoredCluster cluster;
  cluster.draw(0, "a");
  for (const StrokePage& page : wrong) {
    cluster.tamper = [&page](BackupAnswer& answer) {
      if (std::holds_alternative<StrokePage>(answer.findings)) answer.findings = page;
    };
    EXPECT_THROW(cluster.back_up(), std::runtime_error);
    EXPECT_TRUE(cluster.backup->heads().empty());
  }
}

/// People move one shape in each drawing, while nodes fail, compact and drop copies, and runs are killed.
class RandomBackups {
 public:
  explicit RandomBackups(unsigned seed) : random_(seed) {
    cluster_.before_call = [this](const BackupRequest&) {
      if (below(6) == 0) change();
      if (below(40) == 0) throw Killed();
    };
  }

  void run_once() {
    for (std::size_t changes = below(12); changes > 0; --changes)
      change();
    cluster_.page_bytes = 1 + below(600);
    const auto acknowledged = cluster_.logs;
    const std::set<Channel> deleted = deleted_;
    try {
      if (cluster_.back_up().is_complete) {
        for (const auto& [channel, logs] : acknowledged)
          expect_whole(channel, logs);
        for (const Channel& channel : deleted)
          EXPECT_FALSE(cluster_.backup->has_channel(channel));
      }
    } catch (const Killed&) {
      ++kills;
    }
    for (const StoredHead& head : cluster_.backup->heads())
      EXPECT_EQ(head.running_hash, cluster_.logs[head.channel][head.origin].at(head.seq - 1).running_hash);
    for (const Channel& channel : backed_up_)
      EXPECT_TRUE(deleted_.count(channel) != 0 || shows_shape(channel)) << channel;
  }

  unsigned kills = 0;
  unsigned compared = 0;

 private:
  struct Killed {};

  std::size_t below(std::size_t bound) {
    return random_() % bound;
  }

  void change() {
    const Channel channel = "drawing_" + std::to_string(deleted_.size() + below(3));
    const std::size_t node = below(3);
    const std::size_t kind = below(30);
    StrokePtr& shape = shapes_[channel];
    if (kind < 18) {
      shape = shape == nullptr ? cluster_.draw(node, channel) : cluster_.replace(node, *shape, kind == 0);
    } else if (kind < 23) {
      cluster_.compact(node, channel, kind < 21);
    } else if (kind < 27) {
      cluster_.nodes.at(node).is_up = kind != 23;
    } else if (kind < 29) {  // the homes are ws0 and ws1
      cluster_.catch_up(0, channel);
      cluster_.catch_up(1, channel);
      cluster_.nodes[2].store->ask(GiveAway{{{channel, {}}}});
    } else {
      cluster_.delete_drawing(*deleted_.insert("drawing_" + std::to_string(deleted_.size())).first);
    }
  }

  void expect_whole(const Channel& channel, const std::map<Origin, std::vector<Append::Item>>& logs) {
    if (deleted_.count(channel) != 0 || logs.empty()) return;
    backed_up_.insert(channel);
    for (const auto& [origin, log] : logs)
      EXPECT_GE(cluster_.backup->head(channel, origin), log.size()) << channel;
    for (const StrokePtr& stroke : cluster_.backed_up(channel, Read::Removed::in_place)) {
      if (stroke->gap != nullptr) continue;
      EXPECT_TRUE(store::same_content(*stroke, *cluster_.logs[channel][stroke->origin].at(stroke->seq - 1).stroke));
      ++compared;
    }
  }

  bool shows_shape(const Channel& channel) const {
    const Strokes strokes = cluster_.backed_up(channel);
    RangeSet removed;
    for (const StrokePtr& stroke : strokes) {
      if (stroke->removes != nullptr) removed.add(*stroke->removes);
    }
    return std::any_of(strokes.begin(), strokes.end(), [&removed](const StrokePtr& stroke) {
      return stroke->gap == nullptr && !removed.has(stroke->origin, stroke->seq);
    });
  }

  std::mt19937 random_;
  StoredCluster cluster_;
  std::map<Channel, StrokePtr> shapes_;
  std::set<Channel> deleted_;
  std::set<Channel> backed_up_;
};

TEST(BackupCopier, RandomRunsHaveAllThatWasAcknowledgedAndNeverLoseAShape) {
  unsigned kills = 0;
  unsigned compared = 0;
  for (unsigned seed = 1; seed <= store::from_environment("INKMESH_SEEDS", 5) && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomBackups backups(seed);
    for (int run = 0; run < 12; ++run)
      backups.run_once();
    kills += backups.kills;
    compared += backups.compared;
  }
  EXPECT_GT(kills, 0U);
  EXPECT_GT(compared, 0U);
}

}  // namespace inkmesh::cli::backup_copier_test
