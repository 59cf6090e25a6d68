#include "cli/formats/element_order.h"

#include <algorithm>
#include <iterator>

namespace inkmesh::cli {
namespace {

/// In the order of their bytes.
constexpr std::string_view kDigits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::size_t kDigitsMax = 1'000;

std::size_t value_of(char digit) {
  return kDigits.find(digit);
}

/// An index is a whole number, and perhaps a fraction. The first letter says how many digits the number has: Zz, a0, a1, …, az,
/// b00, b01.
std::size_t whole_bytes(char head) {
  return static_cast<std::size_t>(head >= 'a' ? head - 'a' : 'Z' - head) + 2;
}

std::string whole_of(const std::string& index) {
  return index.empty() ? std::string() : index.substr(0, whole_bytes(index.front()));
}

/// The next whole number; empty: there is none.
std::string next_whole(std::string whole) {
  for (std::size_t at = whole.size(); --at > 0;) {
    const std::size_t value = value_of(whole[at]) + 1;
    whole[at] = kDigits[value % kDigits.size()];
    if (value < kDigits.size()) return whole;
  }
  if (whole.front() == 'z') return {};
  const char head = whole.front() == 'Z' ? 'a' : static_cast<char>(whole.front() + 1);
  return head + std::string(whole_bytes(head) - 1, kDigits.front());
}

/// The whole number before this one, which is not the lowest.
std::string whole_before(std::string whole) {
  for (std::size_t at = whole.size(); --at > 0;) {
    const std::size_t value = value_of(whole[at]);
    whole[at] = kDigits[(value + kDigits.size() - 1) % kDigits.size()];
    if (value > 0) return whole;
  }
  const char head = whole.front() == 'a' ? 'Z' : static_cast<char>(whole.front() - 1);
  return head + std::string(whole_bytes(head) - 1, kDigits.back());
}

/// The shortest fraction between two. `high` empty: 1. A fraction does not end in 0.
std::string middle(std::string_view low, std::string_view high) {
  std::string common;
  for (;;) {
    const std::size_t from = low.empty() ? 0 : value_of(low.front());
    const std::size_t to = high.empty() ? kDigits.size() : value_of(high.front());
    if (to - from > 1) return common + kDigits[(from + to + 1) / 2];
    if (to > from && high.size() > 1) return common + high.front();
    // Nothing fits here: the next digit decides, above `low` alone if the two part.
    common += kDigits[from];
    low.remove_prefix(std::min<std::size_t>(1, low.size()));
    high = to > from ? std::string_view() : high.substr(1);
  }
}

std::string between(const std::string& low, const std::string& high) {
  if (low.empty() && high.empty()) return "a0";
  const std::string low_whole = whole_of(low);
  const std::string high_whole = whole_of(high);
  const std::string_view low_part = std::string_view(low).substr(low_whole.size());
  const std::string_view high_part = std::string_view(high).substr(high_whole.size());
  if (low.empty()) {
    const std::string before = high_part.empty() ? whole_before(high_whole) : high_whole;
    // The lowest number of all is no index without a fraction.
    return valid_index(before) ? before : before + middle({}, high_part);
  }
  if (low_whole == high_whole) return low_whole + middle(low_part, high_part);
  const std::string next = next_whole(low_whole);
  if (!next.empty() && (high.empty() || next < high)) return next;
  return low_whole + middle(low_part, {});
}

/// The positions of the longest part of `present` that is in order already.
std::vector<std::size_t> in_order(const std::vector<std::string>& present) {
  constexpr std::size_t kNone = static_cast<std::size_t>(-1);
  std::vector<std::size_t> ends;  // of the best part of each length, the one with the lowest end
  std::vector<std::size_t> before(present.size(), kNone);
  for (std::size_t i = 0; i < present.size(); ++i) {
    if (!valid_index(present[i])) continue;
    const auto at = std::lower_bound(ends.begin(), ends.end(), present[i],
                                     [&](std::size_t end, const std::string& index) { return present[end] < index; });
    if (at != ends.begin()) before[i] = *std::prev(at);
    if (at == ends.end()) {
      ends.push_back(i);
    } else {
      *at = i;
    }
  }
  std::vector<std::size_t> positions;
  for (std::size_t at = ends.empty() ? kNone : ends.back(); at != kNone; at = before[at])
    positions.push_back(at);
  std::reverse(positions.begin(), positions.end());
  return positions;
}

}  // namespace

bool valid_index(std::string_view index) {
  const auto is_digit = [](char c) { return value_of(c) != std::string_view::npos; };
  if (index.size() < 2 || index.size() > kDigitsMax || !std::all_of(index.begin(), index.end(), is_digit)) return false;
  if (index.front() < 'A') return false;
  const std::size_t whole = whole_bytes(index.front());
  const bool is_lowest = index.front() == 'A' && index.find_first_not_of('0', 1) == std::string_view::npos;
  return !is_lowest && (index.size() == whole || (index.size() > whole && index.back() != '0'));
}

std::vector<std::string> indices_between(const std::string& low, const std::string& high, std::size_t count) {
  if (count == 0) return {};
  if (high.empty()) {
    std::vector<std::string> indices = {between(low, high)};
    while (indices.size() < count)
      indices.push_back(between(indices.back(), high));
    return indices;
  }
  // Halves keep the texts short.
  const std::string half = between(low, high);
  std::vector<std::string> indices = indices_between(low, half, count / 2);
  indices.push_back(half);
  for (std::string& index : indices_between(half, high, count - count / 2 - 1))
    indices.push_back(std::move(index));
  return indices;
}

std::vector<std::string> placed(const std::vector<std::string>& present, const std::set<std::string>& taken) {
  std::vector<std::string> indices(present.size());
  const std::vector<std::size_t> kept = in_order(present);
  const auto fill = [&](std::size_t begin, std::size_t end, const std::string& low, const std::string& high) {
    std::vector<std::string> found = indices_between(low, high, end - begin);
    std::move(found.begin(), found.end(), indices.begin() + static_cast<std::ptrdiff_t>(begin));
  };
  // Those before the first that stays come directly below it.
  const auto first = kept.empty() ? taken.end() : taken.lower_bound(present[kept.front()]);
  std::string low = first == taken.begin() ? std::string() : *std::prev(first);
  std::size_t begin = 0;
  for (const std::size_t at : kept) {
    const auto above = low.empty() ? taken.begin() : taken.upper_bound(low);
    fill(begin, at, low, above == taken.end() ? present[at] : *above);
    low = indices[at] = present[at];
    begin = at + 1;
  }
  const auto above = low.empty() ? taken.end() : taken.upper_bound(low);
  fill(begin, present.size(), low, above == taken.end() ? std::string() : *above);
  return indices;
}

}  // namespace inkmesh::cli
