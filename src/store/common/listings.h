// Pages of the change feed that include what a store has only in its write-ahead log.
#pragma once

#include <optional>

#include "inkmesh/survey.h"
#include "store/common/store.h"

namespace inkmesh::store {

template <typename FeedPage>
struct Listed {
  std::optional<FeedPage> page;  ///< nothing: the store has no index
  bool is_behind = false;        ///< the tables have no room for some strokes, which the page therefore lacks
};
using ListedChanges = Listed<ChangePage>;

/// A page without `more` has all changes up to `asked_ms`. Any thread. May wait for a checkpoint, and may throw StoreError.
template <typename FeedPage, typename ReadPage>
Listed<FeedPage> list_up_to(Store& store, MonotonicMs asked_ms, const ReadPage& read_page) {
  // A reader that is far behind causes no checkpoints.
  if (std::optional<FeedPage> page = read_page(); !page || page->more) return {std::move(page)};
  const bool is_behind = !store.await_tables(asked_ms);
  return {read_page(), is_behind};
}

inline ListedChanges list_changes(Store& store, const ChangesWanted& wanted, MonotonicMs asked_ms) {
  return list_up_to<ChangePage>(store, asked_ms, [&] { return store.changes(wanted); });
}

inline Listed<CopyPage> list_copies(Store& store, const CopiesWanted& wanted, MonotonicMs asked_ms) {
  return list_up_to<CopyPage>(store, asked_ms, [&] { return store.copies(wanted); });
}

}  // namespace inkmesh::store
