// What a WalStore needs for each stroke of a client in a channel, found with one lookup.
#pragma once

#include <tsl/robin_set.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>

#include "inkmesh/types.h"
#include "store/wal/memtable.h"

namespace inkmesh::store {

struct CachedAuthor {
  Op highest_op = 0;  ///< in the whole store
  Memtable::Hint hint = {};
};

/// Has the clients that published last. Not thread-safe.
class AuthorCache {
 public:
  /// A full cache forgets the less recently used half. `seed`: see keyed_hash().
  AuthorCache(std::size_t entries_max, std::uint64_t seed) : half_(entries_max / 2), seed_(seed) {}

  /// Null when the cache does not know the client.
  CachedAuthor* find(std::string_view channel, std::string_view client);
  /// Adds a client that find() has not found.
  CachedAuthor& insert(std::string_view channel, std::string_view client, const CachedAuthor& author);
  /// Forgets the clients that were not used since the previous call, or since the cache was last full.
  void forget_idle();
  /// The results of find() and insert() are valid while this number stays the same.
  std::uint64_t version() const {
    return version_;
  }

 private:
  struct Entry {
    Channel channel;
    ClientName client;
    CachedAuthor author;
  };
  struct Slot {
    std::uint64_t hash;
    Entry* entry;
  };
  struct Name {
    std::uint64_t hash;
    std::string_view channel;
    std::string_view client;
  };
  struct Hash {
    template <typename Key>
    std::size_t operator()(const Key& key) const {
      return key.hash;
    }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Slot& a, const Name& b) const {
      return a.hash == b.hash && a.entry->client == b.client && a.entry->channel == b.channel;
    }
    bool operator()(const Slot& a, const Slot& b) const {
      return a.entry == b.entry;  // insert() gets only new names
    }
  };
  struct Table {
    /// Null when there is no such entry.
    CachedAuthor* find(const Name& name);

    std::deque<Entry> entries;  ///< not in the slots, which any insertion may move
    tsl::robin_set<Slot, Hash, Equal> slots;
  };

  Name name_of(std::string_view channel, std::string_view client) const;

  const std::size_t half_;
  const std::uint64_t seed_;
  Table recent_;
  Table older_;  ///< an entry that recent_ has too is outdated here
  std::uint64_t version_ = 0;
};

}  // namespace inkmesh::store
