// The strokes of one segment of the write-ahead log, in memory for readers until LMDB has them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/stroke.h"

namespace inkmesh::store {

/// A client or an origin in a channel, as a key of hash tables. Refers to the names of a stroke.
struct NameInChannel {
  std::string_view channel;
  std::string_view name;

  friend bool operator==(const NameInChannel& a, const NameInChannel& b) {
    return a.name == b.name && a.channel == b.channel;
  }
};
struct HashNameInChannel {
  std::size_t operator()(const NameInChannel& key) const {
    const std::hash<std::string_view> hash;
    return hash(key.channel) * 0x9e3779b97f4a7c15U + hash(key.name);
  }
};

/// Not thread-safe. The segment's size bounds it.
class Memtable {
 public:
  /// The stroke must follow its origin's last one in the channel.
  void add(const Append::Item& item);

  bool empty() const {
    return strokes_ == 0;
  }
  /// The strokes' size, by stroke_bytes().
  std::size_t bytes() const {
    return bytes_;
  }
  bool has_channel(std::string_view channel) const {
    return channels_.count(channel) != 0;
  }
  std::size_t channels() const {
    return channels_.size();
  }
  /// The last seq of an origin in a channel; 0 for none.
  Seq head(std::string_view channel, std::string_view origin) const;
  /// The first stroke that was added with this op; null for none.
  StrokePtr find_op(std::string_view channel, std::string_view client, Op op) const;
  /// The highest op of a client in a channel; 0 for none.
  Op highest_op(std::string_view channel, std::string_view client) const;

  /// Appends the channel's strokes past `after` to `strokes`, in order of seq for each origin: only those of `only`
  /// unless it is empty, and at most `max` of each origin.
  void read(const Channel& channel, const Cursor& after, std::string_view only, std::size_t max,
            Strokes& strokes) const;

  /// All strokes, ordered by channel. A channel's strokes keep the order in which they were added, so that the first
  /// stroke of an op also reaches LMDB first.
  std::vector<Append::Item> by_channel() const;

  /// Appends the last stroke of each origin in the channel.
  void add_heads(std::string_view channel, std::vector<StoredHead>& heads) const;
  /// The same for all channels.
  void add_heads(std::vector<StoredHead>& heads) const;

 private:
  /// An index into ChannelStrokes::items.
  using Place = std::uint32_t;

  /// The strokes of one origin in a channel: those of seq first, first + 1, ...
  struct Log {
    std::string_view origin;
    Seq first = 0;
    std::vector<Place> strokes;
    bool has_removals = false;
  };
  struct ChannelStrokes {
    std::vector<Append::Item> items;
    std::vector<Log> logs;  ///< few: one for each node on which somebody draws
  };
  std::unordered_map<std::string_view, ChannelStrokes> channels_;  ///< the keys refer to the strokes' names
  /// For each client in a channel: the first stroke of each op.
  std::unordered_map<NameInChannel, std::map<Op, StrokePtr>, HashNameInChannel> ops_;
  std::size_t strokes_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace inkmesh::store
