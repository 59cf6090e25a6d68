// The operations of a WalStore on whole channels: queries to the index, erasures, the rewrite.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "model/drawing_size.h"
#include "model/feed.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store {
namespace {

template <typename Query>
std::vector<Channel> channels_in(const Query& query) {
  std::vector<Channel> channels;
  channels.reserve(query.items.size());
  for (const auto& item : query.items)
    channels.push_back(item.channel);
  return channels;
}

}  // namespace

/// A lookup makes the damaged heads of the channels in the log again, which head() does not.
void WalStore::mend_heads(const RecoveredWal& recovered) {
  std::set<Channel> channels;
  const auto add_channels = [&channels](const std::vector<Append::Item>& items) {
    for (const Append::Item& item : items) {
      if (valid_channel(item.stroke->channel)) channels.insert(item.stroke->channel);
    }
  };
  add_channels(recovered.behind_damage);
  for (const RecoveredWal::Segment& segment : recovered.segments)
    add_channels(segment.items);
  lmdb_->ask(LookUp{{channels.begin(), channels.end()}});
}

IndexAnswer WalStore::ask(const IndexQuery& query) {
  if (const auto* const rest = std::get_if<PutToRest>(&query))
    return checkpoint_channels(channels_in(*rest)) ? lmdb_->ask(query) : PutToRestDone{};
  if (const auto* const give = std::get_if<GiveAway>(&query)) {
    if (!checkpoint_channels(channels_in(*give))) return GivenAway{};
    const auto gone = std::get<GivenAway>(lmdb_->ask(query));
    count_erased(gone);
    return gone;
  }
  if (const auto* const add = std::get_if<AddToHistory>(&query))
    return checkpoint_channels({add->channel}) ? lmdb_->ask(query) : AddedToHistory{};
  // The memtables first: so the answer has a stroke that moves to LMDB meanwhile.
  const auto* const look_up = std::get_if<LookUp>(&query);
  if (look_up == nullptr) return lmdb_->ask_with(query, in_memtables(query));
  std::vector<RangeSet> forgotten;
  forgotten.reserve(look_up->channels.size());
  for (const Channel& channel : look_up->channels)
    forgotten.push_back(forgotten_in_memtables(channel));
  auto found = std::get<LookedUp>(lmdb_->ask_with(query, in_memtables(query)));
  for (std::size_t next = 0; next < forgotten.size(); ++next)
    found.channels[next].forgotten.add(forgotten[next]);
  return found;
}

/// Strokes in the memtables have no numbers in the feed yet: after a crash, recovery could number them differently.
std::optional<ChangePage> WalStore::changes(const ChangesWanted& wanted) {
  return lmdb_->changes(wanted);
}

std::optional<CopyPage> WalStore::copies(const CopiesWanted& wanted) {
  return lmdb_->copies(wanted);
}

std::optional<NamePage> WalStore::names(const NamesWanted& wanted) {
  const NewerStrokes newer = in_memtables(ListChannels{});
  std::optional<NamePage> page = lmdb_->names(wanted);
  if (!page || newer.heads.empty()) return page;
  std::set<Channel> channels;
  for (const DrawingEntry& entry : std::exchange(page->entries, {}))
    channels.insert(entry.channel);
  const std::string prefix = core::channel_prefix_of(wanted);
  for (const StoredHead& head : newer.heads) {
    const bool is_on_page = head.channel > wanted.after && (page->reached.empty() || head.channel <= page->reached);
    if (is_on_page && starts_with(head.channel, prefix) && core::is_kind_of(wanted, head.channel))
      channels.insert(head.channel);
  }
  LookUp look_up{{channels.begin(), channels.end()}};
  if (look_up.channels.size() > wanted.limit) {
    look_up.channels.resize(wanted.limit);
    page->reached = look_up.channels.back();
  }
  const auto found = std::get<LookedUp>(lmdb_->ask_with(look_up, newer));
  for (const StoredChannel& stored : found.channels) {
    if (!stored.heads.empty() && !stored.deletion && !stored.is_leaving)
      page->entries.push_back(core::entry_of(stored.heads));
  }
  return page;
}

