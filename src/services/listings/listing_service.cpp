#include "services/listings/listing_service.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/random_seed.h"
#include "model/drawing_size.h"
#include "node/http/answers.h"
#include "node/status/status_json.h"
#include "server/http.h"
#include "server/limits.h"

namespace inkmesh::node {

ListingService::ListingService(Host& host, const Documents& documents, BackupService& backups)
    : host_(host),
      backups_(backups),
      surveys_(host.parts().core, random_seed()),
      lookups_(host.parts().core, documents, host.parts().store, host.parts().inbox) {}

bool ListingService::take_request(server::ServiceRequest& request) {
  if (auto* const wanted = request.as<SurveyWanted>()) {
    waiting_.push_back({std::move(*wanted), host_.now_ms() + server::kHttpAnswerMs - surveys::Surveys::kWaitMs});
  } else if (auto* const done = request.as<surveys::LookupDone>()) {
    surveys_.take(std::move(*done));
  } else if (const auto* const report = request.as<ReportWanted>(); report == nullptr || !relay_status(*report)) {
    return false;
  }
  run();
  return true;
}

void ListingService::on_demand(const server::AnswerDemand& demand) {
  const auto found = std::find_if(waiting_.begin(), waiting_.end(),
                                  [&demand](const Waiting& one) { return one.wanted.conn == demand.conn; });
  if (found == waiting_.end()) return;
  waiting_.erase(found);
  host_.answer(demand.conn, abandoned_response());
}

void ListingService::begin_waiting() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    auto& [wanted, until_ms] = waiting_.front();
    if (host_.now_ms() >= until_ms) {
      host_.answer(wanted.conn, too_many_listings());
    } else if (can_begin_next()) {
      surveys_.begin(wanted.conn, std::move(wanted.request), host_.now_ms());
    } else {
      return;
    }
  }
}

bool ListingService::relay_status(const ReportWanted& wanted) {
  if (wanted.report != Report::status) return false;
  const Core& core = host_.parts().core;
  const NodeId peer = server::parameter_of(wanted.target, "node");
  if (!valid_node_id(peer) || peer == core.hello().node) return false;
  const std::optional<bool> can_ask = core.can_send(peer, Capability::none);
  const Channel channel = server::parameter_of(wanted.target, "channel");
  const surveys::Request asked{StatusWanted{valid_channel(channel) ? channel : Channel()}, {}, {peer}};
  if (!can_ask) {
    host_.answer(wanted.conn, server::http_error(404, "there is no node with this id in the cluster"));
  } else if (!*can_ask) {
    host_.answer(wanted.conn, server::http_error(504, "this node has no link to " + peer));
  } else if (!surveys_.begin(wanted.conn, asked, host_.now_ms())) {
    host_.answer(wanted.conn,
                 server::http_error(503, "too many requests wait for the status of other nodes: try again"));
  }
  return true;
}

/// The core takes no event while its effects are applied, so a question waits for run().
bool ListingService::take_effect(Effect& effect) {
  if (auto* const relayed = std::get_if<RelayFromPeer>(&effect)) {
    std::visit([&](auto& message) { surveys_.take(relayed->peer, std::move(message)); }, relayed->message);
  } else if (auto* const merged = std::get_if<LogsMerged>(&effect)) {
    surveys_.take(surveys::LookupDone{merged->ticket, std::move(merged->receipts)});
  } else {
    return false;
  }
  return true;
}

void ListingService::run() {
  surveys_.advance(host_.now_ms());
  begin_waiting();
  if (!surveys_.has_output()) return;
  surveys::Output output = surveys_.take_output();
  for (RelayToPeer& message : output.messages)
    host_.step(std::move(message));
  look_up(std::move(output.lookups));
  for (surveys::Result& result : output.results) {
    if (result.backup) {
      result.backup->keep = host_.parts().config.keep;
      result.backup->ack = host_.parts().config.ack;
    }
    if (auto* const files = result.page ? std::get_if<surveys::FileList>(&*result.page) : nullptr)
      files->size_limit = core::size_limit_of(host_.parts().config.size_limits, files->drawing);
    host_.answer(result.conn, response_to(result));
  }
}

void ListingService::look_up(std::vector<surveys::Lookup>&& lookups) {
  std::optional<Snapshot> now;
  for (surveys::Lookup& lookup : lookups) {
    if (const auto* const wanted = std::get_if<StatusWanted>(&lookup.question)) {
      StatusReport status{
          status_json(host_.parts().config, now ? *now : now.emplace(host_.snapshot()), wanted->channel)};
      if (status.json.size() > kStatusBytesMax) status.json.clear();
      surveys_.take(surveys::LookupDone{lookup.ticket, std::move(status)});
    } else if (auto* const given = std::get_if<LogsGiven>(&lookup.question)) {
      host_.step(MergeLogs{lookup.ticket, std::move(*given)});
    } else if (auto* const history = std::get_if<HistoryGiven>(&lookup.question)) {
      host_.step(MergeLogs{lookup.ticket, {}, std::move(*history)});
    } else if (const auto* const notice = std::get_if<BackupNotice>(&lookup.question)) {
      backups_.note(*notice);
      surveys_.take(surveys::LookupDone{lookup.ticket, BackupNoted{}});
    } else {
      lookups_.begin(std::move(lookup));
    }
  }
}

}  // namespace inkmesh::node
