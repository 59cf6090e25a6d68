#include "services/documents/download.h"

#include <algorithm>
#include <string>
#include <utility>

#include "services/yjs/combine.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kAnswerMs = 500;
/// A newcomer gets the document as an earlier one got it, and then what came since, if that is no more work.
constexpr std::size_t kSinceBytesMax = std::size_t{256} << 10;
/// A look at a range of clocks counts as the work for so many bytes.
constexpr std::size_t kRangeBytes = 30;
/// With each piece, Yjs reads the structs of all earlier ones again. So a document with many structs has fewer pieces.
constexpr std::size_t kPiecesMax = 32;
constexpr std::size_t kPiecesMin = 8;
constexpr std::size_t kPiecesTimesStructs = 4'000'000;

yjs::PieceSize piece_size(const DocumentContent::Updates& updates, std::size_t bytes_min) {
  const std::size_t pieces = std::clamp(kPiecesTimesStructs / (updates.parts + 1), kPiecesMin, kPiecesMax);
  return {std::max(bytes_min, updates.bytes / pieces)};
}

}  // namespace

void Download::set_lacks(std::optional<DocumentContent::Position> position) {
  lacks_ = std::move(position);
  job_ = nullptr;
}

void Download::request(std::shared_ptr<const yjs::StateVector> vector, bool will_answer) {
  // A client that repeats its request while it waits does not start the work again.
  if (!lacks_ || lacks_->arrived != 0 || *lacks_->vector != *vector)
    set_lacks(DocumentContent::Position{std::move(vector), 0});
  known_ = nullptr;
  own_.clear();
  if (!std::exchange(is_requested_, true)) answer_ms_ = will_answer ? context_.now_ms + kAnswerMs : 0;
}

void Download::on_answer(const yjs::Deletions& deletions) {
  answer_ms_ = 0;
  if (is_requested_) known_ = std::make_shared<const yjs::Deletions>(deletions);
}

void Download::on_own_edit(const yjs::Outline& edit) {
  if (edit.inserted.size() != 1) return;  // an edit that a person has just made is one range
  own_ = {{edit.inserted.front().first.client, edit.inserted.front().end}};
}

void Download::fall_behind(const DocumentContent& content) {
  if (!lacks_) set_lacks(content.position());
}

void Download::detach(const DocumentContent& content) {
  fall_behind(content);
  set_lacks(DocumentContent::Position{lacks_->vector, 0});
  due_.reset();
}

std::size_t Download::memory_bytes() const {
  return (lacks_ ? lacks_->vector->size() * sizeof(yjs::Id) : 0) +
         (known_ == nullptr ? 0 : known_->size() * sizeof(yjs::ClockRange));
}

/// A state vector does not tell which deletions a client knows. But its sync step 2 has all of them, and follows the node's step 1 at once.
/// Waiting for that saves bytes. It also keeps a node that cannot save anything from confirming a deletion by sending it back.
bool Download::awaits_deletions(const Document& document) const {
  if (context_.now_ms >= answer_ms_ || lacks_->vector->empty()) return false;
  const std::size_t deletions = document.content().summary().deleted().ranges().size();
  return deletions >= context_.sizes.many_deletions || (deletions > 0 && context_.may_be_behind());
}

void Download::serve(Document& document) {
  if (!lacks_ || document.worker().is_busy()) return;
  if (is_requested_) {
    if (!due_) due_ = document.due_strokes();
    if (!document.may_call_synced(*due_) || awaits_deletions(document)) return document.wake_later();
  }
  const yjs::Summary& summary = document.content().summary();
  // Most people who return lack at most deletions.
  if (lacks_->arrived == 0 && summary.covered_by(*lacks_->vector)) {
    const std::size_t work = kRangeBytes * summary.ranges();
    context_.served_bytes += work;
    clients_.charge(to_.client, work);
    return send(document,
                {{share_bytes(yjs::write(yjs::without(summary.deletions(), known_)))}, document.content().position()},
                false);
  }
  if (!document.use_updates()) return;
  if (!send_copy(document) || lacks_) combine(document);
}

/// False: the copy for newcomers is of no use.
bool Download::send_copy(const Document& document) {
  const std::optional<Document::Copy>& copy = document.copy();
  if (!copy || !lacks_all()) return false;
  if (to_.client.dialect == Dialect::request) return false;
  // Any later update may delete content of the copy, or add to a type that is deleted there.
  if (!may_see_deleted_ && !(copy->is_for_readers && document.content().is_current(copy->position))) return false;
  if (document.content().after(copy->position).work() > kSinceBytesMax) return false;
  send(document, *copy, true);
  return true;
}

void Download::combine(Document& document) {
  DocumentContent::Updates updates = document.content().after(*lacks_);
  std::size_t work = updates.work();
  const bool is_request = to_.client.dialect == Dialect::request;
  const bool keeps_deleted = document.rule().keep_deleted;
  const bool is_copy = !is_request && lacks_all() && (may_see_deleted_ || !keeps_deleted);
  const yjs::Selection selection{
      own_.empty() ? lacks_->vector : std::make_shared<const yjs::StateVector>(yjs::united(*lacks_->vector, own_)),
      is_copy ? nullptr : known_, keeps_deleted && may_see_deleted_};
  const yjs::PieceSize size = is_request ? yjs::PieceSize() : piece_size(updates, context_.sizes.piece_bytes);
  job_ = std::make_shared<bool>();
  // `deleted`: null if only the deletions that updates name are left out.
  auto job = [this, job = std::weak_ptr(job_), &document, updates = std::move(updates.all), selection, size, is_copy,
              keeps_deleted, position = document.content().position()](yjs::DeletedClocks* deleted) -> DocumentResult {
    if (deleted != nullptr && deleted->is_overfull()) return [&document] { document.wake_later(); };
    yjs::Selection visible = selection;
    if (deleted != nullptr) visible.deleted = std::make_shared<const yjs::Deletions>(deleted->beyond(*visible.than));
    Document::Copy result{{}, position, deleted != nullptr};
    for (std::string& piece : yjs::combine(updates, visible, size))
      result.pieces.push_back(share_bytes(std::move(piece)));
    return [this, job, &document, result = std::move(result), is_copy, keeps_deleted] {
      if (keeps_deleted != document.rule().keep_deleted) return;
      if (is_copy) document.keep_copy(result);
      if (!job.expired()) send(document, result, is_copy);
    };
  };
  // Merges keep the content that has lost against a concurrent edit, so a writer could otherwise read it after `history_days`.
  if (may_see_deleted_ && (keeps_deleted || document.deletions().is_overfull())) {
    document.worker().run(to_.client.share, work, [job = std::move(job)] { return job(nullptr); });
  } else {
    work = document.deletions().run(to_.client.share, work,
                                    [job = std::move(job)](yjs::DeletedClocks& deleted) { return job(&deleted); });
  }
  clients_.charge(to_.client, work);
}

void Download::send(const Document& document, const Document::Copy& copy, bool is_shared) {
  // An HTTP request gets the document as it was when the work began.
  const bool is_all = document.content().is_current(copy.position) || to_.client.dialect == Dialect::request;
  for (const SharedBytes& piece : copy.pieces)
    clients_.send(to_, told::Content{piece, is_all && is_requested_ && &piece == &copy.pieces.back()}, is_shared);
  if (!is_all) return set_lacks(copy.position);
  set_lacks(std::nullopt);
  known_ = nullptr;
  due_.reset();
  is_requested_ = false;
}

}  // namespace inkmesh::node
