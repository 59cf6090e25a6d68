// Tells Hocuspocus clients when their edits are safe. Each edit gets one answer, also one without news, which clients send when they
// connect: then all that the node has must be safe.
//
// A client counts its edits without an answer, and takes 0 for "saved", and also for "synced". It sets the count to 1 when it sends its
// sync step 1, for its own step 2. But it also sends the edits that it has queued without a connection, and does not count those. So
// answers are kept back until both sides have sent step 2, and all edits are safe.
#include <algorithm>
#include <utility>

#include "documents/documents.h"
#include "documents/open_document.h"
#include "yjs/messages.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kAskAgainMs = 1'000;
/// Answers that wait in one document. A client that gets `not saved` goes on to count the edit.
constexpr std::size_t kUnconfirmedMax = 10'000;

}  // namespace

void Documents::tell_saved(const PersonKey& key, bool saved) {
  const auto found = people_.find(key);
  if (found == people_.end()) return;
  Person& person = found->second;
  --person.unanswered;
  if (saved) ++person.owed;
  give_answers(person);
  if (!saved) send(person, yjs::encode(yjs::SyncStatus{false}));
}

void Documents::give_answers(Person& person) {
  if (person.syncing && (person.awaits_step2 || person.asked || person.unanswered != 0)) return;
  person.syncing = false;
  for (; person.owed > 0; --person.owed) {
    if (!clients_.has_room(person.client, 0)) return clients_.wait(person.client);
    send(person, yjs::encode(yjs::SyncStatus{true}));
  }
}

void Documents::await_safety(Document& document, const Person& person) {
  PersonKey key(person.client.conn, person.name);
  if (document.unconfirmed.size() >= kUnconfirmedMax) return tell_saved(key, false);
  document.unconfirmed.emplace_back(std::move(key), document.safety.heads());
  ask_for_safety(document);
  confirm(document);
}

void Documents::ask_for_safety(Document& document) {
  document.ask_ms = 0;
  for (const StrokePtr& stroke : document.safety.take_unsure()) {
    Publish again;
    again.conn = document.conn;
    again.id = ++last_op_;
    again.channel = document.channel;
    again.client = stroke->client;
    again.op = stroke->op;
    again.data = stroke->data;
    again.removes = stroke->removes;
    document.questions.emplace(again.id, std::pair(stroke->origin, stroke->seq));
    output_.events.emplace_back(std::move(again));
  }
}

void Documents::confirm(Document& document) {
  // A Hocuspocus client takes "all is saved" for "synced".
  if (!document.unconfirmed.empty() && !may_answer(document)) return hold(document);
  const auto waits = [&](const auto& edit) { return !document.safety.is_safe(edit.second); };
  const auto safe = std::stable_partition(document.unconfirmed.begin(), document.unconfirmed.end(), waits);
  const std::vector<std::pair<PersonKey, Cursor>> confirmed(safe, document.unconfirmed.end());
  document.unconfirmed.erase(safe, document.unconfirmed.end());
  for (const auto& [key, heads] : confirmed)
    tell_saved(key, true);
}

void Documents::confirm_readers(Document& document) {
  const auto has_arrived = [&](const yjs::ClockRange& range) {
    return document.content.summary().inserted().has(range);
  };
  for (Person* const person : document.people) {
    if (person->ahead.empty() || !std::all_of(person->ahead.begin(), person->ahead.end(), has_arrived)) continue;
    person->ahead.clear();
    ++person->owed;
    give_answers(*person);
  }
}

void Documents::on_edit_stored(const SendAck& ack) {
  const auto document = documents_.find(ack.channel);
  if (document != documents_.end() && !ack.removed) document->second->safety.on_safe(ack.origin, ack.seq);
  if (const auto edit = edits_.extract({ack.conn, ack.id}); !edit.empty()) {
    const PersonKey key(ack.conn, edit.mapped().name);
    if (edit.mapped().is_whole) {
      tell_saved(key, true);
    } else if (const auto person = people_.find(key); person != people_.end()) {
      await_safety(person->second.document, person->second);
    }
  }
  if (document != documents_.end()) confirm(*document->second);
}

/// `removed`: a merge has replaced the stroke. Then that one must be safe.
void Documents::on_safety_answer(Document& document, RequestId question, bool safe, bool removed) {
  const auto asked = document.questions.extract(question);
  const auto& [origin, seq] = asked.mapped();
  if (!safe) {
    document.safety.forget_questions();
    document.ask_ms = now_ms_ + kAskAgainMs;
    return plan(document);
  }
  document.safety.on_safe(origin, seq);
  if (removed) {
    for (auto& [key, heads] : document.unconfirmed)
      heads = document.safety.heads();
    ask_for_safety(document);
  }
  confirm(document);
}

}  // namespace inkmesh::node
