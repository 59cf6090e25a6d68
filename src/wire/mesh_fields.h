// The fields of each mesh message, in one function for writing and reading (cereal's serialize). The grammar of the
// bytes is at the top of mesh_codec.cpp, the only file that includes this one.
//
// Structured bindings name every field, so a message with a new field does not compile until the field is added here.
#pragma once

#include <type_traits>
#include <utility>
#include <variant>

#include "inkmesh/mesh_message.h"
#include "wire/byte_archive.h"
#include "wire/mesh_tags.h"
#include "wire/mesh_values.h"
#include "wire/survey_fields.h"

namespace inkmesh::wire {

// ---- gossip ---------------------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Heartbeat& m) {
  auto& [interest_version, interest_digest, wall_us, full, needs_resync] = m;
  ar(counter(interest_version), Bits64{interest_digest}, Number{wall_us}, full, needs_resync);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, InterestDelta& m) {
  auto& [from, opened, closed] = m;
  ar(counter(from), Bits64List{opened, kInterestChannelsMax}, Bits64List{closed, kInterestChannelsMax});
}

// ---- links: interest ------------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& /*ar*/, InterestWant& /*m*/) {}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, InterestFull& m) {
  auto& [version, channels] = m;
  ar(counter(version), Bits64List{channels, kInterestChannelsMax});
}

// ---- links: strokes -------------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Pull& m) {
  auto& [request, channel, cursor, interested] = m;
  ar(Bits64{request}, channel_name(channel), cursor, interested);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, PullDone& m) {
  auto& [request, channel, heads, more, complete, needs_resync] = m;
  ar(Bits64{request}, channel_name(channel), heads, more, complete, needs_resync);
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Confirm& m) {
  const auto& [channel, heads] = m;
  put_name(ar, channel);
  ar(heads, false);
}
inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Offer& m) {
  const auto& [channel, heads, hash] = m;
  put_name(ar, channel);
  ar(heads, true);
  ar.fixed64(hash);
}
inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const HeadsWanted& m) {
  ar(Offer{m.channel, {}, 0});
}
inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const Heads::Entry& entry) {
  std::visit([&ar](const auto& m) { ar(m); }, entry);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, Heads::Entry& entry) {
  // Nearly all entries are confirmations, which are read in place.
  auto& [channel, heads] = entry.emplace<Confirm>();
  bool is_offer = false;
  ar(channel_name(channel), heads, is_offer);
  if (!is_offer) return;
  Offer offer{std::move(channel), std::move(heads), ar.fixed64()};
  if (offer.heads.empty()) {
    entry = HeadsWanted{std::move(offer.channel)};
  } else {
    entry = std::move(offer);
  }
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Heads& m) {
  auto& [entries] = m;
  ar(List{entries, kNameBytesMin + kCountBytesMin + 1});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Fetch& m) {
  auto& [channel, origin, first, last] = m;
  ar(channel_name(channel), origin_name(origin), seq_from_1(first));
  ar(Number{last, first});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Stored& m) {
  auto& [commits] = m;
  ar(Number{commits});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, LacksStroke& m) {
  auto& [channel, origin, seq] = m;
  ar(channel_name(channel), origin_name(origin), Number{seq});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HashWanted& m) {
  auto& [channel, origin, seq] = m;
  ar(channel_name(channel), origin_name(origin), Number{seq});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HashFound& m) {
  auto& [channel, origin, seq, hash] = m;
  ar(channel_name(channel), origin_name(origin), Number{seq}, Bits64{hash});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SizeReport& m) {
  auto& [drawing, bytes] = m;
  ar(channel_name(drawing), Number{bytes});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, BacklogReport& m) {
  auto& [has_backlog] = m;
  ar(has_backlog);
}

// ---- links: removed strokes ----------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HistoryPull& m) {
  auto& [request, channel, cursor] = m;
  ar(Bits64{request}, channel_name(channel), cursor);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HistoryRun& m) {
  auto& [request, run] = m;
  ar(Bits64{request}, run);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HistoryDone& m) {
  auto& [request, channel, more, needs_resync] = m;
  ar(Bits64{request}, channel_name(channel), more, needs_resync);
}

// ---- links: anti-entropy --------------------------------------------------------------------------------------------

constexpr std::size_t kDigestNodeBytes = 17;
constexpr std::uint8_t kDigestDepthMax = 16;

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const DigestNode& node) {
  ar.byte(node.depth);
  ar.fixed64(node.prefix);
  ar.fixed64(node.hash);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, DigestNode& node) {
  auto& [depth, prefix, hash] = node;
  depth = static_cast<std::uint8_t>(checked_number(ar.byte(), 0, kDigestDepthMax));
  prefix = ar.fixed64();
  hash = ar.fixed64();
  const std::uint64_t below = depth == kDigestDepthMax ? 0 : ~std::uint64_t{0} >> (4U * depth);
  if ((prefix & below) != 0) throw Malformed("a prefix longer than its depth");
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Digest& m) {
  auto& [comparison, nodes] = m;
  ar(Bits64{comparison}, List{nodes, kDigestNodeBytes});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, DigestReply& m) {
  auto& [comparison, children] = m;
  ar(Bits64{comparison}, List{children, kDigestNodeBytes});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HandoverQuery& m) {
  auto& [token, knew, needs_resync] = m;
  ar(Bits64{token}, Name{knew, valid_epoch_or_none}, needs_resync);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HandoverDone& m) {
  auto& [token] = m;
  ar(Bits64{token});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, LossReport& m) {
  auto& [is_lost, last] = m;
  auto& [since_us, is_resolved, nodes] = last;
  ar(is_lost, Number{since_us}, is_resolved, NameList{nodes, valid_node_id, DiskLoss::kNodesMax});
}

