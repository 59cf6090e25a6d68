// The bytes of the store: the keys of its LMDB tables, heads, and the entries of its write-ahead log (WAL). Strokes are in run_record.h,
// and ops in op_record.h. docs/internals/storage_format.md has their layout.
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
/// The same in place: overwrites the first bytes of `value` with the checksum of the rest.
void seal(std::string_view key, char* value, std::size_t size);

// ---- strokes --------------------------------------------------------------------------------------------------------

/// The number in a stroke's key.
Seq seq_in_key(std::string_view stroke_key);
/// The same; 0 if the key is of another channel or origin than `like`.
Seq seq_in_key(std::string_view stroke_key, const Key& like);

// ---- the history of removed strokes ---------------------------------------------------------------------------------

/// The strokes of a channel that are in no history, under the key Key::of_heads().
std::string encode_forgotten(std::string_view key, const RangeSet& forgotten);
std::optional<RangeSet> decode_forgotten(std::string_view key, std::string_view value);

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

/// The generation in the header at the start of `bytes`, without verifying the checksum. Nothing: there is no header.
std::optional<std::uint64_t> peek_wal_generation(std::string_view bytes);

}  // namespace inkmesh::store
