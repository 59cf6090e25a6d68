#include "core/resting_channels.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>

#include "base/varint.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kLeafBytes = 2048;

// What follows the heads of a record.
constexpr std::uint64_t kUnchecked = 1;
constexpr std::uint64_t kDuplicates = 2;
constexpr std::uint64_t kPlanned = 4;

/// The numbers of an Upkeep, which most channels do not have.
template <typename Of, typename Visit>
void for_each_number(Of& upkeep, Visit&& visit) {
  visit(upkeep.compact_ms);
  visit(upkeep.expiry_ms);
  visit(upkeep.history_ms);
  visit(upkeep.history_from);
  visit(upkeep.removed_recently);
  visit(upkeep.added_recently);
}

void put_upkeep(std::string& record, const Upkeep& upkeep) {
  std::uint64_t any = 0;
  for_each_number(upkeep, [&any](std::uint64_t number) { any |= number; });
  put_varint(record, (upkeep.unchecked ? kUnchecked : 0) | (upkeep.has_duplicates ? kDuplicates : 0) |
                         (any != 0 ? kPlanned : 0));
  if (any != 0) for_each_number(upkeep, [&record](std::uint64_t number) { put_varint(record, number); });
}

Upkeep take_upkeep(std::string_view& record) {
  const std::uint64_t flags = take_own_varint(record);
  Upkeep upkeep;
  upkeep.unchecked = (flags & kUnchecked) != 0;
  upkeep.has_duplicates = (flags & kDuplicates) != 0;
  if ((flags & kPlanned) != 0)
    for_each_number(upkeep, [&record](std::uint64_t& number) { number = take_own_varint(record); });
  return upkeep;
}

}  // namespace

// ---- leaves ---------------------------------------------------------------------------------------------------------

RestingChannels::Key RestingChannels::key_of(std::string_view name, std::uint64_t hash) {
  return {hash, std::hash<std::string_view>()(name)};
}

/// Removes the first record from `records`.
std::string_view RestingChannels::next_record(std::string_view& records) {
  const std::uint64_t size = take_own_varint(records);
  const std::string_view record = records.substr(0, size);
  records.remove_prefix(size);
  return record;
}

std::string_view RestingChannels::name_in(std::string_view record) {
  const std::uint64_t size = take_own_varint(record);
  return record.substr(0, size);
}

/// A leaf never has more memory than it needs.
void RestingChannels::replace(std::string& leaf, std::size_t begin, std::size_t end, std::string_view records) {
  std::string changed;
  changed.reserve(leaf.size() - (end - begin) + records.size());
  changed.append(leaf, 0, begin).append(records).append(leaf, end);
  leaf_bytes_ += changed.size() - leaf.size();  // also less
  leaf = std::move(changed);
}

void RestingChannels::put(const RestingChannel& channel) {
  record_.clear();
  write(channel, record_);
  std::string size;
  put_varint(size, record_.size());
  record_.insert(0, size);
  const auto leaf = std::prev(leaves_.upper_bound(key_of(channel.name, channel.hash)));
  replace(leaf->second, leaf->second.size(), leaf->second.size(), record_);
  ++size_;
  if (leaf->second.size() > kLeafBytes) divide(leaf);
}

std::optional<RestingChannel> RestingChannels::take(const Channel& name, std::uint64_t hash) {
  const auto leaf = std::prev(leaves_.upper_bound(key_of(name, hash)));
  for (std::string_view records = leaf->second; !records.empty();) {
    const std::size_t begin = leaf->second.size() - records.size();
    const std::string_view record = next_record(records);
    if (name_in(record) != name) continue;
    RestingChannel channel;
    read(record, channel);
    replace(leaf->second, begin, leaf->second.size() - records.size(), {});
    if (leaf->second.empty() && leaf != leaves_.begin()) leaves_.erase(leaf);
    --size_;
    return channel;
  }
  return std::nullopt;
}

/// The half with the higher keys gets a leaf of its own.
void RestingChannels::divide(Leaves::iterator leaf) {
  const auto key_in = [](std::string_view record) {
    const std::string_view name = name_in(record);
    return key_of(name, channel_hash(name));
  };
  std::vector<Key> keys;
  for (std::string_view records = leaf->second; !records.empty();)
    keys.push_back(key_in(next_record(records)));
  std::sort(keys.begin(), keys.end());
  const Key middle = keys[keys.size() / 2];
  if (middle == keys.front()) return;
  std::string lower;
  std::string higher;
  for (std::string_view records = leaf->second; !records.empty();) {
    const std::string_view from = records;
    const bool is_lower = key_in(next_record(records)) < middle;
    (is_lower ? lower : higher).append(from.substr(0, from.size() - records.size()));
  }
  lower.shrink_to_fit();
  higher.shrink_to_fit();
  leaf->second = std::move(lower);
  leaves_.emplace_hint(std::next(leaf), middle, std::move(higher));
}

std::uint64_t RestingChannels::bytes() const {
  constexpr std::uint64_t of_leaf = 96;     // its node in the map
  constexpr std::uint64_t of_origin = 128;  // its name, twice referred to
  return leaf_bytes_ + leaves_.size() * of_leaf + origins_.size() * of_origin;
}

// ---- records --------------------------------------------------------------------------------------------------------

std::uint32_t RestingChannels::number_of(const Origin& origin) {
  const auto [known, is_new] = numbers_.try_emplace(origin, static_cast<std::uint32_t>(origins_.size()));
  if (is_new) origins_.push_back(&known->first);
  return known->second;
}

void RestingChannels::write(const RestingChannel& channel, std::string& record) {
  put_varint(record, channel.name.size());
  record.append(channel.name);
  put_varint(record, channel.last_ts);
  put_varint(record, channel.last_removal_ts == 0 ? 0 : channel.last_ts - channel.last_removal_ts + 1);
  put_varint(record, channel.heads.size());
  for (const RestingChannel::Head& head : channel.heads) {
    put_varint(record, number_of(*head.origin));
    put_varint(record, head.seq);
    put_varint(record, channel.last_ts - head.ts);
    std::array<char, sizeof head.running_hash> hash{};
    std::memcpy(hash.data(), &head.running_hash, hash.size());
    record.append(hash.data(), hash.size());
  }
  put_upkeep(record, channel.upkeep);
}

void RestingChannels::read(std::string_view record, RestingChannel& channel) const {
  const std::uint64_t name_bytes = take_own_varint(record);
  channel.name.assign(record.substr(0, name_bytes));
  record.remove_prefix(name_bytes);
  channel.hash = channel_hash(channel.name);
  channel.last_ts = take_own_varint(record);
  const std::uint64_t since_removal = take_own_varint(record);
  channel.last_removal_ts = since_removal == 0 ? 0 : channel.last_ts + 1 - since_removal;
  channel.heads.resize(take_own_varint(record));
  for (RestingChannel::Head& head : channel.heads) {
    head.origin = origins_[take_own_varint(record)];
    head.seq = take_own_varint(record);
    head.ts = channel.last_ts - take_own_varint(record);
    std::memcpy(&head.running_hash, record.data(), sizeof head.running_hash);
    record.remove_prefix(sizeof head.running_hash);
  }
  channel.upkeep = take_upkeep(record);
}

}  // namespace inkmesh::core