// ---- links: duplicates ----------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, OpQuery& m) {
  auto& [request, channel, client, op] = m;
  ar(Bits64{request}, channel_name(channel), client_name(client), Number{op, 1});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, OpAnswer& m) {
  auto& [request, found, origin, seq, ts, data_hash, removed] = m;
  ar(Bits64{request}, found, removed);
  if (found && !removed) ar(origin_name(origin), seq_from_1(seq), Number{ts}, Bits64{data_hash});
}

// ---- links: signals and presence ------------------------------------------------------------------------------------

constexpr std::size_t kPresentBytesMin = sizeof(ConnId) + kNameBytesMin + 1;

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SignalMessage& m) {
  auto& [channel, signal] = m;
  auto& [client, key, data, user] = signal;
  ar(channel_name(channel), client_name(client), user_id(user), key_of_signal(key), Json{data});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, AddressedSignal& m) {
  auto& [to, message] = m;
  ar(client_name(to), message);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, User& m) {
  auto& [id, name, color] = m;
  ar(user_id(id));
  ar(Name{name, [](std::string_view text) { return valid_text(text, kUserNameBytesMax); }});
  ar(Name{color, [](std::string_view text) { return valid_text(text, kUserColorBytesMax); }});
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const PresenceEntry& m) {
  const auto& [conn, client, user] = m;
  ar.fixed64(conn);
  put_name(ar, client);
  ar(user == nullptr ? User{} : *user);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, PresenceEntry& m) {
  auto& [conn, client, user] = m;
  User read;
  ar(Bits64{conn}, client_name(client), read);
  if (!read.id.empty() || !read.name.empty() || !read.color.empty())
    user = std::make_shared<const User>(std::move(read));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, PresenceFull& m) {
  auto& [channel, version, present] = m;
  ar(channel_name(channel), counter(version), List{present, kPresentBytesMin});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, PresenceDelta& m) {
  auto& [channel, from, joined, left] = m;
  ar(channel_name(channel), counter(from), List{joined, kPresentBytesMin}, Bits64List{left});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, PresenceWant& m) {
  auto& [channel] = m;
  ar(channel_name(channel));
}

// ---- links: the node list ------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ListProgress& m) {
  auto& [list_hash, stage, receiver_joins] = m;
  ar(Bits64{list_hash}, EnumByte{stage, ListProgress::Stage::taken}, receiver_joins);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, DroppingCopies& m) {
  auto& [channels] = m;
  ar(NameList{channels, valid_channel});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, MayDropCopies& m) {
  auto& [batch, list_hash] = m;
  ar(Bits64{batch}, Bits64{list_hash});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, DropCopies& m) {
  auto& [batch, list_hash] = m;
  ar(Bits64{batch}, Bits64{list_hash});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, NodesGivenUp& m) {
  auto& [list_hash, nodes] = m;
  ar(Bits64{list_hash}, NameList{nodes, valid_node_id});
}

// ---- whole messages -------------------------------------------------------------------------------------------------

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, GossipMessage& m) {
  auto& [node, epoch, body] = m;
  ar(Name{node, valid_node_id}, Name{epoch, valid_epoch}, body);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Profile& m) {
  auto& [capabilities, cluster, has_agreed_list, is_removed, has_uncounted, may_lack_strokes, standing, addresses,
         witnessed] = m;
  auto& [value, parent, is_of_copy] = cluster;
  ar(Bits64{capabilities}, Bits64{value}, Bits64{parent}, is_of_copy, has_agreed_list, is_removed, has_uncounted,
     may_lack_strokes);
  ar(EnumByte{standing, Standing::verified}, Bits64{addresses});
  auto& [epoch, commits] = witnessed;
  ar(Name{epoch, valid_epoch_or_none}, Number{commits});
}

/// The fields before the profile.
template <class Archive>
void pass_head(Archive& ar, Hello& m) {
  auto& [node, epoch, list_hash, accepts, probe, gossip_key, profile] = m;
  ar(Name{node, valid_node_id}, Name{epoch, valid_epoch}, Bits64{list_hash}, Name{accepts, valid_epoch_or_none}, probe);
  ar(Name{gossip_key, [](std::string_view key) { return key.empty() || key.size() == kGossipKeyBytes; }});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Hello& m) {
  pass_head(ar, m);
  ar(m.profile);
  if constexpr (Archive::is_loading::value) ar.bytes(ar.remaining());  // fields of later releases
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Frame& m) {
  auto& [messages] = m;
  ar(List{messages, 1});
}

}  // namespace inkmesh::wire
