#include "core/retention/compaction.h"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/invariant.h"
#include "core/cluster/timing.h"
#include "core/log/due_channels.h"
#include "model/idempotency_keys.h"
#include "model/keep_rules.h"
#include "model/mix.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// Channels that are compacted at once.
constexpr std::size_t kJobsMax = 16;
/// The sooner time is for channels with at least so many removed strokes, and for one in so many.
constexpr std::uint64_t kManyRemoved = 1000;
constexpr std::uint64_t kLargePart = 4;
/// A channel without plans is looked at for its KeepRule in the course of a day.
constexpr MonotonicMs kFirstLooksMs = 86'400'000;
/// The same for channels that may have a history, in the course of an hour.
constexpr MonotonicMs kFirstHistoryLooksMs = 3'600'000;
/// A channel with a limit of 1000 strokes is looked at after each 100.
constexpr std::uint64_t kLooksPerLimit = 10;
/// A look reads the channel's whole history. So strokes stay there for up to this part longer than they have to.
constexpr std::uint64_t kHistoryLatePart = 8;
/// A look is never planned later. The wall clock that a plan follows may have been wrong.
constexpr MonotonicMs kPlanAheadMaxMs = MonotonicMs{100} * 86'400'000;
constexpr MonotonicMs kNoteFirstPassMs = 10 * kMinuteMs;
/// In place of kCompactSoonMs, for a drawing that nears its size limit.
constexpr MonotonicMs kMakeRoomMs = 1000;
constexpr std::uint64_t kDayMinutes = 1440;

std::uint64_t strokes_named(const ChannelLog& log, const RangeSet& removes) {
  std::uint64_t named = 0;
  for (const auto& [origin, ranges] : removes.entries()) {
    const OriginLog* origin_log = log.find(origin);
    const Seq head = origin_log == nullptr ? 0 : origin_log->committed();
    for (const NumberRange& range : ranges)
      named += std::min(range.last, head) + 1 - std::min(range.first, head + 1);
  }
  return named;
}

/// The document of a drawing, or the drawing of a document.
Channel partner_of(const Channel& channel) {
  return is_document(channel) ? Channel(drawing_of(channel)) : document_channel(channel);
}

std::uint64_t hash_of_rules(const std::vector<KeepRule>& keep) {
  std::uint64_t hash = 0;
  for (const KeepRule& rule : keep) {
    for (const std::uint64_t number :
         {channel_hash(rule.channels), std::uint64_t{rule.days}, std::uint64_t{rule.strokes},
          std::uint64_t{rule.idle_days}, std::uint64_t{rule.history_days}})
      hash = mix(hash ^ number);
  }
  return hash;
}

}  // namespace

// ---- channels without plans -----------------------------------------------------------------------------------------

void Compaction::start(const std::map<std::string, std::string>& meta) {
  logs_.set_has_no_history([this](const Channel& channel) { return has_no_history(channel); });
  const auto mark = meta.find(kPlannedMark);
  std::istringstream words(mark == meta.end() ? std::string() : mark->second);
  std::uint64_t rules = 0;
  if (!(words >> rules >> first_pass_upto_) || rules != hash_of_rules(keep_)) {
    first_pass_upto_ = 0;
    // The plans that are made from now on do not hold for the earlier rules.
    if (mark != meta.end()) note_first_pass(0);
  }
  if (first_pass_upto_ == UINT64_MAX) return;
  first_pass_.add({first_pass_upto_, UINT64_MAX});
  note_ms_ = turn_.ms() + kNoteFirstPassMs;
}

