#include "services/yjs/clocks.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "services/yjs/lib0.h"

namespace inkmesh::yjs {

void ClockSet::add(ClockRange range) {
  auto at = ranges_.upper_bound(range.first);
  const auto before = at == ranges_.begin() ? ranges_.end() : std::prev(at);
  if (before != ranges_.end() && before->first.client == range.first.client && before->second >= range.first.clock) {
    if (before->second >= range.end) return;
    at = before;
    at->second = range.end;
  } else {
    at = ranges_.emplace_hint(at, range.first, range.end);
  }
  // The ranges that the new one reaches become part of it.
  for (auto next = std::next(at); next != ranges_.end() && next->first.client == range.first.client;) {
    if (next->first.clock > at->second) break;
    at->second = std::max(at->second, next->second);
    next = ranges_.erase(next);
  }
}

ClockSet::Ranges::const_iterator ClockSet::at_or_after(const Id& id) const {
  const auto behind = ranges_.upper_bound(id);
  if (behind == ranges_.begin()) return behind;
  const auto before = std::prev(behind);
  return before->first.client == id.client && before->second > id.clock ? before : behind;
}

ClockRanges ClockSet::missing(const ClockRanges& sorted) const {
  ClockRanges lacking;
  for (auto [next, end] : sorted) {
    for (auto known = at_or_after(next); next.clock < end; ++known) {
      const bool is_inside = known != ranges_.end() && known->first < Id{next.client, end};
      const Clock until = is_inside ? known->first.clock : end;
      if (until > next.clock) lacking.push_back({next, until});
      if (!is_inside) break;
      next.clock = known->second;
    }
  }
  return lacking;
}

Clock ClockSet::count(const ClockRange& range) const {
  Clock count = 0;
  for (auto at = at_or_after(range.first); at != ranges_.end() && at->first < Id{range.first.client, range.end}; ++at)
    count += std::min(at->second, range.end) - std::max(at->first.clock, range.first.clock);
  return count;
}

bool ClockSet::has(const ClockRange& range) const {
  const auto found = at_or_after(range.first);
  return found != ranges_.end() && found->first.client == range.first.client &&
         found->first.clock <= range.first.clock && found->second >= range.end;
}

void append(ClockRanges& ranges, const ClockRange& range) {
  if (!ranges.empty() && range.first == Id{ranges.back().first.client, ranges.back().end}) {
    ranges.back().end = range.end;
  } else {
    ranges.push_back(range);
  }
}

void sort_and_join(ClockRanges& ranges) {
  const auto by_id = [](const ClockRange& a, const ClockRange& b) { return a.first < b.first; };
  if (!std::is_sorted(ranges.begin(), ranges.end(), by_id)) std::sort(ranges.begin(), ranges.end(), by_id);
  auto kept = ranges.begin();
  for (const ClockRange& range : ranges) {
    const auto last = kept == ranges.begin() ? ranges.end() : std::prev(kept);
    if (last != ranges.end() && last->first.client == range.first.client && last->end >= range.first.clock) {
      last->end = std::max(last->end, range.end);
    } else {
      *kept++ = range;
    }
  }
  ranges.erase(kept, ranges.end());
}

ClockRanges::const_iterator at_or_after(const ClockRanges& sorted, const Id& id) {
  return std::partition_point(sorted.begin(), sorted.end(), [&id](const ClockRange& range) {
    return !(id < Id{range.first.client, range.end});
  });
}

bool covers(const ClockRanges& sorted, const ClockRange& range) {
  const auto found = at_or_after(sorted, range.first);
  return found != sorted.end() && found->first.client == range.first.client &&
         found->first.clock <= range.first.clock && found->end >= range.end;
}

bool overlaps(const ClockRanges& sorted, const ClockRange& range) {
  const auto found = at_or_after(sorted, range.first);
  return found != sorted.end() && found->first < Id{range.first.client, range.end};
}

void RangeCollector::add(const ClockRange& range) {
  constexpr std::size_t kUnsortedMin = 4'096;
  append(ranges_, range);
  if (ranges_.size() < 2 * joined_ + kUnsortedMin) return;
  sort_and_join(ranges_);
  joined_ = ranges_.size();
}

ClockRanges RangeCollector::take() {
  sort_and_join(ranges_);
  joined_ = 0;
  return std::exchange(ranges_, {});
}

Clock clock_of(const StateVector& vector, YjsClient client) {
  const auto found = std::lower_bound(vector.begin(), vector.end(), Id{client, 0});
  return found != vector.end() && found->client == client ? found->clock : 0;
}

StateVector common_part(const StateVector& a, const StateVector& b) {
  StateVector common;
  for (const Id& end : a) {
    if (const Clock clock = std::min(end.clock, clock_of(b, end.client)); clock != 0)
      common.push_back({end.client, clock});
  }
  return common;
}

StateVector united(const StateVector& a, const StateVector& b) {
  StateVector both;
  std::merge(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(both));
  // Of a client's two entries, the later one has the higher clock.
  const auto same_client = [](const Id& x, const Id& y) { return x.client == y.client; };
  both.erase(both.begin(), std::unique(both.rbegin(), both.rend(), same_client).base());
  return both;
}

std::variant<StateVector, Refusal> read_state_vector(std::string_view bytes) {
  Lib0Reader in(bytes);
  StateVector vector;
  for (std::uint64_t left = in.number(); left > 0 && in.ok(); --left) {
    const YjsClient client = in.number();
    const Clock clock = in.number();
    if (clock > 0) vector.push_back({client, clock});
    if (vector.size() > kPartsMax) in.fail("a state vector with more than 400,000 clients", true);
  }
  if (in.ok() && !in.at_end()) in.fail("a state vector with bytes behind its end");
  if (!std::is_sorted(vector.begin(), vector.end())) std::sort(vector.begin(), vector.end());
  const auto same_client = [](const Id& a, const Id& b) { return a.client == b.client; };
  if (std::adjacent_find(vector.begin(), vector.end(), same_client) != vector.end()) {
    in.fail("a state vector with a client twice");
  }
  if (!in.ok()) return in.refusal();
  return vector;
}

std::string write_state_vector(const StateVector& vector) {
  std::string out;
  put_number(out, vector.size());
  for (const auto& [client, clock] : vector) {
    put_number(out, client);
    put_number(out, clock);
  }
  return out;
}

}  // namespace inkmesh::yjs
