#include "store/lmdb/index_pages.h"

#include <algorithm>
#include <optional>

#include "base/clock.h"
#include "base/text.h"
#include "inkmesh/effect.h"
#include "model/feed.h"
#include "model/state_hash.h"
#include "store/lmdb/index_records.h"

namespace inkmesh::store {
namespace {

/// None: the channel is deleted, or this copy of it is being dropped.
std::vector<StoredHead> kept_heads(const TablesView& view, const Channel& channel) {
  std::vector<StoredHead> heads = stored_heads(view, channel);
  const IndexEntry entry = read_entry(view.txn, view.tables, channel);
  if (heads.empty() || entry.state_hash != core::state_hash_of(heads)) throw_damaged(view.folder, "the table heads");
  if (entry.is_deleted || entry.is_leaving) heads.clear();
  return heads;
}

std::optional<DrawingEntry> listed_entry(const TablesView& view, const Channel& channel) {
  const std::vector<StoredHead> heads = kept_heads(view, channel);
  return heads.empty() ? std::nullopt : std::optional(core::entry_of(heads));
}

/// The first channel that begins with `prefix` and does not sort before `from`. Empty: there is none.
Channel first_channel(const TablesView& view, const std::string& prefix, const std::string& from) {
  Channel channel;
  TableCursor heads(view.txn, view.tables.heads);
  for_each_head(heads, view.folder, prefix, std::max(prefix, from), [&channel](std::string_view key, const Head&) {
    channel = channel_in_head_key(key);
    return false;
  });
  return channel;
}

/// A hash of the meta entries which say that the cluster may have lost strokes; 0: there are none. A reader may have read those
/// strokes, however old its position is, so each new loss must reset it.
std::uint64_t known_losses(const TablesView& view) {
  std::uint64_t hash = 0;
  TableCursor meta(view.txn, view.tables.meta);
  for (const std::string_view name : {kGivenUpEntry, kSetBackEntry}) {
    const std::string prefix = std::string(kEntryPrefix).append(name);
    for (auto entry = meta.find(MDB_SET_RANGE, prefix); entry && starts_with(entry->key, prefix);
         entry = meta.find(MDB_NEXT))
      hash = core::mix(hash ^ channel_hash(std::string(entry->key).append(entry->value)));
  }
  return hash;
}

/// Passes the changes after the number `after` to `add` while `has_room()`. Returns the last number if there are more.
template <typename HasRoom, typename Add>
std::optional<std::uint64_t> read_changes(const TablesView& view, std::uint64_t after, const HasRoom& has_room,
                                          const Add& add) {
  const std::string first = index_key(IndexKind::change, after + 1);
  TableCursor index(view.txn, view.tables.index);
  std::size_t records = 0;
  for (auto record = index.find(MDB_SET_RANGE, first); record; record = index.find(MDB_NEXT), ++records) {
    // Also the record behind the last change: a damaged key could end the feed early.
    if (!is_index_intact(record->key, record->value) || record->key < first) throw_damaged(view.folder, "the index");
    if (record->key.front() != first.front()) break;
    if (!has_room() || records == core::kRecordsPerPageMax) return after;
    after = number_in_index_key(record->key);
    add(decode_change(*record));
  }
  return std::nullopt;
}

/// Calls `visit(channel, entry)` for the channels with that hash, from the name `from` on, until it returns false.
template <typename Visit>
void for_each_with_hash(const TablesView& view, std::uint64_t hash, std::string_view from, const Visit& visit) {
  const std::string prefix = index_key(IndexKind::channel, hash);
  TableCursor index(view.txn, view.tables.index);
  auto record = index.find(MDB_SET_RANGE, prefix + std::string(from));
  while (record && starts_with(record->key, prefix) && visit(name_in_index_key(record->key), decode_entry(*record)))
    record = index.find(MDB_NEXT);
}

/// The drawing that a key of rank_key() stands for. Without strokes of its own, it is listed as its document, or with the time of a file.
std::optional<DrawingEntry> ranked_entry(const TablesView& view, std::string_view key) {
  Channel first;
  for_each_with_hash(view, hash_in_rank_key(key), {}, [&](std::string_view channel, const IndexEntry& entry) {
    if (entry.kept_bytes() != 0 && is_rank_of(key, drawing_of(channel))) first = channel;
    return first.empty();
  });
  if (first.empty()) return std::nullopt;
  const Channel drawing(drawing_of(first));
  if (is_file(first) && read_entry(view.txn, view.tables, document_channel(drawing)).kept_bytes() != 0)
    first = document_channel(drawing);
  std::optional<DrawingEntry> entry = listed_entry(view, first);
  if (!entry) return entry;
  if (is_file(first)) entry->channel = drawing;
  entry->bytes = read_drawing_bytes(view.txn, view.tables, drawing);
  return entry;
}

SizePage page_of_largest(const TablesView& view, const NamesWanted& wanted) {
  // The order of the keys is rough, so more drawings are read than are wanted.
  const std::size_t candidates = 8 * wanted.limit;
  std::vector<DrawingEntry> entries;
  const std::string first = index_key(IndexKind::rank);
  TableCursor index(view.txn, view.tables.index);
  auto record = index.find(MDB_SET_RANGE, first);
  for (std::size_t left = core::kRecordsPerPageMax;
       record && starts_with(record->key, first) && entries.size() < candidates && left > 0;
       record = index.find(MDB_NEXT), --left) {
    auto entry = ranked_entry(view, record->key);
    if (entry && core::passes_filter(entry->channel, wanted.prefix)) entries.push_back(std::move(*entry));
  }
  core::keep_largest(entries, wanted.limit);
  return {{std::move(entries)}};
}

SizePage page_of_files(const TablesView& view, const NamesWanted& wanted) {
  const Channel& drawing = wanted.prefix;
  SizePage page{{}, read_drawing_bytes(view.txn, view.tables, drawing)};
  std::size_t records = 0;
  Channel last;
  const Channel from = std::max(wanted.after + '\1', file_channel(drawing, {}));
  for_each_with_hash(view, channel_hash(drawing), from, [&](std::string_view channel, const IndexEntry& stored) {
    if (drawing_of(channel) != drawing) return false;
    if (page.names.entries.size() == wanted.limit || records++ == core::kRecordsPerPageMax) {
      page.names.reached = last;
      return false;
    }
    last = channel;
    auto entry = is_file(channel) && stored.kept_bytes() != 0 ? listed_entry(view, last) : std::nullopt;
    if (entry) page.names.entries.emplace_back(std::move(*entry)).bytes = stored.bytes;
    return true;
  });
  return page;
}

}  // namespace

SizePage page_of_sizes(const TablesView& view, const SizesWanted& wanted) {
  return wanted.kind == SizesWanted::Kind::files ? page_of_files(view, wanted.names)
                                                 : page_of_largest(view, wanted.names);
}

ChangePage page_of_changes(const TablesView& view, const ChangesWanted& wanted) {
  const core::FeedNumbers numbers = read_feed_numbers(view.txn, view.tables.meta).after(known_losses(view));
  ChangePage page;
  page.reached = numbers.last();
  page.is_reset = !numbers.has_passed(wanted.after);
  const auto has_room = [&] { return page.entries.size() < wanted.limit; };
  const auto cut_at =
      read_changes(view, page.is_reset ? 0 : wanted.after.number, has_room, [&](const ChangeRecord& change) {
        if (change.is_deletion) {
          page.entries.push_back(core::entry_of_deletion(change.name));
        } else if (core::is_listed(change.name) && core::passes_filter(change.name, wanted.prefix)) {
          if (auto entry = listed_entry(view, change.name)) page.entries.push_back(std::move(*entry));
        }
      });
  page.more = cut_at.has_value();
  if (page.more) page.reached.number = *cut_at;
  return page;
}

CopyPage page_of_copies(const TablesView& view, const CopiesWanted& wanted) {
  const core::FeedNumbers numbers = read_feed_numbers(view.txn, view.tables.meta).after(known_losses(view));
  CopyPage page;
  page.channels = read_stamp(view.txn, view.tables.meta).channels;
  page.is_reset = !numbers.has_passed(wanted.after.feed);
  CopyPosition& at = page.reached = page.is_reset ? CopyPosition() : wanted.after;
  const MonotonicMs end_ms = monotonic_ms() + kBackupPageMs;
  std::size_t bytes = 0;
  const auto has_room = [&] {
    return bytes == 0 || (page.entries.size() < kEntriesMax && bytes < kBackupPageBytes && monotonic_ms() <= end_ms);
  };
  const auto add = [&](const Channel& channel) {
    Cursor::Map seqs;
    for (const StoredHead& head : kept_heads(view, channel))
      seqs.emplace_back(head.origin, head.seq);
    StoredCopy copy{channel, Cursor(std::move(seqs))};
    bytes += cursor_bytes_max(channel, copy.heads);
    if (!copy.heads.empty()) page.entries.push_back(std::move(copy));
  };
  if (at.is_scanned) {
    const auto cut_at = read_changes(view, at.feed.number, has_room, [&add](const ChangeRecord& change) {
      if (!change.is_deletion) add(change.name);
    });
    page.more = cut_at.has_value();
    at.feed = {numbers.last().process, cut_at.value_or(numbers.last().number)};
    return page;
  }
  if (at.scanned_upto.empty()) at.feed = numbers.last();
  page.more = true;
  while (!at.is_scanned && has_room()) {
    at.scanned_upto = first_channel(view, {}, at.scanned_upto + '\1');  // in keys a zero byte follows the channel
    at.is_scanned = at.scanned_upto.empty();
    if (!at.is_scanned) add(at.scanned_upto);
  }
  return page;
}

NamePage page_of_names(const TablesView& view, const NamesWanted& wanted) {
  // In keys a zero byte follows the channel, and a slash follows the drawing in the channel of a file.
  constexpr char past_origins = '\1';
  constexpr char past_files = '/' + 1;
  const std::string prefix = core::channel_prefix_of(wanted);
  NamePage page;
  if (prefix.size() > kChannelBytesMax) return page;
  Channel last = wanted.after;
  for (std::size_t records = 0;; ++records) {
    const bool skips_files = !wanted.of_documents && drawing_of(last) != last;
    const Channel channel =
        first_channel(view, prefix, skips_files ? Channel(drawing_of(last)) + past_files : last + past_origins);
    if (channel.empty()) return page;
    if (page.entries.size() >= wanted.limit || records == core::kRecordsPerPageMax) break;
    last = channel;
    if (!core::is_kind_of(wanted, channel)) continue;
    if (auto entry = listed_entry(view, channel)) page.entries.push_back(std::move(*entry));
  }
  page.reached = std::move(last);
  return page;
}

}  // namespace inkmesh::store
