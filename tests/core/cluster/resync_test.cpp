// Why a store needs a resync: the reason in its mark, and reasons that peers find.
#include "inkmesh/resync_reason.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::resync_test {
namespace {

const std::vector<NodeId> kNodes{"me", "ws1"};
const Epoch kFormer = "99999999";

std::string own_mark() {
  return std::to_string(core::ClusterMap({kNodes, 2, 2}, "me").list_hash());
}

/// A node whose store has that mark, or none.
struct Started {
  IndexedCore core;
  Effects effects;

  explicit Started(const std::optional<std::string>& mark) : core(settings(mark), {}) {
    step(Tick{});
  }
  static CoreSettings settings(const std::optional<std::string>& mark) {
    CoreSettings settings;
    settings.self = "me";
    settings.epoch = "bbbbbbbb";
    settings.nodes = kNodes;
    settings.meta["lives"] = kFormer;
    if (mark) settings.meta[kCompleteMark] = *mark;
    settings.state = load_state(settings.meta);
    return settings;
  }
  void step(Event event) {
    core.step(std::move(event), Now{1000, 1}, effects);
    core.end_turn(Now{1000, 1}, effects);
  }
  void hears(LinkMessage message) {
    step(answer_of("ws1"));
    step(frame_of("ws1", {std::move(message)}));
  }
  void lacks_an_epoch() {
    hears(HandoverQuery{1, "88888888", false});
  }
  void lacks_strokes_of_its_last_epoch() {
    const Stroke stroke{"drawing", make_origin("me", kFormer), 1, 1, "ann", 1, "{}"};
    hears(StrokeRun{{std::make_shared<const Stroke>(stroke)}});
  }
  /// Empty: it needs no resync.
  std::string reason() const {
    const CoreStatus status = core.status();
    return status.needs_resync ? std::string(name_of(status.resync_reason)) : "";
  }
  std::string warned() const {
    for (const Effect& effect : effects) {
      const auto* say = std::get_if<LogLine>(&effect);
      if (say != nullptr && say->severity == Severity::warning) return say->text.substr(0, say->text.find(':'));
    }
    return {};
  }
  /// The reason in the state that was stored last.
  std::optional<std::string> stored() const {
    std::optional<std::string> mark;
    for (const Effect& effect : effects) {
      const auto* note = std::get_if<MetaEntry>(&effect);
      if (note != nullptr && note->name == kStateEntry) mark = name_of(decode_state(note->value).value().resync_reason);
    }
    return mark;
  }
};

TEST(Resync, OnlyAMarkOfThisNodeListMeansACompleteStore) {
  EXPECT_EQ(Started(own_mark()).reason(), "");
  EXPECT_EQ(Started(own_mark()).warned(), "");
  for (const std::string& mark : {std::string(), std::string("whole"), own_mark() + " ", "+" + own_mark(),
                                  own_mark() + std::string(1, '\0'), std::string(2000, 'x'), std::string("Restored")})
    EXPECT_EQ(Started(mark).reason(), "unknown") << mark;
}

TEST(Resync, TheLogAndTheStatusGiveTheReason) {
  const std::map<std::string, std::string> lines = {
      {"restored", "the store was restored from a backup (--restored)"},
      {"copied", "the store's files were copied (backup or moved folder)"},
      {"lost_records", "the store has lost records"},
      {"lost_epoch", "the store was lost or restored"},
      {"set_back", "the store has gone back to an earlier state"},
      {"duplicate_node_id", "another process ran as this node, and the store may lack strokes that it acknowledged"},
      {"", "the store is marked as incomplete by another release, without a reason"},
      {"7", "the node list, replicas or ack have changed"},
  };
  for (const auto& [mark, line] : lines) {
    const Started node(mark);
    EXPECT_EQ(node.warned(), line) << mark;
    EXPECT_EQ(node.reason(), mark.empty() ? "unknown" : mark == "7" ? "other_list" : mark);
  }
  EXPECT_EQ(Started(std::nullopt).warned(), "the store is empty (new node or lost disk)");
  EXPECT_EQ(Started(std::nullopt).reason(), "new_or_lost");
}

TEST(Resync, AReasonThatAPeerFindsIsStored) {
  for (const std::optional<std::string>& mark : {std::optional(own_mark()), std::optional<std::string>("7"),
                                                 std::optional<std::string>(), std::optional<std::string>("")}) {
    Started lost(mark);
    lost.lacks_an_epoch();
    EXPECT_EQ(lost.reason(), "lost_epoch");
    EXPECT_EQ(lost.stored(), "lost_epoch");
    Started old(mark);
    old.lacks_strokes_of_its_last_epoch();
    EXPECT_EQ(old.reason(), "set_back");
    EXPECT_EQ(old.stored(), "set_back");
  }
}

TEST(Resync, AReasonOfTheOperatorOrTheStoreIsKept) {
  for (const char* mark : {"restored", "copied", "lost_records"}) {
    Started node(mark);
    node.lacks_an_epoch();
    EXPECT_EQ(node.reason(), mark);
    EXPECT_EQ(node.stored(), mark);
  }
}

}  // namespace
}  // namespace inkmesh::resync_test
