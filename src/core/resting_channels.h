// Channels at rest: the node stores them, and no part of the core uses them now. Each takes about 60 bytes, where one in use takes a
// thousand. ChannelLogs puts channels here and takes them back when somebody names them.
//
// A record has a channel's name and heads. Records lie in leaves of some 2 KB: a channel belongs to the leaf with the highest
// key up to its own. Within a leaf they have no order. A leaf that is too long is divided.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/sweep.h"
#include "core/upkeep.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

struct RestingChannel {
  struct Head {
    const Origin* origin = nullptr;
    Seq seq = 0;
    std::uint64_t running_hash = 0;
    TimeUs ts = 0;
  };

  Channel name;
  std::uint64_t hash = 0;  ///< channel_hash(name)
  std::vector<Head> heads;
  TimeUs last_ts = 0;          ///< not before that of any head
  TimeUs last_removal_ts = 0;  ///< up to last_ts; 0: there was none
  Upkeep upkeep;
};

class RestingChannels {
 public:
  RestingChannels() = default;
  RestingChannels(const RestingChannels&) = delete;
  RestingChannels& operator=(const RestingChannels&) = delete;

  /// The channel must not be here.
  void put(const RestingChannel& channel);
  /// Removes the channel. Nothing: it is not here. Its heads refer to names that stay as long as this object.
  std::optional<RestingChannel> take(const Channel& name, std::uint64_t hash);
  /// Calls `visit(channel)` for the channels in that range, in no particular order. `visit` must not put or take any.
  template <typename Visit>
  void for_each(HashRange range, Visit&& visit) const {
    RestingChannel channel;
    for (auto leaf = leaf_of({range.first, 0}); leaf != leaves_.end() && leaf->first.first <= range.last; ++leaf) {
      for (std::string_view records = leaf->second; !records.empty();) {
        read(next_record(records), channel);
        if (channel.hash >= range.first && channel.hash <= range.last) visit(std::as_const(channel));
      }
    }
  }

  std::size_t size() const {
    return size_;
  }
  /// About the memory of all.
  std::uint64_t bytes() const;

 private:
  /// A channel's hash, and another one of its name: the files of a drawing have the same hash.
  using Key = std::pair<std::uint64_t, std::uint64_t>;
  using Leaves = std::map<Key, std::string>;

  static Key key_of(std::string_view name, std::uint64_t hash);
  static std::string_view next_record(std::string_view& records);
  static std::string_view name_in(std::string_view record);
  void replace(std::string& leaf, std::size_t begin, std::size_t end, std::string_view records);
  void divide(Leaves::iterator leaf);
  void write(const RestingChannel& channel, std::string& record);
  void read(std::string_view record, RestingChannel& channel) const;
  std::uint32_t number_of(const Origin& origin);
  Leaves::const_iterator leaf_of(const Key& key) const {
    return std::prev(leaves_.upper_bound(key));
  }

  Leaves leaves_{{Key(), std::string()}};  ///< the first one stays
  std::size_t size_ = 0;
  std::uint64_t leaf_bytes_ = 0;
  std::string record_;  ///< a buffer
  // Each node process is one origin: there are few, and their names are long.
  std::unordered_map<Origin, std::uint32_t> numbers_;
  std::vector<const Origin*> origins_;  ///< by number
};

}  // namespace inkmesh::core
