#include "services/documents/long_edits.h"

#include <memory>
#include <optional>
#include <variant>

namespace inkmesh::node {
namespace {

/// About the memory of a waiting request beside its content.
constexpr std::size_t kWaitingRequestBytes = 2'000;

std::size_t waiting_bytes(const DocumentRequest& request) {
  return kWaitingRequestBytes + std::visit([](const auto& one) { return content_bytes(one); }, request);
}

DocumentRequest checked_edit(const LongEdit& edit) {
  const OfDocument& of = edit;
  auto checked = CheckedUpdate::check(*edit.update);
  if (const auto* const refusal = std::get_if<yjs::Refusal>(&checked))
    return DroppedEdit{of, rejection_of(*refusal), edit.is_step2};
  return EditRequest{of, std::move(std::get<CheckedUpdatePtr>(checked)), edit.is_step2};
}

}  // namespace

void LongEdits::take(DocumentRequest&& request) {
  const ConnId conn = std::visit([](const OfDocument& one) { return one.conn; }, request);
  auto found = queues_.find(conn);
  if (found == queues_.end()) {
    const auto* const edit = std::get_if<LongEdit>(&request);
    if (edit == nullptr) return pass_(std::move(request));
    found = queues_.try_emplace(conn, context_, edit->share).first;
    begin_check(*edit);
  }
  Queue& queue = found->second;
  queue.bytes += waiting_bytes(request);
  // A client that has lost its rights must get nothing more.
  const bool may_wait = !std::holds_alternative<Deny>(request) && queue.memory.set_for_messages(queue.bytes);
  queue.requests.push_back(std::move(request));
  if (!may_wait) flush(conn);
}

void LongEdits::flush(ConnId conn) {
  const auto found = queues_.find(conn);
  if (found == queues_.end()) return;
  std::deque<DocumentRequest> requests = std::move(found->second.requests);
  queues_.erase(found);
  for (DocumentRequest& request : requests) {
    const auto* const edit = std::get_if<LongEdit>(&request);
    pass_(edit != nullptr ? checked_edit(*edit) : std::move(request));
  }
}

/// The job does not keep the bytes, so they take memory only while their queue counts them.
void LongEdits::begin_check(const LongEdit& edit) {
  LongEdit empty = edit;
  const std::weak_ptr waiting = std::exchange(empty.update, nullptr);
  context_.output.jobs.push_back({edit.share, [this, empty, waiting]() -> DocumentResult {
                                    LongEdit whole = empty;
                                    whole.update = waiting.lock();
                                    if (whole.update == nullptr) return [] {};
                                    return [this, conn = whole.conn, waiting, checked = checked_edit(whole)] {
                                      on_checked(conn, waiting.lock(), checked);
                                    };
                                  }});
}

/// Does nothing if `update` has been flushed.
void LongEdits::on_checked(ConnId conn, const SharedBytes& update, DocumentRequest checked) {
  const auto found = queues_.find(conn);
  if (found == queues_.end() || std::get<LongEdit>(found->second.requests.front()).update != update) return;
  std::deque<DocumentRequest> requests = std::move(found->second.requests);
  queues_.erase(found);
  requests.front() = std::move(checked);
  for (DocumentRequest& request : requests)
    take(std::move(request));
}

}  // namespace inkmesh::node
