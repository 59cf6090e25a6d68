#include "services/documents/documents.h"

#include <algorithm>
#include <map>
#include <string>
#include <type_traits>
#include <unordered_map>
#include <utility>

#include "base/invariant.h"
#include "model/feed.h"
#include "services/documents/long_edits.h"
#include "services/documents/person.h"

namespace inkmesh::node {
namespace {

/// Bytes that one turn reads and merges, and sends to people who lack something.
constexpr std::size_t kTurnBytes = std::size_t{1} << 20;
/// What a look at a document counts there.
constexpr std::size_t kLookBytes = 2'000;
/// The least for a HeldPool.
constexpr std::uint64_t kHeldBytesMin = std::uint64_t{32} << 20;
/// The least that one connection may have unsent. A quarter of it has room for the longest name of a room.
constexpr std::size_t kWindowBytesMin = std::size_t{5} << 10;

/// The connection that an effect is for. A document is the only subscriber of its channel.
template <typename News>
auto conn_of(const News& news) -> decltype(news.conn) {
  return news.conn;
}
template <typename News>
auto conn_of(const News& news) -> std::decay_t<decltype(news.to->front())> {
  return news.to->empty() ? 0 : news.to->front();
}

}  // namespace

std::optional<DocumentNews> take_document_news(Effect& effect) {
  return std::visit(
      [](auto& any) -> std::optional<DocumentNews> {
        if constexpr (std::is_constructible_v<DocumentNews, decltype(std::move(any))>) {
          const ConnKind kind = kind_of(conn_of(any));
          if (kind == ConnKind::document || kind == ConnKind::transfer) return DocumentNews(std::move(any));
        }
        return std::nullopt;
      },
      effect);
}

class Documents::Parts {
 public:
  Parts(ClientName name, VisibleStrokes visible, const DocumentSizes& sizes)
      : context(std::move(name), std::move(visible), sizes) {}

  template <typename Request>
  void handle(Request&& request) {
    auto name = names_.find({request.conn, request.name});
    if constexpr (std::is_base_of_v<OfNewcomer, Request>) {
      if (name == names_.end()) name = add_person(request);
    }
    if (name == names_.end()) return;
    if constexpr (std::is_same_v<Request, CloseDocument>) {
      if (request.is_final) return remove_person(name, false);
    }
    name->second->take(std::forward<Request>(request));
  }

  static void handle(LongEdit&& /*edit*/) {
    require(false, "a long edit is checked before it is passed on");
  }

  void on_closed(ConnId conn) {
    long_edits.flush(conn);
    if (clients.find(conn) == nullptr) return;
    for (auto name = names_.lower_bound({conn, {}}); name != names_.end() && name->first.first == conn;)
      remove_person(name++, true);
    uploads.on_closed(conn);
    clients.remove(conn);
  }

  template <typename News>
  void route(const News& news) {
    if (Document* const document = documents.find(conn_of(news))) handle(*document, news);
  }

  void advance() {
    for (context.served_bytes = 0; context.served_bytes < kTurnBytes; context.served_bytes += kLookBytes) {
      const auto conn = context.due.take_due(context.now_ms);
      if (!conn) break;
      documents.advance(*documents.find(*conn));
    }
    uploads.advance();
    for (context.served_bytes = 0; context.served_bytes < kTurnBytes;) {
      const PersonId next = clients.next();
      if (next == 0) break;
      if (Person* const person = find(next)) person->serve();
    }
    awareness.tell_some();
    for (const ConnId conn : clients.silent())
      keep_alive(conn);
  }

  MonotonicMs next_ms() const {
    if (!context.output.answers.empty()) return context.now_ms;
    return std::min({context.due.next_ms(), uploads.next_ms(), clients.next_ms(), awareness.next_ms()});
  }

