// A histogram of durations with a relative error below 1.6 %: it has 64 buckets for each power of two.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace inkmesh::bench {

class Histogram {
 public:
  Histogram();

  void add(std::uint64_t value);
  void add(const Histogram& other);

  std::uint64_t count() const {
    return count_;
  }
  std::uint64_t max() const {
    return max_;
  }
  double mean() const;
  /// The number of values up to the end of the bucket of `value`.
  std::uint64_t count_up_to(std::uint64_t value) const;

  /// The quantile `share` (0 to 1), rounded up to the end of its bucket.
  std::uint64_t at(double share) const;

  /// Points (share, value) for a plot, with more of them towards a share of 1.
  std::vector<std::pair<double, std::uint64_t>> curve() const;

 private:
  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0;
  std::uint64_t max_ = 0;
  double sum_ = 0;
};

}  // namespace inkmesh::bench
