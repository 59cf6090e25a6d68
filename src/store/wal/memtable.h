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
  struct Log;
  struct Author;

 public:
  /// Where the last stroke of a client in a channel went: the next one needs no lookup by name. The caller keeps one for each
  /// client in a channel. A hint of another memtable is ignored.
  struct Hint {
    std::uint64_t memtable = 0;  ///< its id
    Log* log = nullptr;
    Author* author = nullptr;
  };

  /// `id`: not 0, and not that of an earlier memtable with the same hints.
  explicit Memtable(std::uint64_t id) : id_(id) {}

  /// The stroke must follow its origin's last one in the channel.
  void add(Append::Item item, Hint& hint);

  /// Starts the check of a group of strokes: see checked_head().
  void begin_check() {
    ++checks_;
  }
  /// A variable in which the caller follows the head of the stroke's origin through a group. It starts with head() after each
  /// begin_check(). Null: the memtable has no strokes of that origin in the channel.
  Seq* checked_head(const Stroke& stroke, const Hint& hint);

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
  /// The pairs of a channel and an origin that have strokes.
  std::size_t logs() const {
    return logs_;
  }
  /// The last seq of an origin in a channel; 0 for none.
  Seq head(std::string_view channel, std::string_view origin) const;
  /// The first stroke that was added with this op; null for none.
  const Stroke* find_op(std::string_view channel, std::string_view client, Op op) const;
  /// The highest op of a client in a channel; 0 for none.
  Op highest_op(std::string_view channel, std::string_view client) const;

  /// Appends the channel's strokes past `after` to `strokes`, in order of seq for each origin: only those of `only`
  /// unless it is empty, and at most `max` of each origin.
  void read(std::string_view channel, const Cursor& after, const Cursor& upto, std::string_view only, std::size_t max,
            Strokes& strokes) const;

  /// Adds the strokes of the channel that its removals here remove permanently (model/removal_marks.h).
  void add_forgotten(std::string_view channel, RangeSet& forgotten) const;

  /// All strokes, in the order of their keys in LMDB. A channel with duplicates keeps the order in which its strokes were added, so
  /// that the first stroke of an op also reaches LMDB first. Valid until the next add().
  std::vector<const Append::Item*> by_channel() const;

  /// Appends the last stroke of each origin in the channel.
  void add_heads(std::string_view channel, std::vector<StoredHead>& heads) const;
  /// The same for all channels.
  void add_heads(std::vector<StoredHead>& heads) const;

 private:
  struct ChannelStrokes;

  struct Entry {
    Append::Item item;
    std::size_t position = 0;  ///< the number of strokes that were added before it
  };
  /// The strokes of one origin in a channel, up to seq `head`.
  struct Log {
    Origin origin;  ///< a copy: comparing it reads no stroke
    Seq head = 0;
    Seq checked_head = 0;
    std::uint64_t check = 0;  ///< the value of checks_ to which checked_head belongs
    std::vector<Entry> entries;
    ChannelStrokes* channel = nullptr;
    bool has_removals = false;
  };
  /// The first stroke of each op of a client in a channel.
  struct Author {
    const Stroke* find(Op op) const;

    Op highest = 0;
    std::vector<const Stroke*> rising;  ///< each had the highest op when it was added
    std::map<Op, const Stroke*> late;   ///< the others
  };
  /// All keys refer to the strokes' names.
  struct ChannelStrokes {
    std::map<std::string_view, Log> logs;
    std::map<std::string_view, Author> authors;
    RangeSet forgotten;
    bool has_duplicates = false;
  };

  bool is_valid(const Hint& hint, const Stroke& stroke) const;
  Hint make_hint(const Stroke& stroke);
  const Author* find_author(std::string_view channel, std::string_view client) const;
  static void add_heads(const ChannelStrokes& channel, std::vector<StoredHead>& heads);

  std::uint64_t id_;
  std::uint64_t checks_ = 0;
  std::size_t logs_ = 0;
  std::size_t strokes_ = 0;
  std::size_t bytes_ = 0;
  std::unordered_map<std::string_view, ChannelStrokes> channels_;
};

}  // namespace inkmesh::store