/// In the course of `after_ms_`, if the store is that quick.
void Compaction::continue_first_pass() {
  if (note_ms_ == UINT64_MAX || !has_room()) return;
  const std::uint64_t step = UINT64_MAX / (after_ms_ / kTickMs + 1);
  first_pass_upto_ += std::min(step, UINT64_MAX - first_pass_upto_);
  const auto is_wanted = [this](std::uint64_t, const ListedChannel& channel) {
    return needs_looks(channel.name, channel.has_removals);
  };
  for (const ChannelRef& log : first_pass_.advance(logs_, kJobsMax, is_wanted, first_pass_upto_)) {
    plan_first_looks(*log, 0);
    unstored_.push_back(log->name);
  }
  // The next process looks at a changed channel anyway.
  const auto is_stored = [this](const Channel& channel) {
    const ChannelLog* const log = logs_.find(channel);
    return log == nullptr || log->is_changed();
  };
  unstored_.erase(std::remove_if(unstored_.begin(), unstored_.end(), is_stored), unstored_.end());
  if (unstored_.empty() && !first_pass_.running()) {
    note_first_pass(UINT64_MAX);
    note_ms_ = UINT64_MAX;
  } else if (turn_.ms() >= note_ms_ && !unstored_.empty()) {
    note_first_pass(channel_hash(unstored_.front()));
    note_ms_ = turn_.ms() + kNoteFirstPassMs;
  }
}

/// `place`: the hash with which the next process goes on; UINT64_MAX: the pass has ended.
void Compaction::note_first_pass(std::uint64_t place) {
  turn_.emit(MetaEntry{kPlannedMark, std::to_string(hash_of_rules(keep_)) + ' ' + std::to_string(place)});
}

bool Compaction::needs_looks(const Channel& channel, bool has_removals) const {
  return has_removals || rule_of(channel) != nullptr || idle_days(channel) != 0;
}

void Compaction::on_woken(ChannelLog& log, bool is_changed) {
  if (is_changed) plan_first_looks(log, mix(log.hash) % (after_ms_ + 1));
  review(log);
  if (log.last_removal_ts() == 0) return;
  // A channel is evicted as unchanged only after its compaction. A new index calls it unchanged, too, unless a person has removed
  // strokes permanently.
  const bool is_in_first_pass = note_ms_ != UINT64_MAX;
  if (is_in_first_pass && !is_document(log.name)) log.suspect_view();
  if (log.view.has_no_history && (is_changed || is_in_first_pass)) plan_soon(log);
  if (!is_changed) return;
  if (log.view.permanent.has_expunged) expunged_.emplace_back(&log);
  if (log.view.permanent.has_stored && !log.deleted()) plan_soon(log);
}

void Compaction::plan_soon(ChannelLog& log) {
  plan(log, soon_ms(log));
  plan_history(log, soon_ms(log));
}

MonotonicMs Compaction::soon_ms(const ChannelLog& log) const {
  return turn_.scaled(size_limits_.is_tight(log) ? kMakeRoomMs : kCompactSoonMs);
}

void Compaction::plan_first_looks(ChannelLog& log, MonotonicMs delay_ms) {
  if (log.deleted()) return;
  if (log.last_removal_ts() != 0) {
    if (log.compact_ms == 0) plan(log, delay_ms);
    plan_history(log, mix(log.hash) % kFirstHistoryLooksMs);
  }
  if (needs_looks(log.name, false)) plan(expiry_, log, mix(~log.hash) % kFirstLooksMs);
}

// ---- plans ----------------------------------------------------------------------------------------------------------

void Compaction::plan(DistantLooks& looks, ChannelLog& log, MonotonicMs delay_ms) {
  looks.plan(log, witnessed_.ms() + std::min(delay_ms, kPlanAheadMaxMs), witnessed_.ms() + kNearLookMs);
}

void Compaction::review(ChannelLog& log) {
  for (DistantLooks* const looks : {&expiry_, &history_})
    looks->review(log, witnessed_.ms() + kNearLookMs);
  if (log.last_removal_ts() == 0 || log.compact_ms != 0 || jobs_.count(&log) != 0) return;
  if (!log.view.due(log).empty()) return plan(log, after_ms_);
  log.view.settle(log);
}

void Compaction::forget(ChannelLog& log) {
  due_.cancel(log, log.compact_ms);
  expiry_.cancel(log);
  history_.cancel(log);
}

