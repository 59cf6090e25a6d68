#define XXH_INLINE_ALL
#include "store/common/record.h"

#include <xxhash.h>

#include <cstring>
#include <memory>
#include <utility>

#include "base/invariant.h"
#include "store/common/record_bytes.h"

namespace inkmesh::store {
namespace {

/// In the size of a stroke's data in the WAL: ranges follow the data.
constexpr std::uint32_t kRemovesBit = std::uint32_t{1} << 31U;
/// In the number of a head.
constexpr std::uint64_t kHasRemovalsBit = std::uint64_t{1} << 63U;
constexpr std::uint32_t kWalMagic = 0x324a4b49;              // "IKJ2"
constexpr std::uint32_t kWalMagicWithoutUsers = 0x314a4b49;  // "IKJ1"

template <typename Number>
void put_fixed(char* out, Number number) {
  std::memcpy(out, &number, sizeof number);
}

template <typename Number = std::uint64_t>
Number get_fixed(std::string_view bytes, std::size_t offset) {
  Number number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return number;
}

std::uint64_t checksum(std::string_view key, std::string_view body) {
  return XXH3_64bits_withSeed(key.data(), key.size(), XXH3_64bits(body.data(), body.size()));
}

bool intact(std::string_view key, std::string_view value) {
  return get_fixed(value, 0) == checksum(key, value.substr(kChecksumBytes));
}

void check_name(std::string_view name, std::size_t bytes_max) {
  if (!name.empty() && name.size() <= bytes_max) return;
  require(false, ("a name of " + std::to_string(name.size()) + " bytes in the store").c_str());
}

std::size_t whole_wal_blocks(std::size_t bytes) {
  return (bytes + kWalBlockBytes - 1) / kWalBlockBytes * kWalBlockBytes;
}

void append_name(std::string& out, std::string_view name) {
  check_name(name, kFileChannelBytesMax);
  append_short_text(out, name);
}

void append_ranges(std::string& out, const RangeSet& ranges) {
  const std::string bytes = ranges.to_bytes();
  append_number(out, static_cast<std::uint32_t>(bytes.size()));
  out.append(bytes);
}

}  // namespace

void Key::add(std::string_view bytes) {
  std::memcpy(bytes_.data() + size_, bytes.data(), bytes.size());
  size_ += bytes.size();
  bytes_[size_++] = '\0';
}

void Key::add_number(std::uint64_t number) {
  const std::uint64_t big_endian = __builtin_bswap64(number);
  std::memcpy(bytes_.data() + size_, &big_endian, sizeof big_endian);
  size_ += sizeof big_endian;
}

Key Key::of_stroke(std::string_view channel, std::string_view origin, Seq seq) {
  check_name(channel, kFileChannelBytesMax);
  check_name(origin, kOriginBytesMax);
  Key key;
  key.add(channel);
  key.add(origin);
  key.add_number(seq);
  return key;
}

Key Key::of_head(std::string_view channel, std::string_view origin) {
  check_name(channel, kFileChannelBytesMax);
  check_name(origin, kOriginBytesMax);
  Key key;
  key.add(channel);
  key.add(origin);
  --key.size_;
  return key;
}

Key Key::of_heads(std::string_view channel) {
  check_name(channel, kFileChannelBytesMax);
  Key key;
  key.add(channel);
  return key;
}

Key Key::of_op(std::string_view channel, std::string_view client, Op op) {
  check_name(channel, kFileChannelBytesMax);
  check_name(client, kClientBytesMax);
  Key key;
  key.add(channel);
  key.add(client);
  key.add_number(op);
  return key;
}

void Key::set_seq(Seq seq) {
  size_ -= sizeof seq;
  add_number(seq);
}

Seq seq_in_key(std::string_view stroke_key) {
  return __builtin_bswap64(get_fixed(stroke_key, stroke_key.size() - sizeof(Seq)));
}

Seq seq_in_key(std::string_view key, const Key& like) {
  const std::size_t prefix_bytes = like.bytes().size() - sizeof(Seq);
  const bool is_alike =
      key.size() == like.bytes().size() && key.substr(0, prefix_bytes) == like.bytes().substr(0, prefix_bytes);
  return is_alike ? seq_in_key(key) : 0;
}

bool is_intact(std::string_view key, std::string_view value) {
  return value.size() >= kChecksumBytes && intact(key, value);
}

void seal(std::string_view key, char* value, std::size_t size) {
  put_fixed(value, checksum(key, {value + kChecksumBytes, size - kChecksumBytes}));
}

std::string with_checksum(std::string_view key, std::string_view body) {
  std::string value;
  value.reserve(kChecksumBytes + body.size());
  append_number(value, checksum(key, body));
  value.append(body);
  return value;
}

std::string encode_forgotten(std::string_view key, const RangeSet& forgotten) {
  std::string out(kChecksumBytes, '\0');
  out.append(forgotten.to_bytes());
  seal(key, out.data(), out.size());
  return out;
}

std::optional<RangeSet> decode_forgotten(std::string_view key, std::string_view value) {
  if (!is_intact(key, value)) return std::nullopt;
  return RangeSet::from_bytes(value.substr(kChecksumBytes));
}

void encode_head(std::string_view key, const Head& head, char* out) {
  put_fixed(out + 8, head.seq | (head.has_removals ? kHasRemovalsBit : 0));
  put_fixed(out + 16, head.running_hash);
  put_fixed(out + 24, head.ts);
  seal(key, out, kHeadValueBytes);
}

Head decode_damaged_head(std::string_view value) {
  if (value.size() != kHeadValueBytes) return {};
  const std::uint64_t seq = get_fixed(value, 8);
  return {seq & ~kHasRemovalsBit, get_fixed(value, 16), get_fixed(value, 24), (seq & kHasRemovalsBit) != 0};
}

std::optional<Head> decode_head(std::string_view key, std::string_view value) {
  if (value.size() != kHeadValueBytes || !intact(key, value)) return std::nullopt;
  const Head head = decode_damaged_head(value);
  return in_range(head.seq, 1) ? std::optional(head) : std::nullopt;
}

std::string_view origin_in_head_key(std::string_view key, std::string_view prefix) {
  return key.substr(prefix.size());
}

std::string_view channel_in_head_key(std::string_view key) {
  const std::size_t end = key.find('\0');
  return end == std::string_view::npos ? std::string_view() : key.substr(0, end);
}

Op op_in_key(std::string_view op_key) {
  return __builtin_bswap64(get_fixed(op_key, op_key.size() - sizeof(Op)));
}

std::optional<KeyNames> names_in_key(std::string_view key, std::size_t number_bytes) {
  const std::size_t end = key.find('\0');
  // A 0x00 follows each name, but not the last one of a head's key.
  const std::size_t rest = number_bytes == 0 ? 0 : number_bytes + 1;
  if (end == std::string_view::npos || key.size() <= end + 1 + rest) return std::nullopt;
  const std::string_view other = key.substr(end + 1, key.size() - end - 1 - rest);
  const bool has_end = rest == 0 || key[key.size() - rest] == '\0';
  if (!has_end || !valid_channel(key.substr(0, end)) || other.find('\0') != std::string_view::npos) return std::nullopt;
  return KeyNames{key.substr(0, end), other};
}

bool same_author(std::string_view op_key, std::string_view other) {
  return op_key.size() == other.size() &&
         op_key.substr(0, op_key.size() - sizeof(Op)) == other.substr(0, other.size() - sizeof(Op));
}

// ---- entries of the write-ahead log ---------------------------------------------------------------------------------

void WalEntryWriter::begin() {
  bytes_.assign(kWalHeaderBytes, '\0');
  channel_ = {};
  origin_ = {};
}

void WalEntryWriter::add(const Append::Item& item) {
  // All fields are named, so that a new field does not compile until it is stored.
  const auto& [channel, origin, seq, ts, client, op, data, duplicate, user, removes, gap] = *item.stroke;
  if (channel == channel_ && origin == origin_) {
    bytes_.push_back('\0');
  } else {
    append_name(bytes_, channel);
    append_name(bytes_, origin);
    channel_ = channel;
    origin_ = origin;
  }
  append_name(bytes_, client);
  bytes_.push_back(static_cast<char>(user.size()));
  bytes_.append(user);
  append_number(bytes_, std::array<std::uint64_t, 4>{seq, ts, op, item.running_hash});
  append_number(bytes_, static_cast<std::uint32_t>(data.size()) | (removes == nullptr ? 0 : kRemovesBit));
  bytes_.append(data);
  if (removes != nullptr) append_ranges(bytes_, *removes);
}

std::size_t WalEntryWriter::bytes() const {
  return whole_wal_blocks(bytes_.size());
}

std::string_view WalEntryWriter::finish(std::uint64_t generation, std::uint64_t previous, std::uint64_t& checksum) {
  const auto payload_bytes = static_cast<std::uint32_t>(bytes_.size() - kWalHeaderBytes);
  put_fixed(bytes_.data() + 8, previous);
  put_fixed(bytes_.data() + 16, generation);
  put_fixed(bytes_.data() + 24, payload_bytes);
  put_fixed(bytes_.data() + 28, kWalMagic);
  checksum = XXH3_64bits(bytes_.data() + 8, bytes_.size() - 8);
  put_fixed(bytes_.data(), checksum);
  bytes_.resize(whole_wal_blocks(bytes_.size()), '\0');
  return bytes_;
}

std::size_t WalEntry::bytes() const {
  return whole_wal_blocks(kWalHeaderBytes + payload.size());
}

std::optional<WalEntry> decode_wal_entry(std::string_view bytes) {
  if (bytes.size() < kWalHeaderBytes) return std::nullopt;
  const auto magic = get_fixed<std::uint32_t>(bytes, 28);
  if (magic != kWalMagic && magic != kWalMagicWithoutUsers) return std::nullopt;
  const std::size_t size = kWalHeaderBytes + get_fixed<std::uint32_t>(bytes, 24);
  if (size > bytes.size()) return std::nullopt;
  if (get_fixed(bytes, 0) != XXH3_64bits(bytes.data() + 8, size - 8)) return std::nullopt;
  return WalEntry{get_fixed(bytes, 0), get_fixed(bytes, 8), get_fixed(bytes, 16),
                  bytes.substr(kWalHeaderBytes, size - kWalHeaderBytes), magic == kWalMagic};
}

namespace {

/// Reads the strokes up to the first invalid one. Returns false if there is one.
bool read_strokes(std::string_view payload, bool has_users, std::vector<Append::Item>& items) {
  PayloadReader reader(payload);
  std::string_view channel;
  std::string_view origin;
  while (!reader.at_end()) {
    if (const std::string_view name = reader.name(); !name.empty()) {
      channel = name;
      origin = reader.name();
      if (!valid_channel(channel) || !valid_origin(origin)) return false;
    }
    const std::string_view client = reader.name();
    const std::string_view user = has_users ? reader.name() : std::string_view();
    const auto seq = reader.number();
    const auto ts = reader.number();
    const auto op = reader.number();
    const auto running_hash = reader.number();
    const auto data_bytes = reader.number<std::uint32_t>();
    const std::string_view data = reader.bytes(data_bytes & ~kRemovesBit);
    std::shared_ptr<const RangeSet> removes;
    if ((data_bytes & kRemovesBit) != 0) {
      std::optional<RangeSet> ranges = RangeSet::from_bytes(reader.bytes(reader.number<std::uint32_t>()));
      if (!ranges || ranges->empty()) return false;
      removes = std::make_shared<const RangeSet>(std::move(*ranges));
    }
    const bool valid = reader.good() && !channel.empty() && valid_author(client) && in_range(seq, 1) &&
                       (user.empty() || valid_user(user)) && in_range(ts, 0) && in_range(op, 1) &&
                       (!data.empty() || removes != nullptr) && data.size() <= kDataBytesMax;
    if (!valid) return false;
    items.push_back({std::make_shared<Stroke>(Stroke{Channel(channel), Origin(origin), seq, ts, ClientName(client), op,
                                                     std::string(data), false, std::string(user), std::move(removes)}),
                     running_hash});
  }
  return true;
}

}  // namespace

std::optional<std::vector<Append::Item>> strokes_of(const WalEntry& entry) {
  std::vector<Append::Item> items;
  if (!read_strokes(entry.payload, entry.has_users, items)) return std::nullopt;
  return items;
}

std::optional<std::uint64_t> peek_wal_generation(std::string_view bytes) {
  if (bytes.size() < kWalHeaderBytes) return std::nullopt;
  const auto magic = get_fixed<std::uint32_t>(bytes, 28);
  if (magic != kWalMagic && magic != kWalMagicWithoutUsers) return std::nullopt;
  return get_fixed(bytes, 16);
}

}  // namespace inkmesh::store
