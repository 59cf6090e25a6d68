#include "core/log/channel_log.h"

#include <string>

#include "base/invariant.h"
#include "core/cluster/timing.h"
#include "model/drawing_size.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kRecentStrokes = 64;
/// Most turns append at most so many strokes.
constexpr std::size_t kUsualItems = 4;
/// So many active origins are compared one by one faster than they are searched in the tree.
constexpr std::size_t kFewOrigins = 4;
/// Channels that trim_quiet() looks at.
constexpr std::size_t kTrimAtOnce = 3000;
/// In a channel that is never quiet, an origin keeps its recent strokes for this long, for clients that reconnect.
constexpr MonotonicMs kQuietOriginMs = 10'000;
/// A stroke that arrives this long after it was numbered has been held up, so its author may have retried it.
constexpr TimeUs kLateStrokeUs = 1'000'000;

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

bool OriginLog::is_idle() const {
  const auto is_due = [](const PeerProgress& progress) { return progress.due != 0; };
  return recent_.empty() && visible_ == committed_ && pending_acks.empty() && !head_update_queued &&
         std::none_of(peers.begin(), peers.end(), is_due);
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
  if (OriginLog* const found = find(origin)) return *found;
  auto& [key, made] = *origins.try_emplace(origin).first;
  made.origin_ = &key;
  made.origin_hash_ = channel_hash(origin);
  made.is_own_ = origin == own_origin_;
  if (made.is_own_) own_ = &made;
  return made;
}

OriginLog* ChannelLog::find(std::string_view origin) {
  // Nearly every search is for one of a few active origins. Their last characters are random, and mostly tell them apart.
  if (active_.size() <= kFewOrigins && !origin.empty()) {
    for (OriginLog& active : active_) {
      if (active.origin().back() == origin.back() && active.origin() == origin) return &active;
    }
  }
  const auto it = origins.find(origin);
  return it == origins.end() ? nullptr : &it->second;
}

const OriginLog* ChannelLog::find(std::string_view origin) const {
  return const_cast<ChannelLog*>(this)->find(origin);
}

void ChannelLog::activate(OriginLog& origin_log) {
  if (std::exchange(origin_log.is_active_, true)) return;
  const auto is_before = [&origin_log](const OriginLog& other) { return other.origin() < origin_log.origin(); };
  active_.emplace(std::partition_point(active_.begin(), active_.end(), is_before), origin_log);
}

void ChannelLog::deactivate_idle() {
  for (OriginLog& origin_log : active_)
    origin_log.is_active_ = !origin_log.is_idle();
  const auto is_inactive = [](const OriginLog& origin_log) { return !origin_log.is_active_; };
  active_.erase(std::remove_if(active_.begin(), active_.end(), is_inactive), active_.end());
}

bool ChannelLog::has_pending_acks() const {
  return std::any_of(active_.begin(), active_.end(),
                     [](const OriginLog& origin_log) { return !origin_log.pending_acks.empty(); });
}

