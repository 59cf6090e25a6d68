#include "core/sync/lost_strokes.h"

#include <algorithm>
#include <iterator>
#include <sstream>

namespace inkmesh::core {
namespace {

const std::string kLostEntry = "lost ";
/// For the numbers and the channel's name in a meta entry.
constexpr std::size_t kHeadBytes = 64 + kFileChannelBytesMax;

constexpr TimeUs kReportedUs = TimeUs{30} * 86'400 * 1'000'000;

std::string places_text(const std::set<std::pair<Origin, Seq>>& seqs) {
  std::string text;
  const Origin* last = nullptr;
  for (const auto& [origin, seq] : seqs) {
    text += ' ';
    if (last == nullptr || *last != origin) text += origin + ' ';
    text += std::to_string(seq);
    last = &origin;
  }
  return text;
}

}  // namespace

/// An entry is `since_us strokes channel`, and for each origin its name and the numbers, all separated by spaces.
LostStrokes::LostStrokes(Turn& turn, const std::map<std::string, std::string>& notes) : turn_(turn) {
  for (const auto& [name, note] : notes) {
    if (name.rfind(kLostEntry, 0) != 0) continue;
    std::istringstream words(name.substr(kLostEntry.size()) + ' ' + note);
    Entry entry;
    Channel channel;
    if (!(words >> entry.slot >> entry.since_us >> entry.strokes >> channel) || !valid_channel(channel)) continue;
    Origin origin;
    for (std::string word; words >> word;) {
      if (valid_origin(word)) {
        origin = word;
      } else if (!origin.empty() && word.size() < 17 && word.find_first_not_of("0123456789") == std::string::npos) {
        entry.seqs.emplace(origin, std::stoull(word));
      }
    }
    entries_.emplace(std::move(channel), std::move(entry));
  }
}

LostStrokes::Entry& LostStrokes::entry_of(const Channel& channel) {
  const auto found = entries_.find(channel);
  if (found != entries_.end()) return found->second;
  if (entries_.size() >= kChannelsMax) {
    entries_.erase(std::min_element(entries_.begin(), entries_.end(), [](const auto& a, const auto& b) {
      return a.second.since_us < b.second.since_us;
    }));
  }
  std::set<std::size_t> taken;
  for (const auto& [name, entry] : entries_)
    taken.insert(entry.slot);
  Entry& entry = entries_[channel];
  while (taken.count(entry.slot) != 0)
    ++entry.slot;
  entry.since_us = turn_.now().wall_us;
  return entry;
}

void LostStrokes::add(const Channel& channel, const Origin& origin, Seq seq) {
  if (has(channel, origin, seq)) return;
  Entry& entry = entry_of(channel);
  if (is_old(entry)) entry.since_us = turn_.now().wall_us;
  ++entry.strokes;
  entry.seqs.emplace(origin, seq);
  if (kHeadBytes + places_text(entry.seqs).size() > kMetaBytesMax) entry.seqs.erase({origin, seq});
  store(channel, entry);
}

bool LostStrokes::has(const Channel& channel, const Origin& origin, Seq seq) const {
  const auto found = entries_.find(channel);
  return found != entries_.end() && found->second.seqs.count({origin, seq}) != 0;
}

void LostStrokes::remove(const Channel& channel, const Origin& origin, Seq seq) {
  const auto found = entries_.find(channel);
  if (found == entries_.end() || found->second.seqs.erase({origin, seq}) == 0) return;
  if (--found->second.strokes == 0) return erase(found);
  store(channel, found->second);
}

/// Once all places that fitted into the entry are removed, the drawing was cleared: the other strokes are removed, too.
void LostStrokes::remove(const Channel& channel, const RangeSet& removed) {
  const auto found = entries_.find(channel);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  const std::size_t before = entry.seqs.size();
  for (auto place = entry.seqs.begin(); place != entry.seqs.end();)
    place = removed.has(place->first, place->second) ? entry.seqs.erase(place) : std::next(place);
  if (entry.seqs.size() == before) return;
  if (entry.seqs.empty()) return erase(found);
  entry.strokes -= before - entry.seqs.size();
  store(channel, entry);
}

bool LostStrokes::is_old(const Entry& entry) const {
  return turn_.now().wall_us >= entry.since_us + kReportedUs;
}

void LostStrokes::forget(const Channel& channel) {
  const auto found = entries_.find(channel);
  if (found != entries_.end()) erase(found);
}

void LostStrokes::store(const Channel& channel, const Entry& entry) {
  turn_.emit(MetaEntry{
      kLostEntry + std::to_string(entry.slot),
      std::to_string(entry.since_us) + ' ' + std::to_string(entry.strokes) + ' ' + channel + places_text(entry.seqs)});
}

void LostStrokes::erase(Entries::iterator entry) {
  turn_.emit(MetaEntry{kLostEntry + std::to_string(entry->second.slot), {}});
  entries_.erase(entry);
}

std::vector<Seq> LostStrokes::of(const Channel& channel, const Origin& origin) const {
  std::vector<Seq> numbers;
  const auto entry = entries_.find(channel);
  if (entry == entries_.end()) return numbers;
  const auto& seqs = entry->second.seqs;
  for (auto next = seqs.lower_bound({origin, 0}); next != seqs.end() && next->first == origin; ++next)
    numbers.push_back(next->second);
  return numbers;
}

bool LostStrokes::has_unlisted(const Channel& channel) const {
  const auto entry = entries_.find(channel);
  return entry != entries_.end() && entry->second.strokes > entry->second.seqs.size();
}

std::vector<LostStrokes::Place> LostStrokes::places_after(const Place& last, std::size_t max) const {
  std::vector<Place> places;
  for (auto entry = entries_.lower_bound(last.channel); entry != entries_.end() && places.size() < max; ++entry) {
    const auto& seqs = entry->second.seqs;
    auto next = entry->first == last.channel ? seqs.upper_bound({last.origin, last.seq}) : seqs.begin();
    for (; next != seqs.end() && places.size() < max; ++next)
      places.push_back({entry->first, next->first, next->second});
  }
  return places;
}

std::vector<inkmesh::LostStrokes> LostStrokes::report() const {
  std::vector<inkmesh::LostStrokes> report;
  std::map<std::string_view, std::size_t> index_of;
  for (const auto& [channel, entry] : entries_) {
    if (is_old(entry)) continue;
    const auto [known, is_new] = index_of.emplace(drawing_of(channel), report.size());
    if (is_new) report.push_back({Channel(known->first), 0, entry.since_us});
    inkmesh::LostStrokes& lost = report[known->second];
    lost.strokes += entry.strokes;
    lost.since_us = std::min(lost.since_us, entry.since_us);
  }
  std::stable_sort(report.begin(), report.end(), [](const auto& a, const auto& b) { return a.since_us > b.since_us; });
  return report;
}

}  // namespace inkmesh::core
