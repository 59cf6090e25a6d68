#include "services/documents/document_merger.h"

#include <utility>
#include <vector>

#include "services/yjs/stroke_data.h"

namespace inkmesh::node {
namespace {

/// Fewer edits since the last merge are not worth another one.
constexpr std::size_t kRecentMin = 10;
/// Nodes begin at different times, and then look whether another one was first.
constexpr MonotonicMs kSpreadMs = 1'000;
/// Strokes of a merge that are published at once.
constexpr std::size_t kMergeStrokesAtOnce = 16;
/// People who go on deleting letters give a reason for another round each time. After so many in this time, a full document stays full.
constexpr std::size_t kRoundsMax = 3;
constexpr MonotonicMs kRoundsMs = 180'000;
constexpr MonotonicMs kOneRoundMs = 30'000;
/// A round that has freed this part of the document was worth its work, and the count begins again.
constexpr std::size_t kFreedPart = 32;

}  // namespace

bool DocumentMerger::is_due(std::size_t edits) const {
  return content_.recent() >= edits || content_.may_free_much() || is_in_round_ || is_overfull_;
}

void DocumentMerger::check() {
  if (rounds_ms_.size() > 1 && content_.size() + size_at_round_ / kFreedPart <= size_at_round_)
    rounds_ms_ = {rounds_ms_.back()};
  if (!is_publishing() && is_due(is_deserted_ && is_edited_ ? kRecentMin : context_.sizes.merge_edits)) plan();
}

void DocumentMerger::set_deserted(bool is_deserted) {
  is_deserted_ = is_deserted;
  if (is_deserted && is_edited_) plan();
}

void DocumentMerger::on_overfull() {
  if (rule_.keep_deleted || std::exchange(deletions_when_overfull_, content_.deletions()) == content_.deletions())
    return;
  is_overfull_ = true;
  plan();
}

bool DocumentMerger::make_room() {
  if (is_in_round_ || is_publishing()) return true;
  while (!rounds_ms_.empty() && rounds_ms_.front() + kRoundsMs <= context_.now_ms)
    rounds_ms_.pop_front();
  const bool has_deleted = !rule_.keep_deleted && content_.deletions() != deletions_at_round_;
  const bool may_shrink = has_deleted || content_.recent() >= kRecentMin || content_.may_free_much();
  if (!may_shrink || rounds_ms_.size() >= kRoundsMax) return false;
  is_in_round_ = true;
  deletions_at_round_ = content_.deletions();
  size_at_round_ = content_.size();
  rounds_ms_.push_back(context_.now_ms);
  plan();
  return true;
}

void DocumentMerger::plan() {
  if (merge_ms_ != kNoDeadline) return;
  merge_ms_ = context_.now_ms + 1 + context_.random() % kSpreadMs;
  context_.due.set(conn_, merge_ms_);
}

void DocumentMerger::advance(bool is_loaded, std::uint64_t share) {
  if (context_.now_ms < merge_ms_) return context_.due.set(conn_, merge_ms_);
  merge_ms_ = kNoDeadline;
  if (worker_.is_busy() || is_publishing() || content_.awaits_merge(context_.now_ms)) return plan();
  // Another node may have been first.
  if (is_loaded && is_due(kRecentMin)) merge(share);
}

void DocumentMerger::merge(std::uint64_t share) {
  content_.on_merge_begun();
  const auto input = std::make_shared<DocumentContent::Mergeable>(content_.mergeable());
  input->input.makes_room = std::exchange(is_overfull_, false) || is_in_round_;
  input->input.keeps_deleted = rule_.keep_deleted;
  worker_.run(
      share, content_.stored_bytes(),
      [this, input, merges = content_.merges(), name = kMergePrefix + context_.new_update_name()]() -> DocumentResult {
        Merged merged = merge_updates(input->input);
        const auto strokes = std::make_shared<std::vector<std::string>>();
        if (!merged.update.empty()) *strokes = yjs::to_stroke_data(std::exchange(merged.update, {}), name);
        return [this, input, merges, merged, strokes] {
          // Another node was first, and its merge may lack some edits. Or the rule has changed.
          const bool is_outdated = content_.merges() != merges || content_.awaits_merge(context_.now_ms) ||
                                   input->input.keeps_deleted != rule_.keep_deleted;
          if (is_outdated) return plan();
          finish(*input, merged, std::move(*strokes));
        };
      });
}

void DocumentMerger::finish(const DocumentContent::Mergeable& input, const Merged& merged,
                            std::vector<std::string>&& strokes) {
  RangeSet replaced = content_.removal_of(input, merged, context_.now_ms, context_.away_ms);
  const bool is_done = strokes.empty() || replaced.to_bytes().size() > kRemovesBytesMax;
  const bool is_last =
      is_done || (merged.also.empty() && merged.recent == input.recent.size() && merged.recent < kRecentMin);
  if (is_in_round_ && input.input.makes_room && (is_last || context_.now_ms >= rounds_ms_.back() + kOneRoundMs))
    is_in_round_ = false;
  if (is_deserted_ && (is_done || merged.recent == input.recent.size())) is_edited_ = false;
  if (is_done) return;
  ++context_.merges;
  if (author_.empty()) author_ = context_.new_update_name();
  unpublished_.assign(std::make_move_iterator(strokes.begin()), std::make_move_iterator(strokes.end()));
  removes_ = std::make_shared<const RangeSet>(std::move(replaced));
  publish();
}

/// The last stroke replaces others. It follows when all before it are safe.
void DocumentMerger::publish() {
  while (!unpublished_.empty() && unanswered_.size() < kMergeStrokesAtOnce) {
    const bool is_last = unpublished_.size() == 1;
    if (is_last && !unanswered_.empty()) return;
    Publish publish;
    publish.conn = conn_;
    publish.id = ++context_.last_id;
    publish.op = ++last_op_;
    publish.channel = channel_;
    publish.client = author_;
    publish.allowance = Allowance::unlimited;  // it replaces more than it adds
    publish.data = std::move(unpublished_.front());
    if (is_last) publish.removes = std::exchange(removes_, nullptr);
    unpublished_.pop_front();
    unanswered_.insert(publish.id);
    context_.output.events.emplace_back(std::move(publish));
  }
}

/// After a refusal the merge ends, and a later one removes its strokes.
void DocumentMerger::on_answer(RequestId id, bool is_stored) {
  if (unanswered_.erase(id) == 0) return;
  if (!is_stored) {
    unpublished_.clear();
    is_in_round_ = false;
    return;
  }
  publish();
  check();
}

}  // namespace inkmesh::node
