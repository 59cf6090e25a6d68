#include "documents/documents.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>

#include "documents/open_document.h"
#include "yjs/messages.h"

namespace inkmesh::node {
namespace {

/// A merge that goes on keeps it open for at most this much longer.
constexpr MonotonicMs kFinishMergeMs = 60'000;
/// Many apps write a template into a document that is empty. It may be empty only here. So its people wait for so long, while a node
/// that may have strokes is away.
constexpr MonotonicMs kEmptyWaitMs = 15'000;
/// The strokes of a node that has returned are here within this time.
constexpr MonotonicMs kReturnMs = 5'000;
/// A node that cannot subscribe yet, because it starts, tries again for so long.
constexpr MonotonicMs kSubscribeMs = 10'000;
/// Bytes that one turn reads and merges, and sends to people who lack something.
constexpr std::size_t kTurnBytes = std::size_t{1} << 20;
/// What a look at a document counts there, and what it does at most.
constexpr std::size_t kLookBytes = 4'000;
constexpr std::size_t kLostAtOnce = 50;
/// A document takes no edits beyond these.
constexpr std::size_t kDocumentBytesMax = std::size_t{64} << 20;
constexpr std::size_t kDocumentPartsMax = 1'000'000;
/// Several nodes take edits and merge at the same time. So a document is opened up to so many times these limits.
constexpr std::size_t kOpenedFactor = 2;
/// About the memory of an open document without its content.
constexpr std::size_t kOpenBytes = 2'000;
/// Documents that are closed in one turn because memory is short.
constexpr std::size_t kClosedAtOnce = 300;
/// Operators are told of documents over that limit. Clients open them again and again.
constexpr MonotonicMs kTooLargeShownMs = 600'000;
constexpr std::size_t kTooLargeMax = 24;
/// The least for long messages of all clients.
constexpr std::uint64_t kHeldBytesMin = std::uint64_t{32} << 20;
/// The least that one connection may have unsent.
constexpr std::size_t kWindowBytesMin = std::size_t{4} << 10;
/// Writes of awareness. Other signals have a budget of their own (core/clients/signals.cpp).
constexpr std::int64_t kWritesPerMs = 20;
constexpr std::int64_t kWritesSavedMax = 500;

// The ids of a document's own requests. Its strokes have higher ones.
constexpr RequestId kSubscribeId = 1;
constexpr RequestId kPresenceId = 2;

}  // namespace

Documents::Documents(ClientName name, const DocumentSizes& sizes)
    : name_(std::move(name)),
      sizes_(sizes),
      writes_(kWritesPerMs, kWritesSavedMax),
      last_op_(kPresenceId),
      random_(static_cast<std::minstd_rand::result_type>(std::hash<std::string>()(name_))) {}

Documents::~Documents() = default;

void Documents::set_memory(std::uint64_t free_bytes, std::size_t window_bytes_max, std::uint64_t documents_bytes) {
  clients_.set_memory(std::clamp<std::uint64_t>(free_bytes / 1000, kWindowBytesMin, window_bytes_max),
                      std::max(free_bytes / 4, kHeldBytesMin));
  documents_bytes_max_ = documents_bytes;
  if (documents_bytes_ > documents_bytes_max_) make_room();
}

void Documents::take(server::DocumentRequest&& request, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  std::visit([this](auto& one) { handle(std::move(one)); }, request);
}

void Documents::take(DocumentNews&& news, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  std::visit([this](auto& one) { handle(std::move(one)); }, news);
}

void Documents::take(const DocumentResult& result, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  result();
}

DocumentOutput Documents::take_output() {
  DocumentOutput output = std::exchange(output_, {});
  output_.events = std::exchange(output.events, {});
  return output;
}

void Documents::advance(MonotonicMs now_ms, bool node_is_away) {
  now_ms_ = now_ms;
  if (node_is_away) away_ms_ = now_ms;
  for (served_bytes_ = 0; served_bytes_ < kTurnBytes && !looks_.empty() && looks_.begin()->first <= now_ms_;) {
    served_bytes_ += kLookBytes;
    look(*by_conn_.at(looks_.begin()->second));
  }
  tell_awareness();
  for (served_bytes_ = 0; served_bytes_ < kTurnBytes;) {
    DocumentClient* const client = clients_.next();
    if (client == nullptr) break;
    serve(*client);
  }
  if (clients_.next_ms() <= now_ms_) keep_alive();
}

MonotonicMs Documents::next_ms() const {
  if (clients_.waits()) return now_ms_;
  MonotonicMs next_ms = clients_.next_ms();
  if (!looks_.empty()) next_ms = std::min(next_ms, looks_.begin()->first);
  const bool is_told = changed_.empty() && untold_.empty();
  return is_told ? next_ms : std::min(next_ms, writes_.next_ms());
}

bool Documents::may_be_behind() const {
  return away_ms_ != 0 && now_ms_ < away_ms_ + kReturnMs;
}

DocumentStats Documents::stats() const {
  DocumentStats stats{documents_.size(), people_.size(), documents_bytes_, merges_, {}};
  for (const auto& [drawing, at_ms] : too_large_) {
    if (now_ms_ < at_ms + kTooLargeShownMs) stats.too_large.push_back(drawing);
  }
  return stats;
}

std::size_t Documents::people(const Channel& drawing) const {
  const auto found = documents_.find(document_channel(drawing));
  return found == documents_.end() ? 0 : found->second->people.size();
}

bool Documents::has(const Channel& drawing, const Cursor& strokes) const {
  const auto found = documents_.find(document_channel(drawing));
  return found != documents_.end() && found->second->live && found->second->seen.covers(strokes);
}

// ---- documents -------------------------------------------------------------------------------------------------------

Documents::Document& Documents::open(const server::OpenDocument& request) {
  const Channel channel = document_channel(request.channel);
  std::unique_ptr<Document>& document = documents_[channel];
  if (document != nullptr) return *document;
  document = std::make_unique<Document>();
  document->channel = channel;
  document->conn = ++last_conn_;
  document->share = request.share;
  document->opened_ms = document->used_ms = now_ms_;
  by_conn_[document->conn] = document.get();
  count_memory(*document);
  // The document counts for the address of its first person.
  output_.events.emplace_back(ConnOpened{document->conn, name_, request.share});
  subscribe(*document);
  return *document;
}

void Documents::subscribe(Document& document) {
  document.subscribe_ms = 0;
  output_.events.emplace_back(Subscribe{document.conn, kSubscribeId, document.channel, {}});
  output_.events.emplace_back(PresenceRequest{document.conn, kPresenceId, document.channel});
}

Documents::Document* Documents::find(ConnId conn) {
  const auto found = by_conn_.find(conn);
  return found == by_conn_.end() ? nullptr : found->second;
}

void Documents::close(Document& document) {
  output_.events.emplace_back(ConnClosed{document.conn});
  documents_bytes_ -= document.memory_bytes;
  looks_.erase({document.look_ms, document.conn});
  by_conn_.erase(document.conn);
  documents_.erase(Channel(document.channel));
}

void Documents::send_away(Document& document, std::uint16_t code, const std::string& reason) {
  const bool is_gone = code == server::kCloseGone;
  for (Person* const person : document.people) {
    // A Hocuspocus client would come back.
    if (is_gone && !person->name.empty()) {
      send(*person, yjs::encode(yjs::Denied{reason}));
    } else {
      clients_.close(person->client, code, reason);
    }
    forget(*person);
  }
  close(document);
}

bool Documents::may_answer(const Document& document) const {
  if (!document.live) return false;
  return !document.content.empty() || document.complete || !may_be_behind() ||
         now_ms_ >= document.opened_ms + kEmptyWaitMs;
}

void Documents::hold(Document& document) {
  if (document.wake_ms == 0) document.wake_ms = now_ms_ + Document::kWakeMs;
  plan(document);
}

void Documents::plan(Document& document) {
  MonotonicMs next_ms = std::numeric_limits<MonotonicMs>::max();
  for (const MonotonicMs due_ms :
       {document.subscribe_ms, document.close_ms, document.merge_ms, document.ask_ms, document.wake_ms}) {
    if (due_ms != 0) next_ms = std::min(next_ms, due_ms);
  }
  if (const auto awareness_ms = document.awareness.next_ms()) next_ms = std::min(next_ms, *awareness_ms);
  if (!document.lost.empty()) next_ms = std::min(next_ms, document.lost.front().first);
  next_ms = std::max(next_ms, now_ms_ + 1);
  looks_.erase({document.look_ms, document.conn});
  document.look_ms = next_ms;
  looks_.emplace(next_ms, document.conn);
}

void Documents::look(Document& document) {
  if (document.merge_ms != 0 && now_ms_ >= document.merge_ms) merge(document);
  if (document.close_ms != 0 && now_ms_ >= document.close_ms) {
    const bool is_busy = document.working || document.merging() || document.merge_ms != 0;
    if (!is_busy || now_ms_ >= document.close_ms + kFinishMergeMs) return close(document);
  }
  if (document.subscribe_ms != 0 && now_ms_ >= document.subscribe_ms) subscribe(document);
  if (document.ask_ms != 0 && now_ms_ >= document.ask_ms) ask_for_safety(document);
  if (document.wake_ms != 0 && now_ms_ >= document.wake_ms) {
    document.wake_ms = 0;
    wake(document);
    confirm(document);
  }
  for (std::size_t ended = 0; ended < kLostAtOnce && !document.lost.empty(); ++ended) {
    if (document.lost.front().first > now_ms_) break;
    tell_other_nodes(document, document.awareness.left(document.lost.front().second, now_ms_));
    document.lost.pop_front();
  }
  // Each node finds out by itself that another one is lost.
  document.awareness.advance(now_ms_);
  tell_here(document);
  plan(document);
}

void Documents::run(Document& document, std::uint64_t share, std::size_t bytes, std::function<DocumentResult()> work) {
  if (bytes <= sizes_.read_here_bytes) {
    served_bytes_ += bytes;
    return work()();
  }
  document.working = true;
  output_.jobs.push_back({share, [this, conn = document.conn, work = std::move(work)] {
                            return [this, conn, result = work()] {
                              Document* const waiting = find(conn);
                              if (waiting == nullptr) return;
                              waiting->working = false;
                              result();
                              wake(*waiting);
                            };
                          }});
}

// ---- memory ---------------------------------------------------------------------------------------------------------

/// Deletions always have room.
bool Documents::has_room_for(Person& person, const yjs::Update& update, std::size_t bytes) {
  Document& document = person.document;
  const DocumentContent& content = document.content;
  const bool fits =
      content.kept_bytes() + bytes <= kDocumentBytesMax && content.parts() + update.parts() <= kDocumentPartsMax;
  if (fits || update.structs.empty()) return true;
  note_too_large(document);
  clients_.close(person.client, server::kCloseTryAgainLater, "the document is too large for this edit");
  // A merge drops what was deleted.
  if (!content.is_current(document.refused_at)) {
    document.refused_at = content.position();
    document.needs_room = true;
    plan_merge(document);
  }
  return false;
}

void Documents::note_too_large(const Document& document) {
  if (too_large_.size() >= kTooLargeMax) too_large_.clear();
  too_large_[Channel(drawing_of(document.channel))] = now_ms_;
}

void Documents::count_memory(Document& document) {
  const std::size_t bytes = kOpenBytes + document.content.memory_bytes() + document.awareness.memory_bytes() +
                            (document.whole == nullptr ? 0 : document.whole->size());
  documents_bytes_ += bytes - std::exchange(document.memory_bytes, bytes);
}

void Documents::make_room() {
  drop_updates();
  if (documents_bytes_ > documents_bytes_max_) close_largest();
}

/// Of documents that were not used for the longest time. They are read from the store when somebody needs them.
void Documents::drop_updates() {
  std::vector<Document*> resting;
  for (const auto& [channel, document] : documents_) {
    const bool is_used = !document->live || document->working || document->merging() || document->content.dropped();
    if (!is_used) resting.push_back(document.get());
  }
  std::sort(resting.begin(), resting.end(),
            [](const Document* a, const Document* b) { return a->used_ms < b->used_ms; });
  for (Document* const document : resting) {
    if (documents_bytes_ <= documents_bytes_max_) return;
    document->content.drop_updates();
    document->whole = nullptr;
    count_memory(*document);
  }
}

/// The address whose documents take the most memory loses the largest ones. Its people come back later.
void Documents::close_largest() {
  std::map<std::uint64_t, std::uint64_t> bytes_by_share;
  for (const auto& [channel, document] : documents_)
    bytes_by_share[document->share] += document->memory_bytes;
  const auto most = std::max_element(bytes_by_share.begin(), bytes_by_share.end(),
                                     [](const auto& a, const auto& b) { return a.second < b.second; });
  std::vector<Document*> largest;
  for (const auto& [channel, document] : documents_)
    if (document->share == most->first) largest.push_back(document.get());
  const std::size_t closed = std::min(largest.size(), kClosedAtOnce);
  std::partial_sort(largest.begin(), largest.begin() + static_cast<std::ptrdiff_t>(closed), largest.end(),
                    [](const Document* a, const Document* b) { return a->memory_bytes > b->memory_bytes; });
  for (std::size_t next = 0; next < closed && documents_bytes_ > documents_bytes_max_; ++next)
    send_away(*largest[next], server::kCloseTryAgainLater, "documents of your address take too much memory");
}

// ---- news of the core -----------------------------------------------------------------------------------------------

void Documents::handle(SendLive&& live) {
  Document* const document = find(live.conn);
  if (document == nullptr) return;
  document->live = document->shown = true;
  document->complete = live.complete;
  ask_for_awareness(*document);
  plan_merge(*document);
  wake(*document);
  plan(*document);
}

void Documents::handle(DeliverStrokes&& deliver) {
  Document* const document = find(deliver.to->front());
  if (document == nullptr) return;
  output_.credits.push_back(SendCredit{document->conn, deliver.credit_bytes});
  const bool was_empty = document->content.empty();
  for (const StrokePtr& stroke : deliver.strokes)
    this->deliver(*document, stroke);
  count_memory(*document);
  const DocumentContent& content = document->content;
  if (content.kept_bytes() > kOpenedFactor * kDocumentBytesMax || content.parts() > kOpenedFactor * kDocumentPartsMax) {
    note_too_large(*document);
    return send_away(*document, server::kCloseTryAgainLater, "the document is too large for this node");
  }
  plan_merge(*document);
  if (was_empty && document->live) wake(*document);
}

void Documents::handle(SendAck&& ack) {
  if (DocumentClient* const client = clients_.find(ack.conn)) {
    clients_.on_arrived(*client, ack.id);
    return on_edit_stored(ack);
  }
  Document* const document = find(ack.conn);
  if (document == nullptr) return;
  if (document->questions.count(ack.id) != 0) return on_safety_answer(*document, ack.id, true, ack.removed);
  on_merge_answer(*document, true);
}

void Documents::handle(SendDeleted&& deleted) {
  if (Document* const document = find(deleted.conn))
    send_away(*document, server::kCloseGone, "the document was deleted");
}

void Documents::handle(SendError&& error) {
  const bool is_deleted = error.code == ErrorCode::deleted;
  const std::uint16_t code = is_deleted ? server::kCloseGone : server::kCloseTryAgainLater;
  // A client whose edit was refused comes back, and sends it again.
  if (DocumentClient* const client = clients_.find(error.conn))
    return clients_.on_refused(*client, code, error.message);
  Document* const document = find(error.conn);
  if (document == nullptr || error.id == kPresenceId) return;
  if (error.id && document->questions.count(*error.id) != 0)
    return on_safety_answer(*document, *error.id, false, false);
  if (error.id && *error.id > kPresenceId) return on_merge_answer(*document, false);
  if (error.code != ErrorCode::unavailable || now_ms_ >= document->opened_ms + kSubscribeMs) {
    return send_away(*document, code, error.message);
  }
  document->subscribe_ms = now_ms_ + std::max<MonotonicMs>(1, error.retry_ms);
  plan(*document);
}

void Documents::handle(SendPresence&& presence) {
  output_.credits.push_back(SendCredit{presence.conn, presence.credit_bytes});
}

/// Each node is one client of the channel. With a node, the awareness of its people is lost.
void Documents::handle(SendPresenceChange&& change) {
  Document* const document = find(change.to->front());
  if (document == nullptr) return;
  for (const Present& node : change.left)
    document->awareness.lost(node.client, now_ms_);
  plan(*document);
}

}  // namespace inkmesh::node
