#include "core/log/channel_cache.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "base/invariant.h"
#include "core/cluster/timing.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

/// One call of rest() checks a fixed number of channels plus a fraction of all, so that it reaches each within 10 s.
constexpr std::size_t kLookedAtOnce = 20;
constexpr std::size_t kLooksForAll = 200;
constexpr std::size_t kLooksForCrowd = 50;
/// Further checks for each channel that was loaded, because a pass over the store must not load faster than rest() evicts.
constexpr std::size_t kLooksForWoken = 4;
/// So many plans are stored without waiting for more.
constexpr std::size_t kPlansWorthAWrite = 2000;
/// A write may wait for a checkpoint, which takes seconds on a busy node. The next one must take all that have become ready meanwhile.
constexpr std::size_t kPlansPerWrite = 32'000;

}  // namespace

ChannelCache::ChannelCache(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted, Origin own,
                           const CoreLimits& limits)
    : turn_(turn),
      own_(std::move(own)),
      cluster_(cluster),
      deleted_(deleted),
      rest_ms_(turn.scaled(limits.rest_ms)),
      store_(turn),
      uses_filter_(limits.filter_words != 0),
      filter_(std::max<std::size_t>(limits.filter_words, 1)) {}

std::size_t ChannelCache::new_state_place() {
  require(state_places_ < ChannelLog::kStates, "each part that keeps a state of channels has a place for it");
  return state_places_++;
}

void ChannelCache::start(const StoreAtStart& stored) {
  held_channels_ = stored.channels;
  has_index_ = stored.has_index;
  load(add(kDeletionsChannel, channel_hash(kDeletionsChannel)), stored.of_deletions);
}

ChannelLog* ChannelCache::find(const Channel& channel) {
  ChannelLog* const* found = by_name_.find(channel);
  return found != nullptr && (*found)->is_known() ? *found : nullptr;
}

ChannelLog& ChannelCache::at(const Channel& channel) {
  ChannelLog* const found = find(channel);
  require(found != nullptr, "a channel is used only while its heads are known");
  return *found;
}

bool ChannelCache::is_in_memory(const Channel& channel) const {
  return by_name_.find(channel) != nullptr;
}

/// The channels of a drawing are neighbours.
std::shared_ptr<DrawingSize> ChannelCache::drawing_beside(Channels::const_iterator added) const {
  const auto is_of_drawing = [&](Channels::const_iterator other) {
    return other->first.first == added->first.first &&
           drawing_of(other->first.second) == drawing_of(added->first.second);
  };
  if (added != channels_.begin() && is_of_drawing(std::prev(added))) return std::prev(added)->second->drawing_;
  const auto next = std::next(added);
  return next != channels_.end() && is_of_drawing(next) ? next->second->drawing_ : std::make_shared<DrawingSize>();
}

ChannelLog& ChannelCache::add(Channel name, std::uint64_t hash) {
  auto log = std::make_unique<ChannelLog>(own_);
  log->name = std::move(name);
  log->hash = hash;
  log->view.has_no_history = has_no_history_ && has_no_history_(log->name);
  set_homes(*log);
  ChannelLog& added = *log;
  added.drawing_ = drawing_beside(channels_.emplace(std::pair(added.hash, added.name), std::move(log)).first);
  by_name_.at(added.name) = &added;
  awake_.push_back(&added);
  ++woken_;
  return added;
}

// ---- heads ---------------------------------------------------------------------------------------------------------

void ChannelCache::set_head(ChannelLog& log, OriginLog& origin_log, Seq seq, std::uint64_t running_hash) {
  require(log.deleted() || seq >= origin_log.committed_, "a head never moves back");
  require(seq <= origin_log.appended_, "committed <= appended");
  const bool held = log.held();
  log.stored_upkeep_.reset();
  if (origin_log.committed_ == 0 && seq != 0)
    channel_origins_max_ = std::max(channel_origins_max_, ++log.held_origins_);
  if (running_hash == kUnknownHash && origin_log.hash_committed_ != kUnknownHash)
    unknown_hashes_.push_back({&log, &origin_log});
  log.state_hash_ ^= origin_log.head_hash();
  log.committed_strokes_ += seq - origin_log.committed_;
  origin_log.committed_ = seq;
  origin_log.hash_committed_ = running_hash;
  log.state_hash_ ^= origin_log.head_hash();
  held_channels_ += std::uint64_t{log.held()} - std::uint64_t{held};  // also one less
}

