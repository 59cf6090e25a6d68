#include "store/lmdb/index_records.h"

#include <algorithm>
#include <initializer_list>

#include "base/varint.h"
#include "model/deleted_channels.h"
#include "model/drawing_size.h"
#include "model/state_hash.h"
#include "store/common/record.h"
#include "store/lmdb/size_changes.h"
#include "store/lmdb/store_identity.h"

namespace inkmesh::store {
namespace {

/// Of the index alone. A start rebuilds an index of another version.
constexpr std::uint64_t kIndexVersion = 2;
constexpr std::size_t kKeyHeadBytes = 1 + sizeof(std::uint64_t);

/// 0.3.0 set 16 for only some of the channels with duplicates, so an entry without `no_duplicates` may have them.
enum EntryFlag : std::uint64_t { removals = 1, changed = 2, leaving = 4, deleted = 8, no_duplicates = 32 };

/// Checksums are those of a longer key. So the repair of a store never takes such a record for a head or an op.
std::string checked_key(std::string_view key) {
  return std::string(key) + "index";
}

void append_big_endian(std::string& out, std::uint64_t number, unsigned bytes) {
  while (bytes-- > 0)
    out.push_back(static_cast<char>(number >> (8 * bytes)));
}

std::string drawing_digest(std::string_view drawing) {
  std::string digest;
  for (const std::uint64_t hash : {channel_hash(drawing), data_hash(drawing)})
    append_big_endian(digest, hash, sizeof hash);
  return digest;
}

class BodyWriter {
 public:
  BodyWriter& numbers(std::initializer_list<std::uint64_t> all) {
    for (const std::uint64_t number : all)
      put_varint(body_, number);
    return *this;
  }
  BodyWriter& text(std::string_view bytes) {
    put_varint(body_, bytes.size());
    body_.append(bytes);
    return *this;
  }
  std::string value(std::string_view key) const {
    return with_checksum(checked_key(key), body_);
  }

 private:
  std::string body_;
};

class BodyReader {
 public:
  explicit BodyReader(const Record& record) : body_(record.value) {
    if (!is_index_intact(record.key, record.value)) throw LmdbError(MDB_CORRUPTED, "cannot read the index");
    body_.remove_prefix(sizeof(std::uint64_t));
  }
  bool at_end() const {
    return body_.empty();
  }
  std::uint64_t number() {
    return take_own_varint(body_);
  }
  std::uint32_t small_number() {
    return static_cast<std::uint32_t>(number());
  }
  std::string text() {
    const std::uint64_t size = number();
    std::string taken(body_.substr(0, size));
    body_.remove_prefix(taken.size());
    return taken;
  }

