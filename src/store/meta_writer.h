// Writes MetaEntries for two threads, so that an older value never replaces a newer one.
//
// An entry needs LMDB's write lock, which a checkpoint may hold for 100 ms. The store's writer would keep all commits waiting meanwhile, so it
// leaves entries that may wait to another thread.
#pragma once

#include <map>
#include <string>

#include "base/mutex.h"
#include "inkmesh/effect.h"
#include "store/common/store.h"

namespace inkmesh::store {

/// Any thread.
class MetaWriter {
 public:
  /// Values by name.
  using Entries = std::map<std::string, std::string>;

  /// `store` must outlive the object.
  explicit MetaWriter(Store& store) : store_(store) {}

  /// Keeps the entry for the next write(). Never waits for the store.
  void defer(MetaEntry&& entry);
  /// Stores the deferred entries and `newer` in one commit, if there are any. After a failure the deferred ones are kept.
  WriteOutcome write(const Entries& newer = {});

 private:
  Store& store_;
  Mutex write_mutex_;  ///< held during a write
  Mutex mutex_;
  Entries deferred_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::store
