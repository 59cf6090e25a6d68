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
#include "inkmesh/range_set.h"
#include "inkmesh/status_values.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class LostStrokes {
 public:
  /// The channels that are remembered. A further one takes the place of the oldest.
  static constexpr std::size_t kChannelsMax = 1000;

  /// `notes`: the store's meta entries.
  LostStrokes(Turn& turn, const std::map<std::string, std::string>& notes);

  void add(const Channel& channel, const Origin& origin, Seq seq);
  bool has(const Channel& channel, const Origin& origin, Seq seq) const;
  /// The numbers of an origin that are remembered.
  RangeSet::Ranges of(const Channel& channel, const Origin& origin) const;
  /// The channel may have lost strokes whose numbers are not remembered. Those cannot come back.
  bool has_unlisted(const Channel& channel) const;
  /// The stroke is back.
  void remove(const Channel& channel, const Origin& origin, Seq seq);
  /// These strokes were removed from the drawing.
  void remove(const Channel& channel, const RangeSet& removed);
  /// The channel was deleted.
  void forget(const Channel& channel);

  struct Place {
    Channel channel;
    Origin origin;
    Seq seq = 0;
  };
  /// The next `max` of those whose numbers are remembered: about a hundred ranges of each channel.
  std::vector<Place> places_after(const Place& last, std::size_t max) const;
  /// By drawing, the latest first. Losses of more than 30 days ago are left out: peers are still asked for them.
  std::vector<inkmesh::LostStrokes> report() const;

 private:
  struct Entry {
    std::size_t slot = 0;       ///< the number in the name of its meta entry
    TimeUs since_us = 0;        ///< the first loss that is reported
    std::uint64_t strokes = 0;  ///< all of them,
    RangeSet seqs;              ///< and those whose places fit into the meta entry
  };
  using Entries = std::map<Channel, Entry>;

  Entry& entry_of(const Channel& channel);
  bool is_old(const Entry& entry) const;
  void store(const Channel& channel, Entry& entry);
  void note_forgotten();
  void erase(Entries::iterator entry);

  Turn& turn_;
  Entries entries_;
  bool has_forgotten_ = false;  ///< an entry has ended although its strokes may still be lost
};

}  // namespace inkmesh::core
