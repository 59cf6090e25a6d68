// Strokes of which no node has a copy: gaps have taken their place (repair.h). The node remembers them in the store's meta
// entries, for its operator, and because a copy may return with a backup.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/turn.h"
#include "core/log/channel.h"
#include "inkmesh/range_set.h"
#include "inkmesh/status_values.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class LostStrokes {
 public:
  /// The channels that are remembered. A further one takes the place of the oldest, whose strokes unlisted() then counts.
  static constexpr std::size_t kChannelsMax = 1000;

  /// `notes`: the store's meta entries.
  LostStrokes(Turn& turn, const std::map<std::string, std::string>& notes);

  void add(const Channel& channel, const Origin& origin, Seq seq);
  bool has(const Channel& channel, const Origin& origin, Seq seq) const;
  /// The numbers of an origin that are remembered.
  RangeSet::Ranges of(const Channel& channel, const Origin& origin) const;
  /// The channel may have lost strokes whose numbers are not remembered. Only the store's gaps tell which.
  bool has_unlisted(const Channel& channel) const;
  /// A lost stroke is back, whether its number is remembered or not.
  void remove(const Channel& channel, const Origin& origin, Seq seq);
  /// `removal`: a committed stroke of the channel that removes others.
  void remove(const ChannelLog& log, const Stroke& removal);
  /// The channel was deleted.
  void forget(const Channel& channel);

  struct Place {
    Channel channel;
    Origin origin;
    Seq seq = 0;
  };
  /// The next `max` of those whose numbers are remembered: about a hundred ranges of each channel.
  std::vector<Place> places_after(const Place& last, std::size_t max) const;
  /// By drawing, the latest first. Drawings without a loss in the last 30 days are left out: peers are still asked for them.
  std::vector<inkmesh::LostStrokes> report() const;
  /// The strokes that report() would count too if all channels were remembered.
  std::uint64_t unlisted() const;

 private:
  struct Entry {
    std::size_t slot = 0;       ///< the number in the name of its meta entry
    TimeUs since_us = 0;        ///< the first loss that is reported
    TimeUs last_us = 0;         ///< the latest loss
    std::uint64_t strokes = 0;  ///< all of them,
    RangeSet seqs;              ///< and those whose places fit into the meta entry
  };
  using Entries = std::map<Channel, Entry>;

  Entry& entry_of(const Channel& channel);
  void evict_oldest();
  bool is_old(TimeUs loss_us) const;
  void store(const Channel& channel, Entry& entry);
  void note_forgotten();
  void store_evicted();
  void erase(Entries::iterator entry);

  Turn& turn_;
  Entries entries_;
  bool has_forgotten_ = false;         ///< an entry has ended although its strokes may still be lost
  std::uint64_t evicted_strokes_ = 0;  ///< of the entries that made room for others,
  TimeUs evicted_last_us_ = 0;         ///< and the latest loss among them
};

}  // namespace inkmesh::core
