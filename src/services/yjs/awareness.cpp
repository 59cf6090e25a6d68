#include "services/yjs/awareness.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/json_scanner.h"
#include "services/yjs/lib0.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {
namespace {

constexpr std::string_view kNull = "null";

/// Clients renew their entry every 15 s, and give up one that was not renewed for this long.
constexpr std::uint64_t kSilenceMs = 30'000;
/// A client whose connection was lost has this long to come back.
constexpr std::uint64_t kLostMs = 3'000;
/// Ended entries stay for this long, because one that a client sends back late would bring the cursor back.
constexpr std::uint64_t kEndedMs = 60'000;
/// Clients have one entry of their own, and tabs of a browser tell each other theirs. What a client sends back is no news.
constexpr std::size_t kNewsMax = 16;
/// Two connections of one Yjs client both own its entry, and would otherwise take it from each other forever.
constexpr unsigned kAnswersMax = 4;

/// The state of an entry: an object, or empty for `null`. Nothing for all else.
std::optional<std::string_view> read_state(std::string_view json) {
  JsonScanner scanner(json, kDepthMax);
  JsonSlice state;
  if (!scanner.value(state) || !scanner.end()) return std::nullopt;
  if (state.kind == JsonKind::null) return std::string_view();
  if (state.kind != JsonKind::object) return std::nullopt;
  return state.text;
}

std::string_view json_of(const AwarenessEntry& entry) {
  return entry.state.empty() ? kNull : entry.state;
}

bool read_safe_integer(const JsonSlice& value, std::uint64_t& number) {
  const char* const end = value.text.data() + value.text.size();
  const auto [at, error] = std::from_chars(value.text.data(), end, number);
  return error == std::errc() && at == end && number <= kNumberMax;
}

/// Somebody else holds the entry, and the person has sent it with the present clock. False: that may be an echo.
bool takes_back(Awareness::Claim& claim, bool is_same_state) {
  // A state is echoed once. An owner that echoes sends it twice: when it raises its clock, and as its answer.
  if (is_same_state && !std::exchange(claim.is_asked, true)) return false;
  claim.is_asked = false;
  ++claim.answers;
  // A client that insists to the last answer keeps its claim.
  claim.is_proven = claim.is_proven || !is_same_state || claim.answers >= kAnswersMax;
  return true;
}

/// Once a client has answered a Question without the entry, it may echo the Question's state.
void end_message(Awareness::Sender& sender, const AwarenessEntries& entries) {
  sender.is_new = false;
  if (!sender.own || sender.own->is_proven) return;
  const auto is_claimed = [&sender](const AwarenessEntry& entry) { return entry.client == sender.own_client(); };
  if (std::none_of(entries.begin(), entries.end(), is_claimed) && std::exchange(sender.own->is_asked, false))
    ++sender.own->answers;
}

}  // namespace

std::variant<AwarenessEntries, Refusal> read_awareness(std::string_view bytes, std::size_t* left_out) {
  Lib0Reader in(bytes);
  AwarenessEntries entries;
  for (std::uint64_t left = in.number(); left > 0 && in.ok(); --left) {
    const YjsClient client = in.number();
    const std::uint64_t clock = in.number();
    const std::string_view json = in.text();
    if (!in.ok()) break;
    const auto state = read_state(json);
    const bool has_room = entries.size() < kAwarenessEntriesMax;
    if (state && state->size() <= kAwarenessStateBytes && has_room) {
      entries.push_back({client, clock, std::string(*state)});
    } else if (left_out != nullptr) {
      ++*left_out;
    }
  }
  if (!in.ok()) return in.refusal();
  return entries;
}

std::string write_awareness(const AwarenessEntries& entries) {
  std::string out;
  put_number(out, entries.size());
  for (const AwarenessEntry& entry : entries) {
    put_number(out, entry.client);
    put_number(out, entry.clock);
    put_bytes(out, json_of(entry));
  }
  return out;
}

std::string signal_key(const AwarenessEntry& entry) {
  return "c" + std::to_string(entry.client);
}

std::string signal_data(const AwarenessEntry& entry) {
  std::string data = "[" + std::to_string(entry.client) + "," + std::to_string(entry.clock) + ",";
  return data.append(json_of(entry)).append("]");
}

