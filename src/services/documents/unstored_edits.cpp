#include "services/documents/unstored_edits.h"

#include <utility>

namespace inkmesh::node {
namespace {

/// A client with more has edited, and stays unsaved until it syncs again.
constexpr std::size_t kUnstoredRangesMax = 100;
constexpr std::size_t kDoubtfulRangesMax = 2'000;

}  // namespace

void UnstoredEdits::add(const yjs::Outline& update, bool is_step2, const yjs::Summary& stored) {
  yjs::Outline lacking = stored.lacking(update);
  if (is_step2) {
    doubtful_ = {{}, std::exchange(lacking.deletions, {})};
    finding_ = nullptr;
    if (doubtful_.ranges() > kDoubtfulRangesMax) {
      doubtful_ = {};
      is_overfull_ = true;
    }
  }
  if (is_overfull_) return;
  yjs::Summary all;
  all.add(edits_);
  all.add(lacking);
  is_overfull_ = all.ranges() > kUnstoredRangesMax;
  edits_ = is_overfull_ ? yjs::Outline() : all.outline();
}

UnstoredEdits::Verdict UnstoredEdits::review(Document& document, std::uint64_t share) {
  const DocumentContent& content = document.content();
  edits_ = content.summary().lacking(edits_);
  if (is_overfull_ || !edits_.empty()) return Verdict::some;
  const std::size_t before = doubtful_.ranges();
  doubtful_ = content.summary().lacking(doubtful_);
  if (doubtful_.empty()) return Verdict::none;
  if (finding_ == nullptr || doubtful_.ranges() != before) {
    finding_ = nullptr;
    if (document.worker().is_busy() || !document.use_updates()) return Verdict::unknown;
    finding_ = std::make_shared<Finding>();
    document.deletions().run(share, 0,
                             [finding = finding_, doubtful = doubtful_.deletions](yjs::DeletedClocks& deleted) {
                               return [finding, are_derived = deleted.has_all(doubtful)] { *finding = are_derived; };
                             });
  }
  if (!finding_->has_value()) return Verdict::unknown;
  if (!**finding_) return Verdict::some;
  doubtful_ = {};
  return Verdict::none;
}

}  // namespace inkmesh::node
