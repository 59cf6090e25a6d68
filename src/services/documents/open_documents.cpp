#include "services/documents/open_documents.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/close_codes.h"

namespace inkmesh::node {
namespace {

/// Documents that are closed in one turn because memory is short.
constexpr std::size_t kClosedAtOnce = 300;
constexpr MonotonicMs kLogPauseMs = 1'000;
/// Far more than are named, so that the warning does not end when the named documents have shrunk.
constexpr std::size_t kNotesMax = 1000;
// See DocumentStats.
constexpr MonotonicMs kTooLargeShownMs = 600'000;
constexpr MonotonicMs kNearlyFullShownMs = 86'400'000;

}  // namespace

Document& OpenDocuments::open(const Admit& request) {
  std::unique_ptr<Document>& document = by_channel_[document_channel(request.channel)];
  if (document == nullptr) {
    document = std::make_unique<Document>(context_, clients_, awareness_, ++last_conn_, request);
    by_conn_[last_conn_] = document.get();
  }
  return *document;
}

Document* OpenDocuments::find(ConnId conn) const {
  const auto found = by_conn_.find(conn);
  return found == by_conn_.end() ? nullptr : found->second;
}

const Document* OpenDocuments::find(const Channel& drawing) const {
  const auto found = by_channel_.find(document_channel(drawing));
  return found == by_channel_.end() ? nullptr : found->second.get();
}

void OpenDocuments::close(Document& document, const Rejection& rejection) {
  document.reject_all(rejection);
  if (rejection.code == kCloseGone) {
    for (Notes* const notes : {&too_large_, &nearly_full_})
      notes->erase(Channel(drawing_of(document.channel())));
  }
  close(document);
}

void OpenDocuments::close(Document& document) {
  uploads_.drop(document.conn());
  by_conn_.erase(document.conn());
  by_channel_.erase(Channel(document.channel()));
}

void OpenDocuments::advance(Document& document) {
  note_size(document);
  if (!document.advance(uploads_.pending_bytes(document.conn()) != 0)) close(document);
}

void OpenDocuments::apply_settings(bool limit_was_raised) {
  if (limit_was_raised) {
    too_large_.clear();
    nearly_full_.clear();
  }
  for (const auto& [conn, document] : by_conn_) {
    document->apply_settings();
    note_size(*document);
  }
}

// ---- for operators --------------------------------------------------------------------------------------------------

void OpenDocuments::note_size(Document& document) {
  if (document.take_too_large()) {
    const auto last = too_large_.find(Channel(drawing_of(document.channel())));
    const bool is_new = last == too_large_.end() || context_.now_ms >= last->second + kTooLargeShownMs;
    if (is_new && context_.now_ms >= next_log_ms_) {
      context_.output.full_rooms.push_back(document.room());
      next_log_ms_ = context_.now_ms + kLogPauseMs;
    }
    note(too_large_, document);
  }
  const std::optional<bool> is_nearly_full = document.is_nearly_full();
  if (is_nearly_full == true) note(nearly_full_, document);
  if (is_nearly_full == false && !nearly_full_.empty()) nearly_full_.erase(Channel(drawing_of(document.channel())));
}

void OpenDocuments::note(Notes& notes, const Document& document) const {
  notes[Channel(drawing_of(document.channel()))] = context_.now_ms;
  const auto is_older = [](const auto& a, const auto& b) { return a.second < b.second; };
  if (notes.size() > kNotesMax) notes.erase(std::min_element(notes.begin(), notes.end(), is_older));
}

void OpenDocuments::report(DocumentStats& stats) const {
  const auto recent = [this](const Notes& notes, MonotonicMs shown_ms) {
    std::vector<std::pair<MonotonicMs, const Channel*>> shown;
    for (const auto& [drawing, at_ms] : notes)
      if (context_.now_ms < at_ms + shown_ms) shown.emplace_back(at_ms, &drawing);
    std::stable_sort(shown.begin(), shown.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
    std::vector<Channel> drawings;
    for (std::size_t at = 0; at < std::min(shown.size(), DocumentStats::kNamedMax); ++at)
      drawings.push_back(*shown[at].second);
    std::sort(drawings.begin(), drawings.end());
    return drawings;
  };
  stats.open = by_conn_.size();
  for (const auto& [conn, document] : by_conn_)
    stats.people += document->people();
  stats.too_large = recent(too_large_, kTooLargeShownMs);
  stats.nearly_full = recent(nearly_full_, kNearlyFullShownMs);
}

// ---- memory ---------------------------------------------------------------------------------------------------------

void OpenDocuments::shrink_to(std::uint64_t bytes) {
  if (context_.documents_bytes > bytes) drop_updates(bytes);
  if (context_.documents_bytes <= bytes) return;
  // The other updates are in use, and can be dropped soon. A document that is larger than the limit must be able to open, too.
  std::uint64_t in_use = 0;
  std::uint64_t largest = 0;
  for (const auto& [conn, document] : by_conn_) {
    in_use += document->droppable_bytes();
    largest = std::max<std::uint64_t>(largest, document->droppable_bytes());
  }
  const std::uint64_t allowed = bytes + std::min(in_use, bytes / 2 + largest);
  if (context_.documents_bytes > allowed) close_largest(allowed);
}

/// Of documents that were not used for the longest time.
void OpenDocuments::drop_updates(std::uint64_t bytes) {
  std::vector<std::pair<MonotonicMs, ConnId>> unused;
  for (const auto& [conn, document] : by_conn_) {
    if (const auto since_ms = document->unused_since_ms()) unused.emplace_back(*since_ms, conn);
  }
  std::sort(unused.begin(), unused.end());
  for (auto next = unused.begin(); next != unused.end() && context_.documents_bytes > bytes; ++next)
    by_conn_.at(next->second)->drop_updates();
}

/// The address whose documents take the most memory loses the largest ones. Its people come back later.
void OpenDocuments::close_largest(std::uint64_t bytes) {
  std::map<std::uint64_t, std::uint64_t> bytes_by_share;
  for (const auto& [conn, document] : by_conn_)
    bytes_by_share[document->share()] += document->memory_bytes();
  const auto most = std::max_element(bytes_by_share.begin(), bytes_by_share.end(),
                                     [](const auto& a, const auto& b) { return a.second < b.second; });
  std::vector<Document*> largest;
  for (const auto& [conn, document] : by_conn_)
    if (document->share() == most->first) largest.push_back(document);
  const std::size_t closed = std::min(largest.size(), kClosedAtOnce);
  std::partial_sort(largest.begin(), largest.begin() + static_cast<std::ptrdiff_t>(closed), largest.end(),
                    [](const Document* a, const Document* b) { return a->memory_bytes() > b->memory_bytes(); });
  const Rejection rejection{kCloseTryAgainLater, "documents of your address take too much memory: see limits.memory"};
  for (std::size_t next = 0; next < closed && context_.documents_bytes > bytes; ++next) {
    // Edits that have arrived are stored first.
    if (uploads_.pending_bytes(largest[next]->conn()) == 0) {
      close(*largest[next], rejection);
    } else {
      largest[next]->reject_all(rejection);
    }
  }
}

}  // namespace inkmesh::node
