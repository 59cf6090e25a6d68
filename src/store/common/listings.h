// Pages of the change feed that include what a store has only in its write-ahead log.
#pragma once

#include <optional>

#include "inkmesh/survey.h"
#include "store/common/store.h"

namespace inkmesh::store {

struct ListedChanges {
  std::optional<ChangePage> page;  ///< nothing: the store has no index
  bool is_behind = false;          ///< the tables have no room for some strokes, which the page therefore lacks
};

/// A page without `more` has all changes up to `asked_ms`. Any thread. May wait for a checkpoint, and may throw StoreError.
inline ListedChanges list_changes(Store& store, const ChangesWanted& wanted, MonotonicMs asked_ms) {
  // A reader that is far behind causes no checkpoints.
  if (std::optional<ChangePage> page = store.changes(wanted); !page || page->more) return {std::move(page)};
  const bool is_behind = !store.await_tables(asked_ms);
  return {store.changes(wanted), is_behind};
}

}  // namespace inkmesh::store
