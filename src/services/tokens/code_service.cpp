#include "services/tokens/code_service.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "node/effects.h"
#include "node/http/answers.h"
#include "server/http.h"

namespace inkmesh::node {
namespace {

/// After the last request. The next pupil then need not wait for peers to learn of a new subscription.
constexpr MonotonicMs kStaySubscribedMs = 30'000;

}  // namespace

const Channel& codes_channel() {
  static const Channel channel = document_channel("inkmesh:codes");
  return channel;
}

bool CodeService::take_request(server::ServiceRequest& request) {
  auto* const wanted = request.as<CodeWanted>();
  if (wanted == nullptr) return false;
  const ConnId conn = wanted->conn;
  if (!waiters_.add(std::move(*wanted), host_.now_ms())) {
    answer({conn},
           server::http_error(ErrorCode::rate_limited, "too many codes are being tried: wait for some seconds"));
    return true;
  }
  unsubscribe_ms_ = host_.now_ms() + kStaySubscribedMs;
  if (!is_subscribed_) subscribe();
  return true;
}

void CodeService::subscribe() {
  is_subscribed_ = true;
  has_failed_ = false;
  StartAt live;
  live.kind = StartAt::Kind::live;
  host_.step(ConnOpened{--conn_, "codes"});
  host_.step(Subscribe{conn_, 1, codes_channel(), live});
}

bool CodeService::take_effect(Effect& effect) {
  if (!is_subscribed_ || recipient_of(effect) != conn_) return false;
  if (const auto* const delivered = std::get_if<DeliverSignals>(&effect)) {
    unreturned_credit_bytes_ += delivered->credit_bytes;
    for (const Signal& signal : delivered->signals)
      answer(waiters_.take_waiting_for(signal.key), json_response(200, signal.data));
  } else if (std::holds_alternative<SendError>(effect) || std::holds_alternative<SendGoAway>(effect)) {
    has_failed_ = true;
    unsubscribe_ms_ = 0;
  }
  return true;
}

MonotonicMs CodeService::next_ms() const {
  if (unreturned_credit_bytes_ > 0) return 0;
  return std::min(waiters_.next_ms().value_or(kNoDeadline), is_subscribed_ ? unsubscribe_ms_ : kNoDeadline);
}

void CodeService::run() {
  if (host_.now_ms() < next_ms()) return;
  if (unreturned_credit_bytes_ > 0) host_.step(SendCredit{conn_, std::exchange(unreturned_credit_bytes_, 0)});
  if (is_subscribed_ && (has_failed_ || host_.now_ms() >= unsubscribe_ms_)) {
    is_subscribed_ = false;
    host_.step(ConnClosed{conn_});
  }
  answer(waiters_.take_expired(host_.now_ms()),
         has_failed_ ? server::http_error(503, "the node cannot look for codes now: try again, or at another node")
                     : server::http_error(404, "nobody is showing this code"));
}

void CodeService::answer(const std::vector<ConnId>& conns, const server::HttpResponse& response) const {
  for (const ConnId conn : conns)
    host_.answer(conn, server::HttpResponse(response));
}

}  // namespace inkmesh::node
