#include "core/channel_log.h"

#include <string>

#include "base/invariant.h"
#include "core/gaps.h"
#include "core/timing.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kRecentStrokes = 64;
/// Channels that trim_quiet() looks at.
constexpr std::size_t kTrimAtOnce = 3000;
/// So many channels rest() looks at, and one in so many. So it comes to each within 10 s.
constexpr std::size_t kLookedAtOnce = 20;
constexpr std::size_t kLooksForAll = 200;

/// A channel's hash, shifted by this, is its part of SharedChannels.
constexpr unsigned kPartShift = 56;
/// Channels that prepare_next_list() looks at, or one part if that has more.
constexpr std::size_t kPreparedAtOnce = 5000;

constexpr const char* kLongCursor =
    "each restart of a node that draws in the channel adds an origin. A cursor of over 400 origins does not fit into "
    "an HTTP request, one of over 3000 does not fit into a subscription: such clients load the channel from the start. "
    "Restart nodes less often, or continue in a new channel";

template <typename Head>
Cursor cursor_of(const ChannelLog& log, Head head) {
  Cursor::Map seqs;
  seqs.reserve(log.origins.size());
  for (const auto& [origin, origin_log] : log.origins) {
    if (head(origin_log) != 0) seqs.emplace_back(origin, head(origin_log));
  }
  return Cursor(std::move(seqs));
}

template <typename Peers>
auto place_of_peer(Peers& peers, NodeIx node) {
  // By peer, and with an entry for nearly every peer: the entry is at the node's own number or just before it. In
  // clusters of hundreds of nodes a binary search misses the cache at each step.
  const auto begin = peers.begin();
  const auto end = begin + static_cast<std::ptrdiff_t>(std::min<std::size_t>(peers.size(), std::size_t{node} + 1));
  for (std::ptrdiff_t back = 1; back <= std::min<std::ptrdiff_t>(end - begin, 2); ++back) {
    if ((end - back)->peer == node) return end - back;
  }
  return std::lower_bound(begin, end, node, [](const PeerProgress& progress, NodeIx of) { return progress.peer < of; });
}

}  // namespace

std::uint64_t head_hash(const Origin& origin, Seq seq, std::uint64_t running_hash) {
  return seq == 0 ? 0 : mix(channel_hash(origin) ^ mix(seq ^ mix(running_hash)));
}

// ---- one origin, one channel ----------------------------------------------------------------------------------------

