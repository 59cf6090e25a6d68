// The thread of one webhook. It posts one page of the change feed at a time, repeats it until the receiver answers with 2xx, and then
// moves the mark. So an outage needs no queue.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "access/webhook_keys.h"
#include "base/mutex.h"
#include "base/worker.h"
#include "inkmesh/config.h"
#include "node/status/webhook_status.h"
#include "services/webhooks/delivery.h"
#include "services/webhooks/marks.h"
#include "store/common/disk_store.h"

namespace inkmesh::node {

/// A webhook with the contents of its files.
struct Webhook {
  WebhookSettings settings;
  access::WebhookKeys keys;
};

/// Any thread may call its functions. It ends the process if the store fails.
class WebhookSender {
 public:
  /// It begins paused. `store` and `marks` must outlive the object. Destroying it cancels a call that is under way.
  WebhookSender(Webhook hook, NodeId node, store::DiskStore& store, Marks& marks);

  /// See mark_key().
  const std::string& key() const {
    return key_;
  }
  /// `hook` has the same key. The next attempt begins without a pause, because the operator may have repaired something.
  void update(Webhook hook);
  /// No call begins while there is a reason. Empty: there is none.
  void set_paused(const std::string& reason);
  /// Lets the thread end, without waiting for it.
  void cancel();
  WebhookStatus status() const;

 private:
  using Pause = std::chrono::milliseconds;
  struct FailedCall {
    std::string error;
    Pause asked{0};  ///< the receiver wants no call for so long
  };

  void run();
  /// The settings for the next attempt. Nothing: the object ends.
  std::optional<Webhook> await_turn(Pause pause);
  /// These two return the pause before the next attempt.
  Pause attempt(const Webhook& hook);
  Pause note_failure(const std::string& id, const std::string& error);
  void note_success(const std::string& id, const Delivery& delivery);
  /// Nothing: the receiver has accepted the delivery.
  std::optional<FailedCall> post(const Webhook& hook, const Delivery& delivery) const;

  const std::string key_;
  const NodeId node_;
  store::DiskStore& store_;
  Marks& marks_;

  // Only for the thread.
  std::optional<Delivery> pending_;
  std::uint64_t failures_in_row_ = 0;

  mutable Mutex mutex_;
  Webhook hook_ GUARDED_BY(mutex_);
  bool is_updated_ GUARDED_BY(mutex_) = false;
  WebhookStatus status_ GUARDED_BY(mutex_);
  std::optional<MonotonicMs> failing_since_ms_ GUARDED_BY(mutex_);
  std::uint64_t failed_before_s_ GUARDED_BY(mutex_) = 0;  ///< how long it had failed when this object was made
  std::optional<MonotonicMs> lagging_since_ms_ GUARDED_BY(mutex_);

  Worker worker_{"webhook", mutex_};
};

}  // namespace inkmesh::node
