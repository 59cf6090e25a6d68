#include "services/documents/uploads.h"

#include <algorithm>
#include <iterator>

#include "base/close_codes.h"
#include "inkmesh/problem_codes.h"
#include "model/publish_rate.h"
#include "services/yjs/combine.h"
#include "services/yjs/stroke_data.h"

namespace inkmesh::node {
namespace {

/// Strokes of one connection on their way to the store. Further edits wait, and are joined.
constexpr std::size_t kInvisibleMax = 64;
/// Of one address. A long update was read as a whole, so its parts must wait here: each connection could have one, and all people's
/// strokes would queue behind them. They are tried again at this interval.
constexpr std::size_t kInvisibleBytesMax = std::size_t{512} << 10;
constexpr MonotonicMs kLongUpdateMs = 1;
/// While more waits, the connection is not read.
constexpr std::size_t kWaitingBytesMax = std::size_t{64} << 10;
/// A node that cannot take a stroke now, because its disk is behind for example, is asked again for so long. Then the client is sent away.
constexpr MonotonicMs kRetryForMs = 10'000;
constexpr MonotonicMs kRetryMsMin = 50;
/// An author's name is repeated after so long, because earlier strokes expire, or are erased with the history.
constexpr MonotonicMs kLabelAgainMs = 1'000;

/// What a batch of that size counts for its address. Short ones are bounded by the limits above.
std::size_t long_part(std::size_t bytes) {
  return bytes > yjs::kStrokeUpdateBytes ? bytes : 0;
}

}  // namespace

std::optional<Uploads::Ticket> Uploads::add(const DocumentClient& client, Edit edit) {
  SharedBytes update = std::exchange(edit.update, nullptr);
  const std::size_t bytes = update->size();
  Queue& queue = queues_.try_emplace(client.conn, context_, client.share).first->second;
  if (!queue.held.set_for_messages(queue.long_bytes + long_part(bytes))) return std::nullopt;
  queue.long_bytes += long_part(bytes);
  const auto last = queue.joinable.find(edit.author.get());
  Batch* batch = last == queue.joinable.end() ? nullptr : last->second;
  const bool joins = batch != nullptr && batch->bytes + bytes <= yjs::kStrokeUpdateBytes &&
                     batch->first.document == edit.document && batch->first.user == edit.user &&
                     batch->first.label == edit.label && batch->first.only_deletes == edit.only_deletes &&
                     batch->first.lacks_admin == edit.lacks_admin;
  if (!joins) {
    const auto made = std::make_shared<Batch>(Batch{++last_ticket_, client.conn, std::move(edit)});
    queue.waiting.push_back(made);
    batch = queue.joinable[made->first.author.get()] = made.get();
  }
  batch->updates.push_back(std::move(update));
  batch->bytes += bytes;
  queue.waiting_bytes += bytes;
  pending_bytes_[batch->first.document] += bytes;
  const Ticket ticket = batch->ticket;
  pump(client.conn);
  return ticket;
}

void Uploads::on_closed(ConnId conn) {
  const auto queue = queues_.find(conn);
  if (queue == queues_.end()) return;
  queue->second.has_ended = true;
  pump(conn);
}

void Uploads::hurry() {
  hurries_ = true;
  for (const auto& [conn, queue] : queues_)
    if (!queue.waiting.empty()) due_.set(conn, context_.now_ms);
}

std::size_t Uploads::pending_bytes(ConnId document) const {
  const auto found = pending_bytes_.find(document);
  return found == pending_bytes_.end() ? 0 : found->second;
}

// ---- publishing -----------------------------------------------------------------------------------------------------

void Uploads::advance() {
  while (const auto conn = due_.take_due(context_.now_ms))
    pump(*conn);
}

/// When the queue's next stroke may be published, or should be considered again.
MonotonicMs Uploads::allowed_ms(Queue& queue) {
  const MonotonicMs now_ms = context_.now_ms;
  if (long_part(queue.waiting.front()->bytes) != 0) {
    const auto sent = invisible_bytes_.find(queue.share);
    const bool has_room = sent == invisible_bytes_.end() || sent->second < kInvisibleBytesMax;
    if (!has_room || (!hurries_ && !context_.long_updates.allows(queue.share, now_ms))) return now_ms + kLongUpdateMs;
  }
  const Rate rate = publish_rate_of(context_.settings.limits.publish_per_s);
  return std::max(queue.retry_ms, now_ms + (hurries_ ? 0 : queue.rate.wait_ms(rate, now_ms)));
}

void Uploads::pump(ConnId conn) {
  Queue& queue = queues_.at(conn);
  while (!queue.waiting.empty() && queue.invisible < kInvisibleMax) {
    if (const MonotonicMs due_ms = allowed_ms(queue); due_ms > context_.now_ms) {
      due_.set(conn, due_ms);
      break;
    }
    queue.rate.take(publish_rate_of(context_.settings.limits.publish_per_s), context_.now_ms);
    publish_next(queue);
  }
  if (!queue.has_ended) {
    const bool is_paused = queue.waiting_bytes > kWaitingBytesMax;
    if (std::exchange(queue.is_paused, is_paused) != is_paused) context_.output.pauses.push_back({conn, is_paused});
  } else if (queue.waiting.empty() && queue.invisible == 0) {
    due_.cancel(conn);
    queues_.erase(conn);
  }
}

/// Empty if a recent stroke has the same name.
std::string_view Uploads::label_for(const Edit& edit) const {
  Author& author = *edit.author;
  if (edit.label == author.label && context_.now_ms < author.labelled_ms + kLabelAgainMs) return {};
  author.label = edit.label;
  author.labelled_ms = context_.now_ms;
  return edit.label;
}

void Uploads::publish_next(Queue& queue) {
  const BatchPtr batch = queue.waiting.front();
  if (batch->unpublished.empty()) {
    const auto last = queue.joinable.find(batch->first.author.get());
    if (last != queue.joinable.end() && last->second == batch.get()) queue.joinable.erase(last);
    if (batch->updates.size() > 1)
      batch->updates = {share_bytes(std::move(yjs::combine(batch->updates, {nullptr, nullptr, true}).front()))};
    std::vector<std::string> strokes =
        yjs::to_stroke_data(*batch->updates.front(), context_.new_update_name(), label_for(batch->first));
    batch->unpublished.assign(std::make_move_iterator(strokes.begin()), std::make_move_iterator(strokes.end()));
    batch->invisible = batch->unacknowledged = strokes.size();
  }
  Publish publish;
  publish.conn = batch->first.document;
  publish.id = ++context_.last_id;
  publish.op = ++batch->first.author->last_op;
  publish.channel = batch->first.channel;
  publish.client = batch->first.author->name;
  publish.user = batch->first.user;
  publish.share = queue.share;
  publish.lacks_admin = batch->first.lacks_admin;
  publish.data = std::move(batch->unpublished.front());
  batch->unpublished.pop_front();
  if (batch->first.only_deletes) publish.allowance = Allowance::twice_the_limit;
  for (const std::string& later : batch->unpublished)
    publish.announced_bytes += later.size();
  if (batch->unpublished.empty()) dequeue(queue, batch);
  ++queue.invisible;
  invisible_bytes_[queue.share] += publish.data.size();
  if (long_part(batch->bytes) != 0) context_.long_updates.charge(queue.share, publish.data.size(), context_.now_ms);
  const auto stroke =
      published_.emplace(std::pair(publish.conn, publish.id), Published{batch, publish.op, publish.data.size()}).first;
  invisible_.emplace(std::pair(publish.client, publish.op), &stroke->second);
  context_.output.events.emplace_back(std::move(publish));
}

void Uploads::enqueue(Queue& queue, const BatchPtr& batch) {
  const auto is_later = [&batch](const BatchPtr& other) { return other->ticket > batch->ticket; };
  queue.waiting.insert(std::find_if(queue.waiting.begin(), queue.waiting.end(), is_later), batch);
  queue.waiting_bytes += batch->bytes;
}

/// Does nothing if the batch does not wait.
void Uploads::dequeue(Queue& queue, const BatchPtr& batch) {
  const auto found = std::find(queue.waiting.begin(), queue.waiting.end(), batch);
  if (found == queue.waiting.end()) return;
  queue.waiting.erase(found);
  queue.waiting_bytes -= batch->bytes;
}

// ---- answers --------------------------------------------------------------------------------------------------------

PersonId Uploads::on_visible(const Stroke& stroke) {
  const auto found = invisible_.empty() ? invisible_.end() : invisible_.find({stroke.client, stroke.op});
  if (found == invisible_.end()) return 0;
  Published& published = *found->second;
  mark_visible(published);
  return published.batch->first.author->person;
}

void Uploads::mark_visible(Published& stroke) {
  if (stroke.invisible_bytes == 0) return;
  count_off(stroke);
  if (--stroke.batch->invisible == 0) release(*stroke.batch);
  pump(stroke.batch->conn);
}

/// The stroke is not on its way to the store any more.
void Uploads::count_off(Published& stroke) {
  if (stroke.invisible_bytes == 0) return;
  Queue& queue = queues_.at(stroke.batch->conn);
  invisible_.erase({stroke.batch->first.author->name, stroke.op});
  --queue.invisible;
  const auto sent = invisible_bytes_.find(queue.share);
  sent->second -= std::exchange(stroke.invisible_bytes, 0);
  if (sent->second == 0) invisible_bytes_.erase(sent);
}

/// The batch will not be published again.
void Uploads::release(Batch& batch) {
  if (batch.updates.empty()) return;
  const auto pending = pending_bytes_.find(batch.first.document);
  pending->second -= batch.bytes;
  if (pending->second == 0) pending_bytes_.erase(pending);
  batch.updates = std::vector<SharedBytes>();
  Queue& queue = queues_.at(batch.conn);
  queue.long_bytes -= long_part(batch.bytes);
  static_cast<void>(queue.held.set(queue.long_bytes));
}

std::optional<Uploads::Outcome> Uploads::on_ack(const SendAck& ack) {
  auto stroke = published_.extract({ack.conn, ack.id});
  if (stroke.empty()) return std::nullopt;
  mark_visible(stroke.mapped());
  Batch& batch = *stroke.mapped().batch;
  if (--batch.unacknowledged > 0) return std::nullopt;
  return Outcome{batch.first.author->person, batch.ticket};
}

std::optional<Uploads::Outcome> Uploads::on_error(const SendError& error) {
  const auto found = error.id ? published_.find({error.conn, *error.id}) : published_.end();
  if (found == published_.end()) return std::nullopt;
  const BatchPtr batch = found->second.batch;
  Rejection rejection{kCloseTryAgainLater, error.message, error.limit, error.problem};
  if (error.code == ErrorCode::storage_full)
    rejection.problem = error.limit == 0 ? ProblemCode::node_full : ProblemCode::drawing_full;
  const Outcome failed{batch->first.author->person, batch->ticket, std::move(rejection)};
  // It is stored here, but the core does not wait for its copies any more.
  if (batch->updates.empty()) {
    published_.erase(found);
    return failed;
  }
  recall(batch);
  if (batch->refused_ms == 0) batch->refused_ms = context_.now_ms;
  const bool may_retry = error.code == ErrorCode::unavailable && context_.now_ms < batch->refused_ms + kRetryForMs;
  Queue& queue = queues_.at(batch->conn);
  if (may_retry) {
    enqueue(queue, batch);
    queue.retry_ms = context_.now_ms + std::max<MonotonicMs>(error.retry_ms, kRetryMsMin);
  } else {
    ++(error.problem == ProblemCode::drawing_frozen ? context_.dropped.read_only : context_.dropped.not_stored);
    release(*batch);
  }
  pump(batch->conn);
  return may_retry ? std::nullopt : std::optional(failed);
}

/// Forgets the strokes of a batch that is not visible yet. Readers skip parts of an update whose others do not follow.
void Uploads::recall(const BatchPtr& batch) {
  const ConnId document = batch->first.document;
  std::size_t left = batch->unacknowledged - batch->unpublished.size();
  // Its strokes are among the last ones.
  for (auto next = published_.lower_bound({document + 1, 0}); left > 0;) {
    if ((--next)->second.batch != batch) continue;
    count_off(next->second);
    next = published_.erase(next);
    --left;
  }
  batch->unpublished.clear();
  batch->first.author->label.clear();
  batch->invisible = batch->unacknowledged = 0;
  dequeue(queues_.at(batch->conn), batch);
}

void Uploads::drop(ConnId document) {
  const auto first = published_.lower_bound({document, 0});
  const auto end = published_.lower_bound({document + 1, 0});
  const bool has_pending = pending_bytes(document) != 0;
  for (auto next = first; next != end; ++next) {
    count_off(next->second);
    release(*next->second.batch);
  }
  published_.erase(first, end);
  if (!has_pending) return;
  ++context_.dropped.not_stored;
  for (auto& [conn, queue] : queues_) {
    for (const BatchPtr& batch : std::deque(queue.waiting)) {
      if (batch->first.document != document) continue;
      queue.joinable.erase(batch->first.author.get());
      dequeue(queue, batch);
      release(*batch);
    }
    due_.set(conn, context_.now_ms);
  }
}

}  // namespace inkmesh::node
