// The thread that removes the bytes of deleted strokes from the disk while the node runs (store/rewrite.h). It does so soon after a start,
// and when half of storage.rewrite_within_days has passed since a deletion. Nodes whose folders lie side by side take turns, because each
// needs free space on their disk.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "store/common/store.h"

namespace inkmesh::node {

/// Any thread may call its functions. It ends the process if the store turns out to be damaged.
class Rewriter {
 public:
  /// `store` must outlive the object. `folder`: its folder. `failure`: of the rewrite at the start; empty: none has failed.
  Rewriter(store::Store& store, std::string folder, std::uint32_t within_days, std::string failure);
  /// Gives up a rewrite that is running.
  ~Rewriter();
  Rewriter(const Rewriter&) = delete;
  Rewriter& operator=(const Rewriter&) = delete;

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
  void rewrite();

  store::Store& store_;
  const std::string folder_;
  const bool is_store_new_;  ///< it has no bytes from before the start

  mutable Mutex mutex_;
  ConditionVariable wake_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::uint32_t within_days_ GUARDED_BY(mutex_);
  std::string failure_ GUARDED_BY(mutex_);

  std::thread thread_;
};

}  // namespace inkmesh::node