  void list_connections(const ConnectionsWanted& wanted, ConnectionPage& page) const {
    for (auto name = names_.begin(); name != names_.end();) {
      const DocumentClient& client = name->second->addressee().client;
      std::map<std::string_view, std::vector<Channel>> by_user;
      for (; name != names_.end() && name->first.first == client.conn; ++name) {
        const Person& person = *name->second;
        if (client.dialect == Dialect::request || person.document() == nullptr) continue;
        if (wanted.user.empty() || person.user() == wanted.user)
          by_user[person.user()].push_back(person.document()->channel());
      }
      for (auto& [user, open] : by_user) {
        const bool matches = wanted.channel.empty() || std::count(open.begin(), open.end(), wanted.channel) != 0;
        if (matches && core::count_connection(page))
          page.entries.push_back(core::connection_entry(client.name, user, std::move(open)));
      }
    }
  }

  DocumentContext context;
  DocumentClients clients{context};
  AwarenessQueue awareness{context};
  Uploads uploads{context};
  OpenDocuments documents{context, clients, awareness, uploads};
  LongEdits long_edits{context, [this](DocumentRequest&& request) {
                         std::visit([this](auto& one) { this->handle(std::move(one)); }, request);
                       }};

 private:
  using Names = std::map<std::pair<ConnId, std::string>, Person*>;

  Names::iterator add_person(const OfNewcomer& request) {
    const PersonId id = ++last_person_;
    const Person::Parts parts{context, clients, documents, uploads};
    Person& person = people_.try_emplace(id, parts, clients.open(request), request.name, id).first->second;
    return names_.emplace(std::pair(request.conn, request.name), &person).first;
  }
  void remove_person(Names::iterator name, bool may_return) {
    name->second->leave(may_return);
    people_.erase(PersonId{name->second->addressee().id});
    names_.erase(name);
  }
  Person* find(PersonId id) {
    const auto found = people_.find(id);
    return found == people_.end() ? nullptr : &found->second;
  }

  /// A client that is in no room may give up its connection, and try its tokens again.
  void keep_alive(ConnId conn) {
    for (auto name = names_.lower_bound({conn, {}}); name != names_.end() && name->first.first == conn; ++name) {
      if (name->second->state() != Person::State::outside) return name->second->keep_alive();
    }
  }

  void tell_author(const std::optional<Uploads::Outcome>& outcome) {
    if (Person* const author = outcome ? find(outcome->author) : nullptr) author->take(*outcome);
  }

  static void handle(Document& document, const SendSubscribed& subscribed) {
    document.set_frozen(subscribed.frozen);
  }
  static void handle(Document& document, const SendFrozen& change) {
    document.set_frozen(change.frozen);
  }
  static void handle(Document& document, const SendLive& live) {
    document.on_live(live);
  }
  void handle(Document& document, const DeliverStrokes& deliver) {
    context.output.credits.push_back({document.conn(), deliver.credit_bytes});
    for (const StrokePtr& stroke : deliver.strokes)
      document.on_stroke(stroke, uploads.on_visible(*stroke));
    const auto rejection = document.after_strokes();
    documents.note_size(document);
    if (rejection) documents.close(document, *rejection);
  }
  void handle(Document& document, const SendAck& ack) {
    document.on_ack(ack);
    tell_author(uploads.on_ack(ack));
  }
  void handle(Document& document, const SendError& error) {
    if (const auto rejection = document.on_error(error)) return documents.close(document, *rejection);
    tell_author(uploads.on_error(error));
  }
  void handle(Document& document, const SendDeleted& /*deleted*/) {
    documents.close(document, Document::deleted());
  }
  void handle(Document& document, const DeliverSignals& deliver) {
    context.output.credits.push_back({document.conn(), deliver.credit_bytes});
    document.presence().on_signals(deliver.signals);
  }
  void handle(Document& document, const SendPresence& presence) {
    context.output.credits.push_back({document.conn(), presence.credit_bytes});
  }
  static void handle(Document& document, const SendPresenceChange& change) {
    document.presence().on_nodes(change);
  }
  /// Answers that say nothing new, and SendGoAway: a document stays where its people are, who are sent away themselves.
  template <typename Other>
  static void handle(Document& /*document*/, const Other& /*other*/) {}

