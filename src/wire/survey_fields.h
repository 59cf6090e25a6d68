// The fields of the messages of surveys, for mesh_fields.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "inkmesh/survey.h"
#include "model/backup_call.h"
#include "wire/backup_fields.h"
#include "wire/byte_archive.h"
#include "wire/mesh_tags.h"
#include "wire/mesh_values.h"

namespace inkmesh::wire {

inline Name prefix_text(std::string& value) {
  return {value, [](std::string_view prefix) { return prefix.size() <= kPrefixBytesMax; }};
}
inline Number entries_limit(std::uint64_t& value) {
  return {value, 1, kEntriesMax};
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, DrawingEntry& m) {
  auto& [channel, version, ts, deleted_id, bytes] = m;  // a SizePage adds the last one
  ar(channel_or_none(channel));
  if (channel.empty()) {
    ar(Name{deleted_id, [](std::string_view id) { return id.size() == kDrawingIdBytes; }});
  } else {
    ar(Bits64{version}, Number{ts});
  }
}
constexpr std::size_t kDrawingEntryBytesMin = kNameBytesMin + sizeof(std::uint64_t) + 1;

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ChangesWanted& m) {
  auto& [after, prefix, limit] = m;
  ar(after, prefix_text(prefix), entries_limit(limit));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, NamesWanted& m) {
  auto& [of_documents, prefix, after, limit] = m;
  ar(of_documents, prefix_text(prefix), channel_or_none(after), entries_limit(limit));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ConnectionsWanted& m) {
  auto& [channel, user] = m;
  ar(channel_or_none(channel), user_id(user));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ChangePage& m) {
  auto& [entries, reached, more, is_reset] = m;
  ar(List{entries, kDrawingEntryBytesMin, kEntriesMax}, reached, more, is_reset);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, NamePage& m) {
  auto& [entries, reached] = m;
  ar(List{entries, kDrawingEntryBytesMin, kEntriesMax}, channel_or_none(reached));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SizesWanted& m) {
  auto& [kind, names] = m;
  ar(EnumByte{kind, SizesWanted::Kind::files}, names);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SizePage& m) {
  auto& [names, drawing_bytes] = m;
  ar(names, Number{drawing_bytes});
  for (DrawingEntry& entry : names.entries) {
    bool is_measured = entry.bytes.has_value();
    ar(is_measured);
    if (is_measured) ar(Number{entry.bytes ? *entry.bytes : entry.bytes.emplace()});
  }
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ConnectionEntry& m) {
  auto& [client, user, open, open_count] = m;
  ar(Name{client, [](std::string_view name) { return valid_text(name, kClientBytesMax); }}, user_id(user));
  ar(NameList{open, valid_channel, kOpenChannelsListedMax});
  ar(Number{open_count, open.size()});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, ConnectionPage& m) {
  constexpr std::size_t entry_bytes_min = 4;
  auto& [entries, total] = m;
  ar(List{entries, entry_bytes_min, kConnectionsListedMax}, Number{total});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, StatusWanted& m) {
  auto& [channel] = m;
  ar(channel_or_none(channel));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, StatusReport& m) {
  auto& [json] = m;
  ar(Json{json, 0, kStatusBytesMax});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SurveyQuestion& m) {
  auto& [request, question] = m;
  ar(Bits64{request}, question);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, SurveyAnswer& m) {
  auto& [request, quality, list_hash, findings] = m;
  ar(Bits64{request}, EnumByte{quality, SurveyAnswer::Quality::whole}, Bits64{list_hash}, findings);
}

// ---- POST /backup ---------------------------------------------------------------------------------------------------

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const BackupRequest& m) {
  const auto& [nodes, question] = m;
  ar.varint(nodes.size());
  for (const NodeId& node : nodes)
    put_name(ar, node);
  ar(question);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, BackupRequest& m) {
  auto& [nodes, question] = m;
  ar(NameList{nodes, valid_node_id, kEntriesMax}, question);
  const auto* const strokes = std::get_if<StrokesWanted>(&question);
  const bool is_roll_call = strokes != nullptr && strokes->items.empty();
  if (!is_for_backup(question) || (nodes.size() != 1 && !is_roll_call)) throw Malformed("no question of a backup");
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, BackupAnswer::Node& m) {
  auto& [id, quality] = m;
  ar(Name{id, valid_node_id}, EnumByte{quality, SurveyAnswer::Quality::whole});
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const KeepRule& m) {
  put_name(ar, m.channels);
  ar.varint(m.days);
  ar.varint(m.history_days);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, KeepRule& m) {
  ar(Name{m.channels, [](std::string_view pattern) { return !pattern.empty(); }});
  for (std::uint32_t* const days : {&m.days, &m.history_days})
    *days = static_cast<std::uint32_t>(checked_number(ar.varint(), 0, UINT32_MAX));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, BackupAnswer& m) {
  auto& [cluster, list_hash, nodes, complete, findings, keep, ack] = m;
  ar(Bits64{cluster}, Bits64{list_hash}, List{nodes, kNameBytesMin + 1, kEntriesMax}, complete, findings,
     List{keep, kNameBytesMin + 2}, Number{ack, 1});
}

}  // namespace inkmesh::wire
