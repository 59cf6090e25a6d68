// How channels come into memory and leave it: a part of ChannelLogs.
#include <algorithm>
#include <utility>

#include "base/invariant.h"
#include "core/log/channel_log.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

/// So many channels rest() looks at, and one in so many. So it comes to each within 10 s.
constexpr std::size_t kLookedAtOnce = 20;
constexpr std::size_t kLooksForAll = 200;
/// Further looks for each channel that was woken: a pass over the store must not outrun rest().
constexpr std::size_t kLooksForWoken = 4;
constexpr std::size_t kPlansPerWrite = 2000;

}  // namespace

void ChannelLogs::start(const StoreAtStart& stored) {
  held_channels_ = stored.channels;
  has_index_ = stored.has_index;
  load(add(kDeletionsChannel, channel_hash(kDeletionsChannel)), stored.of_deletions);
}

ChannelLog* ChannelLogs::find(const Channel& channel) {
  ChannelLog* const* found = by_name_.find(channel);
  return found != nullptr && (*found)->is_known() ? *found : nullptr;
}

ChannelLog& ChannelLogs::at(const Channel& channel) {
  ChannelLog* const found = find(channel);
  require(found != nullptr, "a channel is used only while its heads are known");
  return *found;
}

bool ChannelLogs::is_in_memory(const Channel& channel) const {
  return by_name_.find(channel) != nullptr;
}

ChannelLog& ChannelLogs::add(Channel name, std::uint64_t hash) {
  auto log = std::make_unique<ChannelLog>();
  log->name = std::move(name);
  log->hash = hash;
  log->withheld.has_no_history = has_no_history_ && has_no_history_(log->name);
  set_homes(*log);
  ChannelLog& added = *log;
  channels_.emplace(std::pair(added.hash, added.name), std::move(log));
  by_name_.at(added.name) = &added;
  awake_.push_back(&added);
  ++woken_;
  return added;
}

// ---- from the store into memory -------------------------------------------------------------------------------------

void ChannelLogs::ask_for_filter() {
  if (uses_filter_) earlier_drawings_ = index_.ask<DrawingsFiltered>(FilterDrawings{filter_.words()});
}

void ChannelLogs::on_filtered() {
  const std::optional<DrawingsFiltered> earlier = earlier_drawings_.take();
  if (!earlier || !earlier->filter) return;
  filter_.add(*earlier->filter);
  is_filter_whole_ = true;
}

ChannelLog& ChannelLogs::wake(const Channel& channel, Urgency urgency) {
  ChannelLog* const* const found = by_name_.find(channel);
  ChannelLog& log = found == nullptr ? add(channel, channel_hash(channel)) : **found;
  if (found == nullptr && has_nothing_at_rest(log.hash)) load(log, {});
  log.is_touched = true;
  ask_for(log, urgency);
  return log;
}

/// An urgent query may overtake an earlier one. Both have the same answer, because the channel does not change before the first.
void ChannelLogs::ask_for(ChannelLog& log, Urgency urgency) {
  using Whereabouts = ChannelLog::Whereabouts;
  const Whereabouts asked = urgency == Urgency::urgent ? Whereabouts::asked_urgently : Whereabouts::asked;
  if (log.whereabouts_ >= asked) return;
  log.whereabouts_ = asked;
  unasked_.at(static_cast<std::size_t>(urgency)).emplace_back(&log);
}

void ChannelLogs::flush_look_ups() {
  for (const Urgency urgency : {Urgency::urgent, Urgency::background}) {
    std::vector<ChannelRef>& logs = unasked_.at(static_cast<std::size_t>(urgency));
    if (logs.empty()) continue;
    LookUp look_up{{}, urgency == Urgency::urgent};
    for (const ChannelRef& log : logs)
      look_up.channels.push_back(log->name);
    const Ticket ticket = turn_.next_ticket();
    asked_.emplace(ticket, std::exchange(logs, {}));
    turn_.emit(AskIndex{ticket, std::move(look_up)});
  }
}

std::vector<ChannelLogs::Woken> ChannelLogs::on_answer(IndexAnswered event) {
  std::vector<Woken> woken;
  const auto asked = asked_.extract(event.ticket);
  if (asked.empty()) {
    index_.on_answer(std::move(event));
    on_given_away();
    on_filtered();
    return woken;
  }
  auto stored = std::get<LookedUp>(event.answer).channels.begin();
  for (auto next = asked.mapped().begin(); next != asked.mapped().end(); ++next, ++stored) {
    ChannelLog& log = **next;
    if (log.whereabouts_ >= ChannelLog::Whereabouts::known) continue;
    if (stored->is_leaving) {
      log.given_ = stored->given;
      give_away(log);
      continue;
    }
    const std::uint32_t origins_max = channel_origins_max_;
    load(log, *stored);
    if (log.held_origins_ > std::max(origins_max, kOriginsMany)) warn_of_origins(log);
    woken.push_back({&log, stored->is_changed});
  }
  return woken;
}

bool ChannelLogs::is_urgent(Ticket query) const {
  const auto asked = asked_.find(query);
  return asked != asked_.end() && asked->second.front()->whereabouts_ == ChannelLog::Whereabouts::asked_urgently;
}

/// The store may have kept some of the channels.
void ChannelLogs::on_given_away() {
  const std::optional<GivenAway> gone = erasing_.answer.take();
  if (!gone) return;
  held_channels_ -= gone->channels;
  given_away_ += gone->channels;
  for (const ChannelRef& log : std::exchange(erasing_.logs, {})) {
    log->whereabouts_ = ChannelLog::Whereabouts::unasked;
    ask_for(*log, Urgency::urgent);
  }
}

