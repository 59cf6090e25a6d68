#include "services/documents/document_safety.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kAskAgainMs = 1'000;
/// Further barriers replace the last one, whose people then wait for more strokes than they need to.
constexpr std::size_t kOpenBarriersMax = 64;

}  // namespace

void DocumentSafety::add(const StrokePtr& stroke) {
  // Gaps, and strokes that only remove, have nothing to lose.
  if (stroke->data.empty() || !has_op(*stroke)) return;
  // A document that loads its updates again gets all strokes once more.
  if (stroke->seq <= visible_.at(stroke->origin)) return;
  visible_.raise(stroke->origin, stroke->seq);
  if (safe_.at(stroke->origin) < stroke->seq) last_[stroke->origin] = stroke;
}

DocumentSafety::Barrier DocumentSafety::barrier() {
  if (safe_.covers(visible_)) return 0;
  if (!open_.empty() && open_.back().second.covers(visible_)) return last_barrier_;
  if (open_.size() == kOpenBarriersMax) open_.pop_back();
  open_.emplace_back(++last_barrier_, visible_);
  if (ask_ms_ == kNoDeadline) ask();
  return last_barrier_;
}

void DocumentSafety::ask() {
  for (const auto& [origin, stroke] : last_) {
    if (asked_.at(origin) >= stroke->seq) continue;
    asked_.raise(origin, stroke->seq);
    Publish again;
    again.conn = conn_;
    again.id = ++context_.last_id;
    again.channel = channel_;
    again.client = stroke->client;
    again.op = stroke->op;
    again.data = stroke->data;
    again.removes = stroke->removes;
    questions_.emplace(again.id, std::pair(origin, stroke->seq));
    context_.output.events.emplace_back(std::move(again));
  }
}

void DocumentSafety::on_ack(const SendAck& ack) {
  if (const auto question = questions_.extract(ack.id); !question.empty()) {
    on_safe(question.mapped().first, question.mapped().second);
  } else if (!ack.removed) {
    on_safe(ack.origin, ack.seq);
  }
  // A merge has replaced the stroke, so that one must be safe.
  if (ack.removed && !open_.empty()) {
    for (auto& [barrier, strokes] : open_)
      strokes = visible_;
    ask();
  }
  for (; !open_.empty() && safe_.covers(open_.front().second); open_.pop_front())
    passed_ = open_.front().first;
}

void DocumentSafety::on_safe(const Origin& origin, Seq seq) {
  safe_.raise(origin, seq);
  const auto last = last_.find(origin);
  if (last != last_.end() && last->second->seq <= seq) last_.erase(last);
}

void DocumentSafety::on_refused(RequestId id) {
  if (questions_.erase(id) == 0) return;
  asked_ = {};
  ask_ms_ = context_.now_ms + kAskAgainMs;
  context_.due.set(conn_, ask_ms_);
}

void DocumentSafety::advance() {
  if (context_.now_ms < ask_ms_) return context_.due.set(conn_, ask_ms_);
  ask_ms_ = kNoDeadline;
  ask();
}

}  // namespace inkmesh::node
