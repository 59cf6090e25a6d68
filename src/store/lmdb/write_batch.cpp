#include "store/lmdb/write_batch.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <optional>

#include "base/clock.h"
#include "base/invariant.h"
#include "model/deleted_channels.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/revocation_stroke.h"
#include "store/lmdb/deleted_mark.h"
#include "store/lmdb/page_tail.h"
#include "store/lmdb/removed_strokes.h"

namespace inkmesh::store {
namespace {

/// Shorter runs of strokes or ops fill less than a page or two. Moving other records out of their way does not pay.
constexpr std::ptrdiff_t kRunRecordsMin = 24;

/// True if the table `ops` already has one of the gap's ops.
bool knows_any_op(MDB_txn* txn, const Tables& tables, const Stroke& gap) {
  TableCursor cursor(txn, tables.ops);
  for (const auto& [client, ranges] : gap.gap->ops.entries()) {
    for (const NumberRange& ops : ranges) {
      const Key begin = Key::of_op(gap.channel, client, ops.first);
      const auto record = cursor.find(MDB_SET_RANGE, begin.bytes());
      if (!record || !same_author(record->key, begin.bytes())) break;
      if (decode_removed_ops(record->key, record->value).value_or(op_in_key(record->key)) <= ops.last) return true;
    }
  }
  return false;
}

}  // namespace

void WriteBatch::append(const std::vector<Append::Item>& items) {
  for (auto begin = items.begin(); begin != items.end();) {
    const Stroke& first = *begin->stroke;
    const auto end = std::find_if(begin + 1, items.end(), [&first](const Append::Item& item) {
      const Stroke& stroke = *item.stroke;
      return first.gap != nullptr || stroke.gap != nullptr || stroke.origin != first.origin ||
             stroke.channel != first.channel;
    });
    if (end - begin >= kRunRecordsMin) {
      append_run(std::exchange(begin, end), end);
      continue;
    }
    for (; begin != end; ++begin) {
      advance_head(*begin);
      put_stroke(*begin->stroke);
    }
  }
}

void WriteBatch::append_run(Items begin, Items end) {
  for (auto item = begin; item != end; ++item) {
    __builtin_prefetch(item->stroke->data.data());  // a checkpoint's strokes have left the processor's cache
    advance_head(*item);
    forget_removed_by(*item->stroke);
  }
  const std::vector<bool> duplicates = put_ops(begin, end);
  const Stroke& first = *begin->stroke;
  PageTail tail(strokes_, Key::of_stroke(first.channel, first.origin, first.seq).bytes(), page_bytes_);
  for (const bool duplicate : duplicates)
    put_record(*(begin++)->stroke, duplicate);
  tail.put_back();
  stroke_bytes_ += page_bytes_;
}

std::vector<bool> WriteBatch::put_ops(Items begin, Items end) {
  const auto stroke_at = [begin](std::size_t at) -> const Stroke& {
    return *begin[static_cast<std::ptrdiff_t>(at)].stroke;
  };
  const auto by_client = [&](std::size_t a, std::size_t b) { return stroke_at(a).client < stroke_at(b).client; };
  std::vector<std::size_t> order(static_cast<std::size_t>(end - begin));
  std::iota(order.begin(), order.end(), 0);
  if (!std::is_sorted(order.begin(), order.end(), by_client)) std::stable_sort(order.begin(), order.end(), by_client);
  std::vector<bool> duplicates(order.size());
  for (auto at = order.begin(); at != order.end();) {
    const auto client_end = std::upper_bound(at, order.end(), *at, by_client);
    const Stroke& first = stroke_at(*at);
    std::optional<PageTail> tail;
    if (client_end - at >= kRunRecordsMin)
      tail.emplace(ops_, Key::of_op(first.channel, first.client, first.op).bytes(), page_bytes_);
    for (; at != client_end; ++at)
      duplicates[*at] = put_op(stroke_at(*at));
    if (tail) tail->put_back();
  }
  return duplicates;
}

void WriteBatch::advance_head(const Append::Item& item) {
  const Stroke& stroke = *item.stroke;
  Head& head = head_of(stroke);
  if (first_seq(stroke) != head.seq + 1) {
    const std::string place = stroke.channel + " " + stroke.origin + " " + std::to_string(stroke.seq);
    require(false, ("append of " + place + " where the head is " + std::to_string(head.seq)).c_str());
  }
  if (head.seq == 0) count_channel(stroke.channel);
  head = {stroke.seq, item.running_hash, stroke.ts, head.has_removals || stroke.removes != nullptr};
}

void WriteBatch::append_after_loss(const Append::Item& item) {
  const Stroke& stroke = *item.stroke;
  Head& head = head_of(stroke);
  if (stroke.seq <= head.seq) return;
  if (head.seq == 0) count_channel(stroke.channel);
  put_stroke(stroke);
  head = {stroke.seq, item.running_hash, stroke.ts, head.has_removals || stroke.removes != nullptr};
}

void WriteBatch::repair(const Stroke& stroke) {
  if (stroke.seq > head_of(stroke).seq) return;
  const Seq first = first_seq(stroke);
  const StrokePtr stored = record_with(stroke, first);
  if (stored != nullptr && first_seq(*stored) < first) {
    if (stored->seq < stroke.seq) repair(*rest_of_gap(stroke, stored->seq));
    return;
  }
  erase_records(stroke.channel, stroke.origin, {first, stroke.seq});
  cut_gap(stroke);
  put_stroke(stroke);
}

void WriteBatch::replace(const Strokes& old, const Strokes& now, const Compact& compact, const RangeSet& forgotten) {
  bool for_good = false;
  auto next = now.begin();
  for (const StrokePtr& stroke : old) {
    while ((*next)->seq < stroke->seq)
      ++next;
    if (*next == stroke) continue;
    erase_records(stroke->channel, stroke->origin, {stroke->seq, stroke->seq});
    if (has_op(*stroke)) remove_ops(stroke->channel, stroke->client, {stroke->op, stroke->op});
    if ((*next)->seq == stroke->seq) put_record(**next, false);
    if (stroke->gap != nullptr) continue;
    for_good = for_good || core::is_marked(forgotten, stroke->origin, stroke->seq, core::kExpunged);
    const bool is_kept = compact.removed_at != 0 && stroke->ts >= compact.keep_since &&
                         !core::is_forgotten(forgotten, stroke->origin, stroke->seq);
    if (is_kept) put_removed(*stroke, compact.removed_at);
  }
  if (for_good) mark_deleted(txn_, tables_.meta, wall_us());
}

void WriteBatch::forget(const Channel& channel, const RangeSet& removes) {
  /// With more ranges than these the channel has no history: each removal writes all of them.
  constexpr std::size_t ranges_max = 20'000;
  RangeSet found;
  if (tables_.removed == 0 || !core::add_forgotten(removes, found)) return;
  const std::optional<RangeSet> known = forgotten_in(txn_, tables_, channel);
  if (!known) return;
  RangeSet all = *known;
  all.add(found);
  if (all == *known) return;
  if (all.size() > ranges_max) all = everything();
  const Key key = Key::of_heads(channel);
  const std::string value = encode_forgotten(key.bytes(), all);
  put(txn_, tables_.removed, key.bytes(), value);
  ++puts_;
  removed_bytes_ += value.size();
  long_pages_ += value.size() / page_bytes_ + 2;
}

void WriteBatch::erase_removed(const std::vector<std::string>& keys, bool for_good) {
  TableCursor removed(txn_, tables_.removed);
  for (const std::string& key : keys) {
    const auto record = removed.find(MDB_SET_KEY, key);
    if (!record) continue;
    freed_pages_ += record->value.size() / page_bytes_ + 1;
    removed.erase(key);
  }
  puts_ += keys.size();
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
  long_pages_ += entry.value.size() / page_bytes_ + 1;
  // Release 0.3.0 deletes the history at its start if these two records differ.
  if (entry.name == "lives") put(txn_, tables_.meta, "history", entry.value);
}

void WriteBatch::put_heads() {
  for (const auto& [key, head] : heads_) {
    std::array<char, kHeadValueBytes> value;
    encode_head(key, head, value.data());
    put(txn_, tables_.heads, key, {value.data(), value.size()});
    new_heads_.emplace(channel_in_head_key(key));
  }
}

void WriteBatch::finish() {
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
  const Key first = Key::of_stroke(channel, origin, 1);
  for (auto record = strokes_.find(MDB_SET_RANGE, first.bytes()); record; record = strokes_.find(MDB_NEXT)) {
    const Seq seq = seq_in_key(record->key, first);
    if (seq == 0) break;
    const StrokePtr stroke = decode_stroke(record->key, record->value, Channel(channel), Origin(origin), seq);
    if (stroke == nullptr) {
      // The last stroke can be damaged, too. Then both records have its number.
      if (seq == damaged_head.seq) head = damaged_head;
      has_hash = false;
      continue;
    }
    has_hash = stroke->gap != nullptr || (has_hash && seq == head.seq + 1);
    head = {seq, next_running_hash(head.running_hash, *stroke), stroke->ts,
            head.has_removals || stroke->removes != nullptr};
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
  ++puts_;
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
  if (stroke.gap == nullptr) {
    if (!stroke.duplicate) put_op(stroke);
    return;
  }
  for (const auto& [client, ranges] : stroke.gap->ops.entries()) {
    for (const NumberRange& ops : ranges)
      remove_ops(stroke.channel, client, ops);
  }
}

void WriteBatch::erase_stray(MDB_dbi table, std::string_view key) {
  TableCursor cursor(txn_, table);
  const auto record = cursor.find(MDB_SET_KEY, key);
  if (!record || is_intact(record->key, record->value)) return;
  if (table == tables_.strokes && key.size() > sizeof(Seq) + 1) {
    const std::string_view log = key.substr(0, key.size() - sizeof(Seq) - 1);
    std::string_view stored;
    const auto head = get(txn_, tables_.heads, log, stored) ? decode_head(log, stored) : std::nullopt;
    if (head && seq_in_key(key) <= head->seq) return;
  }
  cursor.erase(key);
  ++puts_;
}

std::size_t WriteBatch::erase_some(MDB_dbi table, std::string_view prefix, std::size_t max, bool for_good) {
  TableCursor cursor(txn_, table);
  std::size_t erased = 0;
  for (auto record = cursor.find(prefix.empty() ? MDB_FIRST : MDB_SET_RANGE, prefix); record && erased < max;
       record = cursor.find(MDB_NEXT)) {
    if (record->key.substr(0, prefix.size()) != prefix) break;
    freed_pages_ += record->value.size() / page_bytes_ + 1;
    cursor.erase(record->key);
    ++erased;
  }
  puts_ += erased;
  if (erased > 0 && for_good) mark_deleted(txn_, tables_.meta, wall_us());
  return erased;
}

bool WriteBatch::erase_channel(const Channel& channel, Erasure& erasure) {
  const Key prefix = Key::of_heads(channel);
  // The heads come last: after a crash they tell what is left.
  for (const MDB_dbi table : {tables_.removed, tables_.strokes, tables_.ops, tables_.heads}) {
    const std::size_t erased =
        table == 0 ? 0 : erase_some(table, prefix.bytes(), erasure.records_left, erasure.for_good);
    if (table == tables_.strokes) erasure.gone.strokes += erased;
    if (table == tables_.heads && erased != 0) {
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
      tables_.index == 0 ? 0 : pages_touched(tables_.index, index_.writes(), 0) + 3 * index_.bytes() / page_bytes_;
  const std::uint64_t dirty = long_pages_ + of_index + pages_touched(tables_.heads, heads_.size(), 0) +
                              pages_touched(tables_.strokes, heads_.size(), stroke_bytes_) +
                              pages_touched(tables_.ops, puts_, 0) +
                              (tables_.removed == 0 ? 0 : pages_touched(tables_.removed, 0, removed_bytes_));
  // LMDB also lists the pages that are free after the commit, with 8 bytes for each.
  return dirty + (dirty + freed_pages_) / 256 + slack;
}

std::uint64_t WriteBatch::pages_touched(MDB_dbi table, std::uint64_t places, std::uint64_t bytes) const {
  MDB_stat stat{};
  check(mdb_stat(txn_, table, &stat), "cannot get the size of a table");
  const std::uint64_t leaves = std::min<std::uint64_t>(stat.ms_leaf_pages, 2 * places + 2 * bytes / page_bytes_ + 1);
  return leaves + std::min<std::uint64_t>(stat.ms_branch_pages, leaves * stat.ms_depth);
}

Head& WriteBatch::head_of(const Stroke& stroke) {
  if (last_head_ != nullptr && last_origin_ == stroke.origin && last_channel_ == stroke.channel) return *last_head_;
  const Key key = Key::of_head(stroke.channel, stroke.origin);
  auto it = heads_.find(key.bytes());
  if (it == heads_.end()) it = heads_.emplace(std::string(key.bytes()), stored_head(stroke, key)).first;
  last_channel_ = stroke.channel;
  last_origin_ = stroke.origin;
  last_head_ = &it->second;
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

void WriteBatch::put_stroke(const Stroke& stroke) {
  forget_removed_by(stroke);
  if (stroke.gap != nullptr) {
    if (knows_any_op(txn_, tables_, stroke)) duplicates_.push_back(stroke.channel);
    restore_ops(stroke);
  }
  put_record(stroke, put_op(stroke));
}

void WriteBatch::forget_removed_by(const Stroke& stroke) {
  if (stroke.removes != nullptr) forget(stroke.channel, *stroke.removes);
}

void WriteBatch::put_record(const Stroke& stroke, bool duplicate) {
  if (duplicate) duplicates_.push_back(stroke.channel);
  const Key key = Key::of_stroke(stroke.channel, stroke.origin, stroke.seq);
  encode_stroke(key.bytes(), stroke, duplicate, value_);
  const std::size_t size = value_.size();
  MDB_val value = to_val(value_);
  check(strokes_.put(key.bytes(), value, 0), "cannot write a stroke");
  if (tables_.has_index() && stroke.channel == kDeletionsChannel) {
    if (const auto name = core::DeletedChannels::name_in(stroke))
      index_.add_deletion(*name, {stroke.origin, stroke.seq});
    if (const auto revocation = core::revocation_in(stroke.data))
      index_.add_revocation(*revocation, {stroke.origin, stroke.seq});
  }
  ++puts_;
  // LMDB stores a value of half a page or more in pages of its own.
  if (size > page_bytes_ / 4) long_pages_ += size / page_bytes_ + 2;
  stroke_bytes_ += std::min<std::uint64_t>(size, page_bytes_ / 2) + key.bytes().size() + 16;
}

void WriteBatch::put_removed(const Stroke& stroke, std::uint64_t removed_at) {
  if (tables_.removed == 0) return;
  const Key key = Key::of_stroke(stroke.channel, stroke.origin, stroke.seq);
  encode_removed(key.bytes(), stroke, removed_at, value_);
  put(txn_, tables_.removed, key.bytes(), value_);
  ++puts_;
  if (value_.size() > page_bytes_ / 4) long_pages_ += value_.size() / page_bytes_ + 2;
  removed_bytes_ += std::min<std::uint64_t>(value_.size(), page_bytes_ / 2) + key.bytes().size() + 16;
}

void WriteBatch::erase_records(const Channel& channel, const Origin& origin, NumberRange seqs) {
  const Key first = Key::of_stroke(channel, origin, seqs.first);
  for (auto record = strokes_.find(MDB_SET_RANGE, first.bytes()); record; record = strokes_.find(MDB_NEXT)) {
    const Seq seq = seq_in_key(record->key, first);
    if (seq == 0 || seq > seqs.last) return;
    freed_pages_ += record->value.size() / page_bytes_ + 1;
    strokes_.erase(record->key);
    ++puts_;
  }
}

StrokePtr WriteBatch::record_with(const Stroke& of, Seq seq) {
  const Key from = Key::of_stroke(of.channel, of.origin, seq);
  const auto record = strokes_.find(MDB_SET_RANGE, from.bytes());
  const Seq last = record ? seq_in_key(record->key, from) : 0;
  if (last == 0) return nullptr;
  StrokePtr stroke = decode_stroke(record->key, record->value, of.channel, of.origin, last);
  return stroke != nullptr && first_seq(*stroke) <= seq ? stroke : nullptr;
}

void WriteBatch::cut_gap(const Stroke& last) {
  const StrokePtr next = record_with(last, last.seq + 1);
  if (next != nullptr && first_seq(*next) <= last.seq) put_record(*rest_of_gap(*next, last.seq), false);
}

void WriteBatch::remove_ops(const Channel& channel, const ClientName& client, NumberRange ops) {
  if (ops.first > 1) {
    const Key before = Key::of_op(channel, client, ops.first - 1);
    std::string_view value;
    const auto first =
        get(txn_, tables_.ops, before.bytes(), value) ? decode_removed_ops(before.bytes(), value) : std::nullopt;
    if (first) ops.first -= 1;
  }
  TableCursor cursor(txn_, tables_.ops);
  const Key begin = Key::of_op(channel, client, ops.first);
  for (auto record = cursor.find(MDB_SET_RANGE, begin.bytes()); record && same_author(record->key, begin.bytes());
       record = cursor.find(MDB_NEXT)) {
    const Op last = op_in_key(record->key);
    const auto first = decode_removed_ops(record->key, record->value);
    if (last > ops.last && (!first || *first > ops.last + 1)) break;
    if (first) ops = {std::min(*first, ops.first), std::max(last, ops.last)};
    cursor.erase(record->key);
  }
  const Key end = Key::of_op(channel, client, ops.last);
  std::array<char, kRemovedOpsBytes> bytes;
  encode_removed_ops(end.bytes(), ops.first, bytes.data());
  put(txn_, tables_.ops, end.bytes(), {bytes.data(), bytes.size()});
  ++puts_;
}

bool WriteBatch::put_op(const Stroke& stroke) {
  if (!has_op(stroke)) return false;
  const Key key = Key::of_op(stroke.channel, stroke.client, stroke.op);
  std::array<char, kOpValueBytesMax> bytes;
  const KnownOp known{stroke.origin, stroke.seq, stroke.ts, data_hash(stroke.data, stroke.removes.get())};
  const std::size_t size = encode_op(key.bytes(), known, bytes.data());
  MDB_val value{size, bytes.data()};
  const int code = ops_.put(key.bytes(), value, MDB_NOOVERWRITE);
  if (code == MDB_SUCCESS) return is_removed(key);
  if (code != MDB_KEYEXIST) check(code, "cannot write an op");
  if (decode_removed_ops(key.bytes(), to_view(value))) return true;
  if (const auto first = decode_op(key.bytes(), to_view(value))) {
    return first->seq != stroke.seq || first->origin != stroke.origin;
  }
  // The stored value is damaged: this one replaces it.
  put(txn_, tables_.ops, key.bytes(), {bytes.data(), size});
  return false;
}

bool WriteBatch::is_removed(const Key& op) {
  const auto next = ops_.find(MDB_NEXT);
  if (!next || !same_author(next->key, op.bytes())) return false;
  const auto first = decode_removed_ops(next->key, next->value);
  if (!first || *first > op_in_key(op.bytes())) return false;
  erase(txn_, tables_.ops, op.bytes());
  return true;
}

}  // namespace inkmesh::store
