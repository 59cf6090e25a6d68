#include "cli/backup/backup_upkeep.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "cli/backup/backup_folder.h"
#include "model/feed.h"
#include "model/keep_rules.h"
#include "model/removal_marks.h"
#include "model/state_hash.h"

namespace inkmesh::cli {
namespace {

constexpr std::size_t kReviewedAtOnce = 4096;
constexpr TimeUs kUsPerMinute = 60'000'000;
constexpr std::uint64_t kMinutesPerDay = 1440;

StrokesWanted::Item hole_of(const Channel& channel, const Origin& origin, Seq after, Seq last) {
  StrokesWanted::Item item{channel, {}, StrokesWanted::Hole{origin, last}};
  item.after.set(origin, after);
  return item;
}

}  // namespace

BackupUpkeep::BackupUpkeep(const CallCluster& call, const BackupAnswer& cluster, store::TableStore& store,
                           TimeUs now_us, const ShowProgress& show)
    : call_(call), cluster_(cluster), store_(store), now_us_(now_us), show_(show) {
  for (const auto& [node, quality] : cluster.nodes) {
    if (quality != SurveyAnswer::Quality::none) sources_.push_back(node);
  }
}

std::uint64_t BackupUpkeep::run() {
  for (DueChannel after;;) {
    const auto due = std::get<DueListed>(store_.ask(ListDue{after, now_us_ / 1000, kReviewedAtOnce})).channels;
    if (due.empty()) break;
    after = due.back();
    std::vector<Channel> channels(due.size());
    std::transform(due.begin(), due.end(), channels.begin(), [](const DueChannel& channel) { return channel.name; });
    review(channels);
  }
  // The deadlines are gone with the index of a folder that was copied, and wrong under other rules.
  if (const MetaEntry planned = planned_for(cluster_.keep); store_.meta()[planned.name] != planned.value) {
    review_all();
    require_written(store_.put_meta({planned}));
  }
  return erased_;
}

MetaEntry BackupUpkeep::planned_for(const std::vector<KeepRule>& keep) {
  std::uint64_t hash = 0;
  for (const KeepRule& rule : keep)
    hash = core::mix(core::mix(core::mix(hash ^ channel_hash(rule.channels)) ^ rule.days) ^ rule.history_days);
  return {kPlannedMark, std::to_string(hash)};
}

void BackupUpkeep::review_all() {
  for (std::vector<HashRange> rest(1); !rest.empty();) {
    auto listed = std::get<ChannelsListed>(store_.ask(ListChannels{rest, kReviewedAtOnce}));
    rest = std::move(listed.rest);
    std::vector<Channel> channels;
    for (const ListedChannel& channel : listed.channels) {
      if (channel.has_removals) channels.push_back(channel.name);
    }
    review(channels);
  }
}

void BackupUpkeep::review(const std::vector<Channel>& channels) {
  PutToRest reviewed;
  std::vector<std::size_t> with_removals;  // indices of its items
  std::vector<std::size_t> searched;       // those for which the nodes are asked
  for (const Channel& channel : channels) {
    show_(-1, "applying removals, " + counted(++reviewed_, "channel") + " reviewed");
    const StoredChannel stored = std::get<LookedUp>(store_.ask(LookUp{{channel}})).channels.at(0);
    if (stored.deletion) {
      require_done(store_.erase(channel).done);
      if (core::is_listed(channel)) ++erased_;
      continue;
    }
    reviewed.items.push_back({channel, core::state_hash_of(stored.heads), {}});
    // A backup cannot publish the removal of an orphan, so a restored node has to search for them.
    reviewed.items.back().upkeep.has_duplicates = stored.heads.size() > 1;
    if (std::none_of(stored.heads.begin(), stored.heads.end(),
                     [](const StoredHead& head) { return head.has_removals; }))
      continue;
    with_removals.push_back(reviewed.items.size() - 1);
    if (!stored.is_changed && stored.upkeep.history_ms != 0 && stored.upkeep.expiry_ms == 0) continue;
    Compact compaction = compaction_of(channel);
    for (const StoredHead& head : stored.heads)
      compaction.upto.set(head.origin, head.seq);
    compact(compaction);
    if (compaction.removed_at == 0) continue;
    find_holes(channel);
    searched.push_back(reviewed.items.size() - 1);
  }
  fill_holes();
  // A silent node may have more of the history, so the next run asks again. A backup has no other use for this deadline.
  for (const std::size_t index : searched)
    reviewed.items[index].upkeep.expiry_ms = sources_.size() < cluster_.nodes.size() ? now_us_ / 1000 + 1 : 0;
  for (const std::size_t index : with_removals)
    reviewed.items[index].upkeep.history_ms = shorten_history(reviewed.items[index].channel);
  if (!reviewed.items.empty()) require_done(std::get<PutToRestDone>(store_.ask(reviewed)).done);
}

/// Only the strokes of drawings expire by their age.
KeepRule BackupUpkeep::rule_of(const Channel& channel) const {
  if (!valid_client_channel(channel))
    return {channel, 0, 0, 0,
            static_cast<std::uint32_t>(core::history_minutes(cluster_.keep, channel) / kMinutesPerDay)};
  const KeepRule* const rule = core::keep_rule_for(cluster_.keep, channel);
  return rule == nullptr ? KeepRule() : *rule;
}

Compact BackupUpkeep::compaction_of(const Channel& channel) const {
  const KeepRule rule = rule_of(channel);
  Compact compaction{0, channel, {}};
  if (rule.days != 0) compaction.keep_since = now_us_ - std::min(now_us_, rule.days * kMinutesPerDay * kUsPerMinute);
  if (rule.history_days != 0) compaction.removed_at = now_us_ / kUsPerMinute;
  return compaction;
}

/// Returns when the history must be shortened next, in milliseconds since 1970; 0: it is empty.
std::uint64_t BackupUpkeep::shorten_history(const Channel& channel) {
  const KeepRule rule = rule_of(channel);
  const std::uint64_t now = now_us_ / kUsPerMinute;
  const std::uint64_t lasts = rule.history_days * kMinutesPerDay;
  Compact compaction = compaction_of(channel);
  compaction.forget_before = lasts == 0 ? UINT64_MAX : now - std::min(now, lasts);
  const Compacted left = compact(compaction);
  if (left.oldest_removed == 0) return 0;
  std::uint64_t due = left.oldest_removed + lasts;
  if (rule.days != 0) due = std::min(due, left.oldest_removed_ts / kUsPerMinute + rule.days * kMinutesPerDay);
  return (std::max(due, now) + 1) * (kUsPerMinute / 1000);
}

Compacted BackupUpkeep::compact(const Compact& compaction) {
  Compacted compacted = store_.compact(compaction);
  if (!compacted.damaged.empty()) throw store::FileDamaged("damaged in the strokes of " + compaction.channel);
  require_done(compacted.done);
  return compacted;
}

void BackupUpkeep::require_done(bool done) {
  if (done) return;
  store_.check_files();  // throws if a write has failed for another reason
  throw BackupDiskFull();
}

// ---- strokes that were removed before the backup saw them -----------------------------------------------------------

void BackupUpkeep::find_holes(const Channel& channel) {
  Read read{0, channel, {}, kBackupPageBytes, SIZE_MAX, {}, {}, Read::Removed::in_place};
  for (bool more = true; more;) {
    const ReadDone done = store_.read(read);
    more = done.more;
    const RangeSet forgotten = core::by_epoch(done.forgotten, core::KeyKind::permanent);
    for (const StrokePtr& stroke : done.strokes) {
      if (stroke->gap != nullptr) add_holes(*stroke, read.after.at(stroke->origin), forgotten);
      read.after.set(stroke->origin, stroke->seq);
    }
    if (holes_.size() >= kReviewedAtOnce) fill_holes();
  }
}

/// Leaves out the strokes that were removed permanently, which a node that has missed the removal would still send.
void BackupUpkeep::add_holes(const Stroke& gap, Seq after, const RangeSet& forgotten) {
  const auto add_up_to = [&](Seq last) {
    if (last > after) holes_.push_back(hole_of(gap.channel, gap.origin, after, last));
  };
  for (const auto& [epoch, ranges] : forgotten.entries()) {
    if (epoch != epoch_of(gap.origin)) continue;
    auto range = std::partition_point(ranges.begin(), ranges.end(),
                                      [after](const NumberRange& one) { return one.last <= after; });
    for (; range != ranges.end() && range->first <= gap.seq; ++range) {
      add_up_to(range->first - 1);
      after = range->last;
    }
  }
  add_up_to(gap.seq);
}

/// Nodes do not compare their histories, so any node may have the only copy of a removed stroke.
void BackupUpkeep::fill_holes() {
  for (auto node = sources_.begin(); node != sources_.end();)
    node = fill_holes_from(*node) ? node + 1 : sources_.erase(node);
  holes_.clear();
}

/// Leaves in `holes_` what the node does not have. False: it has stopped answering.
bool BackupUpkeep::fill_holes_from(const NodeId& node) {
  std::vector<StrokesWanted::Item> asked = holes_;
  std::vector<Strokes> found;
  std::size_t bytes = 0;
  const auto write = [&] {
    if (std::exchange(bytes, 0) != 0)
      require_written(store_.add_to_history(std::exchange(found, {}), now_us_ / kUsPerMinute));
  };
  const bool has_answered = fetch_strokes(call_, node, asked, [&](std::size_t hole, Strokes&& strokes, bool) {
    for (const StrokePtr& stroke : strokes) {
      const Seq after = holes_[hole].after.at(stroke->origin);
      if (stroke->seq > after + 1) holes_.push_back(hole_of(stroke->channel, stroke->origin, after, stroke->seq - 1));
      holes_[hole].after.set(stroke->origin, stroke->seq);
      bytes += stroke_bytes(*stroke);
    }
    if (!strokes.empty()) found.push_back(std::move(strokes));
    if (bytes >= kBackupCommitBytes) write();
  });
  write();
  const auto is_filled = [](const StrokesWanted::Item& item) {
    return item.after.at(item.hole->origin) == item.hole->last;
  };
  holes_.erase(std::remove_if(holes_.begin(), holes_.end(), is_filled), holes_.end());
  return has_answered;
}

}  // namespace inkmesh::cli
