// The bytes of the store: keys and values of its LMDB tables, and the entries of its write-ahead log (WAL).
// docs/internals/storage_format.md has their layout.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::store {

/// A table's key, built without an allocation. Aborts on an empty name and on one that is too long: the core accepts
/// neither.
class Key {
 public:
  static Key of_stroke(std::string_view channel, std::string_view origin, Seq seq);
  static Key of_head(std::string_view channel, std::string_view origin);
  /// The prefix of the keys of all heads of a channel.
  static Key of_heads(std::string_view channel);
  static Key of_op(std::string_view channel, std::string_view client, Op op);

  /// Replaces the seq of an of_stroke() key.
  void set_seq(Seq seq);

  std::string_view bytes() const {
    return {bytes_.data(), size_};
  }

 private:
  void add(std::string_view bytes);
  void add_number(std::uint64_t number);

  /// The longest key is an op's. LMDB accepts 511 bytes.
  static constexpr std::size_t kBytesMax = kFileChannelBytesMax + 1 + kClientBytesMax + 1 + 8;
  static_assert(kOriginBytesMax <= kClientBytesMax);

  std::array<char, kBytesMax> bytes_;
  std::size_t size_ = 0;
};

/// True when a value that begins with a checksum is as it was written.
bool is_intact(std::string_view key, std::string_view value);

/// A value that begins with a checksum.
std::string with_checksum(std::string_view key, std::string_view body);

// ---- strokes --------------------------------------------------------------------------------------------------------

/// Replaces `out` by the value of a stroke or a gap. The key of a gap has its last number.
void encode_stroke(std::string_view key, const Stroke& stroke, bool duplicate, std::string& out);
/// Null when the value is damaged. `channel`, `origin` and `seq` are those of the key.
StrokePtr decode_stroke(std::string_view key, std::string_view value, const Channel& channel, const Origin& origin,
                        Seq seq);
/// The stroke's ts; nothing when the value is damaged.
std::optional<TimeUs> decode_stroke_ts(std::string_view key, std::string_view value);
/// The first number that the record stands for; nothing when the value is damaged.
std::optional<Seq> decode_first_seq(std::string_view key, std::string_view value);
/// The number in a stroke's key.
Seq seq_in_key(std::string_view stroke_key);
/// The same; 0 if the key is of another channel or origin than `like`.
Seq seq_in_key(std::string_view stroke_key, const Key& like);

// ---- the history of removed strokes ---------------------------------------------------------------------------------
// Its records have the keys of strokes, and another form: no repair can take one for a stroke of a channel's log.

/// Replaces `out` by the value of a removed stroke. `removed_at`: Compact::removed_at.
void encode_removed(std::string_view key, const Stroke& stroke, std::uint64_t removed_at, std::string& out);
/// Null when the value is damaged.
StrokePtr decode_removed(std::string_view key, std::string_view value, const Channel& channel, const Origin& origin,
                         Seq seq);
struct RemovedTimes {
  std::uint64_t removed_at = 0;
  TimeUs ts = 0;
};
/// Nothing when the value is damaged.
std::optional<RemovedTimes> decode_removed_times(std::string_view key, std::string_view value);

/// The strokes of a channel that are in no history, under the key Key::of_heads().
std::string encode_forgotten(std::string_view key, const RangeSet& forgotten);
std::optional<RangeSet> decode_forgotten(std::string_view key, std::string_view value);
/// True when a record of the history is as it was written.
bool is_removed_intact(std::string_view key, std::string_view value);

// ---- heads ----------------------------------------------------------------------------------------------------------

struct Head {
  Seq seq = 0;
  std::uint64_t running_hash = 0;
  TimeUs ts = 0;
  bool has_removals = false;  ///< see StoredHead
};

constexpr std::size_t kHeadValueBytes = 32;
void encode_head(std::string_view key, const Head& head, char* out);
std::optional<Head> decode_head(std::string_view key, std::string_view value);
/// The numbers in a damaged value: some of them may be wrong.
Head decode_damaged_head(std::string_view value);
/// The origin in a head's key, given the prefix that of_heads() made.
std::string_view origin_in_head_key(std::string_view key, std::string_view prefix);
/// The channel in a head's key; empty when the key has no 0x00.
std::string_view channel_in_head_key(std::string_view key);

// ---- ops ------------------------------------------------------------------------------------------------------------

constexpr std::size_t kOpValueBytesMax = 32 + kOriginBytesMax;
/// Returns the number of bytes written. `out` has room for kOpValueBytesMax.
std::size_t encode_op(std::string_view key, const KnownOp& known, char* out);
std::optional<KnownOp> decode_op(std::string_view key, std::string_view value);
/// The ops `first` to that of the key belong to strokes that were removed.
constexpr std::size_t kRemovedOpsBytes = 16;
void encode_removed_ops(std::string_view key, Op first, char* out);
/// Nothing if the value is that of a single op, or damaged.
std::optional<Op> decode_removed_ops(std::string_view key, std::string_view value);
Op op_in_key(std::string_view op_key);
/// The two names in the key of a head, a stroke or an op. Nothing when it cannot be such a key. `number_bytes`: those after
/// the names.
struct KeyNames {
  std::string_view channel;
  std::string_view other;  ///< the origin or the client
};
std::optional<KeyNames> names_in_key(std::string_view key, std::size_t number_bytes);

/// True when both keys are of ops of one client in one channel.
bool same_author(std::string_view op_key, std::string_view other);

// ---- entries of the write-ahead log ---------------------------------------------------------------------------------

/// An entry begins and ends at a whole block, so that no write touches a block of an earlier entry.
constexpr std::size_t kWalBlockBytes = 4096;
constexpr std::size_t kWalHeaderBytes = 32;

/// Builds an entry in a buffer that is reused.
class WalEntryWriter {
 public:
  void begin();
  /// `item` must stay valid until finish().
  void add(const Append::Item& item);
  /// The entry's size in the file, a multiple of kWalBlockBytes.
  std::size_t bytes() const;
  /// Returns the entry, valid until begin(). Sets `checksum` to the entry's.
  std::string_view finish(std::uint64_t generation, std::uint64_t previous, std::uint64_t& checksum);

 private:
  std::string bytes_;
  std::string_view channel_;  ///< of the last stroke
  std::string_view origin_;
};

struct WalEntry {
  std::uint64_t checksum = 0;
  std::uint64_t previous = 0;    ///< the checksum of the entry before; the generation for a segment's first entry
  std::uint64_t generation = 0;  ///< of the segment
  std::string_view payload;
  bool has_users = true;  ///< those of format 2 do not have them

  /// The entry's size in the file, a multiple of kWalBlockBytes.
  std::size_t bytes() const;
};

/// The entry at the begin of `bytes`; nothing when there is none or its checksum is wrong.
std::optional<WalEntry> decode_wal_entry(std::string_view bytes);

/// The strokes of an entry; nothing when any part of its payload is invalid.
std::optional<std::vector<Append::Item>> strokes_of(const WalEntry& entry);

/// An entry with a wrong checksum.
struct DamagedWalEntry {
  std::uint64_t generation = 0;
  /// Up to the first that cannot be read. Any of them may be damaged: its running hash then does not follow from the one
  /// before.
  std::vector<Append::Item> items;
};
/// `bytes`: from the entry's begin on. Nothing when there is none.
std::optional<DamagedWalEntry> decode_damaged_wal_entry(std::string_view bytes);

}  // namespace inkmesh::store
