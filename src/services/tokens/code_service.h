// Codes that people type in place of a link. Nothing is stored: the page that shows a code repeats a signal, whose key is the code and
// whose data has the link. A node subscribes to these signals while requests wait for one.
#pragma once

#include <cstddef>
#include <vector>

#include "node/service.h"
#include "services/tokens/code_waiters.h"

namespace inkmesh::node {

/// The channel of those signals. No client can name it, whatever its rights.
const Channel& codes_channel();

class CodeService : public Service {
 public:
  explicit CodeService(Host& host) : host_(host) {}

  bool take_request(server::ServiceRequest& request) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override;
  void run() override;

 private:
  void subscribe();
  void answer(const std::vector<ConnId>& conns, const server::HttpResponse& response) const;

  Host& host_;
  CodeWaiters waiters_;
  /// The newest of its connections to the core. They count down, because those of open documents count up.
  ConnId conn_ = conn_as(ConnKind::document, kConnCounterMax);
  bool is_subscribed_ = false;
  bool has_failed_ = false;  ///< the core has refused or ended that subscription
  MonotonicMs unsubscribe_ms_ = 0;
  std::size_t unreturned_credit_bytes_ = 0;
};

}  // namespace inkmesh::node
