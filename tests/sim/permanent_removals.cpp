#include "permanent_removals.h"

#include <string>

#include "model/removal_marks.h"
#include "model/shapes.h"

namespace inkmesh::sim {
namespace {

constexpr MonotonicMs kCompactsSoonMs = 2000;
constexpr SimUs kLookForRemovalsUs = 250_ms;

/// The first stroke that the node keeps although `removal` removes it permanently; empty: there is none.
std::string kept_despite(const Stroke& removal, const SimNode& node, const Checker::ChannelRecord& record,
                         bool compacts_soon) {
  const store::MemoryStore& disk = node.store();
  const bool has_removal = disk.head(removal.channel, removal.origin) >= removal.seq;
  if (has_removal && !compacts_soon) return {};
  for (const auto& [origin, strokes] : record.strokes) {
    for (Seq seq = 1; seq <= strokes.size(); ++seq) {
      if (!core::is_marked(*removal.removes, origin, seq, core::kExpunged)) continue;
      const StrokePtr stored = disk.intact(removal.channel, origin, seq);
      const bool is_in_log = stored != nullptr && stored->gap == nullptr && !stored->data.empty();
      if (is_in_log || (!has_removal && disk.has_in_history(removal.channel, origin, seq)))
        return origin + ":" + std::to_string(seq);
    }
  }
  return {};
}

/// The first version of a shape that the removal finishes which is in the node's log, and is not removed permanently.
std::string unfinished_by(const Stroke& removal, const SimNode& node, const Checker::ChannelRecord& record) {
  if (node.store().head(removal.channel, removal.origin) < removal.seq) return {};
  for (const auto& [op, copies] : record.copies) {
    for (const StrokePtr& copy : copies) {
      if (!core::is_finished(*removal.removes, core::shape_of(*copy))) continue;
      const StrokePtr stored = node.store().intact(copy->channel, copy->origin, copy->seq);
      if (stored != nullptr && stored->gap == nullptr && !core::is_forgotten(record.removed, copy->origin, copy->seq))
        return copy->origin + ":" + std::to_string(copy->seq);
    }
  }
  return {};
}

World::Difference removal_difference(const World& world) {
  const bool compacts_soon = world.options().compact_after_ms <= kCompactsSoonMs;
  for (const auto& [channel, record] : world.checker().channels()) {
    if (record.delete_asked) continue;
    const Cursor stored = world.checker().stored(channel);
    for (const StrokePtr& removal : record.removals) {
      // A removal may have been lost with all disks that had it.
      if (removal->seq > stored.at(removal->origin) || !core::removes_for_good(*removal->removes, core::kExpunged))
        continue;
      for (NodeIndex index = 0; index < world.size(); ++index) {
        const SimNode& node = world.node(index);
        if (!node.up()) continue;
        std::string kept = kept_despite(*removal, node, record, compacts_soon);
        if (kept.empty()) kept = unfinished_by(*removal, node, record);
        if (kept.empty()) continue;
        return {channel, node.id() + " still stores " + kept + ", which " + removal->origin + ":" +
                             std::to_string(removal->seq) + " has removed permanently"};
      }
    }
  }
  return {};
}

}  // namespace

void check_permanent_removals(World& world, SimUs at_most) {
  // The node that is away may have the only copy of a removal, and no round may be complete without it.
  if (world.options().lose_one_for_good) return;
  const SimUs until = world.now() + at_most;
  for (World::Difference left; !world.failed() && !(left = removal_difference(world)).empty();) {
    if (world.now() >= until) return world.checker().violation(left.channel, left.text);
    world.run_for(kLookForRemovalsUs);
  }
}

}  // namespace inkmesh::sim
