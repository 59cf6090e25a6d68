#include "services/documents/document_presence.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "access/encoding.h"
#include "services/yjs/awareness_state.h"

namespace inkmesh::node {
namespace {

/// Writes of awareness. Other signals have a budget of their own (core/clients/signals.cpp).
constexpr Rate kAwarenessWrites{20'000, 500};
/// So much costs another write, also because clients of Yjs send back what they are told.
constexpr std::size_t kAwarenessBytesPerWrite = 1'024;

/// A person whose connection was lost keeps the cursor for so long, and may come back at any node.
constexpr MonotonicMs kComeBackMs = 3'000;
/// A client sends its own entry, or its sync step 2, within a round trip. One that sends neither sees the others after this time.
constexpr MonotonicMs kOwnEntryMs = 2'000;
constexpr std::size_t kLostAtOnce = 50;
/// A renewal sends every entry to everybody. So renewals are this far apart for each person who is present.
constexpr MonotonicMs kRenewalMsPerPerson = 15;

/// A signal with this key asks other nodes for the entries of their people: as they are, or renewed.
constexpr const char* kAskKey = "ask";
constexpr const char* kAskForEntries = R"("awareness")";
constexpr const char* kAskForRenewal = R"("renewed")";
/// The data of a signal with a stateless message: this, the text as base64, and the end. It has no key, so none replaces another.
constexpr std::string_view kStatelessBegin = R"({"stateless":")";
constexpr std::string_view kStatelessEnd = R"("})";

std::optional<std::string> stateless_in(std::string_view data) {
  const std::size_t frame = kStatelessBegin.size() + kStatelessEnd.size();
  if (data.size() < frame || data.substr(0, kStatelessBegin.size()) != kStatelessBegin) return std::nullopt;
  std::string text;
  if (!access::append_decoded(text, data.substr(kStatelessBegin.size(), data.size() - frame))) return std::nullopt;
  return text;
}

}  // namespace

void Seat::overhear(const yjs::AwarenessEntries& entries, const DocumentPresence* presence) {
  const yjs::Awareness nobody;
  (presence == nullptr ? nobody : presence->awareness_).overhear(sender_, entries);
}

bool Seat::notice_request_for_user(const yjs::AwarenessEntries& entries) {
  const auto asks = [this](const yjs::AwarenessEntry& entry) {
    return (!sender_.own || sender_.own->client == entry.client) && yjs::asks_for_user(entry.state);
  };
  if (asks_for_user_) return false;
  return asks_for_user_ = std::any_of(entries.begin(), entries.end(), asks);
}

AwarenessQueue::AwarenessQueue(DocumentContext& context) : context_(context) {}

MonotonicMs AwarenessQueue::next_ms() const {
  return untold_.empty() ? kNoDeadline : writes_.ready_ms(kAwarenessWrites);
}

void AwarenessQueue::tell_some() {
  while (writes_.ready(kAwarenessWrites, context_.now_ms) && !untold_.empty()) {
    auto& seat = static_cast<Seat&>(untold_.take());
    const std::size_t bytes = seat.presence_->tell(seat);
    if (bytes == 0) continue;
    const std::size_t writes = 1 + bytes / kAwarenessBytesPerWrite;
    writes_.overdraw(kAwarenessWrites, writes, context_.now_ms);
    untold_.charge(seat, writes);
  }
}

// ---- people of this node --------------------------------------------------------------------------------------------

bool DocumentPresence::listen(Seat& seat) {
  if (std::exchange(seat.presence_, this) == nullptr) {
    seats_.push_back(&seat);
    seat.told_ = 0;
    seat.own_by_ms_ = context_.now_ms + kOwnEntryMs;
    queue_.untold_.enter(seat, seat.to_.client.share);
    // Its entry may have come while the document was loading. Nodes that asked in that time did not get it from signal_own().
    signal(awareness_.of(seat.sender_.name));
  }
  if (seat.sender_.is_new && context_.now_ms < seat.own_by_ms_) return false;
  if (seat.told_ != awareness_.last_change()) queue_.untold_.add(seat);
  return true;
}