bool Compaction::has_room() const {
  return !due_.due(turn_.ms()) && !expiry_.due(witnessed_.ms()) && !history_.due(witnessed_.ms());
}

const KeepRule* Compaction::rule_for(std::string_view drawing) const {
  return keep_rule_for(keep_, drawing);
}

const KeepRule* Compaction::rule_of(const Channel& channel) const {
  // An old file may belong to a new stroke, and a document needs its old strokes as much as the new ones.
  return drawing_of(channel) == channel ? rule_for(channel) : nullptr;
}

std::uint32_t Compaction::idle_days(const Channel& channel) const {
  const KeepRule* const rule = is_document(channel) ? rule_for(drawing_of(channel)) : rule_of(channel);
  return rule == nullptr ? 0 : rule->idle_days;
}

TimeUs Compaction::last_use(const ChannelLog& log) const {
  const ChannelLog* const other = logs_.find(partner_of(log.name));
  return std::max(log.last_ts(), other == nullptr ? 0 : other->last_ts());
}

void Compaction::plan_expiry(ChannelLog& log, TimeUs oldest_ts) {
  const KeepRule* const rule = rule_of(log.name);
  const auto plan_for = [&](TimeUs ts, std::uint32_t days) {
    plan(expiry_, log, witnessed_.ms_until_older(ts, days) + after_ms_ + 1);
  };
  if (rule != nullptr && rule->days != 0 && oldest_ts != 0) plan_for(oldest_ts, rule->days);
  if (const std::uint32_t days = idle_days(log.name); days != 0) plan_for(last_use(log), days);
}

void Compaction::check_idle(ChannelLog& log) {
  const std::uint32_t days = idle_days(log.name);
  const bool idle = days != 0 && log.held() && last_use(log) < witnessed_.older_than(days);
  if (idle && leads(log)) idle_.emplace_back(&log);
}

void Compaction::plan(ChannelLog& log, MonotonicMs delay_ms) {
  const MonotonicMs wait_ms = std::min(delay_ms, after_ms_) + 1;
  if (log.last_removal_ts() == 0) return plan(expiry_, log, wait_ms);
  due_.plan(log, log.compact_ms, turn_.ms() + wait_ms);
}

void Compaction::plan_history(ChannelLog& log, MonotonicMs delay_ms) {
  plan(history_, log, delay_ms);
}

void Compaction::on_committed(const ChannelLogs::Batch& strokes, const std::vector<Channel>& duplicates) {
  for (const Channel& channel : duplicates) {
    ChannelLog& log = logs_.at(channel);
    if (log.last_removal_ts() != 0) plan(log, turn_.scaled(kCompactSoonMs));
  }
  const std::size_t expunged_before = expunged_.size();
  for (const ChannelLogs::Appended& appended : strokes) {
    ChannelLog& log = *appended.log;
    if (log.deleted()) continue;
    if (!keep_.empty()) {
      if (log.upkeep.expiry_ms == 0) plan_expiry(log, appended.stroke->ts);
      const KeepRule* const rule = rule_of(log.name);
      if (rule != nullptr && rule->strokes != 0 && ++log.upkeep.added_recently >= rule->strokes / kLooksPerLimit)
        plan(log, turn_.scaled(kCompactSoonMs));
    }
    if (log.last_removal_ts() == 0) continue;
    const Stroke& stroke = *appended.stroke;
    if (stroke.removes != nullptr) {
      log.removed_recently += strokes_named(log, *stroke.removes);
      const bool many = log.removed_recently >= std::max(kManyRemoved, log.committed_strokes() / kLargePart);
      // Each node that opens a document reads its whole log.
      const bool soon = many || !log.view.duplicates().empty() || log.view.has_no_history || is_document(log.name);
      plan(log, soon ? soon_ms(log) : after_ms_);
      if (removes_for_good(*stroke.removes)) plan_soon(log);
      if (removes_for_good(*stroke.removes, kExpunged)) expunged_.emplace_back(&log);
    } else if (log.view.for_reader(appended.stroke, true) != appended.stroke) {
      plan(log, turn_.scaled(kCompactSoonMs));
    } else if (stroke.ts < log.last_removal_ts() + kClockErrorUs) {
      // A removal that was stored before may name it.
      plan(log, after_ms_);
    }
  }
  // Free pages of the store may have strokes that were deleted before they were removed permanently.
  if (expunged_.size() > expunged_before) turn_.emit(MetaEntry{kDeletedEntry, std::to_string(turn_.now().wall_us)});
}

