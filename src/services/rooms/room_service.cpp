#include "services/rooms/room_service.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/timer_scale.h"
#include "node/hidden_addresses.h"
#include "node/process/logging.h"

namespace inkmesh::node {
namespace {

std::vector<server::Outgoing> outgoing_of(std::vector<DocumentOutput::Frames>&& frames) {
  std::vector<server::Outgoing> all(frames.size());
  for (std::size_t i = 0; i < frames.size(); ++i) {
    all[i].to = std::move(frames[i].to);
    all[i].credit_bytes = frames[i].bytes->size();
    all[i].frames = std::move(frames[i].bytes);
    all[i].kind = ConnKind::binary;
  }
  return all;
}

DocumentSizes document_sizes() {
  DocumentSizes sizes;
  sizes.linger_ms /= timer_scale();
  return sizes;
}

}  // namespace

RoomService::RoomService(Host& host)
    : host_(host),
      documents_(
          "yjs-" + host.parts().core.hello().epoch,
          [&core = host.parts().core](const Channel& channel) { return core.visible(channel); }, document_sizes()),
      transfers_(
          documents_, "http-" + host.parts().core.hello().epoch, host.answerer(),
          [&host](Event&& event) { host.step(std::move(event)); },
          [this](DocumentJob&& job) { start(std::move(job)); }) {
  apply_settings();
}

void RoomService::apply_settings() {
  const ClusterConfig& config = host_.parts().config;
  DocumentSettings settings{config.limits, config.documents};
  if (hides_addresses(config)) settings.shown_user = without_address;
  documents_.apply(std::move(settings));
}

bool RoomService::take_request(server::ServiceRequest& request) {
  if (auto* const of_client = request.as<DocumentRequest>()) {
    documents_.take(std::move(*of_client), host_.now_ms());
    step_events();
  } else if (const auto* const result = request.as<DocumentResult>()) {
    transfers_.set_time(host_.now_ms());
    documents_.take(*result, host_.now_ms());
  } else if (auto* const store = request.as<StoreDocument>()) {
    transfers_.begin(std::move(*store), host_.now_ms());
  } else if (auto* const load = request.as<LoadDocument>()) {
    transfers_.begin(std::move(*load), host_.now_ms());
  } else {
    return false;
  }
  return true;
}

void RoomService::on_demand(const server::AnswerDemand& demand) {
  if (demand.bytes == 0) transfers_.abandon(demand.conn, host_.now_ms());
}

bool RoomService::take_event(const Event& event) {
  if (const auto* const credit = std::get_if<SendCredit>(&event)) return documents_.on_credit(*credit, host_.now_ms());
  if (const auto* const closed = std::get_if<ConnClosed>(&event)) documents_.on_closed(closed->conn, host_.now_ms());
  if (const auto* const memory = std::get_if<FreeMemory>(&event))
    documents_.set_memory(memory->subscriber_bytes, host_.parts().memory_max_bytes / 4);
  if (std::holds_alternative<LimitsChanged>(event)) apply_settings();
  return std::holds_alternative<Drain>(event) && delays_drain();
}

bool RoomService::delays_drain() {
  if (!drain_by_ms_) {
    drain_by_ms_ = host_.now_ms() + kDrainMs;
    documents_.hurry();
  }
  if (!documents_.has_uploads()) return false;
  if (host_.now_ms() < *drain_by_ms_) return true;
  log(Severity::warning, "the node stops before it has stored all Yjs edits: clients that return send them again");
  return false;
}

bool RoomService::take_effect(Effect& effect) {
  auto news = take_document_news(effect);
  if (!news) return transfers_.take(effect);
  documents_.take(std::move(*news), host_.now_ms());
  return true;
}

MonotonicMs RoomService::next_ms() const {
  return documents_.has_events() ? 0 : std::min(documents_.next_ms(), transfers_.next_ms());
}

void RoomService::run() {
  if (host_.now_ms() >= transfers_.next_ms()) transfers_.run(host_.now_ms());
  step_events();
}

/// Also the events that came of the core's last effects.
void RoomService::step_events() {
  if (!documents_.has_events()) return;
  for (Event& event : documents_.take_events())
    host_.step(std::move(event));
}

void RoomService::end_turn() {
  const NodeParts& parts = host_.parts();
  documents_.set_backlog(parts.core.has_backlog());
  const bool is_away = parts.core.node_is_away();
  documents_.advance(host_.now_ms(), is_away, is_away && parts.core.lacks_only_witnesses());
  parts.server.set_may_be_behind(documents_.may_be_behind());
  DocumentOutput output = documents_.take_output();
  transfers_.take(output.answers, host_.now_ms());
  // Credit has no effects. If a subscriber goes on, the core's next_wakeup() is now.
  for (const SendCredit& credit : output.credits)
    host_.step(credit);
  if (!output.frames.empty()) host_.send_to_clients(outgoing_of(std::move(output.frames)));
  for (DocumentOutput::Close& close : output.closes)
    parts.server.close(close.conn, close.code, std::move(close.reason));
  for (const DocumentOutput::Pause& pause : output.pauses)
    parts.server.pause(pause.conn, pause.paused);
  for (const std::string& room : output.full_rooms) {
    log(Severity::warning,
        "a Yjs document has reached limits.document: raise it, delete content, or copy the content to a new room",
        {{"room", room}, {"limit", std::uint64_t{parts.config.limits.document_bytes}}});
  }
  for (DocumentJob& job : output.jobs)
    start(std::move(job));
}

void RoomService::start(DocumentJob&& job) {
  jobs_.run(job.share, [&inbox = host_.parts().inbox, work = std::move(job.run)] {
    inbox.put(server::ServiceRequest::of(work()));
  });
}

/// For operators, people at a document are subscribers, and the document's own connection is none.
void RoomService::report(Snapshot& now) const {
  now.documents = documents_.stats();
  for (ChannelStatus& channel : now.core.busy_channels)
    channel.subscribers += documents_.people(channel.name);
  now.core.subscriptions -= std::min(now.core.subscriptions, now.documents.open);
  now.core.subscriptions += now.documents.people;
}

}  // namespace inkmesh::node
