// How far each webhook has delivered the store's change feed, and since when it has failed. Each of the two is a meta entry of that store.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "inkmesh/config.h"
#include "inkmesh/survey.h"
#include "store/common/store.h"

namespace inkmesh::node {

/// Names a mark: a hash of the id, the URL and the prefix. Another URL may be a receiver that has nothing, and another prefix may match
/// drawings that were skipped, so both begin at the start of the feed.
std::string mark_key(const WebhookSettings& hook);

/// For any thread.
class Marks {
 public:
  static constexpr const char* kEntry = "webhooks";
  /// More than there can be webhooks, so that one that was removed for a while continues. The mark that moved longest ago is dropped.
  static constexpr std::size_t kMarksMax = 24;

  /// Reads the marks. `store` must outlive the object.
  explicit Marks(store::Store& store);

  /// Drops the marks of a store that was restored or copied: its receivers may know more than it does, so they must get `reset`.
  /// Call it before the node's state is stored. Throws StoreError.
  static void drop_after_restore(store::Store& store);

  std::optional<FeedPosition> find(const std::string& key) const;
  /// Waits for the disk. If the store is full, the mark is written with the next one. Throws StoreError.
  void put(const std::string& key, const FeedPosition& position);
  /// Strokes may have been lost. The feed resets all marks but those at its very start, so these are dropped. It never waits
  /// for the mutex, whose holder may wait for the disk.
  void note_loss();

  /// When the webhook's failures in a row began, in seconds since 1970. Nothing: its last attempt succeeded.
  std::optional<std::int64_t> failing_since(const std::string& key) const;
  /// Waits for the disk if that changes anything. Throws StoreError.
  void set_failing_since(const std::string& key, std::optional<std::int64_t> since_s);

 private:
  void save() REQUIRES(mutex_);
  void write(const MetaEntry& entry);

  store::Store& store_;
  mutable Mutex mutex_;
  std::atomic<bool> has_loss_{false};                                           ///< the next put() drops those marks
  std::vector<std::pair<std::string, FeedPosition>> marks_ GUARDED_BY(mutex_);  ///< the newest first
  std::map<std::string, std::int64_t> failing_since_s_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::node