void ChannelLogs::load(ChannelLog& log, const StoredChannel& stored) {
  log.whereabouts_ = ChannelLog::Whereabouts::known;
  for (const StoredHead& head : stored.heads) {
    OriginLog& origin_log = log.of(head.origin);
    origin_log.visible_ = origin_log.appended_ = origin_log.committed_ = head.seq;
    origin_log.hash_appended_ = origin_log.hash_committed_ = head.running_hash;
    origin_log.ts_ = head.ts;
    log.last_ts_ = std::max(log.last_ts_, head.ts);
    if (head.has_removals) log.last_removal_ts_ = std::max(log.last_removal_ts_, head.ts);
    if (head.running_hash == kUnknownHash) unknown_hashes_.push_back({&log, &origin_log});
  }
  log.withheld.lacks_stored = log.last_removal_ts_ != 0 && drawing_of(log.name) == log.name;
  log.state_hash_ = state_hash_of(stored.heads);
  log.held_origins_ = static_cast<std::uint32_t>(stored.heads.size());
  channel_origins_max_ = std::max(channel_origins_max_, log.held_origins_);
  log.given_ = stored.given;
  log.taken_ = log.last_had(own_);
  log.upkeep = stored.upkeep;
  log.stored_upkeep_ = stored.is_changed ? std::nullopt : std::optional(stored.upkeep);
  // A deletion may have come since the query, or the store may have had no room for it.
  if (!log.deletion_) log.deletion_ = stored.deletion ? stored.deletion : deleted_.find(log.name);
}

// ---- from memory into the store -------------------------------------------------------------------------------------

/// A part that refers to a channel may rely on more than its heads.
bool ChannelLogs::is_unused(const ChannelLog& log, std::uint32_t references) {
  if (log.references_ != references || !log.is_known()) return false;
  const auto has_state = [](const auto& state) { return state != nullptr; };
  if (std::any_of(log.states_.begin(), log.states_.end(), has_state)) return false;
  return std::all_of(log.origins.begin(), log.origins.end(), [](const auto& entry) {
    const OriginLog& of = entry.second;
    const bool is_stored = of.appended() == of.committed() && of.visible() == of.committed();
    return is_stored && of.recent_.empty() && of.pending_acks.empty();
  });
}

/// If only its plans keep the channel in memory, they are stored next.
bool ChannelLogs::can_rest(ChannelLog& log, Need need) {
  if (need == Need::in_memory || !is_unused(log, 0) || log.name == kDeletionsChannel) return false;
  if (need == Need::owed) return has_index_;
  if (!log.held() || log.stored_upkeep_ == log.upkeep) return true;
  if (turn_.ms() >= log.appended_ms_ + rest_ms_ && to_rest_.size() < kPlansPerWrite) to_rest_.emplace_back(&log);
  return false;
}

void ChannelLogs::rest(const Review& review) {
  store_plans(review);
  erase_leaving();
  const std::size_t some = kLookedAtOnce + awake_.size() / kLooksForAll + kLooksForWoken * std::exchange(woken_, 0);
  for (std::size_t left = std::min(awake_.size(), some); left > 0; --left) {
    ChannelLog* const log = awake_.front();
    awake_.pop_front();
    if (!log->is_known() || !can_rest(*log, review(*log))) {
      awake_.push_back(log);
      continue;
    }
    if (log->held() || log->given_) filter_.add(log->hash);
    by_name_.erase(log->name);
    channels_.erase(std::pair(log->hash, log->name));
  }
}

/// One write at a time, for many channels.
void ChannelLogs::store_plans(const Review& review) {
  if (const std::optional<PutToRestDone> answer = resting_.answer.take()) {
    for (std::size_t next = 0; answer->done && next < resting_.logs.size(); ++next) {
      const PutToRest::Item& item = resting_items_.items[next];
      if (resting_.logs[next]->state_hash_ == item.state_hash) resting_.logs[next]->stored_upkeep_ = item.upkeep;
    }
    resting_.logs.clear();
  }
  const bool is_time = turn_.ms() >= store_plans_ms_ || to_rest_.size() == kPlansPerWrite;
  if (resting_.answer.is_open() || to_rest_.empty() || !is_time) return;
  store_plans_ms_ = turn_.ms() + rest_ms_;
  resting_items_.items.clear();
  for (const ChannelRef& log : to_rest_) {
    if (review(*log) != Need::none || !is_unused(*log, 1)) continue;
    PutToRest::Item& item =
        resting_items_.items.emplace_back(PutToRest::Item{log->name, log->state_hash_, log->upkeep});
    for (const auto& [origin, of] : log->origins) {
      if (log->has_learned_hash_) item.learned.push_back({log->name, origin, of.committed(), of.running_hash()});
    }
    resting_.logs.push_back(log);
  }
  to_rest_.clear();
  if (!resting_.logs.empty()) resting_.answer = index_.ask<PutToRestDone>(resting_items_);
}

void ChannelLogs::give_away(ChannelLog& log) {
  Cursor own = log.given_.value_or(Cursor());
  for (const auto& [origin, origin_log] : log.origins) {
    if (node_of(origin) == node_of(own_)) own.raise(origin, origin_log.committed());
  }
  log.given_ = std::move(own);
  log.origins.clear();
  log.state_hash_ = log.last_removal_ts_ = log.own_back_by_ms = 0;
  log.whereabouts_ = ChannelLog::Whereabouts::leaving;
  to_erase_.emplace_back(&log);
}

void ChannelLogs::erase_leaving() {
  if (to_erase_.empty() || erasing_.answer.is_open()) return;
  GiveAway query;
  for (const ChannelRef& log : to_erase_)
    query.items.push_back({log->name, *log->given_});
  erasing_ = {index_.ask<GivenAway>(std::move(query)), std::exchange(to_erase_, {})};
}

}  // namespace inkmesh::core
