#include "generator/histogram.h"

#include <algorithm>
#include <cmath>

namespace inkmesh::bench {
namespace {

constexpr unsigned kBits = 6;
constexpr std::uint64_t kPerOctave = 1U << kBits;
constexpr std::size_t kBuckets = (65 - kBits) * kPerOctave;

// Values under 64 have a bucket each; above, the highest bit names the octave and the six below it the bucket.
std::size_t bucket_of(std::uint64_t value) {
  if (value < kPerOctave) return value;
  const auto shift = 63 - static_cast<unsigned>(__builtin_clzll(value)) - kBits;
  return shift * kPerOctave + (value >> shift);
}

std::uint64_t top_of(std::size_t bucket) {
  if (bucket < 2 * kPerOctave) return bucket;
  const std::uint64_t shift = bucket / kPerOctave - 1;
  return ((bucket - shift * kPerOctave + 1) << shift) - 1;
}

}  // namespace

Histogram::Histogram() : buckets_(kBuckets) {}

void Histogram::add(std::uint64_t value) {
  ++buckets_[bucket_of(value)];
  ++count_;
  max_ = std::max(max_, value);
  sum_ += static_cast<double>(value);
}

void Histogram::add(const Histogram& other) {
  for (std::size_t i = 0; i < buckets_.size(); ++i)
    buckets_[i] += other.buckets_[i];
  count_ += other.count_;
  max_ = std::max(max_, other.max_);
  sum_ += other.sum_;
}

std::uint64_t Histogram::count_up_to(std::uint64_t value) const {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i <= bucket_of(value); ++i)
    count += buckets_[i];
  return count;
}

double Histogram::mean() const {
  return count_ == 0 ? 0 : sum_ / static_cast<double>(count_);
}

std::uint64_t Histogram::at(double share) const {
  if (count_ == 0) return 0;
  const auto wanted =
      std::max<std::uint64_t>(1, static_cast<std::uint64_t>(std::ceil(share * static_cast<double>(count_))));
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (seen >= wanted) return std::min(top_of(i), max_);
  }
  return max_;
}

std::vector<std::pair<double, std::uint64_t>> Histogram::curve() const {
  std::vector<std::pair<double, std::uint64_t>> points;
  double rest = 1;
  while (rest > 1e-5 && (rest == 1 || rest * static_cast<double>(count_) >= 1)) {
    points.emplace_back(1 - rest, at(1 - rest));
    rest /= 1.5;
  }
  points.emplace_back(1, max_);
  return points;
}

}  // namespace inkmesh::bench
