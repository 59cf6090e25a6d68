#include "yjs/clocks.h"

#include <algorithm>
#include <iterator>

#include "yjs/lib0.h"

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

std::variant<StateVector, Refusal> read_state_vector(std::string_view bytes) {
  Lib0Reader in(bytes);
  StateVector vector;
  for (std::uint64_t left = in.number(); left > 0 && in.ok(); --left) {
    const YjsClient client = in.number();
    const Clock clock = in.number();
    if (clock > 0) vector.push_back({client, clock});
    if (vector.size() > kPartsMax) in.fail("a state vector with too many clients", true);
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