// ---- homes ----------------------------------------------------------------------------------------------------------

void ChannelCache::set_homes(ChannelLog& log) const {
  log.homes = cluster_.homes(log.hash);
  log.self_home = log.is_home(cluster_.self());
  log.joint_homes.clear();
  if (cluster_.moving_to() == nullptr) return;
  log.joint_homes = log.homes;
  for (const NodeIx home : cluster_.next()->homes(log.hash)) {
    if (!log.is_home(home)) log.joint_homes.push_back(home);
  }
}

void ChannelCache::follow_lists() {
  for (const auto& [key, log] : channels_)
    set_homes(*log);
}

// ---- from the store into memory -------------------------------------------------------------------------------------

void ChannelCache::ask_for_filter() {
  if (!uses_filter_) return;
  store_.send(AskIndex{0, FilterDrawings{filter_.words()}}, [this](const IndexAnswered& event) {
    const auto& earlier = std::get<DrawingsFiltered>(event.answer).filter;
    if (!earlier) return;
    filter_.add(*earlier);
    is_filter_whole_ = true;
  });
}

ChannelLog& ChannelCache::wake(const Channel& channel, Urgency urgency) {
  ChannelLog* const* const found = by_name_.find(channel);
  ChannelLog& log = found == nullptr ? add(channel, channel_hash(channel)) : **found;
  if (found == nullptr && has_nothing_at_rest(log.hash)) load(log, {});
  log.is_touched = true;
  ask_for(log, urgency);
  return log;
}

/// An urgent query may overtake an earlier one. Both have the same answer, because the channel does not change before the first.
void ChannelCache::ask_for(ChannelLog& log, Urgency urgency) {
  using Whereabouts = ChannelLog::Whereabouts;
  const Whereabouts asked = urgency == Urgency::urgent ? Whereabouts::asked_urgently : Whereabouts::asked;
  if (log.whereabouts_ >= asked) return;
  log.whereabouts_ = asked;
  unasked_.at(static_cast<std::size_t>(urgency)).emplace_back(&log);
}

void ChannelCache::flush_look_ups() {
  for (const Urgency urgency : {Urgency::urgent, Urgency::background}) {
    std::vector<ChannelRef>& logs = unasked_.at(static_cast<std::size_t>(urgency));
    if (logs.empty()) continue;
    LookUp look_up{{}, urgency == Urgency::urgent};
    for (const ChannelRef& log : logs)
      look_up.channels.push_back(log->name);
    store_.send(AskIndex{0, std::move(look_up)}, [this, asked = std::exchange(logs, {})](const IndexAnswered& event) {
      on_looked_up(asked, std::get<LookedUp>(event.answer));
    });
  }
}

void ChannelCache::on_looked_up(const std::vector<ChannelRef>& logs, const LookedUp& answer) {
  require(answer.channels.size() == logs.size(), "the index answers for each channel");
  loaded_.is_urgent = logs.front()->whereabouts_ == ChannelLog::Whereabouts::asked_urgently;
  auto stored = answer.channels.begin();
  for (auto next = logs.begin(); next != logs.end(); ++next, ++stored) {
    ChannelLog& log = **next;
    if (log.whereabouts_ >= ChannelLog::Whereabouts::known) continue;
    if (stored->is_leaving) {
      log.given_ = stored->given;
      give_away(log);
      continue;
    }
    load(log, *stored);
    loaded_.channels.push_back({&log, stored->is_changed});
  }
}

