#include "services/tokens/list_cleaner.h"

#include <memory>
#include <variant>

#include "model/removal_marks.h"
#include "model/shapes.h"
#include "node/effects.h"
#include "services/tokens/list_entries.h"

namespace inkmesh::node {
namespace {

constexpr std::size_t kWaitingDrawingsMax = 100'000;
/// With their marks and the longest node ids, they fit into kRemovesBytesMax.
constexpr std::size_t kRangesPerRemoval = 200;
constexpr MonotonicMs kListAnswerMs = 30'000;
constexpr MonotonicMs kListAgainMs = 2'000;

}  // namespace

bool ListCleaner::add(const Channel& deleted) {
  Channel list = list_with(deleted);
  if (list.empty()) return true;
  if (drawings_ >= kWaitingDrawingsMax) return false;
  // The first job has perhaps read past this drawing's strokes.
  if (jobs_.size() < 2 || jobs_.back().list != list) jobs_.push_back({std::move(list), {}});
  if (jobs_.back().deleted.insert(deleted).second) ++drawings_;
  return true;
}

std::optional<Event> ListCleaner::next(MonotonicMs now_ms) {
  if (jobs_.empty() || now_ms < due_ms_) return std::nullopt;
  if (awaits_answer_) end_pass(false, now_ms);
  awaits_answer_ = true;
  due_ms_ = now_ms + kListAnswerMs;
  if (!pass_.is_read) {
    HistoryRequest request{--conn_, jobs_.front().list, {StartAt::Kind::cursor, pass_.cursor}};
    request.removed = request.may_see_removed = true;
    return request;
  }
  RangeSet removes = pass_.found;
  core::add_marked(removes, core::kExpunged);
  removes.add(RangeKey::shapes_continue(), {1, 1});
  Publish removal{--conn_, 0, jobs_.front().list, client_, ++op_, {}};
  removal.removes = std::make_shared<const RangeSet>(std::move(removes));
  removal.allowance = Allowance::unlimited;
  return removal;
}

bool ListCleaner::take(const Effect& answer, MonotonicMs now_ms) {
  const ConnId conn = recipient_of(answer);
  if (conn < conn_ || conn >= kFirstConn) return false;
  if (conn != conn_ || !std::exchange(awaits_answer_, false)) return true;
  if (const auto* const page = std::get_if<HistoryPage>(&answer)) {
    on_page(*page, now_ms);
  } else if (const auto* const error = std::get_if<SendError>(&answer)) {
    end_pass(error->code == ErrorCode::deleted, now_ms + kListAgainMs);
  } else {
    end_pass(pass_.is_complete && !pass_.is_cut, now_ms);
  }
  return true;
}

void ListCleaner::on_page(const HistoryPage& page, MonotonicMs now_ms) {
  for (const StrokePtr& stroke : page.strokes) {
    if (jobs_.front().deleted.count(drawing_listed_in(stroke->data)) == 0) continue;
    pass_.is_cut = pass_.found.size() >= kRangesPerRemoval;
    if (pass_.is_cut) break;
    pass_.found.add(stroke->origin, {stroke->seq, stroke->seq});
  }
  pass_.cursor = page.cursor;
  pass_.is_read = !page.more || pass_.is_cut;
  pass_.is_complete = page.complete;
  due_ms_ = now_ms;
  if (pass_.is_read && pass_.found.empty()) end_pass(page.complete, now_ms + (page.complete ? 0 : kListAgainMs));
}

/// A job that is not done lets the others go first, because their lists may have other homes.
void ListCleaner::end_pass(bool is_done, MonotonicMs due_ms) {
  Job job = std::move(jobs_.front());
  jobs_.pop_front();
  if (is_done) {
    drawings_ -= job.deleted.size();
  } else {
    jobs_.push_back(std::move(job));
  }
  pass_ = {};
  due_ms_ = due_ms;
}

}  // namespace inkmesh::node
