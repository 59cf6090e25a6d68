#include "documents/document_safety.h"

namespace inkmesh::node {

void DocumentSafety::add(const StrokePtr& stroke) {
  // Gaps, and strokes that only remove, have nothing to lose.
  if (stroke->data.empty() || !has_op(*stroke)) return;
  heads_.raise(stroke->origin, stroke->seq);
  if (safe_.at(stroke->origin) < stroke->seq) last_[stroke->origin] = stroke;
}

void DocumentSafety::on_safe(const Origin& origin, Seq seq) {
  safe_.raise(origin, seq);
  const auto last = last_.find(origin);
  if (last != last_.end() && last->second->seq <= seq) last_.erase(last);
}

std::vector<StrokePtr> DocumentSafety::take_unsure() {
  std::vector<StrokePtr> unsure;
  for (const auto& [origin, stroke] : last_) {
    if (asked_.at(origin) >= stroke->seq) continue;
    asked_.raise(origin, stroke->seq);
    unsure.push_back(stroke);
  }
  return unsure;
}

}  // namespace inkmesh::node
