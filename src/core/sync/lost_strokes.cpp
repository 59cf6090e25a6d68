#include "core/sync/lost_strokes.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

namespace inkmesh::core {
namespace {

const std::string kLostEntry = "lost ";
/// Not empty once the node has forgotten a loss: `1`, and after an eviction also `last_us strokes`.
const std::string kForgottenEntry = "losses forgotten";
/// For the numbers and the channel's name in a meta entry.
constexpr std::size_t kHeadBytes = 64 + kFileChannelBytesMax;

std::string places_text(const RangeSet& seqs) {
  std::string text;
  for (const auto& [origin, ranges] : seqs.entries()) {
    text += ' ' + origin;
    for (const auto& [first, last] : ranges)
      text += ' ' + std::to_string(first) + (first == last ? "" : '-' + std::to_string(last));
  }
  return text;
}

/// "7" or "7-9".
std::optional<NumberRange> range_in(const std::string& word) {
  std::istringstream text(word);
  NumberRange range;
  if (!(text >> range.first)) return std::nullopt;
  range.last = range.first;
  if (!text.eof() && !(text.get() == '-' && text >> range.last && text.eof())) return std::nullopt;
  return range.first != 0 && range.first <= range.last && range.last <= kNumberMax ? std::optional(range)
                                                                                   : std::nullopt;
}

std::uint64_t numbers_in(const RangeSet& seqs) {
  std::uint64_t count = 0;
  for (const auto& [origin, ranges] : seqs.entries()) {
    for (const auto& [first, last] : ranges)
      count += last - first + 1;
  }
  return count;
}

/// True if the removal names all other strokes of the channel.
bool clears(const ChannelLog& log, const Stroke& removal) {
  return std::all_of(log.origins.begin(), log.origins.end(), [&removal](const auto& entry) {
    const auto& [origin, origin_log] = entry;
    const Seq last = origin == removal.origin ? first_seq(removal) - 1 : origin_log.committed();
    const RangeSet::Ranges& named = removal.removes->of(origin);
    return last == 0 || (!named.empty() && named.front().first == 1 && named.front().last >= last);
  });
}

}  // namespace

/// An entry is `since_us strokes channel @last_us`, and for each origin its name and the numbers or ranges, all separated by spaces.
/// Entries from before 1.0.0 have no `@last_us`.
LostStrokes::LostStrokes(Turn& turn, const std::map<std::string, std::string>& notes) : turn_(turn) {
  for (const auto& [name, note] : notes) {
    if (name == kForgottenEntry) std::istringstream(note) >> has_forgotten_ >> evicted_last_us_ >> evicted_strokes_;
    if (name.rfind(kLostEntry, 0) != 0) continue;
    std::istringstream words(name.substr(kLostEntry.size()) + ' ' + note);
    Entry entry;
    Channel channel;
    if (!(words >> entry.slot >> entry.since_us >> entry.strokes >> channel) || !valid_channel(channel)) continue;
    entry.last_us = entry.since_us;
    Origin origin;
    for (std::string word; words >> word;) {
      if (word.front() == '@') {
        std::istringstream(word.substr(1)) >> entry.last_us;
      } else if (valid_origin(word)) {
        origin = word;
      } else if (const auto range = range_in(word); range && !origin.empty()) {
        entry.seqs.add(origin, *range);
      }
    }
    entry.strokes = std::max(entry.strokes, numbers_in(entry.seqs));
    entries_.emplace(std::move(channel), std::move(entry));
  }
}

LostStrokes::Entry& LostStrokes::entry_of(const Channel& channel) {
  const auto found = entries_.find(channel);
  if (found != entries_.end()) return found->second;
  if (entries_.size() >= kChannelsMax) evict_oldest();
  std::set<std::size_t> taken;
  for (const auto& [name, entry] : entries_)
    taken.insert(entry.slot);
  Entry& entry = entries_[channel];
  while (taken.count(entry.slot) != 0)
    ++entry.slot;
  entry.since_us = turn_.now().wall_us;
  return entry;
}

/// The caller's new entry takes its slot.
void LostStrokes::evict_oldest() {
  const auto oldest = std::min_element(entries_.begin(), entries_.end(), [](const auto& a, const auto& b) {
    return a.second.last_us < b.second.last_us;
  });
  evicted_strokes_ = unlisted() + (is_old(oldest->second.last_us) ? 0 : oldest->second.strokes);
  evicted_last_us_ = std::max(evicted_last_us_, oldest->second.last_us);
  store_evicted();
  entries_.erase(oldest);
}

void LostStrokes::store_evicted() {
  has_forgotten_ = true;
  turn_.emit(
      MetaEntry{kForgottenEntry, "1 " + std::to_string(evicted_last_us_) + ' ' + std::to_string(evicted_strokes_)});
}

std::uint64_t LostStrokes::unlisted() const {
  return is_old(evicted_last_us_) ? 0 : evicted_strokes_;
}

void LostStrokes::add(const Channel& channel, const Origin& origin, Seq seq) {
  if (has(channel, origin, seq)) return;
  Entry& entry = entry_of(channel);
  if (is_old(entry.last_us)) entry.since_us = turn_.now().wall_us;
  entry.last_us = turn_.now().wall_us;
  ++entry.strokes;
  entry.seqs.add(origin, {seq, seq});
  store(channel, entry);
}

bool LostStrokes::has(const Channel& channel, const Origin& origin, Seq seq) const {
  const auto found = entries_.find(channel);
  return found != entries_.end() && found->second.seqs.has(origin, seq);
}

void LostStrokes::remove(const Channel& channel, const Origin& origin, Seq seq) {
  const auto found = entries_.find(channel);
  const bool is_in_entry = found != entries_.end() && (found->second.seqs.has(origin, seq) ||
                                                       found->second.strokes > numbers_in(found->second.seqs));
  if (!is_in_entry) {
    if (evicted_strokes_ == 0) return;
    --evicted_strokes_;
    return store_evicted();
  }
  found->second.seqs = found->second.seqs.without(RangeSet({{origin, {{seq, seq}}}}));
  if (--found->second.strokes == 0) return erase(found);
  store(channel, found->second);
}

/// Strokes whose places did not fit into the entry are known to be removed only if the whole drawing is.
void LostStrokes::remove(const ChannelLog& log, const Stroke& removal) {
  const auto found = entries_.find(log.name);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  const std::uint64_t before = numbers_in(entry.seqs);
  if (entry.strokes > before && clears(log, removal)) {
    note_forgotten();
    return erase(found);
  }
  entry.seqs = entry.seqs.without(*removal.removes);
  const std::uint64_t erased = before - numbers_in(entry.seqs);
  if (erased == 0) return;
  entry.strokes -= erased;
  if (entry.strokes == 0) return erase(found);
  store(log.name, entry);
}

bool LostStrokes::is_old(TimeUs loss_us) const {
  return turn_.now().wall_us >= loss_us + kLostShownUs;
}

void LostStrokes::forget(const Channel& channel) {
  const auto found = entries_.find(channel);
  if (found != entries_.end()) erase(found);
}

void LostStrokes::note_forgotten() {
  if (!std::exchange(has_forgotten_, true)) turn_.emit(MetaEntry{kForgottenEntry, "1"});
}

/// The last ranges are only counted from now on, if they do not fit.
void LostStrokes::store(const Channel& channel, Entry& entry) {
  while (kHeadBytes + places_text(entry.seqs).size() > kMetaBytesMax) {
    RangeSet::Entries fewer = entry.seqs.entries();
    fewer.back().second.pop_back();
    entry.seqs = RangeSet(std::move(fewer));
  }
  turn_.emit(MetaEntry{kLostEntry + std::to_string(entry.slot),
                       std::to_string(entry.since_us) + ' ' + std::to_string(entry.strokes) + ' ' + channel + " @" +
                           std::to_string(entry.last_us) + places_text(entry.seqs)});
}

void LostStrokes::erase(Entries::iterator entry) {
  // Release 0.4.0 has kept no record of forgetting, but could forget only while all entries were taken.
  if (entries_.size() >= kChannelsMax) note_forgotten();
  turn_.emit(MetaEntry{kLostEntry + std::to_string(entry->second.slot), {}});
  entries_.erase(entry);
}

RangeSet::Ranges LostStrokes::of(const Channel& channel, const Origin& origin) const {
  const auto entry = entries_.find(channel);
  return entry == entries_.end() ? RangeSet::Ranges() : entry->second.seqs.of(origin);
}

bool LostStrokes::has_unlisted(const Channel& channel) const {
  if (has_forgotten_ || entries_.size() >= kChannelsMax) return true;
  const auto entry = entries_.find(channel);
  return entry != entries_.end() && entry->second.strokes > numbers_in(entry->second.seqs);
}

std::vector<LostStrokes::Place> LostStrokes::places_after(const Place& last, std::size_t max) const {
  std::vector<Place> places;
  for (auto entry = entries_.lower_bound(last.channel); entry != entries_.end() && places.size() < max; ++entry) {
    const bool is_begun = entry->first == last.channel;
    for (const auto& [origin, ranges] : entry->second.seqs.entries()) {
      if (is_begun && origin < last.origin) continue;
      const Seq after = is_begun && origin == last.origin ? last.seq : 0;
      for (const NumberRange& range : ranges) {
        for (Seq seq = std::max(range.first, after + 1); seq <= range.last && places.size() < max; ++seq)
          places.push_back({entry->first, origin, seq});
      }
    }
  }
  return places;
}

std::vector<inkmesh::LostStrokes> LostStrokes::report() const {
  std::vector<inkmesh::LostStrokes> report;
  std::map<std::string_view, std::size_t> index_of;
  for (const auto& [channel, entry] : entries_) {
    if (is_old(entry.last_us)) continue;
    const auto [known, is_new] = index_of.emplace(drawing_of(channel), report.size());
    if (is_new) report.push_back({Channel(known->first), 0, entry.since_us});
    inkmesh::LostStrokes& lost = report[known->second];
    lost.strokes += entry.strokes;
    lost.since_us = std::min(lost.since_us, entry.since_us);
    lost.last_us = std::max(lost.last_us, entry.last_us);
  }
  std::stable_sort(report.begin(), report.end(), [](const auto& a, const auto& b) { return a.since_us > b.since_us; });
  return report;
}

}  // namespace inkmesh::core
