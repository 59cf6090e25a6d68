#include "yjs/awareness.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "wire/json_scanner.h"
#include "yjs/lib0.h"
#include "yjs/update.h"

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

/// The state of an entry: an object, or empty for `null`. Nothing for all else.
std::optional<std::string_view> read_state(std::string_view json) {
  wire::JsonScanner scanner(json, kDepthMax);
  wire::JsonSlice state;
  if (!scanner.value(state) || !scanner.end()) return std::nullopt;
  if (state.kind == wire::JsonKind::null) return std::string_view();
  if (state.kind != wire::JsonKind::object) return std::nullopt;
  return state.text;
}

std::string_view json_of(const AwarenessEntry& entry) {
  return entry.state.empty() ? kNull : entry.state;
}

bool read_safe_integer(const wire::JsonSlice& value, std::uint64_t& number) {
  const char* const end = value.text.data() + value.text.size();
  const auto [at, error] = std::from_chars(value.text.data(), end, number);
  return error == std::errc() && at == end && number <= kNumberMax;
}

}  // namespace

std::variant<AwarenessEntries, Refusal> read_awareness(std::string_view bytes) {
  Lib0Reader in(bytes);
  AwarenessEntries entries;
  for (std::uint64_t left = in.number(); left > 0 && in.ok(); --left) {
    const YjsClient client = in.number();
    const std::uint64_t clock = in.number();
    const std::string_view json = in.text();
    if (!in.ok()) break;
    const auto state = read_state(json);
    const bool has_room = entries.size() < kAwarenessEntriesMax;
    if (state && state->size() <= kAwarenessStateBytes && has_room)
      entries.push_back({client, clock, std::string(*state)});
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
  wire::JsonScanner scanner(data, kDepthMax);
  wire::JsonSlice client;
  wire::JsonSlice clock;
  wire::JsonSlice state;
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

Awareness::Changes Awareness::take(std::string_view person, const AwarenessEntries& entries, std::uint64_t now_ms) {
  Changes changes;
  for (const AwarenessEntry& entry : entries) {
    auto own = own_.find(person);
    if (own == own_.end()) own = own_.emplace(person, entry.client).first;
    if (is_news(person, entry, own->second == entry.client)) {
      const bool has_room = changes.news.size() < kNewsMax && leaves_room(person, entry);
      if (has_room && apply(person, entry, now_ms)) changes.news.push_back(entry);
      continue;
    }
    const auto known = entries_.find(entry.client);
    const bool has_ended = known != entries_.end() && known->second.state.empty();
    if (has_ended && !entry.state.empty()) changes.answer.push_back({entry.client, known->second.clock, {}});
  }
  return changes;
}

bool Awareness::take_signal(std::string_view person, const AwarenessEntry& entry, std::uint64_t now_ms) {
  return is_news(person, entry, true) && apply(person, entry, now_ms);
}

/// `may_return`: it is not one that a client sent back, so the entry of another connection with the same clock means that the
/// person has a new connection.
bool Awareness::is_news(std::string_view person, const AwarenessEntry& entry, bool may_return) const {
  const auto found = entries_.find(entry.client);
  const bool is_end = entry.state.empty();
  if (found == entries_.end()) return !is_end;
  const Known& known = found->second;
  const bool returns = may_return && !is_end && known.person != person;
  return entry.clock > known.clock || (entry.clock == known.clock && !known.state.empty() && (is_end || returns));
}

/// True if all entries of the person, with this one, take no more than what is left for others.
bool Awareness::leaves_room(std::string_view person, const AwarenessEntry& entry) const {
  std::size_t bytes = entry.state.size();
  if (present_.size() < kAwarenessEntriesMax / 2 && state_bytes_ + bytes < kAwarenessBytesMax / 2) return true;
  std::size_t entries = 0;
  for (const auto& [client, known] : entries_) {
    if (known.person != person || known.state.empty() || client == entry.client) continue;
    ++entries;
    bytes += known.state.size();
  }
  const std::size_t bytes_left = kAwarenessBytesMax - std::min(kAwarenessBytesMax, state_bytes_);
  return entries <= kAwarenessEntriesMax - present_.size() && (bytes == 0 || bytes <= bytes_left);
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
  own_.erase(std::string(person));
  AwarenessEntries ended;
  for (Entry& entry : entries_) {
    if (entry.second.person == person && !entry.second.state.empty()) ended.push_back(end(entry, now_ms));
  }
  return ended;
}

void Awareness::lost(std::string_view person, std::uint64_t now_ms) {
  own_.erase(std::string(person));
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

Awareness::News Awareness::newer(std::uint64_t known, std::string_view person, std::size_t bytes) const {
  News news{{}, last_change_};
  std::size_t taken_bytes = 0;
  for (auto next = by_change_.upper_bound(known); next != by_change_.end(); ++next) {
    const auto& [client, entry] = *next->second;
    const bool is_over = known == 0 && entry.state.empty();
    if (is_over || entry.person == person) continue;
    taken_bytes += entry.state.size();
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
  return entries_.size() * kEntryBytes + state_bytes_ + own_.size() * (sizeof(std::string) + kNodeBytes + kPersonBytes);
}

}  // namespace inkmesh::yjs
