#include "load/timeline.h"

#include "generator/clock.h"

namespace inkmesh::bench {

void Timeline::add(std::uint64_t at_ns, std::uint64_t value) {
  const auto step = static_cast<std::int64_t>(step_ns_);
  const auto since = static_cast<std::int64_t>(at_ns) - static_cast<std::int64_t>(zero_ns_);
  intervals_[since >= 0 ? since / step : (since + 1) / step - 1].add(value);
}

JsonObject Timeline::json() const {
  std::vector<double> seconds, p50, p99, counts;
  for (const auto& [number, values] : intervals_) {
    seconds.push_back(static_cast<double>(number) * static_cast<double>(step_ns_) / static_cast<double>(kSecond));
    p50.push_back(static_cast<double>(values.at(0.5)) / static_cast<double>(kMicrosecond));
    p99.push_back(static_cast<double>(values.at(0.99)) / static_cast<double>(kMicrosecond));
    counts.push_back(static_cast<double>(values.count()));
  }
  JsonObject lists;
  lists.add("s", seconds).add("p50_us", p50).add("p99_us", p99).add("count", counts);
  return lists;
}

}  // namespace inkmesh::bench