std::vector<NodeIx> Compaction::other_homes(const ChannelLog& log) const {
  std::vector<NodeIx> others = log.homes;
  others.erase(std::remove(others.begin(), others.end(), cluster_.self()), others.end());
  // Homes on this machine count only if no other machine has one.
  const auto is_here = [this](NodeIx home) { return cluster_.layout().same_machine(home, cluster_.self()); };
  if (!std::all_of(others.begin(), others.end(), is_here))
    others.erase(std::remove_if(others.begin(), others.end(), is_here), others.end());
  return others;
}

/// A channel with a single home, or none, has no other node that keeps it for certain.
/// A move hands over only the history of strokes that were committed when it came to the channel. So a next home needs the others whole.
bool Compaction::has_copy_elsewhere(const ChannelLog& log, const Cursor& upto) const {
  const auto is_at_one = [&](const std::vector<NodeIx>& homes) {
    return homes.empty() || std::any_of(homes.begin(), homes.end(), [&](NodeIx home) {
             return home == cluster_.self() || copies_.has(home, log, upto);
           });
  };
  const Layout* const next = cluster_.moving_to();
  return is_at_one(other_homes(log)) && (next == nullptr || is_at_one(next->homes(log.hash)));
}

/// A gap answers the retries of its strokes with an acknowledgement, so they need as many copies as for any other. Only homes count,
/// because these copies become the history, and no other node gets its history back after it has lost its disk.
bool Compaction::has_quorum(const ChannelLog& log, const Cursor& upto) const {
  Quorum quorum = cluster_.quorum();
  for (const NodeIx home : log.all_homes()) {
    if (home == cluster_.self() || copies_.has(home, log, upto)) quorum.add(home);
  }
  return log.homes.empty() || quorum.is_reached();
}

void Compaction::require_copies(const ChannelLog& log, const Cursor& upto) const {
  if (log.homes.empty()) return;
  const bool is_only_home = log.self_home && log.homes.size() == 1;
  for (const auto& [origin, origin_log] : log.origins) {
    const Seq seq = upto.at(origin);
    if (seq == 0) continue;
    const std::size_t disks = copies_.disks_with(origin_log, seq);
    require(disks >= 2 || is_only_home, "removals are compacted only when another node has them");
    require(disks >= cluster_.layout().list()->ack, "removals are compacted only when a quorum of nodes has them");
  }
}

void Compaction::begin(ChannelLog& log) {
  Job& job = jobs_.emplace(&log, Job{log.committed(), turn_.ms(), log.view.due(log)}).first->second;
  job.is_whole = std::exchange(log.view.needs_whole_compaction, false) || !log.view.duplicates().empty();
  job.search_version = log.view.search.version;
  if (idle_days(log.name) != 0) job.partner = &logs_.wake(partner_of(log.name), Urgency::background);
  for (const NodeIx home : log.all_homes()) {
    if (home != cluster_.self() && membership_.up(home)) copies_.ask(home, log);
  }
}

void Compaction::tick() {
  continue_first_pass();
  forget_next();
  while (jobs_.size() < kJobsMax) {
    ChannelLog* log = due_.take_due(turn_.ms());
    if (log != nullptr) log->compact_ms = 0;
    if (log == nullptr) log = expiry_.take_due(witnessed_.ms());
    if (log == nullptr) break;
    if (jobs_.count(log) == 0) {
      begin(*log);
    } else {
      plan(*log, turn_.scaled(kCompactAgainMs));
    }
  }
  for (auto it = jobs_.begin(); it != jobs_.end();)
    it = it->second.is_at_store || continue_job(*it->first, it->second) ? std::next(it) : jobs_.erase(it);
}

