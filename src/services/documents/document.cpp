#include "services/documents/document.h"

#include <algorithm>
#include <utility>

#include "base/close_codes.h"
#include "base/size_text.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::node {
namespace {

/// Many apps write a template into a document that is empty. It may be empty only here. So its people wait for so long, while a node
/// that may have strokes is away.
constexpr MonotonicMs kEmptyWaitMs = 15'000;
/// A node that cannot subscribe yet, because it starts, tries again for so long.
constexpr MonotonicMs kSubscribeMs = 10'000;
constexpr MonotonicMs kWakeMs = 500;
constexpr MonotonicMs kNextStrokeMs = 3'000;
/// Updates that were loaded are not dropped for so long, so that those who have waited for them get them.
constexpr MonotonicMs kKeepLoadedMs = 1'000;
/// A merge keeps a document without people open for at most this much longer.
constexpr MonotonicMs kFinishMs = 60'000;
/// About the memory of an open document without its content.
constexpr std::size_t kOpenBytes = 3'000;

}  // namespace

Document::Document(DocumentContext& context, DocumentClients& clients, AwarenessQueue& awareness, ConnId conn,
                   const Admit& first)
    : context_(context),
      clients_(clients),
      conn_(conn),
      channel_(document_channel(first.channel)),
      room_(first.room),
      rule_(context.rule_for(room_)),
      share_(first.share),
      content_(opened_bytes_max(context.settings.limits)),
      worker_(context, [this] { wake(); }),
      deletions_(context, content_, worker_),
      safety_(context, conn, channel_),
      merger_(context, conn, channel_, rule_, content_, worker_),
      presence_(context, clients, awareness, conn, channel_),
      memory_(context),
      opened_ms_(context.now_ms),
      used_ms_(context.now_ms),
      stroke_ms_(context.now_ms) {
  count_memory();
  context_.output.events.emplace_back(ConnOpened{conn_, context_.name, share_});
  subscribe();
}

Document::~Document() {
  context_.output.events.emplace_back(ConnClosed{conn_});
  context_.due.cancel(conn_);
}

Rejection Document::deleted() {
  return {kCloseGone, "the document was deleted", 0, ProblemCode::document_deleted};
}

void Document::subscribe() {
  is_loaded_ = false;
  subscribe_ms_ = kNoDeadline;
  subscribe_id_ = ++context_.last_id;
  context_.output.events.emplace_back(Subscribe{conn_, subscribe_id_, channel_, {}});
  context_.output.events.emplace_back(PresenceRequest{conn_, ++context_.last_id, channel_});
}

// ---- people ---------------------------------------------------------------------------------------------------------

void Document::join(Participant& person) {
  people_.push_back(&person);
  close_ms_ = kNoDeadline;
  merger_.set_deserted(false);
}

void Document::leave(Participant& person) {
  people_.erase(std::find(people_.begin(), people_.end(), &person));
  if (!people_.empty()) {
    share_ = people_.front()->addressee().client.share;
    return;
  }
  merger_.set_deserted(true);
  close_ms_ = context_.now_ms + context_.sizes.linger_ms;
  context_.due.set(conn_, close_ms_);
}

void Document::reject_all(const Rejection& rejection) {
  while (!people_.empty())
    people_.back()->reject(rejection);
}

void Document::wake() {
  for (Participant* const person : people_)
    person->wake();
}

void Document::wake_later() {
  wake_ms_ = std::min(wake_ms_, context_.now_ms + kWakeMs);
  context_.due.set(conn_, wake_ms_);
}

bool Document::may_call_synced(const Cursor& due) const {
  if (!has(due)) return false;
  if (!content_.empty()) return true;
  // The first edit has begun to arrive. Another node may have called it saved.
  if (content_.has_unfinished() && context_.now_ms < stroke_ms_ + kNextStrokeMs) return false;
  if (is_complete_ || context_.lacks_only_witnesses) return true;
  return !context_.may_be_behind() || context_.now_ms >= opened_ms_ + kEmptyWaitMs;
}

bool Document::use_updates() {
  used_ms_ = context_.now_ms;
  if (!content_.dropped()) return is_loaded_;
  content_.refill();
  subscribe();
  return false;
}

void Document::keep_copy(Copy copy) {
  copy_ = std::move(copy);
  count_memory();
}

std::optional<Rejection> Document::make_room_for(const yjs::Outline& news, std::size_t bytes, std::size_t ranges) {
  // A returning client sends all deletions in one update, so the document must stay below the limit of an update. The margin is for
  // edits at other nodes, and lets people delete a little longer than they can insert.
  const std::size_t ranges_max = yjs::kRangesMax / 20 * (news.inserted.empty() ? 19 : 18);
  if (content_.summary().ranges() + std::min(ranges, news.ranges()) > ranges_max)
    return full(
        "the document's history has too many separate deletions (limit: 900,000): copy the content to a new room");
  const std::size_t limit = context_.settings.limits.document_bytes;
  // Deleting is the way out of a full document.
  if (news.inserted.empty() || content_.size() + bytes <= limit) return std::nullopt;
  // An edit that replaces content makes its own room. The document is too large until the next merge.
  const bool may_replace =
      !rule_.keep_deleted && content_.size() <= limit + context_.settings.limits.document_message_bytes;
  if (may_replace && content_.size() + bytes <= limit + content_.bytes_of(news.deletions)) return std::nullopt;
  // Before the content is loaded, what it has already cannot be told from what is new.
  if (!is_loaded_ || (bytes <= limit && (!use_updates() || merger_.make_room())))
    return Rejection{kCloseTryAgainLater, "the document is full: the node tries to free space"};
  return too_large("the edit does not fit into");
}