void DocumentPresence::repeat(Seat& seat) {
  seat.told_ = 0;
  if (seat.presence_ != nullptr) listen(seat);
}

std::size_t DocumentPresence::tell(Seat& seat) {
  if (!clients_.has_room(seat.to_, clients_.part_bytes())) {
    clients_.wait(seat.to_);
    return 0;
  }
  // A Hocuspocus client keeps its entries when it is rejected. And a client that has shown no state may own an entry that has ended:
  // unless it learns that entry's clock, its next states pass for late echoes.
  const bool is_blank = seat.to_.client.dialect != Dialect::hocuspocus && seat.sender_.own.has_value();
  yjs::Awareness::News news =
      awareness_.newer({seat.told_, seat.sender_.own_client(), is_blank}, clients_.part_bytes());
  std::size_t bytes = 0;
  if (const auto question = awareness_.question(seat.sender_, seat.told_, news.up_to)) {
    bytes = send(seat, {question->end});
    clients_.send(seat.to_, told::AwarenessWanted{});
    if (question->state) news.entries.push_back(*question->state);
  }
  seat.told_ = news.up_to;
  listen(seat);
  return bytes + send(seat, std::move(news.entries));
}

std::size_t DocumentPresence::send(Seat& seat, yjs::AwarenessEntries entries) {
  if (entries.empty()) return 0;
  seat.knows_others_ = true;
  std::size_t bytes = 0;
  for (const yjs::AwarenessEntry& entry : entries)
    bytes += sizeof entry.client + entry.state.size();
  clients_.send(seat.to_, told::Awareness{std::move(entries)});
  return bytes;
}

void DocumentPresence::ask_if_absent(Seat& seat) {
  // The node may have dropped the entry of a Hocuspocus client unseen.
  const bool is_hocuspocus = seat.to_.client.dialect == Dialect::hocuspocus;
  const std::optional<yjs::Awareness::Claim>& own = seat.sender_.own;
  const bool is_absent = own ? !awareness_.is_present(own->client, seat.sender_.name) : is_hocuspocus;
  const bool may_be_echo = is_hocuspocus && seat.has_returned_ && own && !own->is_proven;
  if (!is_absent && !may_be_echo) return;
  // Its entry is the first one in the answer. Once it has been told of others, an echo could come before that.
  if (!own && !seat.knows_others_) {
    seat.sender_.is_new = true;
    seat.own_by_ms_ = context_.now_ms + kOwnEntryMs;
  }
  clients_.send(seat.to_, told::AwarenessWanted{});
}

void DocumentPresence::ask_if_doubtful(Seat& seat) {
  if (std::exchange(seat.is_doubtful_, false)) clients_.send(seat.to_, told::AwarenessWanted{});
}

void DocumentPresence::warn(Seat& seat, std::string reason) {
  if (!std::exchange(seat.is_warned_, true)) clients_.send(seat.to_, told::AwarenessDropped{std::move(reason)});
}

std::string DocumentPresence::name_of(const Seat& seat) const {
  const std::optional<yjs::YjsClient> own = seat.sender_.own_client();
  return own && awareness_.is_present(*own, seat.sender_.name) ? yjs::name_in_state(awareness_.state_of(*own)) : "";
}

void DocumentPresence::show_viewer(Seat& seat, const yjs::AwarenessEntries& entries, const std::string& user) {
  const auto own = std::find_if(entries.begin(), entries.end(), [&seat](const yjs::AwarenessEntry& entry) {
    return entry.client == seat.sender_.own_client();
  });
  if (own == entries.end()) return;
  if (!yjs::asks_for_user(own->state)) return seat.viewer_ ? hide(seat) : void();
  // The entry has a client of its own, so that a viewer can never replace somebody's state.
  if (!seat.viewer_) seat.viewer_ = yjs::Awareness::Sender{seat.sender_.name};
  const auto last = seat.viewer_->own.value_or(yjs::Awareness::Claim{context_.random()});
  const yjs::AwarenessEntry entry{last.client, last.clock + 1,
                                  yjs::viewer_state(*own, context_.settings.shown_user(user))};
  signal(awareness_.take(*seat.viewer_, {entry}, context_.now_ms).news);
  plan();
}

