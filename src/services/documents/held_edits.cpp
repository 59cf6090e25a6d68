#include "services/documents/held_edits.h"

#include <algorithm>
#include <utility>

#include "services/documents/update_news.h"
#include "services/yjs/contradiction.h"

namespace inkmesh::node {
namespace {

/// About the memory of a held edit beside its bytes and ranges.
constexpr std::size_t kHeldEditBytes = 400;

}  // namespace

bool HeldEdits::repeats_clocks(const EditRequest& edit, const Document& document) {
  const yjs::ClockRanges& inserted = edit.update->outline.inserted;
  return std::any_of(inserted.begin(), inserted.end(), [&document](const yjs::ClockRange& range) {
    return document.content().summary().inserted().count(range) != 0;
  });
}

bool HeldEdits::add(const EditRequest& edit) {
  edits_.push_back(edit);
  ++context_.held_edits;
  bytes_ += kHeldEditBytes + edit.update->bytes.size() + edit.update->outline.ranges() * sizeof(yjs::ClockRange);
  return memory_.set_for_messages(bytes_);
}

std::vector<EditRequest> HeldEdits::take() {
  if (edits_.empty()) return {};
  context_.held_edits -= edits_.size();
  static_cast<void>(memory_.set(bytes_ = 0));
  finding_ = nullptr;
  return std::exchange(edits_, {});
}

std::optional<HeldEdits::Finding> HeldEdits::review(Document& document, DocumentClients& clients,
                                                    DocumentClient& client) {
  if (finding_ != nullptr) return *finding_;
  const bool repeats = repeats_clocks(edits_.front(), document);
  if (document.worker().is_busy() || (repeats && !document.use_updates())) return std::nullopt;
  finding_ = std::make_shared<std::optional<Finding>>();
  const CheckedUpdatePtr& update = edits_.front().update;
  DocumentContent::Updates stored = repeats ? document.content().after({}) : DocumentContent::Updates();
  const std::size_t work = stored.work() + update->bytes.size();
  clients.charge(client, work);
  const auto find = [sent = SharedBytes(update, &update->bytes), all = std::move(stored.all),
                     news = UpdateNews(update, document.content().summary())] {
    const std::optional<yjs::Id> contradiction = all.empty() ? std::nullopt : yjs::find_contradiction(sent, all);
    return Finding{contradiction, contradiction ? std::vector<SharedBytes>() : news.pieces()};
  };
  document.worker().run(client.share, work,
                        [finding = finding_, find] { return [finding, found = find()] { *finding = found; }; });
  return *finding_;
}

}  // namespace inkmesh::node