Rejection Document::too_large(const std::string& what) {
  return full(what + " limits.document (" + format_size(context_.settings.limits.document_bytes) + "): raise it, " +
              (rule_.keep_deleted ? "" : "delete content, ") + "or copy the content to a new room");
}

/// A close frame has room for 123 bytes.
Rejection Document::full(std::string reason) {
  was_too_large_ = true;
  context_.due.set(conn_, context_.now_ms);
  return {kCloseTooLarge, std::move(reason)};
}

// ---- the core -------------------------------------------------------------------------------------------------------

void Document::set_frozen(bool is_frozen) {
  if (std::exchange(is_frozen_, is_frozen) != is_frozen) wake();
}

void Document::on_live(const SendLive& live) {
  is_loaded_ = was_loaded_ = true;
  loaded_ms_ = context_.now_ms;
  is_complete_ = live.complete;
  presence_.on_subscribed();
  merger_.check();
  wake();
}

void Document::on_stroke(const StrokePtr& stroke, PersonId author) {
  stroke_ms_ = context_.now_ms;
  seen_.raise(stroke->origin, stroke->seq);
  safety_.add(stroke);
  const std::uint64_t erased = content_.erased();
  std::optional<DocumentContent::Arrived> arrived = content_.take(*stroke, context_.now_ms);
  if (content_.erased() != erased) wake();
  if (!arrived) return;
  const bool is_for_readers = deletions_.follow(*arrived);
  if (was_loaded_ && !content_.summary().has(arrived->outline)) {
    std::vector<const Addressee*> to;
    for (Participant* const person : people_) {
      if (person->takes_update(arrived->bytes->size(), is_for_readers, person->addressee().id == author))
        to.push_back(&person->addressee());
    }
    clients_.send(to, told::Content{arrived->bytes});
    if (content_.empty()) {
      // From now on a client without content counts as a newcomer (Person::meet_others()), so it must not know the present clocks.
      presence_.renew_all();
      wake();
    }
  }
  content_.add(std::move(*arrived));
}

std::optional<Rejection> Document::after_strokes() {
  count_memory();
  if (content_.kept_bytes() > opened_bytes_max(context_.settings.limits))
    return too_large("the document is far beyond");
  if (!is_loaded_) return std::nullopt;
  merger_.check();
  if (is_edited_ && content_.size() > context_.settings.limits.document_bytes) merger_.on_overfull();
  return std::nullopt;
}

void Document::on_ack(const SendAck& ack) {
  const DocumentSafety::Barrier passed = safety_.passed();
  safety_.on_ack(ack);
  merger_.on_answer(ack.id, true);
  if (safety_.passed() != passed) wake();
}

std::optional<Rejection> Document::on_error(const SendError& error) {
  if (error.code == ErrorCode::deleted) return deleted();
  if (error.id && *error.id != subscribe_id_) {
    safety_.on_refused(*error.id);
    merger_.on_answer(*error.id, false);
    if (error.limit != 0) merger_.on_overfull();
    return std::nullopt;
  }
  if (error.code != ErrorCode::unavailable || context_.now_ms >= opened_ms_ + kSubscribeMs)
    return Rejection{kCloseTryAgainLater, error.message};
  subscribe_ms_ = context_.now_ms + std::max<MonotonicMs>(1, error.retry_ms);
  context_.due.set(conn_, subscribe_ms_);
  return std::nullopt;
}

// ---- time and memory ------------------------------------------------------------------------------------------------

void Document::apply_settings() {
  rule_ = context_.rule_for(room_);
  if (deletions_.is_overfull()) deletions_.drop();  // the limit may have been raised
  copy_.reset();
  count_memory();
  wake();
}

bool Document::advance(bool has_uploads) {
  const MonotonicMs now_ms = context_.now_ms;
  merger_.advance(is_loaded_, share_);
  safety_.advance();
  presence_.advance();
  if (now_ms >= subscribe_ms_) subscribe();
  if (now_ms >= wake_ms_) {
    wake_ms_ = kNoDeadline;
    wake();
  }
  context_.due.set(conn_, std::min({subscribe_ms_, wake_ms_, now_ms < close_ms_ ? close_ms_ : now_ms + kWakeMs}));
  if (now_ms < close_ms_) return true;
  return has_uploads || ((worker_.is_busy() || !merger_.is_idle()) && now_ms < close_ms_ + kFinishMs);
}

std::optional<bool> Document::is_nearly_full() const {
  if (!is_loaded_ || !is_edited_) return std::nullopt;
  return content_.size() > std::size_t{context_.settings.limits.document_bytes} / 10 * 8;
}

void Document::count_memory() {
  std::size_t bytes = kOpenBytes + content_.memory_bytes();
  if (copy_) {
    for (const SharedBytes& piece : copy_->pieces)
      bytes += piece->size();
  }
  memory_.set(bytes);
}

std::optional<MonotonicMs> Document::unused_since_ms() const {
  if (!is_loaded_ || worker_.is_busy() || merger_.is_publishing() || content_.dropped()) return std::nullopt;
  if (context_.now_ms < loaded_ms_ + kKeepLoadedMs) return std::nullopt;
  return used_ms_;
}

std::size_t Document::droppable_bytes() const {
  return deletions_.memory_bytes() + memory_.get() -
         std::min(memory_.get(), kOpenBytes + content_.summary().memory_bytes());
}

void Document::drop_updates() {
  content_.drop_updates();
  deletions_.drop();
  copy_.reset();
  count_memory();
}

}  // namespace inkmesh::node
