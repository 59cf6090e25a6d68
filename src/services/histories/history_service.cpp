#include "services/histories/history_service.h"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include "base/clock.h"
#include "model/keep_rules.h"
#include "node/effects.h"
#include "node/http/answers.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "server/http.h"
#include "services/documents/document_settings.h"
#include "services/histories/history_erasure.h"
#include "services/histories/history_reads.h"

namespace inkmesh::node {
namespace {

/// Each may hold a whole document.
constexpr std::size_t kRunningHistoryTasksMax = 4;
/// An erasure continues after the server's 503, so that the repeated request need not be faster.
constexpr MonotonicMs kErasureMs = 120'000;

}  // namespace

HistoryService::HistoryService(Host& host) : host_(host), sweep_(monotonic_ms()) {}

bool HistoryService::take_request(server::ServiceRequest& request) {
  if (auto* const call = request.as<HistoryCall>()) {
    enqueue(std::move(*call));
  } else if (auto* const stepped = request.as<Stepped>()) {
    const auto running = running_.find(stepped->conn);
    if (running != running_.end()) advance(running, std::move(stepped->step));
  } else if (auto* const listed = request.as<ChannelsListed>()) {
    sweep_.on_listed(std::move(*listed), host_.now_ms());
  } else {
    return false;
  }
  return true;
}

void HistoryService::enqueue(HistoryCall&& call) {
  const MonotonicMs load_ms = host_.parts().config.limits.document_bytes / server::kLoadBytesPerMs;
  waiting_.push_back({std::move(call), host_.now_ms() + server::kHttpAnswerMs + load_ms});
}

void HistoryService::on_demand(const server::AnswerDemand& demand) {
  if (demand.bytes != 0) return;
  for (auto& [conn, running] : running_)
    running.is_abandoned = running.is_abandoned || running.call.conn == demand.conn;
  const auto found = std::find_if(waiting_.begin(), waiting_.end(),
                                  [&demand](const Waiting& one) { return one.call.conn == demand.conn; });
  if (found == waiting_.end()) return;
  answer(found->call, abandoned_response());
  waiting_.erase(found);
}

MonotonicMs HistoryService::next_ms() const {
  if (!waiting_.empty() && running_.size() < kRunningHistoryTasksMax) return 0;
  MonotonicMs next_ms = sweep_.next_ms();
  for (const auto& [conn, running] : running_)
    next_ms = std::min(next_ms, running.until_ms);
  return next_ms;
}

void HistoryService::sweep() {
  if (auto drawing = sweep_.next_drawing(host_.now_ms())) enqueue({HistoryCall::Kind::expiry, std::move(*drawing)});
  const std::optional<ListChannels> query = sweep_.next_query(host_.now_ms());
  if (!query) return;
  thread_.run(0, [&parts = host_.parts(), query] {
    try {
      parts.inbox.put(server::ServiceRequest::of(std::get<ChannelsListed>(parts.store.ask(*query))));
    } catch (const std::exception& error) {
      end_process(kExitHalted, std::string("the store failed: ") + error.what());
    }
  });
}

void HistoryService::run() {
  if (host_.now_ms() >= sweep_.next_ms()) sweep();
  for (auto next = running_.begin(); next != running_.end();)
    next = host_.now_ms() >= next->second.until_ms ? running_.erase(next) : std::next(next);
  while (!waiting_.empty() && running_.size() < kRunningHistoryTasksMax)
    begin_next();
}

/// The oldest call of the addresses with the fewest running tasks.
void HistoryService::begin_next() {
  const auto tasks_of = [this](const Waiting& one) {
    return std::count_if(running_.begin(), running_.end(),
                         [&one](const auto& running) { return running.second.call.share == one.call.share; });
  };
  const auto first = std::min_element(waiting_.begin(), waiting_.end(),
                                      [&](const Waiting& a, const Waiting& b) { return tasks_of(a) < tasks_of(b); });
  auto [call, until_ms] = std::move(*first);
  waiting_.erase(first);
  if (host_.now_ms() >= until_ms) return;
  if (call.kind == HistoryCall::Kind::erasure) until_ms += kErasureMs;
  const ConnId conn = ++last_conn_;
  const std::shared_ptr<HistoryTask> task = task_for(call, conn);
  advance(running_.emplace(conn, Running{std::move(call), task, until_ms}).first, task->start());
}

std::unique_ptr<HistoryTask> HistoryService::task_for(const HistoryCall& call, ConnId conn) const {
  constexpr TimeUs minute_us = 60'000'000;
  const ClusterConfig& config = host_.parts().config;
  const TimeUs now_us = host_.now().wall_us;
  HistorySubject subject{call.drawing,
                         now_us - std::min(now_us, minute_us * core::history_minutes(config.keep, call.drawing)),
                         opened_bytes_max(config.limits), rule_of_room(config.documents, call.room).keep_deleted};
  switch (call.kind) {
    case HistoryCall::Kind::versions:
      return list_versions(subject, call.ts);
    case HistoryCall::Kind::document:
      return read_document_at(subject, call.ts);
    case HistoryCall::Kind::recorded:
      return read_recorded_versions(subject);
    case HistoryCall::Kind::erasure:
      return erase_history(subject, name_of(conn), call.user, call.caller);
    case HistoryCall::Kind::expiry:
      break;
  }
  // A wrong clock may hide versions for a while, but must not remove them.
  if (const std::uint32_t days = core::history_days(config.keep, call.drawing); days != 0)
    subject.horizon = host_.parts().core.older_than(days);
  return expire_recorded_versions(subject);
}

/// No other task of any process has it.
ClientName HistoryService::name_of(ConnId conn) const {
  return "history-" + host_.parts().core.hello().epoch + '-' + std::to_string(conn - kFirstConn);
}

void HistoryService::advance(Tasks::iterator running, HistoryTask::Step&& step) {
  auto& [conn, state] = *running;
  if (state.is_abandoned) step = abandoned_response();
  if (auto* const request = std::get_if<HistoryRequest>(&step)) {
    request->conn = conn;
    host_.step(std::move(*request));
  } else if (auto* const publish = std::get_if<Publish>(&step)) {
    publish->conn = conn;
    publish->client = name_of(conn);
    publish->op = ++state.last_op;
    publish->share = state.call.share;
    host_.step(std::move(*publish));
  } else {
    answer(state.call, std::get<server::HttpResponse>(std::move(step)));
    running_.erase(running);
  }
}

void HistoryService::answer(const HistoryCall& call, server::HttpResponse&& response) const {
  if (call.conn != 0) host_.answer(call.conn, std::move(response));
}

bool HistoryService::take_effect(Effect& effect) {
  if (last_conn_ == kFirstConn) return false;
  const ConnId conn = recipient_of(effect);
  if (conn <= kFirstConn || conn > last_conn_) return false;
  const auto running = running_.find(conn);
  if (running == running_.end()) return true;
  if (const auto* const error = std::get_if<SendError>(&effect)) {
    advance(running, response_to(*error));
    return true;
  }
  auto* const page = std::get_if<HistoryPage>(&effect);
  thread_.run(running->second.call.share, [&inbox = host_.parts().inbox, conn, task = running->second.task,
                                           read = page == nullptr ? std::nullopt : std::optional(std::move(*page))] {
    inbox.put(server::ServiceRequest::of(Stepped{conn, read ? task->on_page(*read) : task->on_stored()}));
  });
  return true;
}

}  // namespace inkmesh::node
