// Stores the revocations that HTTP requests ask for. The loop itself applies stored ones, so a node honours them without this service.
#pragma once

#include "node/service.h"
#include "services/tokens/revocation_calls.h"

namespace inkmesh::node {

class RevocationService : public Service {
 public:
  explicit RevocationService(Host& host) : host_(host), calls_(host.parts().revocations, host.answerer()) {}

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override {
    return calls_.has_further() ? 0 : kNoDeadline;
  }
  void run() override;

 private:
  Host& host_;
  RevocationCalls calls_;
};

}  // namespace inkmesh::node