/// The store may have kept some of the channels.
void ChannelCache::on_given_away(const std::vector<ChannelRef>& logs, const GivenAway& gone) {
  is_erasing_ = false;
  held_channels_ -= gone.channels;
  given_away_ += gone.channels;
  for (const ChannelRef& log : logs) {
    log->whereabouts_ = ChannelLog::Whereabouts::unasked;
    ask_for(*log, Urgency::urgent);
  }
}

void ChannelCache::load(ChannelLog& log, const StoredChannel& stored) {
  log.whereabouts_ = ChannelLog::Whereabouts::known;
  for (const StoredHead& head : stored.heads) {
    OriginLog& origin_log = log.of(head.origin);
    origin_log.fanned_out = origin_log.visible_ = origin_log.appended_ = origin_log.committed_ = head.seq;
    origin_log.hash_appended_ = origin_log.hash_committed_ = head.running_hash;
    origin_log.ts_ = head.ts;
    origin_log.has_removals_ = head.has_removals;
    log.committed_strokes_ += head.seq;
    log.last_ts_ = std::max(log.last_ts_, head.ts);
    if (head.has_removals) log.last_removal_ts_ = std::max(log.last_removal_ts_, head.ts);
    if (head.running_hash == kUnknownHash) unknown_hashes_.push_back({&log, &origin_log});
  }
  log.view.on_loaded(log, stored.forgotten);
  if (!log.drawing_->is_loaded) *log.drawing_ = {true, stored.drawing_bytes, stored.drawing_bytes};
  // It has some only if it is loaded again after give_away().
  if (log.bytes_ > stored.bytes) log.free_bytes(log.bytes_ - stored.bytes);
  log.bytes_ = stored.bytes;
  log.state_hash_ = state_hash_of(stored.heads);
  log.held_origins_ = static_cast<std::uint32_t>(stored.heads.size());
  channel_origins_max_ = std::max(channel_origins_max_, log.held_origins_);
  log.given_ = stored.given;
  log.taken_ = log.last_had(own_);
  log.upkeep = stored.upkeep;
  // The upkeep is stored at eviction, so that of a changed channel is out of date.
  const bool may_have_orphans = stored.heads.size() > 1 || log.last_removal_ts_ != 0;
  if (stored.upkeep.has_duplicates || (stored.is_changed && may_have_orphans)) log.suspect_view();
  log.stored_upkeep_ = stored.is_changed ? std::nullopt : std::optional(stored.upkeep);
  // A deletion may have come since the query, or the store may have had no room for it.
  if (!log.deletion_) log.deletion_ = stored.deletion ? stored.deletion : deleted_.find(log.name);
  log.freeze_op = std::max(log.freeze_op, stored.freeze_op);
}

// ---- from memory into the store -------------------------------------------------------------------------------------

void ChannelCache::set_free_memory(std::uint64_t free_bytes, std::size_t open_channels) {
  const std::size_t not_open = awake_.size() - std::min(awake_.size(), open_channels);
  crowd_ = not_open * kChannelMemoryBytes > free_bytes / 4 ? not_open : 0;
  has_free_memory_ = free_bytes != 0;
}

bool ChannelCache::has_eviction_backlog() const {
  return is_crowded() && to_rest_.size() + resting_.size() >= kPlansWorthAWrite;
}

bool ChannelCache::has_room_for(const ChannelLog& log) const {
  return has_free_memory_ || log.appended_ms_ != 0 || to_rest_.size() + resting_.size() < kPlansPerWrite;
}

MonotonicMs ChannelCache::rest_ms() const {
  return is_crowded() ? std::min(rest_ms_, kQuietMs) : rest_ms_;
}

/// A part that refers to a channel may rely on more than its heads.
bool ChannelCache::is_unused(const ChannelLog& log, std::uint32_t references) {
  if (log.references_ != references || !log.is_known()) return false;
  const auto has_state = [](const auto& state) { return state != nullptr; };
  if (std::any_of(log.states_.begin(), log.states_.end(), has_state)) return false;
  return std::all_of(log.active_.begin(), log.active_.end(), [](const OriginLog& of) {
    const bool is_stored = of.appended() == of.committed() && of.visible() == of.committed();
    return is_stored && of.recent_.empty() && of.pending_acks.empty();
  });
}

