#include "person.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/websocket_frame.h"
#include "services/yjs/compact.h"
#include "services/yjs/messages.h"
#include "services/yjs/reference.h"

namespace inkmesh::sim {
namespace {

/// The name of the document in each message. With one, the node answers whether edits are saved.
constexpr const char* kName = "doc";
/// The place of the first letter: a text with the name `t`.
constexpr std::string_view kInText{"\1\1t", 3};
constexpr std::size_t kLettersMax = 20'000;

/// The letters with these clocks.
std::string_view letters(const yjs::ClockRange& range) {
  constexpr std::size_t alphabet = 26;
  static const std::string all = [] {
    std::string text;
    while (text.size() < kLettersMax + alphabet)
      text.push_back(static_cast<char>('a' + text.size() % alphabet));
    return text;
  }();
  return std::string_view(all).substr((range.first.client + range.first.clock) % alphabet,
                                      range.end - range.first.clock);
}

/// Each letter was written behind the one before it.
yjs::Struct written(const yjs::ClockRange& range) {
  yjs::Struct text;
  text.id = range.first;
  text.length = range.end - range.first.clock;
  text.content = yjs::Content::string;
  text.has_left = range.first.clock > 0;
  if (text.has_left) {
    text.left = {range.first.client, range.first.clock - 1};
  } else {
    text.parent = kInText;
  }
  text.bytes = letters(range);
  return text;
}

bool has_all(const yjs::ClockSet& all, const yjs::ClockSet& some) {
  return std::all_of(some.ranges().begin(), some.ranges().end(), [&all](const auto& range) {
    return all.has({range.first, range.second});
  });
}

}  // namespace

bool has_all(const yjs::Summary& all, const yjs::Summary& some) {
  return has_all(all.inserted(), some.inserted()) && has_all(all.deleted(), some.deleted());
}

Person::Person(const Wiring& wiring, unsigned number, Channel drawing, NodeIndex node, Random random)
    : wiring_(wiring), number_(number), drawing_(std::move(drawing)), random_(random), node_(node) {
  connect();
}

void Person::violation(const std::string& text) {
  wiring_.checker.violation(document_channel(drawing_), name_ + " at " + wiring_.nodes[node_]->id() + " " + text);
}

std::string Person::describe() const {
  return name_ + " at " + wiring_.nodes[node_]->id() + (state_ == State::open ? "" : " (not connected)") +
         (is_synced_ ? "" : " (not synced)") + (unsaved_ == 0 ? "" : " (" + std::to_string(unsaved_) + " not saved)");
}

// ---- the connection

void Person::connect() {
  state_ = State::connecting;
  ++session_;
  // The ops of each connection begin at 1.
  name_ = "p" + std::to_string(number_) + "." + std::to_string(session_);
  wiring_.agenda.after(random_.between(100, 2 * wiring_.options.client_us_max), [this, session = session_] {
    if (session != session_ || state_ != State::connecting) return;
    SimNode& node = *wiring_.nodes[node_];
    if (node.up() && node.server().takes_clients()) return opened(node.server().open(*this, session_));
    node_ = static_cast<NodeIndex>((node_ + 1) % wiring_.nodes.size());
    wiring_.agenda.after(random_.between(5'000, 100'000), [this, session] {
      if (session == session_ && state_ == State::connecting) connect();
    });
  });
}

void Person::opened(ConnId conn) {
  state_ = State::open;
  conn_ = conn;
  is_synced_ = false;
  message_.clear();
  // The answer to the node's sync step 1 comes after this, and has all edits.
  unsaved_ = 1;
  Admit admit;
  admit.dialect = Dialect::hocuspocus;
  admit.client = name_;
  ask(std::move(admit));
  SyncRequest sync;
  sync.vector = summary_.state_vector();
  ask(std::move(sync));
}

void Person::disconnect(bool node_notices) {
  if (state_ == State::open) {
    // The node notices a lost connection later.
    const SimUs later = node_notices ? 0 : random_.below(1'000'000);
    SimNode* const node = wiring_.nodes[node_].get();
    wiring_.agenda.after(later, [node, starts = node->starts(), conn = conn_] {
      if (node->up() && node->starts() == starts) node->server().close(conn);
    });
  }
  ++session_;
}

void Person::reconnect() {
  if (state_ != State::open) return;
  disconnect(false);
  node_ = static_cast<NodeIndex>(random_.below(wiring_.nodes.size()));
  connect();
}

void Person::leave() {
  if (!is_here()) return;
  disconnect(true);
  state_ = State::gone;
}

void Person::lost(std::uint64_t session) {
  if (session != session_ || state_ != State::open) return;
  disconnect(true);
  node_ = static_cast<NodeIndex>((node_ + 1) % wiring_.nodes.size());
  connect();
}

template <typename Request>
void Person::ask(Request request) {
  request.conn = conn_;
  request.channel = drawing_;
  request.name = kName;
  last_sent_ = std::max(last_sent_, wiring_.agenda.now() + 20 + random_.below(wiring_.options.client_us_max));
  SimNode* const node = wiring_.nodes[node_].get();
  wiring_.agenda.at(last_sent_, [this, node, starts = node->starts(), session = session_, request] {
    if (session != session_ || !node->up() || node->starts() != starts || !node->server().is_open(request.conn)) return;
    node->documents().ask(request);
  });
}

// ---- edits

void Person::write(yjs::Clock letters) {
  const yjs::ClockRange range{{number_, next_clock_}, next_clock_ + letters};
  if (!is_here() || range.end > kLettersMax) return;
  next_clock_ = range.end;
  yjs::Update update;
  update.structs.push_back(written(range));
  edit(update);
}

void Person::erase() {
  const yjs::ClockSet::Ranges& all = summary_.inserted().ranges();
  if (!is_here() || all.empty()) return;
  const auto& [first, end] = *std::next(all.begin(), static_cast<std::ptrdiff_t>(random_.below(all.size())));
  const yjs::Clock from = random_.between(first.clock, end - 1);
  yjs::Update update;
  update.deletions.push_back({{first.client, from}, std::min(end, from + random_.between(1, 4))});
  edit(update);
}

void Person::edit(const yjs::Update& update) {
  summary_.add(update);
  own_.add(update);
  if (state_ != State::open) return;
  ++unsaved_;
  send_edit(yjs::write(update), false);
}

void Person::send_edit(const std::string& update, bool is_step2) {
  auto checked = CheckedUpdate::check(update);
  if (const auto* refusal = std::get_if<yjs::Refusal>(&checked))
    return violation(std::string("sends ") + refusal->reason);
  EditRequest request;
  request.update = std::get<CheckedUpdatePtr>(std::move(checked));
  request.is_step2 = is_step2;
  ask(std::move(request));
}

std::string Person::newer(const yjs::StateVector& than) const {
  yjs::Update all;
  for (const auto& [first, end] : summary_.inserted().ranges())
    all.structs.push_back(written({first, end}));
  for (const auto& [first, end] : summary_.deleted().ranges())
    all.deletions.push_back({first, end});
  all = yjs::newer(std::move(all), than);
  yjs::compact(all, summary_.deleted());
  return yjs::write(all);
}

// ---- what it gets

void Person::receive(std::uint64_t session, const Effect& effect) {
  if (std::holds_alternative<SendGoAway>(effect)) lost(session);
}

void Person::receive_frames(std::uint64_t session, const std::string& frames) {
  if (session != session_ || state_ != State::open) return;
  std::string left = frames;
  while (!left.empty()) {
    websocket::Frame frame;
    std::size_t used = 0;
    if (websocket::parse_frame(left.data(), left.size(), left.size(), frame, used) != websocket::Parsed::frame)
      return violation("gets a broken frame");
    message_ += frame.payload;
    if (frame.fin) handle(std::exchange(message_, {}));
    left.erase(0, used);
  }
}

void Person::handle(std::string_view message) {
  const auto named = yjs::parse_named(message);
  const auto* const of_document = std::get_if<yjs::NamedMessage>(&named);
  if (of_document == nullptr || of_document->name != kName) return violation("gets a message of another document");
  if (of_document->message == yjs::encode(yjs::Authenticated{})) return;
  if (of_document->message == yjs::encode(yjs::SyncStatus{true})) {
    if (!is_synced_) return violation("is told that it is saved before it has the document");
    if (unsaved_ == 0) return violation("gets an answer too much");
    if (--unsaved_ == 0) saved_ = own_;
    return;
  }
  const auto parsed = yjs::parse_message(of_document->message);
  const auto* const known = std::get_if<yjs::ClientMessage>(&parsed);
  if (known == nullptr) return violation("gets a message that it cannot read");
  if (const auto* step1 = std::get_if<yjs::SyncStep1>(known)) {
    const auto vector = yjs::read_state_vector(step1->vector);
    send_edit(newer(std::get<yjs::StateVector>(vector)), true);
  } else if (const auto* step2 = std::get_if<yjs::SyncStep2>(known)) {
    take(step2->update);
    is_synced_ = true;
  } else if (const auto* edit = std::get_if<yjs::Edit>(known)) {
    take(edit->update);
  }
}

void Person::take(std::string_view bytes) {
  const auto read = yjs::read(bytes);
  if (const auto* refusal = std::get_if<yjs::Refusal>(&read)) return violation(std::string("gets ") + refusal->reason);
  yjs::Update update = std::get<yjs::Update>(read);
  for (const yjs::Struct& part : update.structs) {
    const yjs::ClockRange range{part.id, part.end()};
    if (part.content != yjs::Content::string) {
      update.deletions.push_back(range);  // as Yjs takes it
    } else if (part.bytes != letters(range)) {
      return violation("gets other letters than " + std::to_string(part.id.client) + " wrote");
    }
  }
  summary_.add(update);
}

}  // namespace inkmesh::sim
