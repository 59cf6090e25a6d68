#include "list_change.h"

#include <algorithm>
#include <string>
#include <utility>

#include "inkmesh/core_status.h"
#include "model/removal_marks.h"

namespace inkmesh::sim {
namespace {

/// Without homes, any node may have a drawing.
std::vector<const store::MemoryStore*> disks_of_homes(const World& world, const Channel& channel) {
  const std::vector<NodeIndex> homes = world.homes(channel);
  std::vector<const store::MemoryStore*> disks;
  for (NodeIndex node = 0; node < world.size(); ++node) {
    if (homes.empty() || std::count(homes.begin(), homes.end(), node) != 0) disks.push_back(&world.node(node).store());
  }
  return disks;
}

World::Difference missing_at_homes(const World& world) {
  for (const auto& [channel, record] : world.checker().channels()) {
    if (record.delete_asked || !valid_client_channel(channel)) continue;
    RangeSet forgotten;
    for (const StrokePtr& removal : record.removals)
      core::add_forgotten(*removal->removes, forgotten);
    const std::vector<const store::MemoryStore*> disks = disks_of_homes(world, channel);
    for (const Checker::Acked& acked : record.acked) {
      const auto has_it = [&acked, &name = channel](const store::MemoryStore* disk) {
        const StrokePtr stored = disk->intact(name, acked.origin, acked.seq);
        return (stored != nullptr && stored->gap == nullptr) || disk->has_in_history(name, acked.origin, acked.seq);
      };
      if (core::is_forgotten(forgotten, acked.origin, acked.seq) || std::any_of(disks.begin(), disks.end(), has_it))
        continue;
      return {channel, "no home has " + acked.origin + ":" + std::to_string(acked.seq) + " in its history"};
    }
  }
  return {};
}

}  // namespace

RollingChange::RollingChange(World& world, Random random) : world_(world), random_(random) {
  const Options& options = world_.options();
  if (options.list_change == ListChange::none) return;
  if (options.list_change == ListChange::join || options.list_change == ListChange::leave) choose_subjects();
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    if (options.list_change == ListChange::places) world_.node(node).set_has_places(false);
    const bool is_stopped = options.list_change == ListChange::leave && is_subject(node) && !options.by_reload;
    if (!is_stopped) waiting_.push_back(node);
  }
  world_.agenda().at(random_.between(options.faults_us / 8, options.faults_us / 2), [this] { begin(); });
}

void RollingChange::choose_subjects() {
  const bool joins = world_.options().list_change == ListChange::join;
  const std::size_t last = joins ? world_.size() - 1 : random_.below(world_.size());
  for (std::size_t i = 0; i < world_.options().changed_nodes; ++i)
    subjects_.push_back(static_cast<NodeIndex>((last + world_.size() - i) % world_.size()));
  std::vector<NodeId> all;
  std::vector<NodeId> without;
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    all.push_back(world_.node(node).id());
    if (!is_subject(node)) without.push_back(all.back());
    world_.node(node).set_absent(joins && is_subject(node));
  }
  for (NodeIndex node = 0; node < world_.size(); ++node)
    world_.node(node).set_list(joins ? without : all);
  list_ = joins ? all : without;
}

bool RollingChange::is_subject(NodeIndex node) const {
  return std::find(subjects_.begin(), subjects_.end(), node) != subjects_.end();
}

bool RollingChange::is_joining(NodeIndex node) const {
  return world_.options().list_change == ListChange::join && is_subject(node);
}

void RollingChange::begin() {
  if (over_) return;
  const Options& options = world_.options();
  // For a node that has never met another one, any file is its first.
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    const bool has_id = world_.node(node).state().cluster.value != 0;
    if (options.restart_per_mille != 0 && options.list_change == ListChange::leave && !has_id)
      return world_.agenda().after(100_ms, [this] { begin(); });
  }
  if (options.list_change == ListChange::leave && !options.by_reload) return remove();
  world_.note("the cluster file changes");
  begun_ = true;
  roll();
}