  std::unordered_map<PersonId, Person> people_;
  Names names_;
  PersonId last_person_ = 0;
};

Documents::Documents(ClientName name, VisibleStrokes visible, const DocumentSizes& sizes)
    : parts_(std::make_unique<Parts>(std::move(name), std::move(visible), sizes)) {}

Documents::~Documents() = default;

void Documents::apply(DocumentSettings settings) {
  const bool limit_was_raised = settings.limits.document_bytes > parts_->context.settings.limits.document_bytes;
  parts_->context.settings = std::move(settings);
  parts_->documents.apply_settings(limit_was_raised);
}

void Documents::set_memory(std::uint64_t free_bytes, std::uint64_t documents_bytes) {
  parts_->clients.set_window(
      std::clamp<std::uint64_t>(free_bytes / 1000, kWindowBytesMin, parts_->context.settings.limits.outbox_bytes));
  parts_->context.for_messages.bytes_max = std::max(free_bytes / 4, kHeldBytesMin);
  parts_->context.for_people.bytes_max = std::max(free_bytes / 8, kHeldBytesMin);
  parts_->documents.shrink_to(documents_bytes);
}

void Documents::take(DocumentRequest&& request, MonotonicMs now_ms) {
  parts_->context.now_ms = now_ms;
  parts_->long_edits.take(std::move(request));
}

void Documents::take(DocumentNews&& news, MonotonicMs now_ms) {
  parts_->context.now_ms = now_ms;
  std::visit([this](const auto& one) { parts_->route(one); }, news);
}

void Documents::take(const DocumentResult& result, MonotonicMs now_ms) {
  parts_->context.now_ms = now_ms;
  result();
}

bool Documents::on_credit(const SendCredit& credit, MonotonicMs now_ms) {
  parts_->context.now_ms = now_ms;
  parts_->clients.on_credit(credit);
  return parts_->clients.find(credit.conn) != nullptr;
}

void Documents::on_closed(ConnId conn, MonotonicMs now_ms) {
  parts_->context.now_ms = now_ms;
  parts_->on_closed(conn);
}

void Documents::hurry() {
  parts_->uploads.hurry();
}

bool Documents::has_uploads() const {
  return !parts_->uploads.is_idle() || parts_->context.held_edits != 0 || !parts_->long_edits.empty();
}

void Documents::advance(MonotonicMs now_ms, bool node_is_away, bool lacks_only_witnesses) {
  parts_->context.lacks_only_witnesses = lacks_only_witnesses;
  parts_->context.now_ms = now_ms;
  if (node_is_away) parts_->context.away_ms = now_ms;
  parts_->advance();
}

void Documents::set_backlog(bool has_backlog) {
  parts_->context.long_updates.set_on(has_backlog);
}

MonotonicMs Documents::next_ms() const {
  return parts_->next_ms();
}

bool Documents::may_be_behind() const {
  return parts_->context.may_be_behind();
}

std::vector<Event> Documents::take_events() {
  return std::exchange(parts_->context.output.events, {});
}

bool Documents::has_events() const {
  return !parts_->context.output.events.empty();
}

DocumentOutput Documents::take_output() {
  DocumentOutput output = std::exchange(parts_->context.output, {});
  parts_->context.output.events = std::exchange(output.events, {});
  return output;
}

DocumentStats Documents::stats() const {
  DocumentStats stats;
  parts_->documents.report(stats);
  stats.bytes = parts_->context.documents_bytes;
  stats.merges = parts_->context.merges;
  stats.dropped = parts_->context.dropped;
  return stats;
}

std::size_t Documents::people(const Channel& drawing) const {
  const Document* const document = parts_->documents.find(drawing);
  return document == nullptr ? 0 : document->people();
}

void Documents::list_connections(const ConnectionsWanted& wanted, ConnectionPage& page) const {
  parts_->list_connections(wanted, page);
}

bool Documents::keeps_deleted(std::string_view room) const {
  return parts_->context.rule_for(room).keep_deleted;
}

bool Documents::has(const Channel& drawing, const Cursor& strokes) const {
  const Document* const document = parts_->documents.find(drawing);
  return document != nullptr && document->has(strokes);
}

}  // namespace inkmesh::node
