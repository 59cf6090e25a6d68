// The channels that this node's clients have used most lately, for people who look at the cluster.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::core {

class BusyChannels {
 public:
  struct Entry {
    Channel name;
    std::uint64_t signals = 0;  ///< of this node's clients, since the channel is in the list
    /// Of this node's clients in the drawing and in its document, when each was in memory last. Nothing: it had no strokes here.
    std::array<std::optional<std::uint64_t>, 2> strokes = {};
  };

  /// A client opens the channel, or has sent something. Files and the document of a drawing count for it. `hash`:
  /// channel_hash(name). The entry is valid until the next call.
  Entry& use(const Channel& name, std::uint64_t hash, MonotonicMs ms) {
    if (ms >= halved_ms_ + kHalveMs) {
      halved_ms_ = ms;
      for (Use& use : uses_)
        use.count /= 2;
    }
    auto use = std::find_if(uses_.begin(), uses_.end(), [hash](const Use& each) { return each.hash == hash; });
    if (use == uses_.end()) use = add(name, hash);
    ++use->count;
    return entries_[static_cast<std::size_t>(use - uses_.begin())];
  }

  /// Null: the drawing with that hash is not in the list.
  Entry* find(std::uint64_t hash) {
    const auto use = std::find_if(uses_.begin(), uses_.end(), [hash](const Use& each) { return each.hash == hash; });
    return use == uses_.end() ? nullptr : &entries_[static_cast<std::size_t>(use - uses_.begin())];
  }

  const std::vector<Entry>& entries() const {
    return entries_;
  }

 private:
  static constexpr std::size_t kMax = 24;
  static constexpr MonotonicMs kHalveMs = 10'000;

  struct Use {
    std::uint64_t hash = 0;
    std::uint64_t count = 0;  ///< lately: halved every kHalveMs
  };

  /// A new channel takes the place of the least used one together with its number of uses. Otherwise the newest channels
  /// would replace each other for ever (the space-saving algorithm: Metwally, Agrawal and El Abbadi, 2005).
  std::vector<Use>::iterator add(const Channel& name, std::uint64_t hash) {
    if (entries_.size() < kMax) {
      entries_.push_back({Channel(drawing_of(name)), 0});
      return uses_.insert(uses_.end(), {hash, 0});
    }
    const auto least =
        std::min_element(uses_.begin(), uses_.end(), [](const Use& a, const Use& b) { return a.count < b.count; });
    least->hash = hash;
    Entry& entry = entries_[static_cast<std::size_t>(least - uses_.begin())];
    entry = {Channel(drawing_of(name)), 0};
    return least;
  }

  std::vector<Use> uses_;
  std::vector<Entry> entries_;  ///< in the same order
  MonotonicMs halved_ms_ = 0;
};

}  // namespace inkmesh::core
