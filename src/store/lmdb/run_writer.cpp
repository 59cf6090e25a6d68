#include "store/lmdb/run_writer.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <string>
#include <utility>

namespace inkmesh::store {
namespace {

constexpr std::size_t kLongValueHeaderBytes = 16;
/// Of a run with several entries, by unpacked_bytes_of().
constexpr std::size_t kRunBytesMax = std::size_t{32} << 10;
constexpr std::size_t kAbsorbedFactor = 3;

/// A run compresses well by itself once it has enough bytes, or half as many in several similar entries. Absorbing others would then double
/// the work of a busy node's checkpoints.
bool is_short(std::size_t entries, std::size_t unpacked_bytes) {
  constexpr std::size_t enough_bytes = 2048;
  constexpr std::size_t several_entries = 6;
  return unpacked_bytes <= (entries < several_entries ? enough_bytes : enough_bytes / 2);
}

std::size_t total_bytes(const RunEntries& entries) {
  std::size_t bytes = 0;
  for (const RunEntry& entry : entries)
    bytes += unpacked_bytes_of(*entry.stroke);
  return bytes;
}

/// In the table meta: by how many the entries exceed the records. Stores of earlier formats have no such record, and need none.
std::string_view surplus_key(RecordKind kind) {
  return kind == RecordKind::strokes ? "packed strokes" : "packed removed";
}

MDB_dbi table_of(const Tables& tables, RecordKind kind) {
  return kind == RecordKind::strokes ? tables.strokes : tables.removed;
}

void set_entry_count(MDB_txn* txn, const Tables& tables, RecordKind kind, std::uint64_t entries) {
  const std::uint64_t records = entry_count(txn, table_of(tables, kind));
  std::string surplus;
  append_number(surplus, std::clamp(entries, records, records * kRunEntriesMax) - records);
  put(txn, tables.meta, surplus_key(kind), surplus);
}

/// A channel's record of permanent removals counts as one entry.
std::size_t entries_of(RecordKind kind, const Record& record) {
  return names_in_key(record.key, sizeof(Seq)) ? entries_in_run(kind, record.value) : 1;
}

/// Moves the entries before `seqs` to `kept`, and drops those within.
void skip_past(NumberRange seqs, std::deque<RunEntry>& old, RunEntries& kept) {
  for (; !old.empty() && old.front().stroke->seq <= seqs.last; old.pop_front()) {
    // The repair of a file can leave runs of different commits, which overlap.
    const bool is_next = kept.empty() || first_seq(*old.front().stroke) > kept.back().stroke->seq;
    if (is_next && old.front().stroke->seq < seqs.first) kept.push_back(std::move(old.front()));
  }
  if (!old.empty() && first_seq(*old.front().stroke) <= seqs.last)
    old.front().stroke = rest_of_gap(*old.front().stroke, seqs.last);
}

}  // namespace

std::uint64_t count_entries(MDB_txn* txn, const Tables& tables, RecordKind kind) {
  std::string_view surplus;
  get(txn, tables.meta, surplus_key(kind), surplus);
  return entry_count(txn, table_of(tables, kind)) + PayloadReader(surplus).number();
}

void recount_entries(MDB_txn* txn, const Tables& tables, RecordKind kind) {
  std::uint64_t entries = 0;
  TableCursor table(txn, table_of(tables, kind));
  for (auto record = table.find(MDB_FIRST); record; record = table.find(MDB_NEXT))
    entries += entries_of(kind, *record);
  set_entry_count(txn, tables, kind, entries);
}

RunWriter::RunWriter(MDB_txn* txn, const Tables& tables, RecordKind kind, std::uint64_t page_bytes, SizeChanges& sizes)
    : txn_(txn),
      tables_(tables),
      kind_(kind),
      value_bytes_max_(page_bytes - kLongValueHeaderBytes),
      table_(txn, table_of(tables, kind), page_bytes),
      sizes_(sizes),
      fitting_bytes_(std::min(kRunBytesMax, 2 * value_bytes_max_)) {}

void RunWriter::finish() {
  if (more_surplus_ == 0) return;
  const auto entries = static_cast<std::int64_t>(count_entries(txn_, tables_, kind_)) + std::exchange(more_surplus_, 0);
  set_entry_count(txn_, tables_, kind_, static_cast<std::uint64_t>(std::max<std::int64_t>(entries, 0)));
}

void RunWriter::put(RunEntries entries) {
  if (entries.empty()) return;
  const Key key = Key::of_stroke(entries.front().stroke->channel, entries.front().stroke->origin, 0);
  std::vector<Change> changes;
  changes.reserve(entries.size());
  for (RunEntry& entry : entries) {
    const NumberRange seqs{first_seq(*entry.stroke), entry.stroke->seq};
    changes.push_back({seqs, std::move(entry)});
  }
  apply(key, changes);
}

void RunWriter::erase(const Channel& channel, const RangeSet& numbers) {
  for (const auto& [origin, ranges] : numbers.entries()) {
    std::vector<Change> changes;
    for (const NumberRange& seqs : ranges)
      changes.push_back({seqs, {}});
    apply(Key::of_stroke(channel, origin, 0), changes);
  }
}

std::size_t RunWriter::erase_record(std::string_view key) {
  if (const auto record = table_.find(MDB_SET_KEY, key))
    sizes_.subtract(kind_, key, decode_run(kind_, key, record->value));
  return drop_record(key);
}

void RunWriter::erase_run(std::string_view key, const RunEntries& entries) {
  sizes_.subtract(kind_, key, entries);
  drop_record(key);
}

std::size_t RunWriter::drop_record(std::string_view key) {
  const auto record = table_.find(MDB_SET_KEY, key);
  if (!record) return 0;
  const std::size_t entries = entries_of(kind_, *record);
  more_surplus_ -= static_cast<std::int64_t>(entries) - 1;
  table_.erase(*record);
  return entries;
}

/// Each round of the outer loop takes the changes up to the next run that none of them touches. `key`: of any entry of the origin.
void RunWriter::apply(Key key, std::vector<Change>& changes) {
  for (auto change = changes.begin(); change != changes.end();) {
    RunEntries merged;
    merged.reserve(std::min(kRunEntriesMax, static_cast<std::size_t>(changes.end() - change)));
    std::deque<RunEntry> old;
    std::optional<StoredRun> ahead = run_from(key, change->seqs.first);
    for (; change != changes.end() && (!ahead || ahead->seqs.last >= change->seqs.first); ++change) {
      skip_past(change->seqs, old, merged);
      for (; ahead && ahead->seqs.first <= change->seqs.last; ahead = run_from(key, ahead->seqs.last + 1)) {
        key.set_seq(ahead->seqs.last);
        erase_run(key.bytes(), ahead->entries);
        std::move(ahead->entries.begin(), ahead->entries.end(), std::back_inserter(old));
        skip_past(change->seqs, old, merged);
      }
      if (change->entry.stroke != nullptr) merged.push_back(std::move(change->entry));
    }
    skip_past({UINT64_MAX, UINT64_MAX}, old, merged);
    if (merged.empty()) continue;
    absorb_short_runs(key, merged);
    write_runs(key, merged);
  }
}

/// The run with this number, or else the next one.
std::optional<RunWriter::StoredRun> RunWriter::run_from(Key& key, Seq seq) {
  key.set_seq(seq);
  const auto record = table_.find(MDB_SET_RANGE, key.bytes());
  const Seq last = record ? seq_in_key(record->key, key) : 0;
  if (last < seq || last > kNumberMax) return std::nullopt;
  RunEntries entries = decode_run(kind_, record->key, record->value);
  const Seq first = entries.empty() ? seq : first_seq(*entries.front().stroke);
  return StoredRun{{first, last}, std::move(entries)};
}

void RunWriter::absorb_short_runs(Key& key, RunEntries& entries) {
  if (entries.size() >= kRunEntriesMax) return;
  std::size_t bytes = total_bytes(entries);
  if (!is_short(entries.size(), bytes)) return;
  for (Seq first = first_seq(*entries.front().stroke); first > 1; first = first_seq(*entries.front().stroke)) {
    key.set_seq(first);
    const auto before = table_.find_before(key.bytes());
    const Seq last = before ? seq_in_key(before->key, key) : 0;
    const auto header = last != 0 && last < first ? peek_run(kind_, before->value) : std::nullopt;
    if (!header || header->unpacked_bytes > kAbsorbedFactor * bytes) return;
    bytes += header->unpacked_bytes;
    // Both together will compress about as well as the stored run.
    const bool fits = bytes * before->value.size() <= value_bytes_max_ * header->unpacked_bytes;
    if (!fits || bytes > kRunBytesMax || header->entries + entries.size() > kRunEntriesMax) return;
    const RunEntries absorbed = decode_run(kind_, before->key, before->value);
    if (absorbed.empty()) return;
    entries.insert(entries.begin(), absorbed.begin(), absorbed.end());
    fitting_bytes_ = std::max(fitting_bytes_, std::min(kRunBytesMax, bytes + bytes / 16));
    key.set_seq(last);
    erase_run(key.bytes(), absorbed);
  }
}

/// Values of one to two thirds of a page would leave much of it empty. LMDB gives a page of its own to a value above a half, and an
/// append that splits a leaf also moves the last old value out of it.
std::size_t RunWriter::entries_per_run(const RunEntries& entries) const {
  if (!has_measured_) return kRunEntriesMax;
  const std::size_t bytes = total_bytes(entries);
  if (3 * bytes <= fitting_bytes_ || 3 * bytes >= 2 * fitting_bytes_) return kRunEntriesMax;
  const std::size_t runs = 1 + 4 * bytes / fitting_bytes_;
  return std::min(kRunEntriesMax, (entries.size() + runs - 1) / runs);
}

void RunWriter::write_runs(Key& key, const RunEntries& entries) {
  const std::size_t entries_max = entries_per_run(entries);
  for (auto begin = entries.begin(); begin != entries.end();) {
    std::size_t bytes = unpacked_bytes_of(*begin->stroke);
    auto end = begin + 1;
    for (; end != entries.end() && static_cast<std::size_t>(end - begin) < entries_max; ++end) {
      const std::size_t with_next = bytes + unpacked_bytes_of(*end->stroke);
      if (with_next > fitting_bytes_) break;
      bytes = with_next;
    }
    key.set_seq(end[-1].stroke->seq);
    const std::string value = encode_run(kind_, key.bytes(), begin, end);
    // The margin makes a second try rare. The short end of a log says little about how its strokes compress.
    if (end != entries.end() || value.size() > value_bytes_max_ / 4) {
      fitting_bytes_ = std::min(kRunBytesMax, bytes * (value_bytes_max_ - value_bytes_max_ / 32) / value.size());
      has_measured_ = true;
    }
    if (value.size() > value_bytes_max_ && end - begin > 1) continue;
    table_.put(key.bytes(), value);
    sizes_.add(kind_, key.bytes(), begin, end);
    more_surplus_ += end - begin - 1;
    begin = end;
  }
}

}  // namespace inkmesh::store
