// Running hashes at some places of logs. A store has them only for heads and gaps, so each new gap would otherwise need a read of
// its log from the start.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <tuple>

#include "model/gaps.h"

namespace inkmesh::core {

class KnownHashes {
 public:
  struct Place {
    Seq seq = 0;
    std::uint64_t running_hash = 0;  ///< after that stroke
  };

  /// With `size_max` places it starts over. Each takes about 150 bytes.
  explicit KnownHashes(std::size_t size_max) : size_max_(size_max) {}

  void add(const Channel& channel, const Origin& origin, Place place) {
    if (hashes_.size() >= size_max_) hashes_.clear();
    if (place.running_hash != kUnknownHash) hashes_.insert_or_assign({channel, origin, place.seq}, place.running_hash);
  }
  /// The last known place before that stroke, or else the start of the log.
  Place before(const Channel& channel, const Origin& origin, Seq seq) const {
    const auto past = hashes_.lower_bound({channel, origin, seq});
    if (past == hashes_.begin()) return {};
    const auto& [key, running_hash] = *std::prev(past);
    return std::get<0>(key) == channel && std::get<1>(key) == origin ? Place{std::get<2>(key), running_hash} : Place{};
  }
  void erase(const Channel& channel) {
    auto next = hashes_.lower_bound({channel, {}, 0});
    while (next != hashes_.end() && std::get<0>(next->first) == channel)
      next = hashes_.erase(next);
  }

 private:
  const std::size_t size_max_;
  std::map<std::tuple<Channel, Origin, Seq>, std::uint64_t> hashes_;
};

}  // namespace inkmesh::core
