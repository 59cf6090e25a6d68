// The thread that checks the whole store, again and again: each pass takes some days, so that clients do not notice it. A pass
// that an operator asks for takes minutes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/mutex.h"
#include "base/worker.h"
#include "inkmesh/event.h"
#include "store/common/disk_store.h"

namespace inkmesh::store {

class Verifier {
 public:
  /// Called on the thread of this object. Must not block or throw.
  using Found = std::function<void(DamageFound&&)>;
  using Failed = std::function<void(const std::string& reason)>;

  /// `store` must outlive the object. `failed`: the store can no longer be trusted, and the check has ended.
  /// Destroying the object ends the check, and the next process continues it.
  Verifier(DiskStore& store, Found found, Failed failed);

  /// See StoreThreads.
  void verify();
  VerifyProgress progress() const;

 private:
  using Clock = std::chrono::steady_clock;

  void load();
  void save();
  void run();
  bool wait_for_turn(Clock::duration last_part);
  Clock::duration time_until_due() REQUIRES(mutex_);
  void begin_pass(bool asked) REQUIRES(mutex_);
  void add(std::uint64_t pass, const Checked& part);

  DiskStore& store_;
  const Found found_;
  const Failed failed_;

  mutable Mutex mutex_;
  VerifyProgress progress_ GUARDED_BY(mutex_);
  std::string place_ GUARDED_BY(mutex_);       ///< where the pass goes on, see Checked::next
  std::uint64_t pass_ GUARDED_BY(mutex_) = 0;  ///< counts the passes of this process
  bool is_saved_ GUARDED_BY(mutex_) = true;

  Worker worker_{"store-verify", mutex_};
};

}  // namespace inkmesh::store
