// The index of an LmdbStore: how it is made, and asked.
#include <algorithm>
#include <type_traits>
#include <variant>

#include "store/lmdb/index_pages.h"
#include "store/lmdb/index_reader.h"
#include "store/lmdb/index_scan.h"
#include "store/lmdb/lmdb_store_class.h"

namespace inkmesh::store {
namespace {

/// The index is made in parts of hashes, each of which is sorted in memory: about 130 bytes for each channel.
constexpr std::uint64_t kSortedAtOnce = 1'000'000;
constexpr std::size_t kIndexedPerWrite = 100'000;

std::vector<HashRange> parts_for(std::uint64_t records) {
  const std::uint64_t parts = records / kSortedAtOnce + 1;
  std::vector<HashRange> ranges(1);
  for (std::uint64_t part = 1; part < parts; ++part) {
    ranges.back().last = UINT64_MAX / parts * part - 1;
    ranges.push_back({UINT64_MAX / parts * part, UINT64_MAX});
  }
  return ranges;
}

}  // namespace

/// Returns `read(reader)`.
template <typename Reading>
auto LmdbStore::read_index(const NewerStrokes& newer, const Reading& read) {
  return with_heads_mended([&] {
    const auto snapshot = snapshots_.take();
    IndexReader reader({snapshot->txn, tables_, env_.folder()}, newer);
    return read(reader);
  });
}

// ---- the start ------------------------------------------------------------------------------------------------------

void LmdbStore::open_index(const LmdbSettings& settings) {
  const auto is_stamped = [this] {
    const auto snapshot = snapshots_.take();
    return is_stamp_valid(snapshot->txn, tables_.meta, env_.info().me_last_txnid);
  };
  // The start itself may have written. On a full disk a later write renews the stamp.
  if (tables_.has_index() && !is_stamped()) write([](WriteBatch&) {});
  if (!tables_.has_index() && !build_index(settings)) {
    // An unfinished index takes room that deletions need.
    const bool has_begun = tables_.index_state != Tables::Index::missing;
    tables_.index_state = Tables::Index::missing;
    if (has_begun) write([](WriteBatch& batch) { batch.index().clear(); });
  }
  channels_ = read_index({}, [](IndexReader& reader) { return reader.channels(); });
}

/// Returns false if the store has no room for it.
bool LmdbStore::build_index(const LmdbSettings& settings) {
  if (tables_.index == 0 || tables_.given == 0) return false;
  const WriteOutcome cleared = write([](WriteBatch& batch) {
    batch.index().clear();
    batch.erase_meta(kSearchedMark);
    batch.erase_meta(kPlannedMark);
  });
  if (cleared.result == WriteResult::fatal) throw StoreError(cleared.detail);
  const StoreUsage room = usage();
  const auto scan = [this](const auto& read) {
    return with_heads_mended([&] { return read(TablesView{snapshots_.take()->txn, tables_, env_.folder()}); });
  };
  // It takes up to as much as the table heads.
  const std::uint64_t heads_pages =
      scan([](const TablesView& view) { return page_count(view.txn, view.tables.heads); });
  if (cleared.result != WriteResult::ok || room.used_bytes + heads_pages * env_.page_bytes() > room.capacity_bytes)
    return false;
  tables_.index_state = Tables::Index::building;

  std::vector<Channel> changed;
  const auto parts = parts_for(scan([](const TablesView& view) { return entry_count(view.txn, view.tables.heads); }));
  for (std::size_t part = 0; part < parts.size(); ++part) {
    if (settings.on_indexing) settings.on_indexing(static_cast<unsigned>(100 * part / parts.size()));
    const IndexRecords entries = scan([&](const TablesView& view) { return scan_channels(view, parts[part]); });
    if (!write_records(entries, [](IndexWriter& index, const Record& record) { index.append_entry(record); }))
      return false;
    for (const auto& [key, value] : entries) {
      if (decode_entry({key, value}).is_changed) changed.emplace_back(name_in_index_key(key));
    }
  }
  for (std::string from = index_key(IndexKind::channel), next; !from.empty(); from = next) {
    const auto append = [&](WriteBatch& batch) { next = batch.index().append_changes(from, kIndexedPerWrite); };
    if (write(append).result != WriteResult::ok) return false;
  }
  const WriteOutcome listed = write([&](WriteBatch& batch) {
    for (const Channel& channel : changed)
      batch.index().list_as_changed(channel);
  });
  if (listed.result != WriteResult::ok) return false;

  std::uint64_t deletions = 0;
  for (const StoredHead& head : scan([](const TablesView& view) { return stored_heads(view, kDeletionsChannel); }))
    deletions += head.seq;
  const auto add_deletion = [](IndexWriter& index, const Record& record) {
    index.add_deletion(record.key.substr(1), decode_deletion(record));
  };
  const auto add_revocation = [](IndexWriter& index, const Record& record) {
    index.add_revocation(decode_revocation(record), decode_deletion(record));
  };
  for (const HashRange range : parts_for(deletions)) {
    if (!write_records(scan([range](const TablesView& view) { return scan_deletions(view, range); }), add_deletion))
      return false;
    if (!write_records(scan([range](const TablesView& view) { return scan_revocations(view, range); }), add_revocation))
      return false;
  }
  tables_.index_state = Tables::Index::complete;
  // That is all the measuring that a new or small store needs.
  return write([](WriteBatch& batch) { batch.sizes().measure_next(); }).result == WriteResult::ok;
}

/// Returns false when the store does not take the writes.
bool LmdbStore::write_records(const IndexRecords& records,
                              const std::function<void(IndexWriter&, const Record&)>& add) {
  for (std::size_t first = 0; first < records.size(); first += kIndexedPerWrite) {
    const WriteOutcome outcome = write([&](WriteBatch& batch) {
      for (std::size_t next = first; next < std::min(records.size(), first + kIndexedPerWrite); ++next)
        add(batch.index(), {records[next].first, records[next].second});
    });
    if (outcome.result != WriteResult::ok) return false;
  }
  return true;
}

// ---- queries --------------------------------------------------------------------------------------------------------

IndexAnswer LmdbStore::ask_with(const IndexQuery& query, const NewerStrokes& newer) {
  return std::visit(
      [&](const auto& one) -> IndexAnswer {
        using Query = std::decay_t<decltype(one)>;
        if constexpr (std::is_same_v<Query, SumRanges>) {
          return sum_ranges(one, newer);
        } else if constexpr (std::is_same_v<Query, PutToRest>) {
          return put_to_rest(one);
        } else if constexpr (std::is_same_v<Query, GiveAway>) {
          return give_away(one);
        } else if constexpr (std::is_same_v<Query, AddToHistory>) {
          return history_.add(one);
        } else {
          return read_index(newer, [&one](IndexReader& reader) { return reader.answer(one); });
        }
      },
      query);
}

std::optional<ChangePage> LmdbStore::changes(const ChangesWanted& wanted) {
  if (!tables_.has_index()) return std::nullopt;
  return with_heads_mended([&] { return page_of_changes({snapshots_.take()->txn, tables_, env_.folder()}, wanted); });
}

std::optional<CopyPage> LmdbStore::copies(const CopiesWanted& wanted) {
  if (!tables_.has_index()) return std::nullopt;
  return with_heads_mended([&] { return page_of_copies({snapshots_.take()->txn, tables_, env_.folder()}, wanted); });
}

std::optional<NamePage> LmdbStore::names(const NamesWanted& wanted) {
  if (!tables_.has_index()) return std::nullopt;
  return with_heads_mended([&] { return page_of_names({snapshots_.take()->txn, tables_, env_.folder()}, wanted); });
}

std::optional<std::vector<std::uint64_t>> LmdbStore::drawing_sizes(const std::vector<Channel>& channels) {
  const auto snapshot = snapshots_.take();
  if (!is_measured(snapshot->txn, tables_)) return std::nullopt;
  std::vector<std::uint64_t> sizes;
  sizes.reserve(channels.size());
  for (const Channel& channel : channels)
    sizes.push_back(read_drawing_bytes(snapshot->txn, tables_, drawing_of(channel)));
  return sizes;
}

std::optional<SizePage> LmdbStore::sizes(const SizesWanted& wanted) {
  if (!tables_.has_index()) return std::nullopt;
  return with_heads_mended([&] { return page_of_sizes({snapshots_.take()->txn, tables_, env_.folder()}, wanted); });
}

RangesSummed LmdbStore::sum_ranges(const SumRanges& query, const NewerStrokes& newer) {
  const auto read_lists = [this] { return summed_lists(snapshots_.take()->txn, tables_); };
  const auto is_summed = [&query](const SummedList& list) {
    return list.hash == query.list_hash && list.summed_parts == kFineParts;
  };
  const auto is_left_over = [&query](const SummedList& list) {
    return list.is_stale || (list.hash != query.list_hash && list.hash != query.other_list_hash);
  };
  bool has_sums = false;
  if (tables_.has_index()) {
    std::vector<SummedList> lists = read_lists();
    const bool has_work =
        std::none_of(lists.begin(), lists.end(), is_summed) || std::any_of(lists.begin(), lists.end(), is_left_over);
    const bool has_written = has_work && write([&query](WriteBatch& batch) {
                                           batch.index().continue_sums(query);
                                         }).result == WriteResult::ok;
    if (has_written) lists = read_lists();
    has_sums = std::any_of(lists.begin(), lists.end(), is_summed);
    if (has_written && !has_sums) return {};
  }
  return read_index(newer, [&](IndexReader& reader) { return reader.answer(query, has_sums); });
}

PutToRestDone LmdbStore::put_to_rest(const PutToRest& query) {
  // In a transaction before, because a new head makes its channel a changed one.
  for (const PutToRest::Item& item : query.items) {
    const auto learn = [&item](WriteBatch& batch) {
      for (const StoredHead& head : item.learned)
        batch.learn_hash(head);
    };
    if (!item.learned.empty() && write(learn).result != WriteResult::ok) return {false};
  }
  // In parts, because a MetaEntry waits for the transaction, and all commits wait for that.
  constexpr std::size_t at_once = 1024;
  bool is_done = tables_.has_index();
  for (std::size_t first = 0; is_done && first < query.items.size(); first += at_once) {
    const auto fill = [&query, first](WriteBatch& batch) {
      for (std::size_t next = first; next < std::min(query.items.size(), first + at_once); ++next)
        batch.index().put_to_rest(query.items[next]);
    };
    is_done = write(fill).result == WriteResult::ok;
  }
  return {is_done};
}

/// The record of each channel comes first. So after a crash the index says that the rest of its strokes must go, too.
GivenAway LmdbStore::give_away(const GiveAway& query) {
  constexpr std::size_t at_once = 128;
  GivenAway gone;
  for (std::size_t first = 0; first < query.items.size() && tables_.has_index(); first += at_once) {
    std::vector<Channel> leaving;
    const WriteOutcome outcome = write([&](WriteBatch& batch) {
      leaving.clear();
      for (std::size_t next = first; next < std::min(query.items.size(), first + at_once); ++next) {
        const GiveAway::Item& item = query.items[next];
        if (!batch.has_history(item.channel) && batch.index().begin_to_give(item)) leaving.push_back(item.channel);
      }
    });
    if (outcome.result != WriteResult::ok || !erase_channels(leaving, false, gone)) break;
  }
  return gone;
}

std::vector<std::string> LmdbStore::lost_deletions(const Repair& repair) {
  std::vector<std::string> lost;
  for (const StrokePtr& stroke : repair.strokes) {
    if (stroke->channel != kDeletionsChannel || stroke->gap == nullptr) continue;
    for (std::string& deletion : read_index({}, [&](IndexReader& reader) { return reader.deletions_in(*stroke); }))
      lost.push_back(std::move(deletion));
  }
  return lost;
}

}  // namespace inkmesh::store