 private:
  std::string_view body_;
};

std::string_view file_identity(MDB_txn* txn, MDB_dbi meta) {
  std::string_view identity;
  get(txn, meta, kFileKey, identity);
  return identity;
}

}  // namespace

std::string index_key(IndexKind kind, std::string_view rest) {
  return std::string(1, static_cast<char>(kind)).append(rest);
}

std::string index_key(IndexKind kind, std::uint64_t number, std::string_view rest) {
  std::string key = index_key(kind);
  append_big_endian(key, number, sizeof number);
  return key.append(rest);
}

std::uint64_t number_in_index_key(std::string_view key) {
  std::uint64_t number = 0;
  for (const char byte : key.substr(1, sizeof number))
    number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

std::string_view name_in_index_key(std::string_view key) {
  return key.substr(std::min(key.size(), kKeyHeadBytes));
}

bool is_index_intact(std::string_view key, std::string_view value) {
  // A damaged page can name a value that ends past the end of the file.
  constexpr std::size_t value_bytes_max = std::size_t{1} << 20;
  return value.size() <= value_bytes_max && is_intact(checked_key(key), value);
}

// ---- channels -------------------------------------------------------------------------------------------------------

std::optional<std::uint64_t> IndexEntry::due_ms() const {
  if (is_deleted) return kDeletedDueMs;
  return is_changed || is_leaving ? kChangedDueMs : upkeep.due_ms();
}

std::string entry_key(std::string_view channel) {
  return index_key(IndexKind::channel, channel_hash(channel), channel);
}

/// In old entries, this place has the age of the history.
constexpr std::uint64_t kUnusedNumber = 0;

std::string encode_entry(std::string_view key, const IndexEntry& entry) {
  const auto flag = [](bool is_set, std::uint64_t bit) { return is_set ? bit : 0; };
  const Upkeep& upkeep = entry.upkeep;
  const std::uint64_t flags = flag(entry.has_removals, EntryFlag::removals) |
                              flag(entry.is_changed, EntryFlag::changed) | flag(entry.is_leaving, EntryFlag::leaving) |
                              flag(entry.is_deleted, EntryFlag::deleted) |
                              flag(!upkeep.has_duplicates, EntryFlag::no_duplicates);
  return BodyWriter()
      .numbers({entry.state_hash, flags, upkeep.expiry_ms, upkeep.history_ms, kUnusedNumber, upkeep.added_recently})
      .numbers({entry.number, entry.bytes})
      .value(key);
}

IndexEntry decode_entry(const Record& record) {
  BodyReader body(record);
  const std::uint64_t state_hash = body.number();
  const std::uint64_t flags = body.number();
  const auto has = [flags](std::uint64_t bit) { return (flags & bit) != 0; };
  Upkeep upkeep{!has(EntryFlag::no_duplicates), body.number(), body.number()};
  body.number();  // see kUnusedNumber
  upkeep.added_recently = body.number();
  return {state_hash,
          has(EntryFlag::removals),
          has(EntryFlag::changed),
          has(EntryFlag::leaving),
          has(EntryFlag::deleted),
          upkeep,
          body.number(),
          body.at_end() ? 0 : body.number()};
}

IndexEntry read_entry(MDB_txn* txn, const Tables& tables, std::string_view channel) {
  const std::string key = entry_key(channel);
  std::string_view value;
  return get(txn, tables.index, key, value) ? decode_entry({key, value}) : IndexEntry();
}

std::string encode_due(std::string_view key, bool has_history) {
  return BodyWriter().numbers({has_history ? 1U : 0U}).value(key);
}

DueChannel decode_due(const Record& record) {
  const bool has_history = BodyReader(record).number() != 0;
  return {number_in_index_key(record.key), Channel(name_in_index_key(record.key)), has_history};
}

// ---- the sizes of drawings -----------------------------------------------------------------------------------------

std::string parts_key(std::string_view drawing) {
  return index_key(IndexKind::parts, drawing_digest(drawing));
}

std::string rank_key(std::string_view drawing, std::uint64_t bytes) {
  if (bytes < core::kRankedBytesMin) return {};
  // Only the three highest bits, so that the key seldom changes.
  unsigned dropped = 0;
  while (bytes >> dropped >= 8)
    ++dropped;
  return index_key(IndexKind::rank, ~(bytes >> dropped << dropped), drawing_digest(drawing));
}

std::uint64_t hash_in_rank_key(std::string_view key) {
  return core::DeletedChannels::hash_in(name_in_index_key(key));
}

bool is_rank_of(std::string_view key, std::string_view drawing) {
  return name_in_index_key(key) == drawing_digest(drawing);
}

std::string encode_size(std::string_view key, std::uint64_t bytes) {
  return BodyWriter().numbers({bytes}).value(key);
}

std::uint64_t read_parts_bytes(MDB_txn* txn, const Tables& tables, std::string_view drawing) {
  const std::string key = parts_key(drawing);
  std::string_view value;
  return get(txn, tables.index, key, value) ? BodyReader({key, value}).number() : 0;
}

std::uint64_t read_drawing_bytes(MDB_txn* txn, const Tables& tables, std::string_view drawing) {
  return read_entry(txn, tables, drawing).kept_bytes() + read_parts_bytes(txn, tables, drawing);
}

// ---- deletions, and dropped extra copies ----------------------------------------------------------------------------

std::string encode_deletion(std::string_view key, const DeletionPlace& place) {
  return BodyWriter().text(place.origin).numbers({place.seq}).value(key);
}

DeletionPlace decode_deletion(const Record& record) {
  BodyReader body(record);
  return {body.text(), body.number()};
}

std::string revocation_key(const Revocation& revocation) {
  std::string key = index_key(IndexKind::revocation, ~static_cast<std::uint64_t>(revocation.until_s));
  key.append(revocation.digest.begin(), revocation.digest.end());
  append_big_endian(key, static_cast<std::uint64_t>(revocation.before_s), sizeof(std::uint64_t));
  return key;
}

Revocation decode_revocation(const Record& record) {
  constexpr std::size_t before_at = kKeyHeadBytes + sizeof(TokenDigest);
  if (record.key.size() != before_at + sizeof(std::uint64_t) || !is_index_intact(record.key, record.value))
    throw LmdbError(MDB_CORRUPTED, "cannot read the index");
  Revocation revocation;
  revocation.until_s = static_cast<std::int64_t>(~number_in_index_key(record.key));
  std::copy_n(record.key.begin() + kKeyHeadBytes, revocation.digest.size(), revocation.digest.begin());
  // The number of a key follows its first byte.
  revocation.before_s = static_cast<std::int64_t>(number_in_index_key(record.key.substr(before_at - 1)));
  return revocation;
}

std::string given_key(std::string_view deleted_name, std::string_view channel) {
  std::string key(deleted_name);
  append_big_endian(key, data_hash(channel, nullptr), sizeof(std::uint64_t));
  return key;
}

std::string encode_given(std::string_view key, const GivenRecord& given) {
  BodyWriter body;
  body.numbers({given.leaving_state});
  for (const auto& [origin, seq] : given.own.seqs())
    body.text(origin).numbers({seq});
  return body.value(key);
}

GivenRecord decode_given(const Record& record) {
  BodyReader body(record);
  GivenRecord given{{}, body.number()};
  while (!body.at_end()) {
    const Origin origin = body.text();
    given.own.set(origin, body.number());
  }
  return given;
}

// ---- the change feed ------------------------------------------------------------------------------------------------

std::string encode_change(std::string_view key, const ChangeRecord& change) {
  return BodyWriter().text(change.name).numbers({change.is_deletion ? 1U : 0U}).value(key);
}

ChangeRecord decode_change(const Record& record) {
  BodyReader body(record);
  return {body.text(), body.number() != 0};
}

void write_feed_numbers(MDB_txn* txn, MDB_dbi meta, const core::FeedNumbers& numbers) {
  BodyWriter body;
  for (const FeedPosition& end : numbers.ends())
    body.text(end.process).numbers({end.number});
  put(txn, meta, kFeedKey, body.value(kFeedKey));
}

core::FeedNumbers read_feed_numbers(MDB_txn* txn, MDB_dbi meta) {
  std::string_view value;
  get(txn, meta, kFeedKey, value);
  std::vector<FeedPosition> ends;
  for (BodyReader body({kFeedKey, value}); !body.at_end();)
    ends.push_back({body.text(), body.number()});
  return core::FeedNumbers(std::move(ends));
}

bool has_feed_numbers(MDB_txn* txn, MDB_dbi meta) {
  std::string_view value;
  return get(txn, meta, kFeedKey, value) && is_index_intact(kFeedKey, value);
}

// ---- sums -----------------------------------------------------------------------------------------------------------

std::string encode_list(std::string_view key, const SummedList& summed) {
  const NodeList& list = summed.list;
  BodyWriter body;
  body.numbers({summed.summed_parts, summed.is_stale ? 1U : 0U, list.replicas, list.ack, list.ack_zones});
  body.text(summed.self);
  for (const NodeId& node : list.nodes) {
    const NodePlace place = list.places.empty() ? NodePlace{node, {}} : list.places.at(node);
    body.text(node).text(place.machine).text(place.zone);
  }
  return body.value(key);
}

SummedList decode_list(const Record& record) {
  BodyReader body(record);
  SummedList summed{number_in_index_key(record.key)};
  summed.summed_parts = body.small_number();
  summed.is_stale = body.number() != 0;
  summed.list = {{}, body.small_number(), body.small_number(), body.small_number()};
  summed.self = body.text();
  while (!body.at_end()) {
    const NodeId& node = summed.list.nodes.emplace_back(body.text());
    summed.list.places[node] = {body.text(), body.text()};
  }
  return summed;
}

std::vector<SummedList> summed_lists(MDB_txn* txn, const Tables& tables) {
  std::vector<SummedList> lists;
  const std::string first = index_key(IndexKind::list);
  TableCursor index(txn, tables.index);
  for (auto record = index.find(MDB_SET_RANGE, first); record && record->key.substr(0, 1) == first;
       record = index.find(MDB_NEXT))
    lists.push_back(decode_list(*record));
  return lists;
}

Sharing::Sharing(const NodeList& list, const NodeId& self)
    : layout_(list,
              [this](const NodeId& node) {
                ids_.push_back(node);
                return static_cast<core::NodeIx>(ids_.size() - 1);
              }),
      self_(number_of(self)) {}

std::optional<core::NodeIx> Sharing::number_of(const NodeId& node) const {
  const auto found = std::find(ids_.begin(), ids_.end(), node);
  return found == ids_.end() ? std::nullopt : std::optional(static_cast<core::NodeIx>(found - ids_.begin()));
}

std::vector<core::NodeIx> Sharing::peers_of(std::uint64_t channel_hash) const {
  std::vector<core::NodeIx> homes = layout_.homes(channel_hash);
  const auto own = std::find(homes.begin(), homes.end(), self_);
  if (own == homes.end()) return {};
  homes.erase(own);
  return homes;
}

std::string sum_key(std::uint64_t list_hash, core::NodeIx peer, unsigned depth, std::uint32_t part) {
  std::string key = index_key(IndexKind::sum, list_hash);
  append_big_endian(key, peer, 2);
  append_big_endian(key, depth, 1);
  append_big_endian(key, part, 2);
  return key;
}

std::string encode_sum(std::string_view key, const RangeSum& sum) {
  return BodyWriter().numbers({sum.hash, sum.channels}).value(key);
}

RangeSum decode_sum(const Record& record) {
  BodyReader body(record);
  return {body.number(), body.number()};
}

RangeSum change_of_sum(std::uint64_t channel_hash, std::uint64_t state_before, std::uint64_t state_after) {
  return {core::state_of(channel_hash, state_before) ^ core::state_of(channel_hash, state_after),
          std::uint64_t{state_after != 0} - std::uint64_t{state_before != 0}};
}

// ---- the stamp ------------------------------------------------------------------------------------------------------

void write_stamp(MDB_txn* txn, MDB_dbi meta, const IndexStamp& stamp) {
  BodyWriter body;
  body.numbers({stamp.is_complete ? kIndexVersion : 0, stamp.channels, stamp.deletions, mdb_txn_id(txn)});
  // The last number says that the writer counts sizes.
  put(txn, meta, kStampKey, body.text(file_identity(txn, meta)).numbers({1}).value(kStampKey));
}

IndexStamp read_stamp(MDB_txn* txn, MDB_dbi meta) {
  std::string_view value;
  get(txn, meta, kStampKey, value);
  BodyReader body({kStampKey, value});
  return {body.number() == kIndexVersion, body.number(), body.number()};
}

bool is_stamp_valid(MDB_txn* txn, MDB_dbi meta, std::uint64_t last_commit) {
  std::string_view value;
  if (!get(txn, meta, kStampKey, value) || !is_index_intact(kStampKey, value)) return false;
  BodyReader body({kStampKey, value});
  if (body.number() != kIndexVersion || !has_feed_numbers(txn, meta)) return false;
  body.number();
  body.number();
  if (body.number() != last_commit || body.text() != file_identity(txn, meta)) return false;
  return !body.at_end() || !get(txn, meta, kMeasuredKey, value);
}

}  // namespace inkmesh::store
