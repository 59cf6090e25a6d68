#include "store/lmdb/write_batch.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/clock.h"
#include "base/invariant.h"
#include "model/deleted_channels.h"
#include "model/gaps.h"
#include "model/idempotency_keys.h"
#include "model/removal_marks.h"
#include "model/removal_notice.h"
#include "model/revocation_stroke.h"
#include "model/state_hash.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/removed_strokes.h"
#include "store/lmdb/run_reader.h"

namespace inkmesh::store {

namespace {

using ItemIterator = std::vector<Append::Item>::const_iterator;

/// Calls `visit(begin, end)` for each stretch of items of one origin in a channel.
template <typename Visit>
void for_each_stretch(const std::vector<Append::Item>& items, const Visit& visit) {
  for (auto begin = items.begin(); begin != items.end();) {
    const auto end = std::find_if(begin + 1, items.end(), [&first = *begin->stroke](const Append::Item& item) {
      return item.stroke->origin != first.origin || item.stroke->channel != first.channel;
    });
    visit(begin, end);
    begin = end;
  }
}

/// True if one client has published all these strokes, with consecutive ops and numbers.
bool is_one_span(const RunEntries& log) {
  const auto is_plain = [](const RunEntry& entry) { return entry.stroke->gap == nullptr && !entry.stroke->duplicate; };
  const auto breaks = [](const RunEntry& a, const RunEntry& b) {
    return b.stroke->op != a.stroke->op + 1 || b.stroke->seq != a.stroke->seq + 1 ||
           b.stroke->client != a.stroke->client;
  };
  return std::all_of(log.begin(), log.end(), is_plain) && has_op(*log.front().stroke) &&
         std::adjacent_find(log.begin(), log.end(), breaks) == log.end();
}

}  // namespace

void WriteBatch::append(const std::vector<Append::Item>& items) {
  for_each_stretch(items, [this](ItemIterator begin, ItemIterator end) {
    Head& head = head_of(*begin->stroke);
    RunEntries log;
    log.reserve(static_cast<std::size_t>(end - begin));
    for (auto item = begin; item != end; ++item) {
      const Stroke& stroke = *item->stroke;
      if (first_seq(stroke) != head.seq + 1) {
        const std::string place = stroke.channel + " " + stroke.origin + " " + std::to_string(stroke.seq);
        require(false, ("append of " + place + " where the head is " + std::to_string(head.seq)).c_str());
      }
      advance(head, *item);
      log.push_back({item->stroke});
    }
    put_log(std::move(log));
  });
}

void WriteBatch::append_after_loss(const std::vector<Append::Item>& items) {
  for_each_stretch(items, [this](ItemIterator begin, ItemIterator end) {
    Head& head = head_of(*begin->stroke);
    RunEntries log;
    for (auto item = begin; item != end; ++item) {
      if (item->stroke->seq <= head.seq) continue;
      advance(head, *item);
      log.push_back({item->stroke});
    }
    if (!log.empty()) put_log(std::move(log));
  });
}

void WriteBatch::advance(Head& head, const Append::Item& item) {
  const Stroke& stroke = *item.stroke;
  if (head.seq == 0) count_channel(stroke.channel);
  head = {stroke.seq, item.running_hash, stroke.ts, head.has_removals || stroke.removes != nullptr};
}

void WriteBatch::repair(const StrokePtr& stroke) {
  if (stroke->seq > head_of(*stroke).seq) return;
  const Seq first = first_seq(*stroke);
  const StrokePtr stored = [&] {
    TableCursor table(txn_, tables_.strokes);
    return RunReader(table, RecordKind::strokes, stroke->channel, stroke->origin).at(first);
  }();
  if (stored == nullptr || first_seq(*stored) == first) return put_log({{stroke}});
  if (stored->seq < stroke->seq) repair(rest_of_gap(*stroke, stored->seq));
}

void WriteBatch::replace(const Strokes& old, const Strokes& now, const Compact& compact, const RangeSet& forgotten) {
  RunEntries gaps;
  RunEntries kept;
  RangeSet ops;
  bool for_good = false;
  auto next = now.begin();
  for (const StrokePtr& stroke : old) {
    while ((*next)->seq < stroke->seq)
      ++next;
    if (*next == stroke) continue;
    if (has_op(*stroke)) ops.add(stroke->client, {stroke->op, stroke->op});
    if ((*next)->seq == stroke->seq) gaps.push_back({*next});
    if (stroke->gap != nullptr) continue;
    for_good = for_good || core::is_marked(forgotten, stroke->origin, stroke->seq, core::kExpunged);
    const bool is_kept = compact.removed_at != 0 && stroke->ts >= compact.keep_since &&
                         !core::is_forgotten(forgotten, stroke->origin, stroke->seq);
    if (is_kept) kept.push_back({stroke, compact.removed_at});
  }
  strokes_.put(std::move(gaps));
  if (compact.keys_since != 0) ops_.forget(compact.channel, core::forgotten_ops(old, now));
  ops_.remove(compact.channel, ops);
  if (tables_.removed != 0) history().put(std::move(kept));
  if (for_good) mark_deleted(txn_, tables_.meta, wall_us());
}

RunWriter& WriteBatch::history() {
  if (!history_) history_.emplace(txn_, tables_, RecordKind::history, page_bytes_, sizes_);
  return *history_;
}

void WriteBatch::forget(const Channel& channel, const RangeSet& removes) {
  if (tables_.removed != 0 && core::removes_for_good(removes)) core::add_forgotten(removes, forgotten_[channel]);
}

void WriteBatch::put_forgotten(const Channel& channel, const RangeSet& more) {
  RangeSet all = forgotten_in(txn_, tables_, channel);
  if (more.without(all).empty() && !has_forgotten_placeholder(txn_, tables_, channel)) return;
  all.add(more);
  const Key key = Key::of_heads(channel);
  const std::string value = encode_forgotten(key.bytes(), all);
  put(txn_, tables_.removed, key.bytes(), value);
  other_pages_ += value.size() / page_bytes_ + 2 + pages_touched(txn_, tables_.removed, 1, 0);
}

void WriteBatch::erase_removed(const Channel& channel, const RangeSet& strokes, bool for_good) {
  history().erase(channel, strokes);
  if (for_good) mark_deleted(txn_, tables_.meta, wall_us());
}

void WriteBatch::erase_meta(std::string_view name) {
  erase(txn_, tables_.meta, std::string(kEntryPrefix).append(name));
}

void WriteBatch::put_meta(const MetaEntry& entry) {
  if (entry.name == kDeletedEntry && !entry.value.empty()) {
    if (Changes* const changes = changes_of(txn_)) changes->has_deleted = true;
    if (deleted_since(txn_, tables_.meta) != 0) return;
  }
  put(txn_, tables_.meta, std::string(kEntryPrefix) + entry.name, entry.value);
  other_pages_ += entry.value.size() / page_bytes_ + 1;
}

void WriteBatch::put_heads() {
  for (const auto& [key, head] : heads_) {
    std::array<char, kHeadValueBytes> value;
    encode_head(key, head, value.data());
    note_head(key, head);
    put(txn_, tables_.heads, key, {value.data(), value.size()});
  }
}

void WriteBatch::note_head(std::string_view key, const Head& head) {
  const Channel channel(channel_in_head_key(key));
  std::string_view stored;
  const auto old = get(txn_, tables_.heads, key, stored) ? decode_head(key, stored) : std::nullopt;
  if (!old) {
    new_heads_.insert(channel);
    return;
  }
  const Origin origin(origin_in_head_key(key, Key::of_heads(channel).bytes()));
  MovedHeads& moved = moved_heads_[channel];
  moved.hash_change ^=
      core::head_hash(origin, old->seq, old->running_hash) ^ core::head_hash(origin, head.seq, head.running_hash);
  moved.has_removals = moved.has_removals || head.has_removals;
}

void WriteBatch::finish() {
  for (const Channel& channel : ops_.take_damaged())
    restore_ops(channel);
  ops_.flush();
  strokes_.finish();
  if (history_) history_->finish();
  for (const auto& [channel, more] : std::exchange(forgotten_, {}))
    put_forgotten(channel, more);
  for (const auto& [channel, moved] : std::exchange(moved_heads_, {})) {
    if (!tables_.has_index() || new_heads_.count(channel) != 0) continue;
    if (!index_.move_heads(channel, moved.hash_change, moved.has_removals)) new_heads_.insert(channel);
  }
  std::string made;
  while (tables_.has_index() && !new_heads_.empty()) {
    const Channel& channel = *new_heads_.begin();
    try {
      index_.set_heads(channel, stored_heads({txn_, tables_, {}}, channel));
      new_heads_.erase(new_heads_.begin());
    } catch (const DamagedHead& damaged) {
      const auto names = names_in_key(damaged.key, 0);
      // A damaged key can be that of an intact head.
      const bool is_again = std::exchange(made, damaged.key) == damaged.key;
      if (is_again || !names || !valid_origin(names->other) || !make_head(names->channel, names->other))
        throw LmdbError(MDB_CORRUPTED, "a head of " + channel + " or beside it is damaged");
    }
  }
  if (tables_.index_state != Tables::Index::missing) index_.finish();
}

bool WriteBatch::make_head(std::string_view channel, std::string_view origin) {
  const Key key = Key::of_head(channel, origin);
  std::string_view stored;
  if (get(txn_, tables_.heads, key.bytes(), stored) && decode_head(key.bytes(), stored)) return true;
  const std::string damaged(stored);
  const Head damaged_head = decode_damaged_head(damaged);
  Head head;
  bool has_hash = true;  // the running hash follows from the strokes up to here
  TableCursor table(txn_, tables_.strokes);
  RunReader log(table, RecordKind::strokes, channel, origin);
  while (const StrokePtr stroke = log.from(head.seq + 1)) {
    has_hash = stroke->gap != nullptr || (has_hash && stroke->seq == head.seq + 1);
    head = {stroke->seq, next_running_hash(head.running_hash, *stroke), stroke->ts,
            head.has_removals || stroke->removes != nullptr};
  }
  // The last run can be damaged, too. Then both records have its number.
  if (damaged_head.seq > head.seq &&
      table.find(MDB_SET_KEY, Key::of_stroke(channel, origin, damaged_head.seq).bytes())) {
    head = damaged_head;
    has_hash = false;
  }
  if (head.seq == 0) return false;
  std::array<char, kHeadValueBytes> bytes;
  if (!has_hash) {
    head.running_hash = damaged_head.running_hash;
    encode_head(key.bytes(), head, bytes.data());
    // With the right checksum the damage was in another field.
    if (damaged.compare(0, sizeof(std::uint64_t), bytes.data(), sizeof(std::uint64_t)) != 0) {
      head.running_hash = core::kUnknownHash;
    }
  }
  encode_head(key.bytes(), head, bytes.data());
  put(txn_, tables_.heads, key.bytes(), {bytes.data(), bytes.size()});
  new_heads_.emplace(channel);
  return true;
}

void WriteBatch::learn_hash(const StoredHead& learned) {
  const Key key = Key::of_head(learned.channel, learned.origin);
  std::string_view stored;
  auto head = get(txn_, tables_.heads, key.bytes(), stored) ? decode_head(key.bytes(), stored) : std::nullopt;
  if (!head || head->seq != learned.seq || head->running_hash != core::kUnknownHash) return;
  head->running_hash = learned.running_hash;
  heads_.emplace(key.bytes(), *head);
  put_heads();
}

void WriteBatch::restore_ops(const Stroke& stroke) {
  if (stroke.gap != nullptr) {
    ops_.remove(stroke.channel, stroke.gap->ops);
  } else if (!stroke.duplicate) {
    ops_.add(stroke);
  }
}

void WriteBatch::restore_ops(std::string_view channel) {
  for_each_stroke(txn_, tables_, channel, [this](const Stroke& stroke) { restore_ops(stroke); });
}

void WriteBatch::make_ops(std::string_view key) {
  if (std::string_view value; !get(txn_, tables_.ops, key, value) || is_intact(key, value)) return;
  ops_.erase_record(key);
  if (const auto names = names_in_key(key, sizeof(Op))) restore_ops(names->channel);
}

void WriteBatch::erase_stray_run(std::string_view key) {
  if (std::string_view value; !get(txn_, tables_.strokes, key, value) || is_intact(key, value)) return;
  if (key.size() > sizeof(Seq) + 1) {
    const std::string_view log = key.substr(0, key.size() - sizeof(Seq) - 1);
    std::string_view stored;
    const auto head = get(txn_, tables_.heads, log, stored) ? decode_head(log, stored) : std::nullopt;
    if (head && seq_in_key(key) <= head->seq) return;
  }
  strokes_.erase_record(key);
}

std::size_t WriteBatch::erase_some(MDB_dbi table, std::string_view prefix, Erasure& erasure) {
  const std::vector<std::string> keys = keys_with(txn_, table, prefix, erasure.records_left);
  const std::uint64_t records = entry_count(txn_, table);
  for (const std::string& key : keys) {
    if (table == tables_.strokes) {
      erasure.gone.strokes += strokes_.drop_record(key);
    } else if (table == tables_.removed) {
      history().drop_record(key);
    } else if (table == tables_.ops) {
      ops_.erase_record(key);
    } else {
      erase(txn_, table, key);
    }
  }
  if (entry_count(txn_, table) != records - keys.size())
    throw LmdbError(MDB_CORRUPTED, "the keys of a table are out of order");
  if (!keys.empty() && erasure.for_good) mark_deleted(txn_, tables_.meta, wall_us());
  return keys.size();
}

bool WriteBatch::erase_channel(const Channel& channel, Erasure& erasure) {
  const Key prefix = Key::of_heads(channel);
  // The heads come last: after a crash they tell what is left.
  for (const MDB_dbi table : {tables_.removed, tables_.strokes, tables_.ops, tables_.heads}) {
    const std::size_t erased = table == 0 ? 0 : erase_some(table, prefix.bytes(), erasure);
    if (table == tables_.heads && erased != 0) {
      other_pages_ += pages_touched(txn_, table, 1, 0);
      new_heads_.insert(channel);
      if (!TableCursor(txn_, table).has_prefix(prefix.bytes())) ++erasure.gone.channels;
    }
    erasure.records_left -= erased;
    if (erasure.records_left == 0) return false;
  }
  return true;
}

bool WriteBatch::has_history(const Channel& channel) const {
  if (tables_.removed == 0) return false;
  // The key of what no history may show is the prefix itself.
  const std::string prefix(Key::of_heads(channel).bytes());
  const auto record = TableCursor(txn_, tables_.removed).find(MDB_SET_RANGE, prefix + '\0');
  return record && record->key.substr(0, prefix.size()) == prefix;
}

std::uint64_t WriteBatch::pages_max() const {
  constexpr std::uint64_t slack = 64;
  const std::uint64_t of_index =
      tables_.index == 0 ? 0
                         : pages_touched(txn_, tables_.index, index_.writes(), 0) + 3 * index_.bytes() / page_bytes_;
  const std::uint64_t dirty = other_pages_ + of_index + pages_touched(txn_, tables_.heads, heads_.size(), 0) +
                              strokes_.writes().pages_max() + ops_.writes().pages_max() +
                              (history_ ? history_->writes().pages_max() : 0);
  // LMDB also lists the pages that are free after the commit, with 8 bytes for each.
  return dirty + dirty / 256 + slack;
}

Head& WriteBatch::head_of(const Stroke& stroke) {
  const Key key = Key::of_head(stroke.channel, stroke.origin);
  auto it = heads_.find(key.bytes());
  if (it == heads_.end()) it = heads_.emplace(std::string(key.bytes()), stored_head(stroke, key)).first;
  return it->second;
}

Head WriteBatch::stored_head(const Stroke& stroke, const Key& key) {
  std::string_view value;
  if (!get(txn_, tables_.heads, key.bytes(), value)) return {};
  if (const auto head = decode_head(key.bytes(), value)) return *head;
  const bool is_made = make_head(stroke.channel, stroke.origin) && get(txn_, tables_.heads, key.bytes(), value);
  const auto head = is_made ? decode_head(key.bytes(), value) : std::nullopt;
  if (!head) throw LmdbError(MDB_CORRUPTED, "the head of " + stroke.channel + " " + stroke.origin + " is damaged");
  return *head;
}

void WriteBatch::count_channel(const Channel& channel) {
  TableCursor heads(txn_, tables_.heads);
  if (!heads.has_prefix(Key::of_heads(channel).bytes())) new_channels_.insert(channel);
}

void WriteBatch::put_log(RunEntries log) {
  const bool has_deletions = tables_.has_index() && log.front().stroke->channel == kDeletionsChannel;
  for (const RunEntry& entry : log) {
    const Stroke& stroke = *entry.stroke;
    if (stroke.removes != nullptr) forget(stroke.channel, *stroke.removes);
    if (!has_deletions) continue;
    if (const auto name = core::DeletedChannels::name_in(stroke))
      index_.add_deletion(*name, {stroke.origin, stroke.seq});
    if (const auto revocation = core::revocation_in(stroke.data))
      index_.add_revocation(*revocation, {stroke.origin, stroke.seq});
    for (const std::uint64_t hash : core::hashes_in_notice(stroke.data))
      index_.add_notice(hash);
  }
  put_ops(log);
  strokes_.put(std::move(log));
}

/// Also marks the strokes whose op is known from another stroke.
void WriteBatch::put_ops(RunEntries& log) {
  if (is_one_span(log) && ops_.add_if_new(*log.front().stroke, log.back().stroke->op)) return;
  std::vector<StrokePtr*> order;
  order.reserve(log.size());
  for (RunEntry& entry : log)
    order.push_back(&entry.stroke);
  // A gap has the ops of several clients, so no stroke may pass it.
  const auto by_client = [](const StrokePtr* a, const StrokePtr* b) { return (*a)->client < (*b)->client; };
  for (auto begin = order.begin(); begin != order.end();) {
    const auto end =
        std::find_if(begin + 1, order.end(), [](const StrokePtr* next) { return (*next)->gap != nullptr; });
    if (!std::is_sorted(begin, end, by_client)) std::stable_sort(begin, end, by_client);
    begin = end;
  }
  for (StrokePtr* const place : order) {
    const Stroke& stroke = **place;
    const bool is_known = stroke.gap != nullptr ? ops_.remove(stroke.channel, stroke.gap->ops) : ops_.add(stroke);
    if (is_known) duplicates_.push_back(stroke.channel);
    if (stroke.gap != nullptr || stroke.duplicate == is_known) continue;
    auto marked = std::make_shared<Stroke>(stroke);
    marked->duplicate = is_known;
    *place = std::move(marked);
  }
}

}  // namespace inkmesh::store
