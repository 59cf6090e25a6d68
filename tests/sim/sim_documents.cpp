#include "sim_documents.h"

#include <variant>

namespace inkmesh::sim {
namespace {

/// With these sizes a few people cause merges, and most of these are made while further edits come. Documents are sent in pieces.
constexpr node::DocumentSizes kSizes{12, 100, 2, 200};
constexpr SimUs kJobUsMax = 50_ms;

}  // namespace

SimDocuments::SimDocuments(const ClientName& process, Random random, Server& server, Ports ports)
    : documents_(process, ports.visible, kSizes), random_(random), server_(server), ports_(std::move(ports)) {}

void SimDocuments::ask(DocumentRequest&& request) {
  requests_.push_back(std::move(request));
  ports_.wake();
}

bool SimDocuments::take(const Event& event, MonotonicMs now_ms) {
  if (const auto* closed = std::get_if<ConnClosed>(&event)) documents_.on_closed(closed->conn, now_ms);
  const auto* credit = std::get_if<SendCredit>(&event);
  return credit != nullptr && documents_.on_credit(*credit, now_ms);
}

bool SimDocuments::take(Effect& effect, MonotonicMs now_ms) {
  auto news = node::take_document_news(effect);
  if (news) documents_.take(std::move(*news), now_ms);
  return news.has_value();
}

void SimDocuments::turn(MonotonicMs now_ms, bool node_is_away, bool lacks_only_witnesses) {
  for (node::DocumentResult& result : std::exchange(results_, {}))
    documents_.take(result, now_ms);
  for (DocumentRequest& request : std::exchange(requests_, {}))
    documents_.take(std::move(request), now_ms);
  documents_.advance(now_ms, node_is_away, lacks_only_witnesses);
  for (Event& event : documents_.take_events())
    ports_.feed(std::move(event));
  // These people write less than the size at which a node stops reading: there are no pauses.
  node::DocumentOutput output = documents_.take_output();
  for (const SendCredit& credit : output.credits)
    ports_.feed(credit);
  for (const node::DocumentOutput::Frames& frames : output.frames)
    server_.send_frames(frames.to, frames.bytes, frames.bytes->size());
  for (const node::DocumentOutput::Close& close : output.closes)
    server_.end(close.conn);
  for (const node::DocumentJob& job : output.jobs) {
    ports_.later(random_.below(kJobUsMax), [this, result = job.run()] {
      results_.push_back(result);
      ports_.wake();
    });
  }
}

}  // namespace inkmesh::sim
