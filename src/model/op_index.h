// Strokes by their author's (channel, client, op). Neither a lookup nor a new entry allocates.
#pragma once

#include <tsl/robin_set.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "inkmesh/stroke.h"
#include "model/keyed_hash.h"

namespace inkmesh {

/// The first stroke of each op. A stroke must live until it is erased.
class OpIndex {
 public:
  /// `seed`: see keyed_hash().
  explicit OpIndex(std::uint64_t seed) : seed_(seed) {}

  /// Does nothing when the op is known.
  void insert(const Stroke& stroke) {
    strokes_.insert(entry_of(stroke));
  }
  /// Null when the op is not known.
  const Stroke* find(std::string_view channel, std::string_view client, Op op) const {
    if (strokes_.empty()) return nullptr;
    const auto it = strokes_.find(Name{hash_of(channel, client, op), channel, client, op});
    return it == strokes_.end() ? nullptr : it->stroke;
  }
  /// Does nothing when the op is known by another stroke.
  void erase(const Stroke& stroke) {
    const auto it = strokes_.find(entry_of(stroke));
    if (it != strokes_.end() && it->stroke == &stroke) strokes_.erase(Entry(*it));
    if (strokes_.empty() && strokes_.bucket_count() > kBucketsKept) clear();
  }
  void clear() {
    strokes_ = Set();
  }

 private:
  /// A table that a burst has made larger is freed when it is empty.
  static constexpr std::size_t kBucketsKept = 4096;

  struct Entry {
    std::uint64_t hash;
    const Stroke* stroke;
  };
  struct Name {
    std::uint64_t hash;
    std::string_view channel;
    std::string_view client;
    Op op;
  };
  struct Hash {
    template <typename Key>
    std::size_t operator()(const Key& key) const {
      return key.hash;
    }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Entry& a, const Name& b) const {
      return a.hash == b.hash && a.stroke->op == b.op && a.stroke->client == b.client && a.stroke->channel == b.channel;
    }
    bool operator()(const Entry& a, const Entry& b) const {
      return a.stroke == b.stroke ||
             (a.hash == b.hash && (*this)(a, Name{b.hash, b.stroke->channel, b.stroke->client, b.stroke->op}));
    }
  };
  using Set = tsl::robin_set<Entry, Hash, Equal>;

  std::uint64_t hash_of(std::string_view channel, std::string_view client, Op op) const {
    return keyed_hash(op, keyed_hash(client, keyed_hash(channel, seed_)));
  }
  Entry entry_of(const Stroke& stroke) const {
    return {hash_of(stroke.channel, stroke.client, stroke.op), &stroke};
  }

  std::uint64_t seed_;
  Set strokes_;
};

}  // namespace inkmesh
