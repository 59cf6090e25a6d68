// Messages from people and to them.
#include <algorithm>
#include <iterator>

#include "documents/documents.h"
#include "documents/open_document.h"
#include "yjs/messages.h"
#include "yjs/stroke_data.h"

namespace inkmesh::node {
namespace {

/// The header of a frame, and the numbers in a message.
constexpr std::size_t kHeaderBytes = 24;
/// A newcomer gets the document as an earlier one got it, and then what came since, if that is no more.
constexpr std::size_t kSinceBytesMax = std::size_t{256} << 10;
/// A look at a client, and at a range of clocks, counts as the work for so many bytes.
constexpr std::size_t kServeBytes = 1'000;
constexpr std::size_t kRangeBytes = 30;

/// Of a longer update only the news are stored. A client with a copy of its own, or a back end, may send the whole document.
constexpr std::size_t kStoredWholeBytesMax = 1'000;
/// Of insertions that a reader has, and this node lacks.
constexpr std::size_t kAheadRangesMax = 100;

/// Of awareness: so much costs another write, also because clients of Yjs send back what they are told.
constexpr std::size_t kBytesPerWrite = 1'024;

/// The signal of a node that opens a document: it asks the others for the awareness of their people.
constexpr const char* kAskKey = "ask";
constexpr const char* kAskData = R"("awareness")";

std::string with_name(const std::string& name, std::string_view message) {
  return name.empty() ? std::string(message) : yjs::with_name(name, message);
}

std::string awareness_message(const yjs::AwarenessEntries& entries) {
  return yjs::encode(yjs::AwarenessSent{yjs::write_awareness(entries)});
}

/// The work of reading and merging these updates, in bytes: a short one takes as long as so many more.
std::size_t work_of(const std::vector<SharedBytes>& updates) {
  constexpr std::size_t kUpdateBytes = 1'000;
  std::size_t bytes = 0;
  for (const SharedBytes& update : updates)
    bytes += kUpdateBytes + update->size();
  return bytes;
}

SharedBytes shared(std::string&& bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

}  // namespace

// ---- what people send -----------------------------------------------------------------------------------------------

Documents::Person* Documents::find(const server::OfDocument& request) {
  const auto found = people_.find(PersonKey(request.conn, request.name));
  return found == people_.end() ? nullptr : &found->second;
}

void Documents::handle(server::OpenDocument&& request) {
  if (find(request) != nullptr) return;
  DocumentClient& client = clients_.open(request.conn, request.client, request.user, request.share, now_ms_);
  Document& document = open(request);
  PersonKey key(request.conn, request.name);
  Person& person = people_.try_emplace(std::move(key), client, document, std::move(request.name)).first->second;
  untold_.enter(person, request.share);
  document.people.push_back(&person);
  document.close_ms = 0;
  plan(document);
  if (document.live) clients_.wait(client);
}

void Documents::handle(server::CloseDocument&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  Document& document = person->document;
  const yjs::AwarenessEntries ended = document.awareness.left(person->id(), now_ms_);
  leave(*person);
  tell_here(document);
  tell_other_nodes(document, ended);
}

void Documents::on_closed(ConnId conn, MonotonicMs now_ms) {
  now_ms_ = now_ms;
  for (auto next = people_.lower_bound(PersonKey(conn, {})); next != people_.end() && next->first.first == conn;) {
    Person& person = (next++)->second;
    person.document.lost.emplace_back(now_ms_ + Document::kLostMs, person.id());
    leave(person);
  }
  clients_.remove(conn);
}

void Documents::leave(Person& person) {
  Document& document = person.document;
  document.people.erase(std::find(document.people.begin(), document.people.end(), &person));
  forget(person);
  if (document.people.empty()) {
    document.close_ms = now_ms_ + sizes_.linger_ms;
    if (document.edited) merge_soon(document);
  } else {
    document.share = document.people.front()->client.share;
  }
  plan(document);
}

void Documents::forget(Person& person) {
  // The next person may have the same name, and has not made these edits.
  const PersonKey key(person.client.conn, person.name);
  if (person.unanswered != 0) {
    for (auto edit = edits_.lower_bound({key.first, 0}); edit != edits_.end() && edit->first.first == key.first;)
      edit = edit->second.name == person.name ? edits_.erase(edit) : std::next(edit);
    auto& unconfirmed = person.document.unconfirmed;
    const auto is_own = [&key](const auto& edit) { return edit.first == key; };
    unconfirmed.erase(std::remove_if(unconfirmed.begin(), unconfirmed.end(), is_own), unconfirmed.end());
  }
  untold_.leave(person);
  people_.erase(key);
}

void Documents::handle(server::SyncRequest&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  person->lacks = DocumentContent::Position{std::make_shared<const yjs::StateVector>(std::move(request.vector)), 0};
  person->asked = true;
  // With each step 1, a Hocuspocus client counts anew, and waits for the answer to a step 2 of its own.
  if (std::exchange(person->asked_ms, now_ms_) != 0 && !person->name.empty()) {
    person->greeted = false;
    person->ahead.clear();
    person->syncing = person->awaits_step2 = true;
  }
  count_requests(person->client);
  clients_.wait(person->client);
}

void Documents::count_requests(DocumentClient& client) {
  std::size_t bytes = 0;
  for (auto next = people_.lower_bound(PersonKey(client.conn, {}));
       next != people_.end() && next->first.first == client.conn; ++next) {
    const Person& person = next->second;
    if (person.asked && person.lacks) bytes += person.lacks->vector->size() * sizeof(yjs::Id);
    if (person.deletions != nullptr) bytes += person.deletions->size() * sizeof(yjs::ClockRange);
  }
  clients_.hold_requests(client, bytes);
}

void Documents::handle(server::DocumentAnswer&& request) {
  DocumentClient& client = clients_.open(request.conn, request.client, request.user, request.share, now_ms_);
  clients_.send(client, with_name(request.name, request.message), nullptr, 0, now_ms_);
}

void Documents::note_update(Person& person, const server::OfUpdate& request) {
  if (request.confirm) ++person.unanswered;
  if (request.unasked || !std::exchange(person.awaits_step2, false) || !person.asked) return;
  person.deletions = std::make_shared<const yjs::Deletions>(request.update->update().deletions);
  count_requests(person.client);
  clients_.wait(person.client);
}

void Documents::handle(server::EditRequest&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  Document& document = person->document;
  note_update(*person, request);
  if (document.content.summary().has(request.update->update())) {
    if (request.confirm) await_safety(document, *person);
    return;
  }
  const std::string& whole = request.update->bytes();
  if (whole.size() <= kStoredWholeBytesMax) return store(*person, request, request.update->update(), whole);
  const yjs::Update news = document.content.summary().news_in(request.update->update());
  store(*person, request, news, yjs::write(news));
}

void Documents::store(Person& person, const server::EditRequest& request, const yjs::Update& update,
                      const std::string& bytes) {
  if (!has_room_for(person, update, bytes.size())) return;
  person.document.edited = true;
  const Op last =
      clients_.publish(person.client, person.document.channel, yjs::to_stroke_data(bytes, new_update_name()));
  // Sync step 2 leaves out what the node has.
  const bool is_whole = request.unasked && bytes.size() == request.update->bytes().size();
  if (request.confirm && last != 0) edits_.emplace(std::pair(request.conn, last), UnsavedEdit{person.name, is_whole});
}

void Documents::handle(server::EditOfReader&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  note_update(*person, request);
  if (!request.confirm) return;
  const PersonKey key(request.conn, person->name);
  const yjs::Summary& known = person->document.content.summary();
  if (request.unasked) return tell_saved(key, known.has(request.update->update()));
  // Sync step 2 also has deletions that Yjs has derived, such as the loser of two values. No writer may have sent them yet.
  yjs::Summary own;
  own.add(request.update->update());
  std::vector<yjs::ClockRange>& ahead = person->ahead;
  ahead.clear();
  for (const auto& [first, end] : own.inserted().ranges()) {
    if (ahead.size() <= kAheadRangesMax && !known.inserted().has({first, end})) ahead.push_back({first, end});
  }
  tell_saved(key, ahead.empty());
  if (ahead.size() > kAheadRangesMax) ahead.clear();
}

void Documents::handle(server::AwarenessRequest&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  person->told = 0;
  untold_.add(*person);
}

void Documents::handle(server::AwarenessChange&& request) {
  Person* const person = find(request);
  if (person == nullptr) return;
  Document& document = person->document;
  const yjs::Awareness::Changes changes = document.awareness.take(person->id(), request.entries, now_ms_);
  if (!changes.answer.empty()) send(*person, awareness_message(changes.answer));
  if (changes.news.empty()) return;
  tell_here(document);
  tell_other_nodes(document, changes.news);
  count_memory(document);
  plan(document);
}

// ---- what people get ------------------------------------------------------------------------------------------------

void Documents::on_credit(const SendCredit& credit, MonotonicMs now_ms) {
  clients_.on_credit(credit, now_ms);
}

void Documents::wake(Document& document) {
  for (const Person* const person : document.people)
    clients_.wait(person->client);
}

void Documents::serve(DocumentClient& client) {
  served_bytes_ += kServeBytes;
  for (auto next = people_.lower_bound(PersonKey(client.conn, {}));
       next != people_.end() && next->first.first == client.conn; ++next) {
    serve(next->second);
    give_answers(next->second);
    if (clients_.has_room(client, 0)) continue;
    clients_.wait(client);  // the rest follows when this has left
    break;
  }
  count_requests(client);
}

void Documents::serve(Person& person) {
  Document& document = person.document;
  if (!document.live) return;
  if (!std::exchange(person.greeted, true)) {
    send_with_bytes(person, yjs::encode(yjs::SyncStep1{}),
                    shared(yjs::write_state_vector(document.content.summary().state_vector())));
  }
  if (person.told != document.awareness.last_change()) untold_.add(person);
  if (!person.lacks || document.working) return;
  if (!may_answer(document) || awaits_deletions(person)) return hold(document);
  give_updates(person);
}

/// A state vector does not tell which deletions a client knows. But its sync step 2 has all of them, and follows the node's step 1 at
/// once. A client that sends none gets all deletions.
bool Documents::awaits_deletions(const Person& person) const {
  const bool returns = person.asked && person.lacks->arrived == 0 && !person.lacks->vector->empty();
  return returns && person.awaits_step2 && now_ms_ < person.asked_ms + Document::kWakeMs &&
         person.document.content.summary().deleted().ranges().size() >= sizes_.many_deletions;
}

void Documents::give_updates(Person& person) {
  Document& document = person.document;
  DocumentContent& content = document.content;
  document.used_ms = now_ms_;
  // Most people who return lack at most deletions.
  if (person.lacks->arrived == 0 && content.summary().covered_by(*person.lacks->vector)) {
    const std::size_t work = kRangeBytes * content.summary().ranges();
    served_bytes_ += work;
    clients_.charge(person.client, work);
    return give_last(person, shared(yjs::write(yjs::without(content.summary().deletions(), person.deletions))));
  }
  if (content.dropped()) {
    content.refill();
    document.live = false;
    return subscribe(document);
  }
  const auto lacks_all = [&person] { return person.lacks->vector->empty() && person.lacks->arrived == 0; };
  if (lacks_all() && document.whole != nullptr) {
    if (content.is_current(document.whole_at)) return give_last(person, document.whole);
    if (work_of(content.after(document.whole_at)) <= kSinceBytesMax) {
      send_with_bytes(person, yjs::encode(yjs::Edit{}), document.whole);
      person.lacks = document.whole_at;
    }
  }
  std::vector<SharedBytes> updates = content.after(*person.lacks);
  const std::size_t work = work_of(updates);
  clients_.charge(person.client, work);
  const bool is_whole = lacks_all();
  // All newcomers share the whole document.
  const yjs::SharedDeletions known = is_whole ? nullptr : person.deletions;
  if (work <= sizes_.read_here_bytes) {
    served_bytes_ += work;
    const SharedBytes update = shared(newer_update(updates, *person.lacks->vector, known));
    if (is_whole) {
      document.whole = update;
      document.whole_at = content.position();
    }
    return give_last(person, update);
  }
  run(document, person.client.share, work,
      [this, key = PersonKey(person.client.conn, person.name), updates = std::move(updates),
       than = person.lacks->vector, known, position = content.position(), is_whole]() -> DocumentResult {
        SharedBytes update = shared(newer_update(updates, *than, known));
        return [this, key, update = std::move(update), position, is_whole] {
          const auto found = people_.find(key);
          if (found == people_.end()) return;
          Person& waiting = found->second;
          if (is_whole) {
            waiting.document.whole = update;
            waiting.document.whole_at = position;
            count_memory(waiting.document);
          }
          if (!waiting.lacks) return;
          send_with_bytes(waiting, yjs::encode(yjs::Edit{}), update);
          waiting.lacks = position;
        };
      });
}

/// With this update the person has everything.
void Documents::give_last(Person& person, const SharedBytes& update) {
  person.lacks.reset();
  person.deletions = nullptr;
  const bool asked = std::exchange(person.asked, false);
  send_with_bytes(person, asked ? yjs::encode(yjs::SyncStep2{}) : yjs::encode(yjs::Edit{}), update);
}

/// `message`: ends with empty bytes, in whose place `bytes` are sent.
void Documents::send_with_bytes(Person& person, std::string message, const SharedBytes& bytes) {
  message.pop_back();  // the length, which was 0
  std::size_t size = bytes->size();
  for (; size > 127; size >>= 7U)
    message.push_back(static_cast<char>((size & 127U) | 128U));
  message.push_back(static_cast<char>(size));
  served_bytes_ += bytes->size();
  const std::size_t own_bytes = bytes == person.document.whole ? 0 : bytes->size();
  clients_.send(person.client, with_name(person.name, message), bytes, own_bytes, now_ms_);
}

void Documents::send(Person& person, std::string_view message) {
  served_bytes_ += message.size();
  clients_.send(person.client, with_name(person.name, message), nullptr, 0, now_ms_);
}

template <typename Wants, typename Missed>
void Documents::send_to_people(Document& document, std::string_view message, const Wants& wants, const Missed& missed) {
  std::map<std::string_view, std::vector<DocumentClient*>> to;
  for (Person* const person : document.people) {
    if (!wants(*person)) continue;
    if (clients_.has_room(person->client, message.size() + person->name.size() + kHeaderBytes)) {
      to[person->name].push_back(&person->client);
    } else {
      missed(*person);
      clients_.wait(person->client);
    }
  }
  for (const auto& [name, clients] : to)
    clients_.send(clients, with_name(std::string(name), message), now_ms_);
}

const Documents::Person* Documents::author_of(const Stroke& stroke) const {
  const DocumentClient* const client = clients_.find(stroke.client);
  if (client == nullptr) return nullptr;
  const auto edit = edits_.find({client->conn, stroke.op});
  const auto person = people_.find({client->conn, edit == edits_.end() ? std::string() : edit->second.name});
  return person == people_.end() ? nullptr : &person->second;
}

void Documents::deliver(Document& document, const StrokePtr& stroke) {
  if (DocumentClient* const client = clients_.find(stroke->client)) clients_.on_arrived(*client, stroke->op);
  document.seen.raise(stroke->origin, stroke->seq);
  document.safety.add(stroke);
  std::optional<DocumentContent::Arrived> arrived = document.content.take(*stroke, now_ms_);
  if (!arrived) return;
  if (document.shown && !document.content.summary().has(arrived->update)) {
    const Person* const author = author_of(*stroke);
    std::optional<DocumentContent::Position> before;
    send_to_people(
        document, yjs::encode(yjs::Edit{*arrived->bytes}),
        [author](const Person& person) { return person.greeted && !person.lacks && &person != author; },
        [&](Person& person) {
          if (!before) before = document.content.position();
          person.lacks = before;
        });
  }
  document.content.add(std::move(*arrived));
  confirm_readers(document);
}

void Documents::keep_alive() {
  const std::string nothing = awareness_message({});
  for (DocumentClient* const client : clients_.silent(now_ms_)) {
    const auto person = people_.lower_bound(PersonKey(client->conn, {}));
    if (person != people_.end() && person->first.first == client->conn) send(person->second, nothing);
  }
}

// ---- awareness ------------------------------------------------------------------------------------------------------

void Documents::ask_for_awareness(const Document& document) {
  output_.events.emplace_back(SignalSent{document.conn, document.channel, {name_, kAskKey, kAskData}});
}

void Documents::handle(DeliverSignals&& deliver) {
  Document* const document = find(deliver.to->front());
  if (document == nullptr) return;
  output_.credits.push_back(SendCredit{document->conn, deliver.credit_bytes});
  for (const Signal& one : deliver.signals) {
    if (one.key == kAskKey) {
      for (const Person* const person : document->people)
        tell_other_nodes(*document, document->awareness.of(person->id()));
      continue;
    }
    const auto entry = yjs::from_signal(one.data);
    if (entry) document->awareness.take_signal(one.client, *entry, now_ms_);
  }
  tell_here(*document);
  plan(*document);
}

void Documents::tell_other_nodes(const Document& document, const yjs::AwarenessEntries& entries) {
  for (const yjs::AwarenessEntry& entry : entries) {
    output_.events.emplace_back(
        SignalSent{document.conn, document.channel, {name_, yjs::signal_key(entry), yjs::signal_data(entry)}});
  }
}

void Documents::tell_here(Document& document) {
  if (!std::exchange(document.changed, true)) changed_.push_back(document.conn);
}

/// Each change costs a write for each person. While there are too many, a person gets several together, and of each entry only the
/// latest state.
void Documents::tell_awareness() {
  for (const ConnId conn : std::exchange(changed_, {})) {
    Document* const document = find(conn);
    if (document == nullptr) continue;
    document->changed = false;
    for (Person* const person : document->people)
      if (person->told != document->awareness.last_change()) untold_.add(*person);
  }
  writes_.advance(now_ms_);
  while (writes_.has_some() && !untold_.empty())
    tell_awareness(static_cast<Person&>(untold_.take()));
}

void Documents::tell_awareness(Person& person) {
  const std::size_t part_bytes = clients_.part_bytes();
  if (!person.greeted) return;  // it is told then
  if (!clients_.has_room(person.client, part_bytes)) return clients_.wait(person.client);
  const yjs::Awareness::News news = person.document.awareness.newer(person.told, person.id(), part_bytes);
  person.told = news.up_to;
  if (news.entries.empty()) return;
  const std::string message = awareness_message(news.entries);
  send(person, message);
  const std::size_t writes = 1 + message.size() / kBytesPerWrite;
  writes_.spend(static_cast<std::int64_t>(writes));
  untold_.charge(person, writes);
  if (person.told != person.document.awareness.last_change()) untold_.add(person);
}

}  // namespace inkmesh::node
