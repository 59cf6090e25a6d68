// The thread that removes the bytes of deleted strokes from the disk while the node runs (DiskStore::rewrite()). It does so soon after a start,
// and when half of storage.rewrite_within_days has passed since a deletion. Nodes whose folders lie side by side take turns, because each
// needs free space on their disk. The same thread upgrades a store of an earlier format (store::Upgrade).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "base/worker.h"
#include "store/common/disk_store.h"

namespace inkmesh::node {

/// Any thread may call its functions. It ends the process if the store turns out to be damaged.
class Rewriter {
 public:
  /// `store` must outlive the object. `folder`: its folder. Destroying the object abandons a rewrite that is running.
  Rewriter(store::DiskStore& store, std::string folder, std::uint32_t within_days);

  void set_within_days(std::uint32_t days);
  /// Why the last rewrite was given up, and the remedy. Empty: it was not.
  std::string failure() const;

 private:
  using Clock = std::chrono::steady_clock;

  void run();
  /// False: the object ends.
  bool pause(Clock::duration time);
  /// `deleted_at_start_us`: see StoreUsage::deleted_since_us.
  bool is_due(TimeUs deleted_at_start_us) const;
  /// Logs `message` with the progress, and leaves half of the disk's time to clients.
  store::ContinueRewrite paced(const char* message);
  /// Returns why it has failed, or an empty text. Nothing: it is another node's turn.
  std::optional<std::string> rewrite(const char* running);
  void remove_deleted_bytes();
  // These return false if they have failed.
  bool measure();
  bool continue_upgrade();

  store::DiskStore& store_;
  const std::string folder_;
  const bool is_store_new_;  ///< it has no bytes from before the start
  // Only for the thread: rewrites in a row that had to copy permanently removed strokes, and the earliest time of the next one.
  unsigned repeats_ = 0;
  Clock::time_point repeat_at_;

  mutable Mutex mutex_;
  std::uint32_t within_days_ GUARDED_BY(mutex_);
  std::string failure_ GUARDED_BY(mutex_);

  Worker worker_{"store-rewrite", mutex_};
};

}  // namespace inkmesh::node
