#include "node/inbox.h"

#include <utility>
#include <variant>

#include "base/clock.h"

namespace inkmesh::node {
namespace {

// The mailbox is first come, first served, so requests should wait in the server's fair queue instead. Bytes count too, because one
// request with a long cursor takes as long as hundreds of strokes.

/// With more waiting, the server's threads pause: the loop needs some milliseconds for so much.
constexpr Mailbox<Mail>::Bounds kReadyBelow{500, std::size_t{1} << 20};
/// With more waiting, the server serves clients in fair order.
constexpr Mailbox<Mail>::Bounds kIdleBelow{32, std::size_t{64} << 10};

/// The loop turns at least with each tick of the core.
constexpr MonotonicMs kLoopStuckMs = 10'000;

}  // namespace

server::ServerSink Inbox::sink(Woken woken) {
  server::ServerSink sink;
  sink.control = [this, woken](server::ConnectionEvent&& event) {
    std::visit([&](auto&& one) { mail_.push(Event(std::forward<decltype(one)>(one)), woken); }, std::move(event));
  };
  const auto takes = [this](const Mailbox<Mail>::Bounds& below) {
    return !paused_.load(std::memory_order_relaxed) && mail_.size() < below.items && mail_.bytes() < below.bytes;
  };
  sink.idle = [takes] { return takes(kIdleBelow); };
  sink.ready = [takes] { return takes(kReadyBelow); };
  sink.alive = [this] {
    const MonotonicMs turned_ms = turned_ms_.load(std::memory_order_relaxed);
    return turned_ms == 0 || monotonic_ms() < turned_ms + kLoopStuckMs;
  };
  sink.written = [this, woken](std::vector<SendCredit>&& written) { mail_.push(std::move(written), woken); };
  sink.demand = [this, woken](const server::AnswerDemand& demand) { mail_.push(demand, woken); };
  sink.request = [this, woken](server::Allowed<Event>&& request) {
    const std::size_t bytes = sizeof(Mail) + request.bytes();
    return try_put(request.take(), bytes, woken);
  };
  sink.service = [this, woken](server::ServiceRequest&& request, std::size_t bytes) {
    return try_put(std::move(request), sizeof(Mail) + bytes, woken);
  };
  sink.http = [this, woken](server::HttpRequest&& request) {
    const std::size_t bytes = sizeof(Mail) + request.target.size() + request.last_event_id.size() + request.body.size();
    return try_put(std::move(request), bytes, woken);
  };
  return sink;
}

bool Inbox::try_put(Mail&& mail, std::size_t bytes, Woken woken) {
  if (mail_.try_push(std::move(mail), bytes, woken)) return true;
  refused_.fetch_add(1, std::memory_order_relaxed);
  return false;
}

}  // namespace inkmesh::node