void DocumentPresence::verify_users(AwarenessChange& change, const std::string& user) const {
  for (yjs::AwarenessEntry& entry : change.entries) {
    // Clients send back the states of others, which have been verified.
    if (entry.state != awareness_.state_of(entry.client) && yjs::asks_for_user(entry.state))
      entry.state = yjs::with_verified_user(entry.state, context_.settings.shown_user(user));
  }
  const auto too_long = std::remove_if(change.entries.begin(), change.entries.end(), [](const auto& entry) {
    return entry.state.size() > yjs::kAwarenessStateBytes;
  });
  change.left_out += static_cast<std::size_t>(change.entries.end() - too_long);
  change.entries.erase(too_long, change.entries.end());
}

bool DocumentPresence::take(Seat& seat, AwarenessChange&& change, const std::string& user) {
  verify_users(change, user);
  yjs::Awareness::Changes changes = awareness_.take(seat.sender_, change.entries, context_.now_ms);
  if (change.entries.empty() && change.left_out == 0) changes.news = awareness_.disclaim(seat.sender_, context_.now_ms);
  context_.dropped.awareness += change.left_out;
  if (changes.is_own_dropped) {
    warn(seat, "the room has reached its limit of " + std::to_string(yjs::kAwarenessEntriesMax) + " states or " +
                   std::to_string(yjs::kAwarenessBytesMax >> 20U) + " MiB");
  } else if (change.left_out != 0) {
    warn(seat, "it must be a JSON object of at most " + std::to_string(yjs::kAwarenessStateBytes >> 10U) + " KiB");
  } else if (!changes.news.empty()) {
    seat.is_warned_ = false;
  }
  seat.has_returned_ = seat.has_returned_ || changes.has_returned;
  apply(seat, changes);
  if (seat.presence_ != nullptr && seat.told_ == 0) listen(seat);
  seat.is_doubtful_ = seat.is_doubtful_ || changes.may_be_old;
  return !changes.may_be_old;
}

void DocumentPresence::apply(const Seat& seat, const yjs::Awareness::Changes& changes) {
  context_.dropped.awareness += changes.dropped;
  if (!changes.answer.empty()) clients_.send(seat.to_, told::Awareness{changes.answer});
  // The news go first. Otherwise the node that held the entry would answer with it, and each node would take the other for its holder.
  signal(changes.news);
  if (changes.has_returned) renew_all();
  if (!changes.news.empty()) plan();
}

void DocumentPresence::hide(Seat& seat) {
  seat.viewer_.reset();
  signal(awareness_.left(seat.sender_.name, context_.now_ms));
  plan();
}

void DocumentPresence::leave(Seat& seat, bool may_return) {
  if (std::exchange(seat.presence_, nullptr) != nullptr) {
    seats_.erase(std::find(seats_.begin(), seats_.end(), &seat));
    queue_.untold_.leave(seat);
  }
  if (!may_return) return hide(seat);
  seat.viewer_.reset();
  lost_.emplace_back(context_.now_ms + kComeBackMs, seat.sender_.name);
  plan();
}

void DocumentPresence::renew_all() {
  signal(kAskKey, kAskForRenewal);
  plan_renewal();
}

void DocumentPresence::plan_renewal() {
  renew_ms_ = std::min(renew_ms_, std::max(context_.now_ms, renewed_ms_ + kRenewalMsPerPerson * awareness_.present()));
  context_.due.set(conn_, renew_ms_);
}

