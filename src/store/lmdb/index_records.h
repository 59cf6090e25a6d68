// The bytes of the tables index and given. docs/internals/storage_format.md has their layout.
//
// The index follows from the tables heads and strokes, and is written in the same transactions. Each transaction renews its stamp. So a
// start sees when another program has written since, such as an older release, and rebuilds the index.
//
// The functions that decode throw LmdbError for a damaged record: the next start repairs the store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/index.h"
#include "model/feed.h"
#include "model/layout.h"
#include "store/lmdb/lmdb_env.h"

namespace inkmesh::store {

/// The first byte of a key.
enum class IndexKind : char {
  channel = 'c',
  deletion = 'd',
  list = 'l',
  change = 'n',
  revocation = 'r',
  sum = 's',
  due = 't',
  parts = 'y',
  rank = 'z'
};
std::string index_key(IndexKind kind, std::string_view rest = {});
/// `number` is big-endian in the key.
std::string index_key(IndexKind kind, std::uint64_t number, std::string_view rest = {});
/// Of a key with a number.
std::uint64_t number_in_index_key(std::string_view key);
std::string_view name_in_index_key(std::string_view key);
bool is_index_intact(std::string_view key, std::string_view value);

// ---- channels -------------------------------------------------------------------------------------------------------

struct IndexEntry {
  std::uint64_t state_hash = 0;  ///< see core::state_hash_of()
  bool has_removals = false;
  bool is_changed = false;  ///< see StoredChannel
  bool is_leaving = false;
  bool is_deleted = false;
  Upkeep upkeep = {};
  std::uint64_t number = 0;  ///< of its last change in the feed. 0: it is not in the feed
  std::uint64_t bytes = 0;   ///< see size_changes.h

