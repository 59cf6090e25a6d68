#include "services/webhooks/sender.h"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/random_seed.h"
#include "base/timer_scale.h"
#include "http_client/request.h"
#include "node/node.h"
#include "node/process/logging.h"

namespace inkmesh::node {
namespace {

constexpr std::chrono::seconds kCallTimeout{15};
constexpr std::size_t kAnswerBytesMax = 4096;

/// An error can quote the receiver's certificate.
std::string as_printable(std::string text) {
  const auto is_other = [](unsigned char c) { return c < ' ' || c > '~'; };
  std::replace_if(text.begin(), text.end(), is_other, '?');
  return text;
}

/// The body and the Location of an answer may repeat the URL, so only the status is told.
std::string explain_answer(const Address& address, int status, std::chrono::seconds asked) {
  std::string text = format_address(address) + ": answered with status " + std::to_string(status);
  // Without the seconds, because each new text is logged.
  if (asked.count() > 0) text += ", and asked for a pause (Retry-After)";
  if (asked > kAskedPauseMax) text += ", which nodes limit to " + std::to_string(kAskedPauseMax.count()) + " minutes";
  if (status / 100 == 3) text += ". Nodes follow no redirects: put the final address into url";
  if (status == 401 || status == 403) text += ". Compare the secrets and the clocks of both sides";
  return text;
}

}  // namespace

WebhookSender::WebhookSender(Webhook hook, NodeId node, store::DiskStore& store, Marks& marks)
    : key_(mark_key(hook.settings)),
      node_(std::move(node)),
      store_(store),
      marks_(marks),
      hook_(std::move(hook)),
      status_{hook_.settings.id, format_address(hook_.settings.address), "the webhook is starting"} {
  if (const std::optional<std::int64_t> since_s = marks_.failing_since(key_)) {
    const MutexLock lock(mutex_);
    failing_since_ms_ = monotonic_ms();
    failed_before_s_ = static_cast<std::uint64_t>(std::max<std::int64_t>(wall_s() - *since_s, 0));
    status_.error = "the last attempt failed, and the next one has not ended";
  }
  worker_.start([this] { run(); });
}

void WebhookSender::update(Webhook hook) {
  const MutexLock lock(mutex_);
  hook_ = std::move(hook);
  is_updated_ = true;
  worker_.wake();
}

void WebhookSender::set_paused(const std::string& reason) {
  const MutexLock lock(mutex_);
  if (std::exchange(status_.paused, reason) != reason) worker_.wake();
}

void WebhookSender::cancel() {
  worker_.stop();
}

WebhookStatus WebhookSender::status() const {
  const MutexLock lock(mutex_);
  const MonotonicMs now_ms = monotonic_ms();
  WebhookStatus status = status_;
  status.failing_s = failed_before_s_ + (now_ms - failing_since_ms_.value_or(now_ms)) / 1000;
  status.lag_s = (now_ms - lagging_since_ms_.value_or(now_ms)) / 1000;
  status.fingerprint = hook_.keys.secrets.fingerprint();
  return status;
}

void WebhookSender::run() {
  try {
    Pause pause{0};
    while (const std::optional<Webhook> hook = await_turn(pause))
      pause = attempt(*hook);
  } catch (const std::exception& error) {
    end_process(kExitHalted, std::string("the store failed: ") + error.what());
  }
}

std::optional<Webhook> WebhookSender::await_turn(Pause pause) {
  MutexLock lock(mutex_);
  const Worker::Clock::time_point due = Worker::Clock::now() + scaled(pause);
  while (!worker_.stopping() && !is_updated_ && Worker::Clock::now() < due)
    worker_.wait(lock, due);
  while (!worker_.stopping() && !status_.paused.empty())
    worker_.wait(lock);
  if (worker_.stopping()) return std::nullopt;
  is_updated_ = false;
  return hook_;
}

WebhookSender::Pause WebhookSender::attempt(const Webhook& hook) {
  const WebhookSettings& settings = hook.settings;
  if (!pending_) pending_ = next_delivery(store_, node_, marks_.find(key_), settings.prefix);
  if (!pending_)
    return note_failure(settings.id, "the node's store has no index. Free disk space, and restart the node");
  if (!pending_->body.empty()) {
    {
      const MutexLock lock(mutex_);
      if (!lagging_since_ms_) lagging_since_ms_ = monotonic_ms();
    }
    if (const auto failed = post(hook, *pending_))
      return worker_.stopping() ? Pause{0} : std::max(note_failure(settings.id, failed->error), failed->asked);
  }
  marks_.put(key_, pending_->reached);
  note_success(settings.id, *pending_);
  const bool more = pending_->more;
  pending_.reset();
  return std::chrono::seconds(more ? 0 : settings.every_s);
}

std::optional<WebhookSender::FailedCall> WebhookSender::post(const Webhook& hook, const Delivery& delivery) const {
  http_client::Site site{hook.settings.address, hook.settings.tls};
  site.authorities = hook.keys.authorities;
  http_client::Request request;
  request.method = "POST";
  request.target = hook.settings.target;
  request.body = delivery.body;
  request.timeout = kCallTimeout;
  request.cut_after_bytes = kAnswerBytesMax;
  request.cancelled = &worker_.stopping();
  try {
    // Receivers refuse an old time, so each attempt is signed again.
    const std::int64_t now_s = wall_s();
    request.headers = {"Content-Type: application/json", "webhook-id: " + delivery.id,
                       "webhook-timestamp: " + std::to_string(now_s),
                       "webhook-signature: " + hook.keys.secrets.sign(delivery.id, now_s, delivery.body)};
    http_client::Response answer = http_client::perform(site, request);
    if (answer.status / 100 == 2) return std::nullopt;
    const std::chrono::seconds asked = asked_pause(answer.headers["retry-after"], answer.headers["date"], wall_s());
    return FailedCall{explain_answer(site.address, answer.status, asked), std::min<Pause>(asked, kAskedPauseMax)};
  } catch (const std::runtime_error& error) {
    return FailedCall{as_printable(error.what())};
  }
}

WebhookSender::Pause WebhookSender::note_failure(const std::string& id, const std::string& error) {
  if (!marks_.failing_since(key_)) marks_.set_failing_since(key_, wall_s());
  const MutexLock lock(mutex_);
  ++status_.failures;
  if (!failing_since_ms_) failing_since_ms_ = monotonic_ms();
  if (std::exchange(status_.error, error) != error)
    log(Severity::warning, "a webhook has failed, and the node keeps trying", {{"webhook", id}, {"error", error}});
  return retry_pause(++failures_in_row_, random_seed());
}

void WebhookSender::note_success(const std::string& id, const Delivery& delivery) {
  if (failures_in_row_ != 0)
    log(Severity::info, "a webhook works again", {{"webhook", id}, {"failures", failures_in_row_}});
  failures_in_row_ = 0;
  marks_.set_failing_since(key_, std::nullopt);
  const MutexLock lock(mutex_);
  if (!delivery.body.empty()) ++status_.delivered;
  status_.error.clear();
  failing_since_ms_.reset();
  failed_before_s_ = 0;
  if (!delivery.more) lagging_since_ms_.reset();
}

}  // namespace inkmesh::node
