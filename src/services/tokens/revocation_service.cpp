#include "services/tokens/revocation_service.h"

#include <utility>
#include <variant>

#include "base/clock.h"

namespace inkmesh::node {

bool RevocationService::take_request(server::ServiceRequest& request) {
  auto* const call = request.as<RevocationCall>();
  if (call == nullptr) return false;
  if (const auto revoke = calls_.begin(std::move(*call), wall_s())) host_.step(*revoke);
  return true;
}

bool RevocationService::take_effect(Effect& effect) {
  if (const auto* const error = std::get_if<SendError>(&effect)) calls_.forget(error->conn);
  const auto* const ack = std::get_if<SendAck>(&effect);
  return ack != nullptr && calls_.take(*ack);
}

void RevocationService::run() {
  for (const Revoke& revoke : calls_.take_further())
    host_.step(revoke);
}

}  // namespace inkmesh::node