std::optional<AwarenessEntry> from_signal(std::string_view data) {
  JsonScanner scanner(data, kDepthMax);
  JsonSlice client;
  JsonSlice clock;
  JsonSlice state;
  AwarenessEntry entry;
  const bool has_all = scanner.begin_array() && scanner.next_element() && scanner.value(client) &&
                       scanner.next_element() && scanner.value(clock) && scanner.next_element() &&
                       scanner.value(state) && !scanner.next_element() && scanner.end();
  if (!has_all || !read_safe_integer(client, entry.client) || !read_safe_integer(clock, entry.clock))
    return std::nullopt;
  const auto json = read_state(state.text);
  if (!json || json->size() > kAwarenessStateBytes) return std::nullopt;
  entry.state = *json;
  return entry;
}

Awareness::Changes Awareness::take(Sender& sender, const AwarenessEntries& entries, std::uint64_t now_ms) {
  Changes changes;
  for (const AwarenessEntry& entry : entries) {
    const YjsClient claimed = sender.own_client().value_or(entry.client);
    if (identify(sender, entry)) {
      if (claimed != entry.client) release(sender, claimed, now_ms, changes);
      if (!sender.has_sent_own || claimed != entry.client) changes.has_returned = entries_.count(entry.client) != 0;
      const std::size_t dropped_before = changes.dropped;
      take_own(sender, entry, now_ms, changes);
      changes.is_own_dropped = changes.dropped != dropped_before;
      sender.has_sent_own = true;
    } else {
      take_other(sender, entry, now_ms, changes);
    }
    sender.is_new = false;
  }
  end_message(sender, entries);
  return changes;
}

/// The person's claim has moved away from this entry, whose changes newer() has left out so far.
void Awareness::release(const Sender& sender, YjsClient claimed, std::uint64_t now_ms, Changes& changes) {
  const auto found = entries_.find(claimed);
  if (found == entries_.end() || found->second.person != sender.name) return;
  // The entry of a replaced provider may have come from the queue after that provider's Close.
  if (!found->second.state.empty()) changes.news.push_back(end(*found, now_ms));
  changes.answer.push_back({claimed, found->second.clock, {}});
  found->second.is_displaced = sender.may_send_old;
  changes.may_be_old = changes.may_be_old || sender.may_send_old;
}

void Awareness::overhear(Sender& sender, const AwarenessEntries& entries) const {
  for (const AwarenessEntry& entry : entries) {
    identify(sender, entry);
    sender.is_new = false;
  }
  end_message(sender, entries);
}

AwarenessEntries Awareness::disclaim(const Sender& sender, std::uint64_t now_ms) {
  if (!sender.own || sender.own->is_proven || !is_present(sender.own->client, sender.name)) return {};
  Entry& entry = *entries_.find(sender.own->client);
  entry.second.person.clear();
  return {end(entry, now_ms)};
}

/// Updates the person's claim. True: the entry is its own.
bool Awareness::identify(Sender& sender, const AwarenessEntry& entry) const {
  if (sender.own && sender.own->client == entry.client) {
    // A queue may have a series of echoes.
    if (entry.clock > sender.own->clock && (!sender.may_send_old || entry.state.empty())) sender.own->is_proven = true;
    sender.own->clock = std::max(sender.own->clock, entry.clock);
    return true;
  }
  if (entry.state.empty()) return false;
  // A client that had no state when it connected is the first to know its entry, and so is a provider that replaces another one.
  const auto found = entries_.find(entry.client);
  const bool is_known = found != entries_.end();
  const bool appears = !is_known || (found->second.state.empty() && entry.clock > found->second.clock);
  const bool is_holder = is_known && found->second.person == sender.name;
  const bool raises = is_known && entry.clock > found->second.clock && (appears || is_holder);
  // Echoes behind an old step 2 can pass for proof. So even a proven claim on another's entry yields to one that the person keeps alive.
  const bool yields = contested(sender) != nullptr && (sender.own->is_proven ? raises : appears);
  const bool corrects = !sender.may_send_old && (yields || (raises && is_holder && found->second.is_displaced));
  // A provider whose token is late has brought its entry before its step 1.
  const bool is_source = !is_known || is_holder;
  const bool is_own = sender.own ? (sender.is_new && is_source) || corrects : sender.is_new || appears;
  if (is_own) sender.own = Claim{entry.client, entry.clock};
  return is_own;
}

