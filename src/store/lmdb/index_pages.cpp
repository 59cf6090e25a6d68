#include "store/lmdb/index_pages.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "inkmesh/effect.h"
#include "model/feed.h"
#include "model/state_hash.h"
#include "store/lmdb/index_records.h"

namespace inkmesh::store {
namespace {

/// Nothing: the channel is deleted, or this copy of it is being dropped.
std::optional<DrawingEntry> listed_entry(const TablesView& view, const Channel& channel) {
  const std::vector<StoredHead> heads = stored_heads(view, channel);
  const std::string key = entry_key(channel);
  std::string_view value;
  const IndexEntry entry = get(view.txn, view.tables.index, key, value) ? decode_entry({key, value}) : IndexEntry();
  if (heads.empty() || entry.state_hash != core::state_hash_of(heads)) throw_damaged(view.folder, "the table heads");
  return entry.number == 0 ? std::nullopt : std::optional(core::entry_of(heads));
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

}  // namespace

ChangePage page_of_changes(const TablesView& view, const ChangesWanted& wanted) {
  const core::FeedNumbers numbers = read_feed_numbers(view.txn, view.tables.meta).after(known_losses(view));
  ChangePage page;
  page.reached = numbers.last();
  page.is_reset = !numbers.has_passed(wanted.after);
  std::uint64_t number = page.is_reset ? 0 : wanted.after.number;
  const std::string first = index_key(IndexKind::change, number + 1);
  TableCursor index(view.txn, view.tables.index);
  std::size_t records = 0;
  for (auto record = index.find(MDB_SET_RANGE, first); record; record = index.find(MDB_NEXT), ++records) {
    // Also the record behind the last change: a damaged key could end the feed early.
    if (!is_index_intact(record->key, record->value) || record->key < first) throw_damaged(view.folder, "the index");
    if (record->key.front() != first.front()) break;
    if (page.entries.size() >= wanted.limit || records == core::kRecordsPerPageMax) {
      page.reached.number = number;
      page.more = true;
      break;
    }
    number = number_in_index_key(record->key);
    const ChangeRecord change = decode_change(*record);
    if (change.is_deletion) {
      page.entries.push_back(core::entry_of_deletion(change.name));
    } else if (core::passes_filter(change.name, wanted.prefix)) {
      if (auto entry = listed_entry(view, change.name)) page.entries.push_back(std::move(*entry));
    }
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
