#include "services/documents/document_deletions.h"

#include <utility>

namespace inkmesh::node {

bool DocumentDeletions::follow(const DocumentContent::Arrived& update) {
  const bool only_deletes = update.outline.inserted.empty();
  if (clocks_ == nullptr || !content_.is_current({nullptr, arrived_})) return only_deletes;
  const bool has_news = !content_.summary().has(update.outline);
  if (has_news && update.bytes->size() > context_.sizes.read_here_bytes) return only_deletes;
  ++arrived_;
  if (!has_news) return only_deletes;
  clocks_->add(update.bytes);
  memory_.set(clocks_->memory_bytes());
  return only_deletes || (!clocks_->is_overfull() && clocks_->among(update.outline.inserted).empty());
}

std::size_t DocumentDeletions::run(std::uint64_t share, std::size_t bytes,
                                   std::function<DocumentResult(yjs::DeletedClocks&)> work) {
  if (clocks_ == nullptr) {
    clocks_ = std::make_shared<yjs::DeletedClocks>(opened_bytes_max(context_.settings.limits));
    arrived_ = 0;
  }
  DocumentContent::Updates updates = content_.after({nullptr, std::exchange(arrived_, content_.last_arrived())});
  bytes += updates.work();
  worker_.run(share, bytes,
              [this, clocks = std::exchange(clocks_, nullptr), all = std::move(updates.all),
               work = std::move(work)]() -> DocumentResult {
                for (const SharedBytes& update : all)
                  clocks->add(update);
                return [this, clocks, result = work(*clocks)] {
                  clocks_ = clocks;
                  memory_.set(clocks_->memory_bytes());
                  result();
                };
              });
  return bytes;
}

void DocumentDeletions::drop() {
  if (std::exchange(clocks_, nullptr) != nullptr) memory_.set(0);
}

}  // namespace inkmesh::node