/// The entry that the person claims, if somebody else holds it or has ended it. Otherwise null.
const Awareness::Known* Awareness::contested(const Sender& sender) const {
  const auto found = sender.own ? entries_.find(sender.own->client) : entries_.end();
  return found == entries_.end() || found->second.person == sender.name ? nullptr : &found->second;
}

void Awareness::take_own(Sender& sender, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes) {
  const auto found = entries_.find(entry.client);
  const Known unknown;  // clients ignore the clock 0, too
  const Known& known = found == entries_.end() ? unknown : found->second;
  if (entry.state.empty()) {
    const bool ends = !known.state.empty() && (entry.clock >= known.clock || known.person == sender.name);
    if (ends) accept(sender.name, {entry.client, std::max(entry.clock, known.clock), {}}, now_ms, changes);
    return;
  }
  const bool is_same = entry.state == known.state;
  Claim& claim = *sender.own;
  if (entry.clock > known.clock) {
    claim.is_asked = false;
    claim.answers = 0;
  } else if (sender.has_sent_own && !sender.is_new && contested(sender) != nullptr) {
    if (entry.clock < known.clock || known.state.empty() || !takes_back(claim, is_same)) return;
    changes.may_be_old = changes.may_be_old || sender.may_send_old;
    return renew(sender, entry, false, now_ms, changes);
  }
  if (entry.clock > known.clock || (entry.clock == known.clock && is_same && known.person != sender.name)) {
    // The queue may have the state of an earlier provider of the same document, whose clock was higher.
    const bool may_be_old = sender.may_send_old && sender.has_sent_own;
    changes.may_be_old = changes.may_be_old || may_be_old;
    if (accept(sender.name, entry, now_ms, changes)) entries_.at(entry.client).is_current = !may_be_old;
  } else if (!is_same || (sender.is_new && entry.clock < known.clock)) {
    changes.may_be_old = changes.may_be_old || (!is_same && found != entries_.end());
    renew(sender, {entry.client, known.clock, entry.state}, found == entries_.end(), now_ms, changes);
  } else if (entry.clock == known.clock && !sender.may_send_old) {
    found->second.is_current = true;
  }
}

/// An end with the same clock is no news: clients send that for everybody when they lose their connection.
void Awareness::take_other(const Sender& sender, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes) {
  if (sender.may_send_old && !entry.state.empty()) return;
  const auto found = entries_.find(entry.client);
  if (sender.may_send_old && found != entries_.end() && entry.clock == found->second.clock) changes.has_returned = true;
  if (found == entries_.end() ? entry.state.empty() : entry.clock <= found->second.clock) return;
  const bool has_owner = found != entries_.end() && !found->second.state.empty();
  accept(has_owner ? std::string(found->second.person) : sender.name, entry, now_ms, changes);
}

std::optional<Awareness::Question> Awareness::question(Sender& sender, std::uint64_t known, std::uint64_t up_to) const {
  const Known* const entry = contested(sender);
  if (entry == nullptr || entry->change <= known || entry->change > up_to) return std::nullopt;
  Claim& claim = *sender.own;
  claim.clock = std::max(claim.clock, entry->clock);
  if (entry->state.empty()) return Question{{claim.client, entry->clock, {}}};
  const bool gives_up = claim.answers >= kAnswersMax;
  if (gives_up && claim.is_proven) return std::nullopt;
  Question asked{{claim.client, std::max<std::uint64_t>(entry->clock, 1) - 1, {}}};
  // An owner that has hidden its state does not raise its clock, and would accept this state.
  if (!claim.is_proven) asked.state = AwarenessEntry{claim.client, entry->clock, entry->state};
  claim.is_asked = true;
  if (gives_up) {
    sender.own.reset();
    sender.has_sent_own = false;
  }
  return asked;
}

Awareness::Changes Awareness::renew(Sender& sender, std::uint64_t now_ms) {
  Changes changes;
  const auto found = sender.own ? entries_.find(sender.own->client) : entries_.end();
  if (found == entries_.end() || found->second.state.empty() || found->second.person != sender.name) return changes;
  renew(sender, {found->first, found->second.clock, found->second.state}, found->second.is_current, now_ms, changes);
  return changes;
}