StrokePtr OriginLog::recent(Seq seq) const {
  if (seq < first_recent() || seq > appended_) return nullptr;
  // Without gaps a stroke is as far from the end as its number.
  const std::uint64_t after = appended_ - seq;
  std::size_t end = recent_.size();
  if (after < end && recent_.at(end - 1 - static_cast<std::size_t>(after))->seq == seq) {
    return recent_.at(end - 1 - static_cast<std::size_t>(after));
  }
  std::size_t begin = 0;
  while (begin < end) {
    const std::size_t middle = (begin + end) / 2;
    if (recent_.at(middle)->seq < seq) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return recent_.at(begin);
}

PeerProgress& OriginLog::progress(NodeIx peer) {
  const auto it = place_of_peer(peers, peer);
  if (it != peers.end() && it->peer == peer) return *it;
  PeerProgress fresh;
  fresh.peer = peer;
  return *peers.insert(it, fresh);
}

const PeerProgress* OriginLog::find_progress(NodeIx peer) const {
  const auto it = place_of_peer(peers, peer);
  return it == peers.end() || it->peer != peer ? nullptr : &*it;
}

OriginLog& ChannelLog::of(const Origin& origin) {
  const auto [it, made] = origins.try_emplace(origin);
  if (made) it->second.origin_ = &it->first;
  return it->second;
}

OriginLog* ChannelLog::find(std::string_view origin) {
  const auto it = origins.find(origin);
  return it == origins.end() ? nullptr : &it->second;
}

const OriginLog* ChannelLog::find(std::string_view origin) const {
  const auto it = origins.find(origin);
  return it == origins.end() ? nullptr : &it->second;
}

Cursor ChannelLog::visible() const {
  return cursor_of(*this, [](const OriginLog& log) { return log.visible(); });
}

Cursor ChannelLog::committed() const {
  return cursor_of(*this, [](const OriginLog& log) { return log.committed(); });
}

Cursor ChannelLog::appended() const {
  return cursor_of(*this, [](const OriginLog& log) { return log.appended(); });
}

// ---- all channels ---------------------------------------------------------------------------------------------------

ChannelLogs::ChannelLogs(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted,
                         WitnessedTime& witnessed, Origin own, Durability durability, const CoreLimits& limits)
    : turn_(turn),
      cluster_(cluster),
      deleted_(deleted),
      witnessed_(witnessed),
      own_(std::move(own)),
      durability_(durability),
      publish_bytes_max_(limits.publish_bytes),
      run_bytes_max_(limits.run_bytes) {}

void ChannelLogs::load(const std::vector<StoredHead>& heads) {
  RestingChannel channel;
  for (auto head = heads.begin(); head != heads.end();) {
    require(last_loaded_ < head->channel, "stored heads are ordered by channel");
    last_loaded_ = channel.name = head->channel;
    channel.heads.clear();
    channel.last_ts = channel.last_removal_ts = 0;
    for (; head != heads.end() && head->channel == channel.name; ++head) {
      channel.heads.push_back({&head->origin, head->seq, head->running_hash, head->ts});
      channel.last_ts = std::max(channel.last_ts, head->ts);
      if (head->has_removals) channel.last_removal_ts = std::max(channel.last_removal_ts, head->ts);
    }
    load(channel);
  }
}

void ChannelLogs::load(RestingChannel& channel) {
  channel.hash = channel_hash(channel.name);
  channel.upkeep.unchecked = true;
  resting_.put(channel);
  ++held_channels_;
  share(shared_, cluster_.homes(channel.hash), channel.hash, {state_of(channel), 1});
  const auto origins = static_cast<std::uint32_t>(channel.heads.size());
  if (origins > kOriginsMany) ++loaded_with_many_origins_;
  if (origins > channel_origins_max_) longest_loaded_ = channel.name;
  channel_origins_max_ = std::max(channel_origins_max_, origins);
  const bool is_hash_missing = std::any_of(channel.heads.begin(), channel.heads.end(),
                                           [](const auto& head) { return head.running_hash == kUnknownHash; });
  if (is_hash_missing) wake(channel.name, channel.hash);  // the hash is asked for
}

void ChannelLogs::start() {
  started_ = true;
  if (loaded_with_many_origins_ == 0) return;
  turn_.log(Severity::warning, std::to_string(loaded_with_many_origins_) + " channels have more than " +
                                   std::to_string(kOriginsMany) + " origins; channel " + longest_loaded_ +
                                   " has the most, " + std::to_string(channel_origins_max_) + ": " + kLongCursor);
}

ChannelLog& ChannelLogs::open(const Channel& channel) {
  if (ChannelLog* const found = find(channel)) return *found;
  const std::uint64_t hash = channel_hash(channel);
  ChannelLog& log = add(channel, hash);
  log.deleted_ = deleted_.find(channel, hash) != nullptr;
  return log;
}

ChannelLog* ChannelLogs::find(const Channel& channel) {
  const std::uint64_t hash = channel_hash(channel);
  ChannelLog* const* found = by_name_.find(hash, channel);
  return found == nullptr ? wake(channel, hash) : *found;
}

ChannelLog& ChannelLogs::add(Channel name, std::uint64_t hash) {
  auto log = std::make_unique<ChannelLog>();
  log->name = std::move(name);
  log->hash = hash;
  set_homes(*log);
  ChannelLog& added = *log;
  channels_.emplace(std::pair(added.hash, added.name), std::move(log));
  by_name_.at(hash, added.name) = &added;
  awake_.push_back(&added);
  return added;
}

/// Null: the channel is not at rest.
ChannelLog* ChannelLogs::wake(const Channel& channel, std::uint64_t hash) {
  std::optional<RestingChannel> resting = resting_.take(channel, hash);
  if (!resting) return nullptr;
  ChannelLog& log = add(std::move(resting->name), hash);
  for (const RestingChannel::Head& head : resting->heads) {
    OriginLog& origin_log = log.of(*head.origin);
    origin_log.visible_ = origin_log.appended_ = origin_log.committed_ = head.seq;
    origin_log.hash_appended_ = origin_log.hash_committed_ = head.running_hash;
    origin_log.ts_ = head.ts;
    log.state_hash_ ^= head_hash(*head.origin, head.seq, head.running_hash);
    if (*head.origin == own_) log.taken_ = head.seq;
    if (head.running_hash == kUnknownHash) unknown_hashes_.push_back({&log, &origin_log});
  }
  log.held_origins_ = static_cast<std::uint32_t>(resting->heads.size());
  log.last_ts_ = resting->last_ts;
  log.last_removal_ts_ = resting->last_removal_ts;
  log.upkeep = resting->upkeep;
  return &log;
}

/// A part that refers to a channel may rely on more than its heads.
bool ChannelLogs::can_rest(const ChannelLog& log) {
  // Status needs the copies of deletions at all times.
  if (log.references_ != 0 || log.name == kDeletionsChannel) return false;
  const auto has_state = [](const auto& state) { return state != nullptr; };
  if (std::any_of(log.states_.begin(), log.states_.end(), has_state)) return false;
  return std::all_of(log.origins.begin(), log.origins.end(), [](const auto& entry) {
    const OriginLog& of = entry.second;
    const bool is_stored = of.appended() == of.committed() && of.visible() == of.committed();
    return is_stored && of.recent_.empty() && of.pending_acks.empty();
  });
}

RestingChannel ChannelLogs::at_rest(const ChannelLog& log) {
  RestingChannel resting{log.name, log.hash, {}, log.last_ts_, log.last_removal_ts_, log.upkeep};
  for (const auto& [origin, of] : log.origins) {
    if (of.committed() != 0) resting.heads.push_back({&origin, of.committed(), of.running_hash(), of.ts_});
  }
  return resting;
}

void ChannelLogs::rest(const std::function<bool(const PeerProgress&)>& is_awaited) {
  const std::size_t some = kLookedAtOnce + awake_.size() / kLooksForAll;
  for (std::size_t left = std::min(awake_.size(), some); left > 0; --left) {
    ChannelLog* const log = awake_.front();
    awake_.pop_front();
    const auto is_waited_for = [&](const auto& entry) {
      return std::any_of(entry.second.peers.begin(), entry.second.peers.end(), is_awaited);
    };
    if (!can_rest(*log) || std::any_of(log->origins.begin(), log->origins.end(), is_waited_for)) {
      awake_.push_back(log);
      continue;
    }
    if (log->held()) resting_.put(at_rest(*log));
    by_name_.erase(log->hash, log->name);
    channels_.erase(std::pair(log->hash, log->name));
  }
}

std::size_t ChannelLogs::new_state_place() {
  require(state_places_ < ChannelLog::kStates, "each part that keeps a state of channels has a place for it");
  return state_places_++;
}

void ChannelLogs::mark_deleted(ChannelLog& log) {
  log.deleted_ = true;
  log.last_removal_ts_ = 0;
  for (auto& [origin, origin_log] : log.origins) {
    set_head(log, origin_log, 0, 0);
    for (; !origin_log.recent_.empty(); origin_log.recent_.pop_back())
      recent_bytes_ -= stroke_bytes(*origin_log.recent_.back());
    origin_log.appended_ = origin_log.visible_ = 0;
    origin_log.hash_appended_ = 0;
  }
}

/// Calls `visit(hash, state)` for the channels in that range that have strokes here. None leaves its rest.
template <typename Visit>
void ChannelLogs::for_each_state(HashRange range, const Visit& visit) const {
  for (auto it = channels_.lower_bound({range.first, Channel()}); it != channels_.end(); ++it) {
    if (it->first.first > range.last) break;
    if (it->second->held()) visit(it->second->hash, state_of(*it->second));
  }
  resting_.for_each(range, [&](const RestingChannel& channel) { visit(channel.hash, state_of(channel)); });
}

ChannelLogs::SharedPart ChannelLogs::shared(NodeIx peer, HashRange range) const {
  SharedPart sum;
  for_each_state(range, [&](std::uint64_t hash, std::uint64_t state) {
    if (!is_shared(peer, hash)) return;
    sum.hash ^= state;
    ++sum.channels;
  });
  return sum;
}

std::uint64_t ChannelLogs::state_of(const RestingChannel& channel) {
  std::uint64_t state_hash = 0;
  for (const RestingChannel::Head& head : channel.heads)
    state_hash ^= head_hash(*head.origin, head.seq, head.running_hash);
  return mix(channel.hash ^ mix(state_hash));
}

/// An origin is never removed, so a channel passes the bound once.
void ChannelLogs::count_origin(ChannelLog& log) {
  channel_origins_max_ = std::max(channel_origins_max_, ++log.held_origins_);
  if (!started_ || log.held_origins_ != kOriginsMany + 1) return;
  turn_.log(Severity::warning,
            "channel " + log.name + " has " + std::to_string(log.held_origins_) + " origins: " + kLongCursor);
}

void ChannelLogs::set_head(ChannelLog& log, OriginLog& origin_log, Seq seq, std::uint64_t running_hash) {
  const bool held = log.held();
  const std::uint64_t state = state_of(log);
  if (origin_log.committed_ == 0 && seq != 0) count_origin(log);
  if (running_hash == kUnknownHash && origin_log.hash_committed_ != kUnknownHash)
    unknown_hashes_.push_back({&log, &origin_log});
  log.state_hash_ ^= head_hash(origin_log.origin(), origin_log.committed_, origin_log.hash_committed_);
  origin_log.committed_ = seq;
  origin_log.hash_committed_ = running_hash;
  log.state_hash_ ^= head_hash(origin_log.origin(), seq, running_hash);
  const std::uint64_t more = std::uint64_t{log.held()} - std::uint64_t{held};  // also one less
  held_channels_ += more;
  const SharedPart change{state ^ state_of(log), more};
  share(shared_, log.homes, log.hash, change);
  if (log.hash >> kPartShift < next_parts_) share(next_shared_, cluster_.next()->homes(log.hash), log.hash, change);
}

void ChannelLogs::learn_hash(ChannelLog& log, OriginLog& origin_log, std::uint64_t running_hash) {
  if (origin_log.hash_committed_ != kUnknownHash || origin_log.appended_ != origin_log.committed_) return;
  set_head(log, origin_log, origin_log.committed_, running_hash);
  origin_log.hash_appended_ = running_hash;
}

// ---- homes ----------------------------------------------------------------------------------------------------------

void ChannelLogs::set_homes(ChannelLog& log) const {
  log.homes = cluster_.homes(log.hash);
  log.self_home = log.is_home(cluster_.self());
  log.joint_homes.clear();
  if (cluster_.moving_to() == nullptr) return;
  log.joint_homes = log.homes;
  for (const NodeIx home : cluster_.next()->homes(log.hash)) {
    if (!log.is_home(home)) log.joint_homes.push_back(home);
  }
}

bool ChannelLogs::is_shared(NodeIx peer, std::uint64_t channel_hash) const {
  const std::vector<NodeIx> homes = cluster_.homes(channel_hash);
  return contains(homes, cluster_.self()) && contains(homes, peer);
}

void ChannelLogs::share(ByPeer<SharedChannels>& shared, const std::vector<NodeIx>& homes, std::uint64_t hash,
                        SharedPart change) const {
  if (!contains(homes, cluster_.self())) return;
  for (const NodeIx home : homes) {
    SharedPart& part = shared[home][hash >> kPartShift];
    part.hash ^= change.hash;
    part.channels += change.channels;
  }
}

void ChannelLogs::follow_lists() {
  next_shared_ = {};
  next_parts_ = 0;
  for (const auto& [key, log] : channels_)
    set_homes(*log);
}

bool ChannelLogs::prepare_next_list() {
  const std::size_t parts = std::max<std::size_t>(kPreparedAtOnce * kSharedParts / (size() + 1), 1);
  for (const std::size_t end = std::min(next_parts_ + parts, kSharedParts); next_parts_ < end; ++next_parts_) {
    const std::uint64_t first = std::uint64_t{next_parts_} << kPartShift;
    for_each_state({first, first + (UINT64_MAX / kSharedParts)}, [this](std::uint64_t hash, std::uint64_t state) {
      share(next_shared_, cluster_.next()->homes(hash), hash, {state, 1});
    });
  }
  return next_parts_ == kSharedParts;
}

void ChannelLogs::take_next_list(const std::function<void()>& take) {
  while (!prepare_next_list()) {
  }
  shared_ = std::move(next_shared_);
  take();
  follow_lists();
}

// ---- appending ------------------------------------------------------------------------------------------------------

void ChannelLogs::append(ChannelLog& log, OriginLog& origin_log, StrokePtr stroke, NodeIx from, bool spare) {
  require(first_seq(*stroke) == origin_log.appended_ + 1, "appends follow each other");
  witnessed_.came(stroke->ts);
  origin_log.appended_ = stroke->seq;
  origin_log.hash_appended_ = next_running_hash(origin_log.hash_appended_, *stroke);
  origin_log.ts_ = stroke->ts;
  origin_log.recent_.push_back(stroke);
  log.last_ts_ = std::max(log.last_ts_, stroke->ts);
  if (stroke->removes != nullptr) log.last_removal_ts_ = std::max(log.last_removal_ts_, stroke->ts);
  log.appended_ms_ = turn_.ms();
  const std::uint64_t bytes = stroke_bytes(*stroke);
  recent_bytes_ += bytes;
  waiting_bytes_ += bytes;
  if (!log.in_recent_) {
    log.in_recent_ = true;
    recent_.push_back({turn_.ms(), &log});
  }
  pending_ops_.insert(stroke);
  next_.spare = spare && (next_.spare || next_.items.empty());
  next_.items.push_back(Append::Item{stroke, origin_log.hash_appended_});
  appended_.push_back(Appended{&log, &origin_log, std::move(stroke), from, origin_log.hash_appended_, false});
}

StrokePtr ChannelLogs::number(ChannelLog& log, Stroke given) {
  OriginLog& origin_log = log.of(own_);
  auto stroke = std::make_shared<Stroke>(std::move(given));
  stroke->channel = log.name;
  stroke->origin = own_;
  stroke->seq = origin_log.appended_ + 1;
  const TimeUs wall_us = turn_.now().wall_us;
  const TimeUs last_ts = log.last_ts_ <= wall_us + kTsLeadMaxUs ? log.last_ts_ : origin_log.ts_;
  stroke->ts = std::max(wall_us, last_ts + 1);
  if (stroke->client.empty()) {
    stroke->client = own_;
    stroke->op = stroke->seq;
  }
  append(log, origin_log, stroke, kFromClient, false);
  if (durability_ == Durability::async) origin_log.visible_ = stroke->seq;
  return stroke;
}

ChannelLogs::Accepted ChannelLogs::accept(ChannelLog& log, const StrokeRun& run, NodeIx from, bool spare) {
  OriginLog& origin_log = log.of(run.origin());
  if (run.strokes.back()->seq <= origin_log.appended_) return {{}, Accepted::Result::known};
  if (first_seq(*run.strokes.front()) > origin_log.appended_ + 1) return {{}, Accepted::Result::ahead};
  if (!takes_runs()) return {{}, Accepted::Result::busy};
  Accepted accepted;
  for (StrokePtr stroke : run.strokes) {
    if (stroke->seq <= origin_log.appended_) continue;
    if (first_seq(*stroke) <= origin_log.appended_) stroke = rest_of_gap(*stroke, origin_log.appended_);
    append(log, origin_log, stroke, from, spare);
    origin_log.visible_ = stroke->seq;
    accepted.visible.push_back(stroke);
  }
  return accepted;
}

void ChannelLogs::flush() {
  if (next_.items.empty()) return;
  next_.ticket = last_append_ = turn_.next_ticket();
  next_.generation = generation_;
  waiting_.push_back(AppendUnderWay{next_.ticket, std::move(appended_)});
  turn_.emit(std::move(next_));
  next_ = Append{};
  appended_.clear();
}

Strokes ChannelLogs::take_own(ChannelLog& log) {
  const OriginLog& own = log.of(own_);
  // Strokes that the store has refused are visible until the node halts.
  const Seq end = std::min(own.visible_, own.appended_);
  Strokes strokes;
  for (; log.taken_ < end; ++log.taken_) {
    strokes.push_back(own.recent(log.taken_ + 1));  // never a gap: it is this process's own
    require(strokes.back() != nullptr, "strokes stay in memory until they are taken");
  }
  return strokes;
}

// ---- the store's answers --------------------------------------------------------------------------------------------

std::vector<ChannelLogs::Appended> ChannelLogs::committed(Ticket ticket) {
  if (waiting_.empty() || waiting_.front().ticket != ticket) return {};
  std::vector<Appended> strokes = std::move(waiting_.front().strokes);
  waiting_.pop_front();
  for (Appended& appended : strokes) {
    const Seq seq = appended.stroke->seq;
    OriginLog& origin_log = *appended.origin_log;
    waiting_bytes_ -= stroke_bytes(*appended.stroke);
    pending_ops_.erase(appended.stroke);
    if (appended.log->deleted_) continue;
    set_head(*appended.log, origin_log, seq, appended.running_hash);
    if (origin_log.visible_ < seq) {
      origin_log.visible_ = seq;
      appended.became_visible = true;
    }
    if (!appended.log->in_trim_) {
      appended.log->in_trim_ = true;
      to_trim_.push_back(appended.log);
    }
  }
  return strokes;
}

std::vector<ChannelLogs::Appended> ChannelLogs::take_back(Ticket ticket) {
  if (waiting_.empty() || ticket < waiting_.front().ticket || ticket > waiting_.back().ticket) return {};
  std::vector<Appended> strokes;
  const auto take = [&strokes](std::vector<Appended>& from) {
    std::move(from.begin(), from.end(), std::back_inserter(strokes));
    from.clear();
  };
  for (AppendUnderWay& waiting : waiting_)
    take(waiting.strokes);
  waiting_.clear();
  take(appended_);  // the running turn's strokes follow what has failed
  next_ = Append{};
  ++generation_;
  pending_ops_.clear();
  waiting_bytes_ = 0;
  for (const Appended& appended : strokes) {
    OriginLog& origin_log = *appended.origin_log;
    while (origin_log.appended_ > origin_log.committed_) {
      recent_bytes_ -= stroke_bytes(*origin_log.recent_.back());
      origin_log.appended_ = first_seq(*origin_log.recent_.back()) - 1;
      origin_log.recent_.pop_back();
    }
    origin_log.hash_appended_ = origin_log.hash_committed_;
  }
  return strokes;
}

void ChannelLogs::hide_uncommitted(OriginLog& origin_log) {
  origin_log.visible_ = std::min(origin_log.visible_, origin_log.committed_);
}

std::optional<KnownOp> ChannelLogs::pending_op(const Channel& channel, const ClientName& client, Op op) const {
  const StrokePtr stroke = pending_ops_.find(OpName(channel, client, op));
  if (stroke == nullptr) return std::nullopt;
  return KnownOp{stroke->origin, stroke->seq, stroke->ts, data_hash(stroke->data, stroke->removes.get())};
}

// ---- memory ---------------------------------------------------------------------------------------------------------

void ChannelLogs::trim(ChannelLog& log, OriginLog& origin_log, std::size_t keep) {
  Seq done = std::min(origin_log.committed_, origin_log.visible_);
  if (origin_log.origin() == own_) done = std::min(done, log.taken_);
  while (origin_log.recent_.size() > keep && origin_log.recent_.front()->seq <= done) {
    recent_bytes_ -= stroke_bytes(*origin_log.recent_.front());
    origin_log.recent_.pop_front();
  }
}

void ChannelLogs::trim_turn() {
  const std::size_t keep = recent_bytes_ > recent_bytes_max_ ? 0 : kRecentStrokes;
  for (ChannelLog* log : to_trim_) {
    log->in_trim_ = false;
    for (auto& [origin, origin_log] : log->origins)
      trim(*log, origin_log, keep);
  }
  to_trim_.clear();
}

void ChannelLogs::trim_quiet() {
  for (std::size_t left = kTrimAtOnce; left > 0 && !recent_.empty(); --left) {
    const auto [appended_ms, log] = recent_.front();
    if (turn_.ms() < appended_ms + kQuietMs) return;
    recent_.pop_front();
    if (turn_.ms() < log->appended_ms_ + kQuietMs) {
      recent_.push_back({turn_.ms(), log});
      continue;
    }
    log->in_recent_ = false;
    for (auto& [origin, origin_log] : log->origins) {
      trim(*log, origin_log, 0);
      if (origin_log.pending_acks.empty()) origin_log.pending_acks.shrink_to_fit();
      log->in_recent_ = log->in_recent_ || !origin_log.recent_.empty();
    }
    if (log->in_recent_) recent_.push_back({turn_.ms(), log});
  }
}

}  // namespace inkmesh::core
