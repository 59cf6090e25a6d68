#include "node/reports.h"

#include <utility>
#include <variant>

#include "node/http/answers.h"
#include "node/status/metrics.h"
#include "node/status/status_json.h"
#include "server/http.h"

namespace inkmesh::node {

server::HttpResponse readiness(const CoreStatus& core) {
  return json_response(core.ready ? 200 : 503, ready_json(core));
}

bool Reports::take_request(server::ServiceRequest& request) {
  const auto* const wanted = request.as<ReportWanted>();
  if (wanted == nullptr) return false;
  if (wanted->report == Report::give_up) {
    give_up(*wanted);
  } else {
    host_.answer(wanted->conn, write(wanted->report, wanted->target));
  }
  return true;
}

server::HttpResponse Reports::write(Report kind, std::string_view target) {
  const NodeParts& parts = host_.parts();
  switch (kind) {
    case Report::ready:
      return readiness(parts.core.status());
    case Report::metrics:
      return {200, kMetricsContentType, metrics_text(host_.snapshot()), {}};
    case Report::nodes:
      return json_response(200, nodes_json(parts.config, parts.core.status()));
    case Report::verify:
      return json_response(200, verify_json(host_.snapshot()));
    case Report::begin_verify:
      parts.store_threads.verify();
      return json_response(202, verify_json(host_.snapshot()));
    case Report::status:
    case Report::give_up:
      break;
  }
  return json_response(200, status_json(parts.config, host_.snapshot(), server::parameter_of(target, "channel")));
}

void Reports::give_up(const ReportWanted& wanted) {
  auto asked = nodes_to_give_up(wanted.target, host_.parts().core.status());
  if (auto* refusal = std::get_if<server::HttpResponse>(&asked)) return host_.answer(wanted.conn, std::move(*refusal));
  host_.step(std::get<GiveUpNodes>(std::move(asked)));
  held_.hold(wanted.conn, write(Report::status, wanted.target), host_.now_ms());
}

/// The store does not wake the loop after a MetaEntry, but the core's next tick does.
void Reports::end_turn() {
  if (held_.empty()) return;
  for (auto& [conn, response] : held_.release(host_.parts().store_threads.stats().meta, host_.now_ms()))
    host_.answer(conn, std::move(response));
}

}  // namespace inkmesh::node