/// The owner learns the clock in one of two ways. Its own state with a higher clock changes nothing for its app, but is safe only if
/// the owner is known to be at the clock before: a newer state would be overwritten. The end of its entry is always safe, because a
/// client answers that by raising the clock, but its app sees an event.
void Awareness::renew(Sender& sender, const AwarenessEntry& last, bool is_current, std::uint64_t now_ms,
                      Changes& changes) {
  if (last.clock == kNumberMax) return;
  const AwarenessEntry renewed{last.client, last.clock + 1, last.state};
  if (!accept(sender.name, renewed, now_ms, changes)) return;
  changes.answer.push_back(is_current ? renewed : AwarenessEntry{last.client, last.clock, {}});
  sender.own->clock = std::max(sender.own->clock, changes.answer.back().clock);
}

/// False: the entry is beyond a limit.
bool Awareness::accept(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms, Changes& changes) {
  const bool is_taken = changes.news.size() < kNewsMax && leaves_room(person, entry) && apply(person, entry, now_ms);
  if (is_taken) {
    changes.news.push_back(entry);
  } else {
    ++changes.dropped;
  }
  return is_taken;
}

std::optional<AwarenessEntry> Awareness::take_signal(std::string_view node, const AwarenessEntry& entry,
                                                     std::uint64_t now_ms) {
  const auto found = entries_.find(entry.client);
  if (found == entries_.end()) {
    if (!entry.state.empty()) apply(node, entry, now_ms);
    return std::nullopt;
  }
  const Known& known = found->second;
  if (known.state.empty() && entry.clock <= known.clock) {
    if (entry.state.empty()) return std::nullopt;
    return AwarenessEntry{entry.client, known.clock, {}};
  }
  // With the same clock, the entry has ended, or its client has moved to that node.
  const bool is_news =
      entry.clock > known.clock || (entry.clock == known.clock && (entry.state.empty() || known.person != node));
  if (is_news) apply(node, entry, now_ms);
  return std::nullopt;
}

bool Awareness::contradicts(const AwarenessEntry& entry) const {
  const auto found = entries_.find(entry.client);
  if (found == entries_.end() || entry.state.empty() || found->second.state.empty()) return false;
  return entry.clock == found->second.clock && entry.state != found->second.state;
}

std::string_view Awareness::state_of(YjsClient client) const {
  const auto found = entries_.find(client);
  return found == entries_.end() ? std::string_view() : found->second.state;
}

bool Awareness::is_present(YjsClient client, std::string_view person) const {
  const auto found = entries_.find(client);
  return found != entries_.end() && !found->second.state.empty() && found->second.person == person;
}

/// True if this is the person's only entry, or if all its entries, with this one, take no more than what is left for others.
bool Awareness::leaves_room(std::string_view person, const AwarenessEntry& entry) const {
  std::size_t bytes = entry.state.size();
  if (present_.size() < kAwarenessEntriesMax / 2 && state_bytes_ + bytes < kAwarenessBytesMax / 2) return true;
  std::size_t entries = 0;
  for (const auto& [client, known] : entries_) {
    if (known.person != person || known.state.empty() || client == entry.client) continue;
    ++entries;
    bytes += known.state.size();
  }
  const auto replaced = entries_.find(entry.client);
  const std::size_t all_bytes =
      state_bytes_ + entry.state.size() - (replaced == entries_.end() ? 0 : replaced->second.state.size());
  const std::size_t bytes_left = kAwarenessBytesMax - std::min(kAwarenessBytesMax, all_bytes);
  return entries <= kAwarenessEntriesMax - present_.size() && (entries == 0 || bytes <= bytes_left);
}

/// False: there is no room.
bool Awareness::apply(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms) {
  auto found = entries_.find(entry.client);
  const std::size_t replaced_bytes = found == entries_.end() ? 0 : found->second.state.size();
  if (state_bytes_ - replaced_bytes + entry.state.size() > kAwarenessBytesMax) return false;
  if (found == entries_.end()) {
    if (entries_.size() >= kAwarenessEntriesMax) {
      if (ended_.empty()) return false;
      forget(*entries_.find(ended_.begin()->second));
    }
    found = entries_.try_emplace(entry.client).first;
  }
  found->second.clock = entry.clock;
  found->second.person = person;
  found->second.is_current = found->second.is_displaced = false;
  change(*found, entry.state, now_ms + (entry.state.empty() ? kEndedMs : kSilenceMs));
  return true;
}

