// Answers the routes for operators. It is a service of every node, and the last in the order.
#pragma once

#include <string_view>

#include "node/http/held_responses.h"
#include "node/http/report_routes.h"
#include "node/service.h"

namespace inkmesh::node {

/// GET /readyz: 200 if the node takes clients, else 503 with the reasons.
server::HttpResponse readiness(const CoreStatus& core);

class Reports : public Service {
 public:
  explicit Reports(Host& host) : host_(host) {}

  bool take_request(server::ServiceRequest& request) override;
  void end_turn() override;

 private:
  server::HttpResponse write(Report kind, std::string_view target);
  void give_up(const ReportWanted& wanted);

  Host& host_;
  HeldResponses held_;
};

}  // namespace inkmesh::node