/// A client without room has not been told the last change, and renews its entry by itself. One that has not answered yet causes a renewal when it does.
void DocumentPresence::renew_own() {
  renew_ms_ = kNoDeadline;
  renewed_ms_ = context_.now_ms;
  for (Seat* const seat : seats_) {
    if (seat->viewer_) signal(awareness_.renew(*seat->viewer_, context_.now_ms).news);
    if (!seat->sender_.may_send_old && clients_.has_room(seat->to_))
      apply(*seat, awareness_.renew(seat->sender_, context_.now_ms));
  }
}

void DocumentPresence::broadcast(const std::string& text) {
  std::string data(kStatelessBegin);
  access::append_base64(data, text);
  signal({}, std::move(data.append(kStatelessEnd)));
  tell_stateless(text);
}

void DocumentPresence::tell_stateless(const std::string& text) {
  const DocumentMessage message = told::Stateless{text};
  for (const Seat* const seat : seats_)
    clients_.send(seat->to_, message);
}

// ---- other nodes ----------------------------------------------------------------------------------------------------

void DocumentPresence::signal(std::string key, std::string data) {
  context_.output.events.emplace_back(SignalSent{conn_, channel_, {context_.name, std::move(key), std::move(data)}});
}

void DocumentPresence::signal(const yjs::AwarenessEntries& entries) {
  for (const yjs::AwarenessEntry& entry : entries)
    signal(yjs::signal_key(entry), yjs::signal_data(entry));
}

void DocumentPresence::signal_own() {
  for (const Seat* const seat : seats_)
    signal(awareness_.of(seat->sender_.name));
}

void DocumentPresence::on_subscribed() {
  signal(kAskKey, kAskForEntries);
}

void DocumentPresence::on_signals(const std::vector<Signal>& signals) {
  for (const Signal& one : signals)
    take_signal(one);
  plan();
}

void DocumentPresence::take_signal(const Signal& one) {
  if (one.key == kAskKey) {
    signal_own();
    if (one.data == kAskForRenewal) plan_renewal();
    return;
  }
  if (const auto text = stateless_in(one.data)) return tell_stateless(*text);
  const auto entry = yjs::from_signal(one.data);
  if (!entry) return;
  // The owner has missed a renewal at its previous node, and has reached the same clock by itself.
  if (awareness_.contradicts(*entry)) signal(kAskKey, kAskForRenewal);
  // The other node's person is there, or it would not have sent the entry. That node passes the end on, and the person raises its clock.
  if (const auto end = awareness_.take_signal(one.client, *entry, context_.now_ms)) signal({*end});
}

void DocumentPresence::on_nodes(const SendPresenceChange& change) {
  for (const Present& node : change.left)
    awareness_.lost(node.client, context_.now_ms);
  // A node that was cut off has missed signals.
  const auto is_other = [this](const Present& node) { return node.client != context_.name; };
  if (std::any_of(change.joined.begin(), change.joined.end(), is_other)) renew_all();
  plan();
}

// ---- time -----------------------------------------------------------------------------------------------------------

/// After each change of the entries.
void DocumentPresence::plan() {
  if (queued_ != awareness_.last_change()) return context_.due.set(conn_, context_.now_ms);
  MonotonicMs next_ms = std::min(renew_ms_, awareness_.next_ms().value_or(kNoDeadline));
  if (!lost_.empty()) next_ms = std::min(next_ms, lost_.front().first);
  context_.due.set(conn_, std::max(next_ms, context_.now_ms + 1));
}

void DocumentPresence::advance() {
  for (std::size_t ended = 0; ended < kLostAtOnce && !lost_.empty() && lost_.front().first <= context_.now_ms;
       ++ended) {
    signal(awareness_.left(lost_.front().second, context_.now_ms));
    lost_.pop_front();
  }
  // Each node finds out by itself that another one is lost.
  awareness_.advance(context_.now_ms);
  if (renew_ms_ <= context_.now_ms) renew_own();
  if (std::exchange(queued_, awareness_.last_change()) != awareness_.last_change()) {
    for (Seat* const seat : seats_)
      listen(*seat);
  }
  memory_.set(awareness_.memory_bytes());
  plan();
}

}  // namespace inkmesh::node
