#include "node/inbox.h"

#include <utility>
#include <variant>

namespace inkmesh::node {
namespace {

/// With more waiting, the server's threads pause: the loop needs some milliseconds for so many.
constexpr std::size_t kReadyItemsMax = 500;
constexpr std::size_t kIdleItemsMax = 32;

}  // namespace

server::ServerSink Inbox::sink(Woken woken) {
  server::ServerSink sink;
  sink.control = [this, woken](server::ConnectionEvent&& event) {
    std::visit([&](auto&& one) { mail_.push(Event(std::forward<decltype(one)>(one)), woken); }, std::move(event));
  };
  const auto takes = [this](std::size_t items_max) {
    return !paused_.load(std::memory_order_relaxed) && mail_.size() < items_max;
  };
  sink.idle = [takes] { return takes(kIdleItemsMax); };
  sink.ready = [takes] { return takes(kReadyItemsMax); };
  sink.written = [this, woken](std::vector<SendCredit>&& written) { mail_.push(std::move(written), woken); };
  sink.request = [this, woken](server::Allowed<Event>&& request) {
    const std::size_t bytes = sizeof(Mail) + request.bytes();
    return try_put(request.take(), bytes, woken);
  };
  sink.document = [this, woken](server::Allowed<server::DocumentRequest>&& request) {
    const std::size_t bytes = sizeof(Mail) + request.bytes();
    return try_put(request.take(), bytes, woken);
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