bool Compaction::continue_job(ChannelLog& log, Job& job) {
  if (log.deleted()) return false;
  const bool knows_use = !job.partner || (*job.partner)->is_known();
  if (knows_use && !std::exchange(job.is_idle_checked, true)) check_idle(log);
  if (!knows_use || !has_copy_elsewhere(log, job.upto) || !has_quorum(log, job.upto)) {
    const bool is_late = turn_.ms() >= job.began_ms + kAnswerMs;
    if (!is_late) return true;
    log.view.needs_whole_compaction |= job.is_whole;
    plan(log, turn_.scaled(kCompactAgainMs));
    return false;
  }
  job.is_at_store = true;
  log.removed_recently = log.upkeep.added_recently = 0;
  Compact compact{0, log.name, job.upto};
  require_copies(log, compact.upto);
  const KeepRule* const rule = rule_of(log.name);
  const bool has_limits = rule != nullptr && (rule->strokes != 0 || rule->days != 0);
  if (has_limits) {
    compact.keep_strokes = rule->strokes;
    const TimeUs now_us = turn_.now().wall_us;
    compact.keys_since = now_us - std::min(now_us, 1000 * turn_.scaled(kKeyLifetimeMs));
    if (rule->days != 0) compact.keep_since = witnessed_.older_than(rule->days);
  }
  if (!job.is_whole && !has_limits) compact.removed = job.due;
  if (history_days(log.name) != 0) compact.removed_at = witnessed_.minutes();
  store_.send(std::move(compact), [this, of = ChannelRef(&log)](const Compacted& event) { on_compacted(*of, event); });
  return true;
}

/// The first home that is up writes removals on behalf of all. Without homes it is the first node.
bool Compaction::leads(const ChannelLog& log) const {
  const std::vector<NodeIx> order = log.homes.empty() ? cluster_.order(log.hash) : log.homes;
  const auto first = std::find_if(order.begin(), order.end(),
                                  [this](NodeIx node) { return node == cluster_.self() || membership_.up(node); });
  return first != order.end() && *first == cluster_.self();
}

// ---- the history ----------------------------------------------------------------------------------------------------

std::uint64_t Compaction::history_days(const Channel& channel) const {
  return history_minutes(keep_, channel) / kDayMinutes;
}

std::optional<std::uint64_t> Compaction::removed_at(const AgedStroke& aged) const {
  const Channel& channel = aged.stroke->channel;
  const std::uint64_t lasts = history_minutes(keep_, channel);
  const KeepRule* const rule = rule_of(channel);
  const bool is_outdated = rule != nullptr && rule->days != 0 && aged.stroke->ts < witnessed_.older_than(rule->days);
  if (lasts == 0 || aged.age_minutes > lasts || is_outdated) return std::nullopt;
  // Only a store that an earlier release has created can be too young for that age.
  return witnessed_.minutes() - std::min(aged.age_minutes, witnessed_.minutes() - 1);
}

void Compaction::plan_arrived(ChannelLog& log, std::uint64_t removed_at) {
  const std::uint64_t now = witnessed_.minutes();
  std::uint64_t left = std::max(now, removed_at + history_minutes(keep_, log.name)) - now;
  // Some of them may soon be older than the channel's KeepRule allows.
  if (const KeepRule* const rule = rule_of(log.name); rule != nullptr && rule->days != 0)
    left = std::min(left, kDayMinutes);
  plan_history(log, (left + 1) * kMinuteMs);
}

bool Compaction::has_no_history(const Channel& channel) const {
  const KeepRule* const rule = rule_of(channel);
  return rule != nullptr && rule->history_days == 0;
}

