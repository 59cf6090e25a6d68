// The handlers of the routes for operators: see server::ReadRequest. node/reports.h writes their answers.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "inkmesh/event.h"
#include "inkmesh/status_values.h"
#include "server/routes.h"

namespace inkmesh::node {

/// Reports that need the running node's state.
enum class Report {
  ready,
  metrics,
  status,
  nodes,         ///< what clients need of the status, for those without the right to see it
  verify,        ///< the progress of the store's check
  begin_verify,  ///< the same, after the order to check now
  give_up        ///< the status, after nodes_to_give_up()
};

struct ReportWanted {
  ConnId conn = 0;
  Report report = Report::ready;
  std::string target;  ///< of the request
};

server::HttpAction ask_for_report(Report report, const server::HttpRequest& request,
                                  const server::QueryParameters& query);

template <Report kReport>
server::HttpAction read_report(server::HttpRequest& request, const server::RouteAddress& address) {
  return ask_for_report(kReport, request, address.query);
}

/// The event for `/give-up?nodes=ws4,ws5`, or the refusal if one of these is neither missing nor given up already.
std::variant<server::HttpResponse, GiveUpNodes> nodes_to_give_up(std::string_view target, const CoreStatus& core);

}  // namespace inkmesh::node
