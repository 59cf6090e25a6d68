// Pages of the change feed and of lists that include what a store has only in its write-ahead log.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "inkmesh/survey.h"
#include "store/common/disk_store.h"

namespace inkmesh::store {

template <typename FeedPage>
struct Listed {
  std::optional<FeedPage> page;  ///< nothing: the store has no index
  bool is_behind = false;        ///< the tables have no room for some strokes, which the page therefore lacks
};
using ListedChanges = Listed<ChangePage>;

/// A page without `more` has all changes up to `asked_ms`. Any thread. May wait for a checkpoint, and may throw StoreError.
template <typename FeedPage, typename ReadPage>
Listed<FeedPage> list_up_to(DiskStore& store, MonotonicMs asked_ms, const ReadPage& read_page) {
  // A reader that is far behind causes no checkpoints.
  if (std::optional<FeedPage> page = read_page(); !page || page->more) return {std::move(page)};
  const bool is_behind = !store.await_tables(asked_ms);
  return {read_page(), is_behind};
}

inline ListedChanges list_changes(DiskStore& store, const ChangesWanted& wanted, MonotonicMs asked_ms) {
  return list_up_to<ChangePage>(store, asked_ms, [&] { return store.changes(wanted); });
}

inline Listed<CopyPage> list_copies(DiskStore& store, const CopiesWanted& wanted, MonotonicMs asked_ms) {
  return list_up_to<CopyPage>(store, asked_ms, [&] { return store.copies(wanted); });
}

/// A page of names with the sizes that are known.
inline std::optional<SizePage> names_with_sizes(DiskStore& store, const NamesWanted& wanted) {
  std::optional<NamePage> names = store.names(wanted);
  if (!names) return std::nullopt;
  std::vector<Channel> channels;
  channels.reserve(names->entries.size());
  for (const DrawingEntry& entry : names->entries)
    channels.push_back(entry.channel);
  const auto sizes = store.drawing_sizes(channels);
  for (std::size_t next = 0; sizes && next < sizes->size(); ++next)
    names->entries[next].bytes = (*sizes)[next];
  return SizePage{std::move(*names)};
}

inline Listed<SizePage> list_sizes(DiskStore& store, const SizesWanted& wanted, MonotonicMs asked_ms) {
  if (wanted.kind == SizesWanted::Kind::names) return {names_with_sizes(store, wanted.names)};
  const bool is_behind = !store.await_tables(asked_ms) || !store.usage().is_measured;
  return {store.sizes(wanted), is_behind};
}

}  // namespace inkmesh::store