void RollingChange::remove() {
  if (over_) return;
  const NodeIndex subject = subjects_.front();
  if (!world_.checker().expendable(subject)) {
    world_.agenda().after(50'000, [this] { remove(); });
    return;
  }
  begun_ = true;
  switch_off(subject);
  roll();
}

void RollingChange::roll() {
  if (over_ || waiting_.empty()) return;
  auto next = waiting_.begin() + static_cast<std::ptrdiff_t>(random_.below(waiting_.size()));
  // The manual says to start new nodes last. With keys, a member cannot hear of what they acknowledge before it has the file.
  const Options& options = world_.options();
  if (is_joining(*next) && options.has_keys && options.changed_nodes >= options.ack) next = waiting_.begin();
  const NodeIndex node = *next;
  waiting_.erase(next);
  give_file(node);
  world_.agenda().after(random_.below(1'000'000), [this] { roll(); });
}

void RollingChange::give_file(NodeIndex node) {
  SimNode& each = world_.node(node);
  const Options& options = world_.options();
  if (is_subject(node) && options.list_change == ListChange::leave) return watch_leaving(node);
  // A restart in place of a reload would go on without nodes that may have the only copies.
  const bool must_reload = options.list_change == ListChange::leave && options.changed_nodes >= options.ack &&
                           options.restart_per_mille == 0;
  // A node with an empty disk would start without the old list. The change then stops and gives a remedy: see shorter_file_test.cpp.
  const bool would_skip = options.list_change == ListChange::leave && each.state().has_met_nobody();
  const bool is_running = each.hello().has_value();  // a paused node may crash before it handles the reload
  if (options.by_reload && (would_skip ? !is_running : must_reload && !each.up()))
    return world_.agenda().after(100_ms, [this, node] { give_file(node); });
  if (!subjects_.empty()) each.set_list(list_);
  if (options.list_change == ListChange::copies) each.set_copies(options.next_replicas, options.next_ack);
  each.set_has_places(true);
  if (is_subject(node)) {
    each.set_absent(false);
    each.start();
  } else if (options.by_reload && (options.restart_per_mille == 0 || !random_.chance(options.restart_per_mille))) {
    each.reload(each.file());
  } else {
    // Faults starts it again, as after any crash.
    each.crash(false);
  }
}

/// The operator switches the node off when its status says so. One that was down gets the file when it runs.
void RollingChange::watch_leaving(NodeIndex node) {
  SimNode& leaving = world_.node(node);
  const ListChangeStatus status = leaving.up() ? leaving.core().status().list_change : ListChangeStatus{};
  // A node that the others have removed without it cannot have the only copy of an acknowledged stroke.
  const bool is_removed = leaving.up() && !leaving.core().status().removed_by.empty();
  const bool may_go = status.stage == ListChangeStatus::Stage::left || is_removed;
  if (status.stage == ListChangeStatus::Stage::left) ++left_;
  if (may_go || (status.has_left() && world_.checker().expendable(node))) return switch_off(node);
  if (status.has_left()) return list_again(node);
  const unsigned restarts = world_.options().restart_per_mille;
  if (!status.leaves && restarts != 0 && random_.chance(restarts)) {
    leaving.crash_with(leaving.file_with(list_));
  } else if (!status.leaves) {
    leaving.reload(leaving.file_with(list_));
  }
  world_.agenda().after(200_ms, [this, node] { watch_leaving(node); });
}

/// As the status advises when the node may have the only copy of a stroke.
void RollingChange::list_again(NodeIndex node) {
  world_.note(world_.node(node).id() + " is listed again");
  list_.push_back(world_.node(node).id());
  subjects_.erase(std::find(subjects_.begin(), subjects_.end(), node));
  for (NodeIndex other = 0; other < world_.size(); ++other) {
    if (is_subject(other)) continue;
    SimNode& each = world_.node(other);
    each.set_list(list_);
    each.reload(each.file());
  }
}

void RollingChange::switch_off(NodeIndex node) {
  if (world_.options().retired_returns && !retired_) {
    retired_ = node;
    boot_retired(node, world_.node(node).store().backup());
  }
  world_.switch_off(node);
  lost_.push_back(world_.node(node).id());
  if (lost_.size() == 1) give_up_lost();
}

/// As the status advises. The checker has seen that they were expendable.
void RollingChange::give_up_lost() {
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    SimNode& each = world_.node(node);
    if (each.up() && !each.core().list_change().missing.empty()) each.feed(GiveUpNodes{lost_});
  }
  world_.agenda().after(2_s, [this] { give_up_lost(); });
}

/// Once the change is over.
void RollingChange::boot_retired(NodeIndex node, const std::shared_ptr<const store::MemoryStore::Backup>& disk) {
  world_.agenda().after(random_.between(100_ms, 1_s), [this, node, disk] {
    if (over_) return;
    // Removed nodes that reach only each other can form a quorum, which docs/reference/reliability.md names as not covered.
    if (lost_.size() < subjects_.size()) return boot_retired(node, disk);
    for (const NodeId& id : list_) {
      const SimNode& other = world_.node(world_.index_of(id));
      if (!other.up() || other.in_force().nodes.size() != list_.size()) return boot_retired(node, disk);
    }
    SimNode& retired = world_.node(node);
    world_.note(retired.id() + " boots with its old file");
    retired.store().restore(*disk);
    retired.set_absent(false);
    retired.start();
  });
}

/// Some home must have each acknowledged stroke in its log or its history, unless that was removed permanently, or a fault of the run may
/// have destroyed a history.
void RollingChange::check_histories() {
  const Options& options = world_.options();
  const bool loses_disks =
      lost_.size() > left_ || options.disk_loss_per_mille != 0 || options.sets_disk_back || options.lose_one_for_good;
  const bool has_bad_disks =
      options.damage_every_us != 0 || options.lose_stroke_every_us != 0 || options.full_every_us != 0;
  if (world_.failed() || loses_disks || has_bad_disks) return;
  if (!world_.difference().empty()) return world_.agenda().after(1_s, [this] { check_histories(); });
  if (const World::Difference missing = missing_at_homes(world_); !missing.empty())
    world_.checker().violation(missing.channel, missing.text);
}

void RollingChange::end() {
  over_ = true;
  if (retired_) world_.switch_off(*retired_);
  for (const NodeIndex node : std::exchange(waiting_, {})) {
    if (begun_) give_file(node);
  }
  if (begun_) world_.agenda().after(1_s, [this] { check_histories(); });
}

}  // namespace inkmesh::sim