std::optional<std::vector<std::uint64_t>> WalStore::drawing_sizes(const std::vector<Channel>& channels) {
  std::map<std::string_view, std::uint64_t> newer_bytes;
  for (const Channel& channel : channels)
    newer_bytes.emplace(drawing_of(channel), 0);
  // The tables first: strokes that move there meanwhile are left out, and not counted twice.
  auto sizes = lmdb_->drawing_sizes(channels);
  if (!sizes) return sizes;
  std::set<std::pair<Channel, Origin>> logs;
  for (const StoredHead& head : in_memtables(ListChannels{}).heads) {
    if (newer_bytes.count(drawing_of(head.channel)) != 0) logs.emplace(head.channel, head.origin);
  }
  for (const auto& [channel, origin] : logs) {
    Read newer{0, channel, {}, SIZE_MAX, SIZE_MAX, origin};
    newer.after.set(origin, lmdb_->head(channel, origin));
    for (const StrokePtr& stroke : read_memtables(newer))
      newer_bytes.at(drawing_of(channel)) += core::counted_bytes(*stroke);
  }
  for (std::size_t next = 0; next < channels.size(); ++next)
    (*sizes)[next] += newer_bytes.at(drawing_of(channels[next]));
  return sizes;
}

std::optional<SizePage> WalStore::sizes(const SizesWanted& wanted) {
  return lmdb_->sizes(wanted);
}

bool WalStore::await_tables(MonotonicMs asked_ms) {
  // Readers that poll share checkpoints, each of which writes at least a page for every drawing in use.
  const MonotonicMs pause_ms = 500 / timer_scale();
  const MutexLock awaiting(awaiting_mutex_);
  if (awaited_ms_ > asked_ms) return true;
  {
    const MutexLock lock(mutex_);
    check_alive();
    if (active_.empty() && sealed_generation_ == 0) return true;
  }
  if (const MonotonicMs now_ms = monotonic_ms(); now_ms < awaited_ms_ + pause_ms)
    std::this_thread::sleep_for(std::chrono::milliseconds(awaited_ms_ + pause_ms - now_ms));
  const MonotonicMs began_ms = monotonic_ms();
  if (!checkpoint_stored()) return false;
  awaited_ms_ = began_ms;
  return true;
}

/// The strokes that may matter for a query that reads.
NewerStrokes WalStore::in_memtables(const IndexQuery& query) const {
  NewerStrokes newer;
  const auto* const look_up = std::get_if<LookUp>(&query);
  const auto* const due = std::get_if<ListDue>(&query);
  const MutexLock lock(mutex_);
  check_alive();
  if (due != nullptr && due->after.due_ms != kChangedDueMs) return newer;
  for (const Memtable* const memtable : {&sealed_, &active_}) {
    memtable->read(kDeletionsChannel, {}, {}, {}, SIZE_MAX, newer.deletions);
    if (look_up == nullptr) {
      memtable->add_heads(newer.heads);
      continue;
    }
    for (const Channel& channel : look_up->channels)
      memtable->add_heads(channel, newer.heads);
  }
  return newer;
}

/// Waits until LMDB has all strokes of these channels. Returns false when it takes none.
bool WalStore::checkpoint_channels(const std::vector<Channel>& channels) {
  bool is_needed = false;
  {
    const MutexLock lock(mutex_);
    for (const Channel& channel : channels)
      is_needed = is_needed || active_.has_channel(channel) || sealed_.has_channel(channel);
  }
  return !is_needed || checkpoint_stored();
}

Erased WalStore::erase(const Channel& channel) {
  // Strokes in the WAL would reach LMDB later.
  if (!checkpoint_channels({channel})) return {channel, false};
  const bool was_there = lmdb_->has_channel(channel);
  Erased erased = lmdb_->erase(channel);
  count_erased({was_there && erased.done ? 1U : 0U, erased.strokes});
  return erased;
}

void WalStore::count_erased(const GivenAway& gone) {
  {
    const MutexLock lock(usage_mutex_);
    lmdb_usage_.reset();
  }
  const MutexLock lock(mutex_);
  channels_ -= std::min(channels_, gone.channels);
  strokes_ -= std::min(strokes_, gone.strokes);
}

std::string WalStore::pack_old_records(const ContinueRewrite& go_on) {
  std::string failure = lmdb_->pack_old_records(go_on);
  count_erased({});
  return failure;
}

std::string WalStore::measure(const ContinueRewrite& go_on) {
  std::string failure = lmdb_->measure(go_on);
  count_erased({});
  return failure;
}

/// The log is cleared once LMDB notes deletions. So it keeps only bytes of strokes whose deletion asks for the next rewrite.
std::string WalStore::rewrite(const ContinueRewrite& go_on) {
  std::optional<WriteOutcome> cleared;
  std::string failure = lmdb_->rewrite([&](const RewriteProgress& progress) {
    if (!cleared) cleared = clear_wal();
    return cleared->result == WriteResult::ok && go_on(progress);
  });
  count_erased({});
  return cleared && cleared->result != WriteResult::ok ? cleared->detail : failure;
}

}  // namespace inkmesh::store
