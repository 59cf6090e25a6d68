// Checks readers that start at the newest strokes.
#pragma once

#include <cstdint>
#include <list>
#include <optional>

#include "random.h"
#include "world.h"

namespace inkmesh::sim {

inline StartAt newest(std::uint64_t count) {
  return {StartAt::Kind::last, {}, 0, static_cast<std::uint32_t>(count)};
}

/// One read of the newest strokes, up to the first `live` or of one history page. If the answer is complete, it must paint the newest
/// strokes of the drawing at its cursor. It must outlive the run.
/// A viewer must also get no stroke whose removal the node had at the request.
class NewestRead : public ServerUser {
 public:
  /// The node must be up. `kind`: `text`, `stream` or `http`.
  NewestRead(World& world, NodeIndex node, Channel channel, std::uint32_t count, ConnKind kind, bool is_viewer = false);

  /// Nothing: there is no answer yet.
  std::optional<bool> complete() const {
    return complete_;
  }
  const Strokes& entries() const {
    return entries_;
  }

  const ClientName& name() const override {
    return name_;
  }
  SimUs us_per_kib() const override {
    return 0;
  }
  void receive(std::uint64_t session, const Effect& effect) override;
  void lost(std::uint64_t /*session*/) override {}

 private:
  void close();
  void check_viewer();
  void check(const Cursor& cursor, bool complete);

  World& world_;
  SimNode& node_;
  const unsigned node_starts_;
  const ClientName name_ = "newest";
  const Channel channel_;
  const std::uint32_t count_;
  Cursor hidden_upto_;  ///< removals that a viewer must not see the strokes of
  ConnId conn_ = 0;
  Strokes entries_;
  std::optional<bool> complete_;
};

/// Many such reads while faults happen, half of them at nodes that are in trouble or just recovering. It must outlive the run.
class NewestReads {
 public:
  NewestReads(World& world, Random random);

 private:
  void read();

  World& world_;
  Random random_;
  std::list<NewestRead> reads_;
};

/// For a cluster that has converged. Checks that no such reader of the run shows a removed stroke, and that new subscribers and history
/// pages get the end of what a full reader paints.
void check_newest_readers(World& world, Random random);

}  // namespace inkmesh::sim