void Awareness::change(Entry& entry, std::string_view state, std::uint64_t until_ms) {
  Known& known = entry.second;
  (known.state.empty() ? ended_ : present_).erase({known.until_ms, entry.first});
  state_bytes_ += state.size();
  state_bytes_ -= known.state.size();
  known.state = state;
  wait(entry, until_ms);
  by_change_.erase(known.change);
  known.change = ++last_change_;
  by_change_.emplace(known.change, &entry);
}

void Awareness::wait(Entry& entry, std::uint64_t until_ms) {
  ByTime& by_time = entry.second.state.empty() ? ended_ : present_;
  by_time.erase({entry.second.until_ms, entry.first});
  entry.second.until_ms = until_ms;
  by_time.emplace(until_ms, entry.first);
}

/// The entry has ended.
void Awareness::forget(const Entry& entry) {
  ended_.erase({entry.second.until_ms, entry.first});
  by_change_.erase(entry.second.change);
  entries_.erase(YjsClient{entry.first});
}

AwarenessEntry Awareness::end(Entry& entry, std::uint64_t now_ms) {
  change(entry, {}, now_ms + kEndedMs);
  return {entry.first, entry.second.clock, {}};
}

AwarenessEntries Awareness::left(std::string_view person, std::uint64_t now_ms) {
  AwarenessEntries ended;
  for (Entry& entry : entries_) {
    if (entry.second.person == person && !entry.second.state.empty()) ended.push_back(end(entry, now_ms));
  }
  return ended;
}

void Awareness::lost(std::string_view person, std::uint64_t now_ms) {
  for (Entry& entry : entries_) {
    const Known& known = entry.second;
    if (known.person == person && !known.state.empty()) wait(entry, std::min(known.until_ms, now_ms + kLostMs));
  }
}

AwarenessEntries Awareness::advance(std::uint64_t now_ms) {
  AwarenessEntries over;
  while (!present_.empty() && present_.begin()->first <= now_ms)
    over.push_back(end(*entries_.find(present_.begin()->second), now_ms));
  while (!ended_.empty() && ended_.begin()->first <= now_ms)
    forget(*entries_.find(ended_.begin()->second));
  return over;
}

std::optional<std::uint64_t> Awareness::next_ms() const {
  std::optional<std::uint64_t> next_ms;
  for (const ByTime* const by_time : {&present_, &ended_}) {
    if (!by_time->empty()) next_ms = std::min(next_ms.value_or(UINT64_MAX), by_time->begin()->first);
  }
  return next_ms;
}

Awareness::News Awareness::newer(const Receiver& receiver, std::size_t bytes) const {
  News news{{}, last_change_};
  std::size_t taken_bytes = 0;
  for (auto next = by_change_.upper_bound(receiver.known); next != by_change_.end(); ++next) {
    const auto& [client, entry] = *next->second;
    const bool is_over = receiver.known == 0 && receiver.is_blank && entry.state.empty();
    if (is_over || client == receiver.own) continue;
    taken_bytes += sizeof client + entry.state.size();
    if (taken_bytes > bytes && !news.entries.empty()) {
      news.up_to = next->first - 1;
      break;
    }
    news.entries.push_back({client, entry.clock, entry.state});
  }
  return news;
}

AwarenessEntries Awareness::of(std::string_view person) const {
  AwarenessEntries entries;
  for (const auto& [client, known] : entries_) {
    if (known.person == person && !known.state.empty()) entries.push_back({client, known.clock, known.state});
  }
  return entries;
}

std::size_t Awareness::memory_bytes() const {
  constexpr std::size_t kNodeBytes = 48;    // of a tree, with the allocator's share
  constexpr std::size_t kPersonBytes = 48;  // of a long name
  constexpr std::size_t kEntryBytes = sizeof(Entry) + 3 * kNodeBytes + kPersonBytes + 4 * sizeof(std::uint64_t);
  return entries_.size() * kEntryBytes + state_bytes_;
}

}  // namespace inkmesh::yjs