Seq ChannelLog::last_had(std::string_view origin) const {
  const OriginLog* const origin_log = find(origin);
  return std::max(origin_log == nullptr ? 0 : origin_log->appended(), given_ ? given_->at(origin) : 0);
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
    : ChannelCache(turn, cluster, deleted, std::move(own), limits),
      witnessed_(witnessed),
      durability_(durability),
      publish_bytes_max_(limits.publish_bytes),
      run_bytes_max_(limits.run_bytes) {}

void ChannelLogs::mark_deleted(ChannelLog& log, DeletionPlace deletion) {
  log.deletion_ = std::move(deletion);
  log.last_removal_ts_ = 0;
  for (auto& [origin, origin_log] : log.origins) {
    set_head(log, origin_log, 0, 0);
    for (; !origin_log.recent_.empty(); origin_log.recent_.pop_back())
      recent_bytes_ -= stroke_bytes(*origin_log.recent_.back());
    origin_log.appended_ = origin_log.visible_ = origin_log.fanned_out = 0;
    origin_log.hash_appended_ = 0;
  }
}

void ChannelLogs::learn_hash(ChannelLog& log, OriginLog& origin_log, std::uint64_t running_hash) {
  if (origin_log.hash_committed_ != kUnknownHash || origin_log.appended_ != origin_log.committed_) return;
  set_head(log, origin_log, origin_log.committed_, running_hash);
  origin_log.hash_appended_ = running_hash;
  log.has_learned_hash_ = true;
}

// ---- appending ------------------------------------------------------------------------------------------------------

void ChannelLogs::append(ChannelLog& log, OriginLog& origin_log, const StrokePtr& stroke, NodeIx from,
                         AwaitedBy awaited_by) {
  require(first_seq(*stroke) == origin_log.appended_ + 1, "appends follow each other");
  witnessed_.came(stroke->ts);
  log.activate(origin_log);
  origin_log.appended_ = stroke->seq;
  origin_log.hash_appended_ = next_running_hash(origin_log.hash_appended_, *stroke);
  origin_log.ts_ = stroke->ts;
  origin_log.recent_.push_back(stroke);
  log.last_ts_ = std::max(log.last_ts_, stroke->ts);
  if (stroke->removes != nullptr) {
    origin_log.has_removals_ = true;
    log.last_removal_ts_ = std::max(log.last_removal_ts_, stroke->ts);
    if (removes_for_good(*stroke->removes, kExpunged)) log.view.permanent.has_expunged = true;
  }
  log.appended_ms_ = origin_log.appended_ms_ = turn_.ms();
  const std::uint64_t bytes = stroke_bytes(*stroke);
  recent_bytes_ += bytes;
  waiting_bytes_ += bytes;
  log.add_bytes(counted_bytes(*stroke));
  if (!log.in_recent_) {
    log.in_recent_ = true;
    recent_.push_back({turn_.ms(), &log});
  }
  pending_ops_.insert(*stroke);
  if (stroke->gap != nullptr) pending_gaps_.emplace(log.name, stroke->gap.get());
  if (next_.items.empty()) {
    next_.awaited_by = awaited_by;
    next_.items.reserve(kUsualItems);
  }
  next_.awaited_by = std::max(next_.awaited_by, awaited_by);
  next_.items.push_back(Append::Item{stroke, origin_log.hash_appended_});
  appended_.push_back(Appended{&log, &origin_log, stroke, from, origin_log.hash_appended_, false});
}

StrokePtr ChannelLogs::number(ChannelLog& log, Stroke&& given) {
  require(log.is_known() && !lacks_own(log), "a node numbers a stroke only when it has all that it numbered before");
  OriginLog& origin_log = log.of_own();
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
  StrokePtr numbered = std::move(stroke);
  append(log, origin_log, numbered, kFromClient, AwaitedBy::subscribers);
  if (durability_ == Durability::sync) return numbered;
  origin_log.visible_ = numbered->seq;
  if (numbered->removes != nullptr) log.view.on_uncommitted(*numbered);
  return numbered;
}

bool ChannelLogs::is_late(const Stroke& stroke) const {
  return stroke.ts + kLateStrokeUs < turn_.now().wall_us;
}

bool ChannelLogs::needs_op_check(const ChannelLog& log, const Stroke& stroke) const {
  if (log.plain_subscribers != 0) return true;
  if (!log.may_have_orphans()) return false;
  // Waiting adds a flush to the latency. After an ordinary removal it does little harm if an orphan is shown for that long.
  return log.view.permanent.has_expunged || is_late(stroke);
}

ChannelLogs::Accepted ChannelLogs::accept(ChannelLog& log, OriginLog& origin_log, Strokes& strokes, NodeIx from,
                                          AwaitedBy awaited_by) {
  if (strokes.back()->seq <= origin_log.appended_) return Accepted::known;
  if (first_seq(*strokes.front()) > origin_log.appended_ + 1) return Accepted::ahead;
  if (!takes_runs()) return Accepted::busy;
  const auto is_new = [&origin_log](const StrokePtr& stroke) { return stroke->seq > origin_log.appended_; };
  strokes.erase(strokes.begin(), std::find_if(strokes.begin(), strokes.end(), is_new));
  for (StrokePtr& stroke : strokes) {
    if (first_seq(*stroke) <= origin_log.appended_) stroke = rest_of_gap(*stroke, origin_log.appended_);
    append(log, origin_log, stroke, from, awaited_by);
    const bool follows_visible = from != kFromFolder && origin_log.visible_ + 1 >= first_seq(*stroke);
    if (origin_log.is_own() || (follows_visible && !needs_op_check(log, *stroke))) origin_log.visible_ = stroke->seq;
    if (stroke->removes == nullptr) continue;
    log.view.permanent.add(log, *stroke->removes);
    // A shape that is being moved would be missing until its new version is visible.
    const bool is_move = origin_log.visible_ < stroke->seq && !stroke->data.empty() && !is_late(*stroke);
    if (!is_move) log.view.on_uncommitted(*stroke);
  }
  return Accepted::appended;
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

Strokes ChannelLogs::take_own(ChannelLog& log, const OriginLog& own) {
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

ChannelLogs::Batch ChannelLogs::committed(Ticket ticket) {
  if (waiting_.empty() || ticket < waiting_.front().ticket) return {};
  require(ticket == waiting_.front().ticket, "the store answers Appends in order");
  Batch strokes = std::move(waiting_.front().strokes);
  waiting_.pop_front();
  for (Appended& appended : strokes) {
    const Seq seq = appended.stroke->seq;
    OriginLog& origin_log = *appended.origin_log;
    waiting_bytes_ -= stroke_bytes(*appended.stroke);
    pending_ops_.erase(*appended.stroke);
    if (appended.stroke->gap != nullptr) pending_gaps_.erase(pending_gaps_.lower_bound(appended.log->name));
    if (appended.log->deleted()) continue;
    require(first_seq(*appended.stroke) == origin_log.committed_ + 1, "strokes are committed in order, without a hole");
    set_head(*appended.log, origin_log, seq, appended.running_hash);
    appended.log->view.on_committed(*appended.log, *appended.stroke, appended.from == kFromClient);
    if (origin_log.visible_ < seq) {
      origin_log.visible_ = seq;
      appended.became_visible = true;
    }
    if (!std::exchange(origin_log.in_trim_, true)) to_trim_.push_back({appended.log, &origin_log});
  }
  return strokes;
}

ChannelLogs::Batch ChannelLogs::take_back(Ticket ticket) {
  if (waiting_.empty() || ticket < waiting_.front().ticket || ticket > waiting_.back().ticket) return {};
  Batch strokes;
  const auto take = [&strokes](Batch& from) {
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
  pending_gaps_.clear();
  waiting_bytes_ = 0;
  for (const Appended& appended : strokes) {
    OriginLog& origin_log = *appended.origin_log;
    appended.log->free_bytes(counted_bytes(*appended.stroke));
    while (origin_log.appended_ > origin_log.committed_) {
      require(!origin_log.recent_.empty(), "strokes stay in memory until they are committed");
      recent_bytes_ -= stroke_bytes(*origin_log.recent_.back());
      origin_log.appended_ = first_seq(*origin_log.recent_.back()) - 1;
      origin_log.recent_.pop_back();
    }
    origin_log.hash_appended_ = origin_log.hash_committed_;
    origin_log.fanned_out = origin_log.committed_;
  }
  return strokes;
}

void ChannelLogs::hide_uncommitted(OriginLog& origin_log) {
  origin_log.visible_ = std::min(origin_log.visible_, origin_log.committed_);
}

std::optional<KnownOp> ChannelLogs::pending_op(const Channel& channel, const ClientName& client, Op op) const {
  const Stroke* const stroke = pending_ops_.find(channel, client, op);
  if (stroke != nullptr) return KnownOp::of(*stroke);
  const auto [first, end] = pending_gaps_.equal_range(channel);
  if (std::none_of(first, end, [&](const auto& entry) { return entry.second->ops.has(client, op); }))
    return std::nullopt;
  return KnownOp::of_gap();
}

// ---- memory ---------------------------------------------------------------------------------------------------------

void ChannelLogs::trim(ChannelLog& log, OriginLog& origin_log, std::size_t keep) {
  Seq done = std::min(origin_log.committed_, origin_log.visible_);
  if (origin_log.is_own()) done = std::min(done, log.taken_);
  while (origin_log.recent_.size() > keep && origin_log.recent_.front()->seq <= done) {
    recent_bytes_ -= stroke_bytes(*origin_log.recent_.front());
    origin_log.recent_.pop_front();
  }
}

void ChannelLogs::trim_turn() {
  const std::size_t keep = recent_bytes_ > recent_bytes_max_ ? 0 : kRecentStrokes;
  for (const auto& [log, origin_log] : to_trim_) {
    origin_log->in_trim_ = false;
    if (origin_log->recent_.size() > keep) trim(*log, *origin_log, keep);
  }
  to_trim_.clear();
}

void ChannelLogs::trim_quiet() {
  for (std::size_t left = kTrimAtOnce; left > 0 && !recent_.empty(); --left) {
    const auto [appended_ms, log] = recent_.front();
    if (turn_.ms() < appended_ms + kQuietMs) return;
    recent_.pop_front();
    const bool trims_all = turn_.ms() >= log->appended_ms_ + kQuietMs || recent_bytes_ > recent_bytes_max_;
    log->in_recent_ = false;
    for (OriginLog& origin_log : log->active()) {
      if (trims_all || turn_.ms() >= origin_log.appended_ms_ + kQuietOriginMs) {
        trim(*log, origin_log, 0);
        if (origin_log.pending_acks.empty()) origin_log.pending_acks.shrink_to_fit();
      }
      log->in_recent_ = log->in_recent_ || !origin_log.recent_.empty();
    }
    if (log->in_recent_) recent_.push_back({turn_.ms(), log});
  }
}

}  // namespace inkmesh::core