void Compaction::forget_next() {
  ChannelLog* const next = is_forgetting_ ? nullptr : history_.take_due(witnessed_.ms());
  if (next == nullptr || next->deleted()) return;
  ChannelLog& log = *next;
  const std::uint64_t now = witnessed_.minutes();
  const std::uint64_t days = history_days(log.name);
  Compact compact{0, log.name, {}};
  compact.forget_before = days == 0 ? UINT64_MAX : now - std::min(now, days * kDayMinutes);
  if (const KeepRule* const rule = rule_of(log.name); rule != nullptr && rule->days != 0) {
    compact.keep_since = witnessed_.older_than(rule->days);
  }
  is_forgetting_ = true;
  store_.send(std::move(compact), [this, of = ChannelRef(&log)](const Compacted& event) {
    is_forgetting_ = false;
    on_forgotten(*of, event);
    if (event.done) forget_next();
  });
}

void Compaction::on_forgotten(ChannelLog& log, const Compacted& event) {
  if (log.deleted()) return;
  count_freed(log, event);
  if (!event.done) return plan_history(log, turn_.scaled(kCompactAgainMs));
  if (event.oldest_removed == 0) return;
  const std::uint64_t lasts = history_days(log.name) * kDayMinutes;
  const std::uint64_t due = event.oldest_removed + lasts;
  const std::uint64_t now = witnessed_.minutes();
  MonotonicMs wait_ms = (due - std::min(due, now) + 1) * kMinuteMs;
  if (const KeepRule* const rule = rule_of(log.name); rule != nullptr && rule->days != 0) {
    wait_ms = std::min(wait_ms, witnessed_.ms_until_older(event.oldest_removed_ts, rule->days) + after_ms_);
  }
  plan_history(log, std::max(wait_ms, lasts * kMinuteMs / kHistoryLatePart));
}

// ---- the store's answers --------------------------------------------------------------------------------------------

void Compaction::count_freed(ChannelLog& log, const Compacted& event) {
  log.free_bytes(event.freed_bytes);
  size_limits_.review(log);
}

void Compaction::on_compacted(ChannelLog& log, const Compacted& event) {
  const Job job = std::move(jobs_.extract(&log).mapped());
  removed_ += event.removed;
  if (log.deleted()) return;
  // A repair, which a search follows, may have brought strokes back.
  if (event.done && job.search_version == log.view.search.version) log.view.on_compacted(log, job.due);
  if (!event.done) log.view.needs_whole_compaction |= job.is_whole;
  count_freed(log, event);
  if (event.removed != 0 && history_days(log.name) != 0) plan_arrived(log, witnessed_.minutes());
  if (!event.done) plan(log, turn_.scaled(kCompactAgainMs));
  plan_expiry(log, event.oldest_ts);
  if (event.has_keys) plan(expiry_, log, turn_.scaled(kKeyLifetimeMs));
  require(
      event.expired.empty() || (!keep_.empty() && drawing_of(log.name) == log.name && log.name != kDeletionsChannel),
      "strokes expire only in drawings, and only by a keep rule");
  RangeSet removes = event.duplicates;
  // While most nodes are away, or this node's clock is wrong, nothing is too old.
  const bool may_expire = membership_.missing() * 2 < cluster_.size() && !clocks_.is_wrong();
  if (!may_expire && !event.expired.empty()) plan(expiry_, log, after_ms_ + turn_.scaled(kCompactAgainMs));
  // Without homes nobody knows which nodes have the strokes. Each removes what it finds: twice does no harm.
  const bool removes_for_all = log.homes.empty() || leads(log);
  if (may_expire && removes_for_all) removes.add(event.expired);
  // Perhaps no other node has a mark that lacks its removal: see add_unnamed().
  if (removes.empty() || !(removes_for_all || removes_for_good(removes))) return;
  publisher_.remove(log, removes);
  if (event.duplicates.empty()) return;
  // The store may refuse that removal, and only a read of the whole log finds these strokes again.
  log.view.needs_whole_compaction = true;
  plan(log, turn_.scaled(kCompactAgainMs));
}

}  // namespace inkmesh::core
