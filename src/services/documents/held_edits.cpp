#include "services/documents/held_edits.h"

#include <algorithm>
#include <map>
#include <utility>

#include "services/documents/update_news.h"
#include "services/yjs/contradiction.h"

namespace inkmesh::node {
namespace {

/// About the memory of a held edit beside its bytes and ranges.
constexpr std::size_t kHeldEditBytes = 400;

bool repeats_clocks(const EditRequest& edit, const yjs::Summary& stored) {
  const yjs::ClockRanges& inserted = edit.update->outline.inserted;
  return std::any_of(inserted.begin(), inserted.end(),
                     [&stored](const yjs::ClockRange& range) { return stored.inserted().count(range) != 0; });
}

/// The news of a sync step 2 that only deletes. Yjs sends derived deletions in no other message.
yjs::Deletions doubtful_deletions(const EditRequest& edit, const yjs::Summary& stored) {
  yjs::Outline news = edit.is_step2 ? stored.lacking(edit.update->outline) : yjs::Outline();
  return news.inserted.empty() ? std::move(news.deletions) : yjs::Deletions();
}

/// The work of a review, for any thread. Edits are named by their positions.
struct Review {
  /// `deleted`: may be null if nothing is `doubtful`.
  HeldEdits::Finding run(yjs::DeletedClocks* deleted) const {
    HeldEdits::Finding found{edits, repeating.empty() ? std::nullopt : yjs::find_contradiction(repeating, stored)};
    if (found.contradiction) return found;
    for (const auto& [position, deletions] : doubtful)
      found.edits[position].is_derived = deleted->has_all(deletions);
    for (const auto& [position, news] : long_news)
      found.edits[position].pieces = news.pieces();
    return found;
  }

  std::vector<ReviewedEdit> edits;
  std::vector<SharedBytes> repeating = {};
  std::vector<SharedBytes> stored = {};  ///< to compare those with
  std::map<std::size_t, yjs::Deletions> doubtful = {};
  std::map<std::size_t, UpdateNews> long_news = {};
};

}  // namespace

bool HeldEdits::is_long(const EditRequest& edit) const {
  return edit.update->bytes.size() > context_.sizes.read_here_bytes;
}

bool HeldEdits::needs_review(const EditRequest& edit, const Document& document) const {
  const yjs::Summary& stored = document.content().summary();
  return is_long(edit) || repeats_clocks(edit, stored) || !doubtful_deletions(edit, stored).empty();
}

bool HeldEdits::add(const EditRequest& edit) {
  edits_.push_back({edit});
  ++context_.held_edits;
  bytes_ += kHeldEditBytes + content_bytes(edit);
  return memory_.set_for_messages(bytes_);
}

std::vector<ReviewedEdit> HeldEdits::take() {
  if (edits_.empty()) return {};
  context_.held_edits -= edits_.size();
  static_cast<void>(memory_.set(bytes_ = 0));
  finding_ = nullptr;
  return std::exchange(edits_, {});
}

std::optional<HeldEdits::Finding> HeldEdits::review(Document& document, DocumentClients& clients,
                                                    DocumentClient& client) {
  if (finding_ == nullptr) {
    const auto is_plain = [&](const ReviewedEdit& edit) { return !needs_review(edit.request, document); };
    if (std::all_of(edits_.begin(), edits_.end(), is_plain)) return Finding{take()};
    if (!document.worker().is_busy()) begin_review(document, clients, client);
  }
  if (finding_ == nullptr || !finding_->has_value()) return std::nullopt;
  Finding found = std::move(**finding_);
  found.later = take();
  found.later.erase(found.later.begin(), found.later.begin() + static_cast<std::ptrdiff_t>(found.edits.size()));
  return found;
}

/// Does nothing while the document reads its updates from the store.
void HeldEdits::begin_review(Document& document, DocumentClients& clients, DocumentClient& client) {
  const yjs::Summary& summary = document.content().summary();
  const auto review = std::make_shared<Review>(Review{edits_});
  yjs::RangeCollector repeated;
  std::size_t work = 0;
  for (std::size_t position = 0; position < edits_.size(); ++position) {
    const EditRequest& edit = edits_[position].request;
    work += edit.update->bytes.size();
    if (repeats_clocks(edit, summary)) {
      review->repeating.emplace_back(edit.update, &edit.update->bytes);
      for (const yjs::ClockRange& range : edit.update->outline.inserted)
        repeated.add(range);
    }
    if (yjs::Deletions deletions = doubtful_deletions(edit, summary); !deletions.empty())
      review->doubtful.emplace(position, std::move(deletions));
    if (is_long(edit)) review->long_news.emplace(position, UpdateNews(edit.update, summary));
  }
  if ((!review->repeating.empty() || !review->doubtful.empty()) && !document.use_updates()) return;
  DocumentContent::Updates stored = document.content().inserting(repeated.take());
  work += stored.work();
  review->stored = std::move(stored.all);
  finding_ = std::make_shared<std::optional<Finding>>();
  const auto job = [review, finding = finding_](yjs::DeletedClocks* deleted) -> DocumentResult {
    return [finding, found = review->run(deleted)] { *finding = found; };
  };
  if (review->doubtful.empty()) {
    document.worker().run(client.share, work, [job] { return job(nullptr); });
  } else {
    work = document.deletions().run(client.share, work, [job](yjs::DeletedClocks& deleted) { return job(&deleted); });
  }
  clients.charge(client, work);
}

}  // namespace inkmesh::node