  /// Its part of the drawing's size.
  std::uint64_t kept_bytes() const {
    return is_deleted || is_leaving ? 0 : bytes;
  }
  /// See ListDue. Nothing: never.
  std::optional<std::uint64_t> due_ms() const;
};
std::string entry_key(std::string_view channel);
std::string encode_entry(std::string_view key, const IndexEntry& entry);
IndexEntry decode_entry(const Record& record);

/// An empty entry if the channel has none.
IndexEntry read_entry(MDB_txn* txn, const Tables& tables, std::string_view channel);

std::string encode_due(std::string_view key, bool has_history);
DueChannel decode_due(const Record& record);

// ---- the sizes of drawings -----------------------------------------------------------------------------------------
// These keys do not show the drawing's name, because names may be personal data.

/// Of the record with the size of a drawing's files and document together.
std::string parts_key(std::string_view drawing);
/// Of the record that ranks a drawing of that size. Larger ones come first, unless they are within a quarter of each other. Empty: it is
/// too small to be ranked.
std::string rank_key(std::string_view drawing, std::uint64_t bytes);
/// The channel_hash() of that drawing.
std::uint64_t hash_in_rank_key(std::string_view key);
bool is_rank_of(std::string_view key, std::string_view drawing);
std::string encode_size(std::string_view key, std::uint64_t bytes);
std::uint64_t read_parts_bytes(MDB_txn* txn, const Tables& tables, std::string_view drawing);
/// With its files and document.
std::uint64_t read_drawing_bytes(MDB_txn* txn, const Tables& tables, std::string_view drawing);

// ---- deletions, and dropped extra copies ----------------------------------------------------------------------------

std::string encode_deletion(std::string_view key, const DeletionPlace& place);
DeletionPlace decode_deletion(const Record& record);

/// The key has all of a revocation, and those that end last come first. The value is that of a deletion.
std::string revocation_key(const Revocation& revocation);
Revocation decode_revocation(const Record& record);

/// In the table given. It begins with `deleted_name`, the channel's core::DeletedName, and does not show the channel's name.
std::string given_key(std::string_view deleted_name, std::string_view channel);
struct GivenRecord {
  Cursor own;  ///< see GiveAway
  std::uint64_t leaving_state =
      0;  ///< the channel's state hash while its strokes are erased, and then 0. It outlives the index
};
std::string encode_given(std::string_view key, const GivenRecord& given);
GivenRecord decode_given(const Record& record);

// ---- the change feed ------------------------------------------------------------------------------------------------

/// What has changed, under the number of the change.
struct ChangeRecord {
  std::string name;  ///< a channel, or a core::DeletedName
  bool is_deletion = false;
};
std::string encode_change(std::string_view key, const ChangeRecord& change);
ChangeRecord decode_change(const Record& record);

/// In the table meta, so that the numbers outlive an index.
inline constexpr std::string_view kFeedKey = "feed";
void write_feed_numbers(MDB_txn* txn, MDB_dbi meta, const core::FeedNumbers& numbers);
core::FeedNumbers read_feed_numbers(MDB_txn* txn, MDB_dbi meta);
bool has_feed_numbers(MDB_txn* txn, MDB_dbi meta);

// ---- sums -----------------------------------------------------------------------------------------------------------

/// The index has sums for the ranges of hashes with these depths (HashPrefix).
constexpr unsigned kCoarseDepth = 2;
constexpr unsigned kFineDepth = 4;
constexpr std::uint32_t kFineParts = 1U << (4 * kFineDepth);
/// The number of the range with that depth.
constexpr std::uint32_t part_of_hash(std::uint64_t hash, unsigned depth) {
  return static_cast<std::uint32_t>(hash >> (64 - 4 * depth));
}

/// A node list for which the index has sums.
struct SummedList {
  std::uint64_t hash = 0;
  NodeList list = {};
  NodeId self = {};
  std::uint32_t summed_parts = 0;  ///< the sums have the channels of so many of the kFineParts
  bool is_stale = false;           ///< its sums are being deleted
};
std::string encode_list(std::string_view key, const SummedList& list);
SummedList decode_list(const Record& record);
std::vector<SummedList> summed_lists(MDB_txn* txn, const Tables& tables);

/// The nodes with which this one shares channels. A node's number is its place among the ids.
class Sharing {
 public:
  Sharing(const NodeList& list, const NodeId& self);

  /// Nothing: it is not on the list.
  std::optional<core::NodeIx> number_of(const NodeId& node) const;
  /// The other homes of the channel; none if this node is no home.
  std::vector<core::NodeIx> peers_of(std::uint64_t channel_hash) const;

 private:
  std::vector<NodeId> ids_;
  core::Layout layout_;
  std::optional<core::NodeIx> self_;
};

std::string sum_key(std::uint64_t list_hash, core::NodeIx peer, unsigned depth, std::uint32_t part);
std::string encode_sum(std::string_view key, const RangeSum& sum);
RangeSum decode_sum(const Record& record);
/// The change of a sum when a channel gets another state hash. 0 stands for no strokes.
RangeSum change_of_sum(std::uint64_t channel_hash, std::uint64_t state_before, std::uint64_t state_after);
inline void add_to(RangeSum& sum, const RangeSum& change) {
  sum.hash ^= change.hash;
  sum.channels += change.channels;  // also less
}

// ---- the stamp: in the table meta -----------------------------------------------------------------------------------

inline constexpr std::string_view kStampKey = "index";

struct IndexStamp {
  bool is_complete = false;
  std::uint64_t channels = 0;
  std::uint64_t deletions = 0;
};
/// Names this transaction and this file.
void write_stamp(MDB_txn* txn, MDB_dbi meta, const IndexStamp& stamp);
IndexStamp read_stamp(MDB_txn* txn, MDB_dbi meta);
/// The index is complete, `last_commit` has written it, and no release that ignores sizes has written since they were measured.
bool is_stamp_valid(MDB_txn* txn, MDB_dbi meta, std::uint64_t last_commit);

}  // namespace inkmesh::store