/// If only its plans keep the channel in memory, they are stored next.
bool ChannelCache::can_rest(ChannelLog& log, Need need) {
  if (need == Need::in_memory || !is_unused(log, 0) || log.name == kDeletionsChannel) return false;
  if (need == Need::owed) return has_index_;
  if (!log.held() || log.stored_upkeep_ == log.upkeep) return true;
  if (turn_.ms() >= log.appended_ms_ + rest_ms() && to_rest_.size() < kPlansPerWrite) to_rest_.emplace_back(&log);
  return false;
}

void ChannelCache::rest(const Review& review) {
  store_plans(review);
  erase_leaving();
  const std::size_t some = kLookedAtOnce + awake_.size() / kLooksForAll + crowd_ / kLooksForCrowd +
                           kLooksForWoken * std::exchange(woken_, 0);
  for (std::size_t left = std::min(awake_.size(), some); left > 0; --left) {
    ChannelLog* const log = awake_.front();
    awake_.pop_front();
    log->deactivate_idle();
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
void ChannelCache::store_plans(const Review& review) {
  if (const std::optional<PutToRestDone> answer = rest_answer_.take()) {
    for (std::size_t next = 0; answer->done && next < resting_.size(); ++next) {
      const PutToRest::Item& item = resting_items_.items[next];
      if (resting_[next]->state_hash_ == item.state_hash) resting_[next]->stored_upkeep_ = item.upkeep;
    }
    resting_.clear();
  }
  const bool is_time = turn_.ms() >= store_plans_ms_ || to_rest_.size() >= kPlansWorthAWrite;
  if (rest_answer_.is_open() || to_rest_.empty() || !is_time) return;
  store_plans_ms_ = turn_.ms() + rest_ms();
  resting_items_.items.clear();
  for (const ChannelRef& log : to_rest_) {
    if (review(*log) != Need::none || !is_unused(*log, 1)) continue;
    PutToRest::Item& item =
        resting_items_.items.emplace_back(PutToRest::Item{log->name, log->state_hash_, log->upkeep});
    for (const auto& [origin, of] : log->origins) {
      if (log->has_learned_hash_) item.learned.push_back({log->name, origin, of.committed(), of.running_hash()});
    }
    resting_.push_back(log);
  }
  to_rest_.clear();
  if (!resting_.empty()) rest_answer_ = store_.ask<PutToRestDone>(resting_items_);
}

void ChannelCache::give_away(ChannelLog& log) {
  Cursor own = log.given_.value_or(Cursor());
  for (const auto& [origin, origin_log] : log.origins) {
    require(origin_log.appended() == origin_log.committed(), "a copy is dropped only when no write to it is open");
    require(origin_log.peers.empty(), "a dropped copy leaves no bytes in a peer's window");
    if (node_of(origin) == node_of(own_)) own.raise(origin, origin_log.committed());
  }
  log.given_ = std::move(own);
  log.active_.clear();
  log.origins.clear();
  log.own_ = nullptr;
  log.committed_strokes_ = log.state_hash_ = log.last_removal_ts_ = log.own_back_by_ms = 0;
  log.whereabouts_ = ChannelLog::Whereabouts::leaving;
  to_erase_.emplace_back(&log);
}

void ChannelCache::erase_leaving() {
  if (to_erase_.empty() || is_erasing_) return;
  GiveAway query;
  for (const ChannelRef& log : to_erase_)
    query.items.push_back({log->name, *log->given_});
  is_erasing_ = true;
  store_.send(AskIndex{0, std::move(query)}, [this, logs = std::exchange(to_erase_, {})](const IndexAnswered& event) {
    on_given_away(logs, std::get<GivenAway>(event.answer));
  });
}

}  // namespace inkmesh::core
