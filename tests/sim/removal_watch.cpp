#include "removal_watch.h"

#include <algorithm>
#include <string_view>
#include <variant>

#include "model/removal_marks.h"
#include "model/shapes.h"
#include "model/unproven_removals.h"

namespace inkmesh::sim {
namespace {

/// A publish may wait for the store, for peers that may know its op, and twice for peers that may have what it removes.
constexpr SimUs kAcceptedWithinUs = 2_s;
/// A node underestimates a peer's clock by the time that its last heartbeat took.
constexpr SimUs kHeartbeatDelayUs = 500_ms;

std::string position_of(const Stroke& stroke) {
  return stroke.origin + ":" + std::to_string(stroke.seq) + " (" + stroke.client + "/" + std::to_string(stroke.op) +
         ")";
}

/// Calls `visit(stroke, target)` for each known stroke with data that `removes` lists.
template <typename Visit>
void for_each_listed(const Checker::ChannelRecord& record, const RangeSet& removes, const Visit& visit) {
  for (const auto& [name, ranges] : removes.entries()) {
    for (const auto& [origin, strokes] : record.strokes) {
      if (!name.lists_strokes() || epoch_of(origin) != name.epoch()) continue;
      if (name.mark() == core::Mark::none && !name.latest() && name != origin) continue;
      for (const NumberRange& range : ranges) {
        for (Seq seq = range.first; seq <= std::min<Seq>(range.last, strokes.size()); ++seq) {
          const StrokePtr& stroke = strokes[seq - 1];
          if (stroke != nullptr && !stroke->data.empty()) visit(*stroke, name);
        }
      }
    }
  }
}

bool is_erased(const Checker::ChannelRecord& record, const Stroke& stroke) {
  return record.removed.has(stroke.origin, stroke.seq) || core::is_forgotten(record.removed, stroke.origin, stroke.seq);
}

/// Adds the ops of all versions of the finished shapes of which a client has expunged a version, without putting data in its place.
void add_finished_ops(const Checker::ChannelRecord& record, std::set<std::pair<ClientName, Op>>& ops) {
  std::set<std::string> shapes;
  for (const StrokePtr& removal : record.removals) {
    if (!has_op(*removal) || !removal->data.empty()) continue;
    for_each_listed(record, *removal->removes, [&](const Stroke& stroke, const RangeKey& target) {
      const std::string shape = core::shape_of(stroke);
      if (target.mark() == core::kExpunged && core::is_finished(record.removed, shape)) shapes.insert(shape);
    });
  }
  for (const auto& [op, copies] : record.copies) {
    for (const StrokePtr& copy : copies) {
      if (shapes.count(core::shape_of(*copy)) != 0) ops.insert(op);
    }
  }
}

}  // namespace

RemovalWatch::RemovalWatch(World& world) : world_(world) {
  for (NodeIndex node = 0; node < world.size(); ++node)
    world.node(node).set_observer(*this);
}

void RemovalWatch::turn_begins(NodeIndex node, const std::vector<Event>& events) {
  for (const Event& event : events) {
    if (const auto* opened = std::get_if<ConnOpened>(&event); opened != nullptr && opened->client == kLiar) {
      liars_[world_.node(node).origin()] = opened->conn;
    } else if (const auto* closed = std::get_if<ConnClosed>(&event)) {
      const auto liar = liars_.find(world_.node(node).origin());
      if (liar != liars_.end() && liar->second == closed->conn) liar_closed_[liar->first] = world_.now();
    } else if (const auto* publish = std::get_if<Publish>(&event); publish != nullptr && publish->removes != nullptr) {
      arrivals_[{world_.node(node).origin(), publish->channel, publish->client, publish->op}] = {world_.now(),
                                                                                                 publish->conn};
    }
  }
  // What the node has read in time waits for its disk. check_reach() shows that it takes nothing newer for that.
  const auto closed = liar_closed_.find(world_.node(node).origin());
  if (closed != liar_closed_.end() && world_.node(node).disk().is_impaired()) closed->second = world_.now();
}

void RemovalWatch::turn_ended(NodeIndex node, const Effects& effects) {
  for (const Effect& effect : effects) {
    const auto* const append = std::get_if<Append>(&effect);
    if (append == nullptr) continue;
    const Origin own = world_.node(node).origin();
    for (const Append::Item& item : append->items) {
      const Stroke& stroke = *item.stroke;
      const std::tuple place(stroke.channel, own, stroke.seq);
      // A number is used again if the store has refused its stroke. A stroke can also return from a peer.
      if (stroke.origin != own || (numbered_at_.count(place) != 0 && is_known(stroke))) continue;
      numbered_at_[place] = world_.now();
      const auto arrival = arrivals_.find({own, stroke.channel, stroke.client, stroke.op});
      arrived_at_[place] = arrival == arrivals_.end() ? Arrival{world_.now()} : arrival->second;
      const auto closed =
          stroke.client == kLiar && !is_after_clash(stroke) ? liar_closed_.find(own) : liar_closed_.end();
      if (closed != liar_closed_.end() && world_.options().pause_every_us == 0 &&
          world_.now() > closed->second + accepted_within())
        world_.checker().violation(stroke.channel, position_of(stroke) + " is accepted long after its token has ended");
    }
  }
}

bool RemovalWatch::is_known(const Stroke& stroke) const {
  const auto record = world_.checker().channels().find(stroke.channel);
  if (record == world_.checker().channels().end()) return false;
  const auto strokes = record->second.strokes.find(stroke.origin);
  return strokes != record->second.strokes.end() && strokes->second.size() >= stroke.seq;
}

bool RemovalWatch::is_after_clash(const Stroke& stroke) const {
  const auto record = world_.checker().channels().find(stroke.channel);
  return record != world_.checker().channels().end() &&
         record->second.clashing.count({stroke.client, stroke.op}) != 0 &&
         record->second.sent.count({stroke.client, stroke.op}) == 0;
}

SimUs RemovalWatch::accepted_within() const {
  return kAcceptedWithinUs + 12 * world_.options().zone_us;
}

SimUs RemovalWatch::numbered_at(const Stroke& stroke) const {
  return numbered_at_.at({stroke.channel, stroke.origin, stroke.seq});
}

const RemovalWatch::Arrival& RemovalWatch::arrival_of(const Stroke& stroke) const {
  return arrived_at_.at({stroke.channel, stroke.origin, stroke.seq});
}

bool RemovalWatch::was_sent_before(const Stroke& stroke, const Stroke& removal) const {
  const std::optional<ConnId> conn = arrival_of(removal).conn;
  return stroke.origin == removal.origin && stroke.seq < removal.seq && conn && arrival_of(stroke).conn == conn;
}

/// "Erasing in a partition" in docs/guarantees/erasing.md has the exceptions for other clocks.
bool RemovalWatch::has_true_clocks() const {
  return world_.options().clock_skew_ms_max == 0 && world_.options().clock_jump_every_us == 0;
}

std::set<std::pair<ClientName, Op>> RemovalWatch::check_reach(const Record& record, const Stroke& removal) const {
  std::set<std::pair<ClientName, Op>> ops;
  SimUs reach = numbered_at(removal);
  if (world_.options().pause_every_us == 0 && has_true_clocks())
    reach = std::min(reach, arrival_of(removal).time + accepted_within());
  for_each_listed(record, *removal.removes, [&](const Stroke& stroke, const RangeKey& target) {
    const bool is_later = numbered_at(stroke) > reach && !was_sent_before(stroke, removal);
    const bool is_reached = !target.latest() || stroke.ts <= target.latest();
    if (is_later && is_reached && (!target.latest() || has_true_clocks())) {
      world_.checker().violation(stroke.channel,
                                 position_of(removal) + " removes " + position_of(stroke) + ", which was drawn later");
    }
    if (is_reached) ops.emplace(stroke.client, stroke.op);
  });
  return ops;
}

void RemovalWatch::check_nothing_is_left(const Record& record, const Stroke& removal) const {
  const Options& options = world_.options();
  const Cursor stored = world_.checker().stored(removal.channel);
  if (removal.client == kLiar || removal.seq > stored.at(removal.origin)) return;
  const auto check = [&](const Stroke& stroke, const RangeKey& target) {
    const bool is_clearly_earlier = has_true_clocks() && options.pause_every_us == 0 &&
                                    numbered_at(stroke) + kHeartbeatDelayUs < numbered_at(removal);
    const bool is_gone = target.mark() == core::Mark::none
                             ? is_erased(record, stroke)
                             : core::is_forgotten(record.removed, stroke.origin, stroke.seq);
    const bool exists = stroke.seq <= stored.at(stroke.origin) && record.lost.count({stroke.origin, stroke.seq}) == 0;
    if (exists && is_clearly_earlier && !is_gone)
      world_.checker().violation(stroke.channel, position_of(removal) + " has not removed " + position_of(stroke));
  };
  for_each_listed(record, *record.sent.at({removal.client, removal.op}).removes, check);
}

/// A store gives up the history of a drawing with too many marks, so guesses must not count.
void RemovalWatch::check_marks(const Channel& channel, const Record& record) const {
  for (const auto& [name, ranges] : record.removed.entries()) {
    const std::string_view epoch = name.kind() == core::KeyKind::permanent ? name.epoch() : std::string_view();
    const auto has_them = [epoch, last = ranges.back().last](const auto& log) {
      return epoch_of(log.first) == epoch && log.second.size() >= last;
    };
    if (!epoch.empty() && std::none_of(record.strokes.begin(), record.strokes.end(), has_them))
      world_.checker().violation(channel, name + " lists strokes that nobody has drawn");
  }
}

void RemovalWatch::check_end() const {
  for (const auto& [channel, record] : world_.checker().channels()) {
    if (record.delete_asked || is_document(channel)) continue;
    std::set<std::pair<ClientName, Op>> allowed = record.removed_by_op;
    for (const StrokePtr& removal : record.removals) {
      std::set<std::pair<ClientName, Op>> ops = check_reach(record, *removal);
      if (!has_op(*removal)) continue;
      allowed.merge(ops);
      check_nothing_is_left(record, *removal);
    }
    add_finished_ops(record, allowed);
    check_marks(channel, record);
    // Apart from retention, nodes remove only what a client has asked for.
    if (world_.options().keep_strokes != 0) continue;
    for (const auto& [op, copies] : record.copies) {
      for (const StrokePtr& stroke : copies) {
        if (stroke->client != kLiar && is_erased(record, *stroke) && allowed.count(op) == 0)
          world_.checker().violation(channel, position_of(*stroke) + " is removed, and no client has removed it");
      }
    }
  }
}

}  // namespace inkmesh::sim
