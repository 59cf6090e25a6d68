// The byte that tells the kinds of mesh messages apart, and variants of messages as bytes.
#pragma once

#include <cstdint>
#include <type_traits>
#include <variant>

#include "inkmesh/mesh_message.h"
#include "wire/byte_archive.h"

namespace inkmesh::wire {

/// The tag of each alternative; 0: there is none. Never reused for anything else within one version.
/// Retired: 0x2F, 0x60, 0x61 and 0x73.
template <class Message>
constexpr std::uint8_t tag_of() {
  if (std::is_same_v<Message, Heartbeat>) return 0x01;
  if (std::is_same_v<Message, InterestDelta>) return 0x02;
  if (std::is_same_v<Message, InterestWant>) return 0x10;
  if (std::is_same_v<Message, InterestFull>) return 0x11;
  if (std::is_same_v<Message, StrokeRun>) return 0x20;
  if (std::is_same_v<Message, Pull>) return 0x22;
  if (std::is_same_v<Message, PullDone>) return 0x23;
  if (std::is_same_v<Message, Heads>) return 0x24;
  if (std::is_same_v<Message, Fetch>) return 0x25;
  if (std::is_same_v<Message, StoreFull>) return 0x27;
  if (std::is_same_v<Message, Stored>) return 0x28;
  if (std::is_same_v<Message, LacksStroke>) return 0x29;
  if (std::is_same_v<Message, HashWanted>) return 0x2A;
  if (std::is_same_v<Message, HashFound>) return 0x2B;
  if (std::is_same_v<Message, HistoryPull>) return 0x2C;
  if (std::is_same_v<Message, HistoryRun>) return 0x2D;
  if (std::is_same_v<Message, HistoryDone>) return 0x2E;
  if (std::is_same_v<Message, Digest>) return 0x30;
  if (std::is_same_v<Message, DigestReply>) return 0x31;
  if (std::is_same_v<Message, HandoverQuery>) return 0x33;
  if (std::is_same_v<Message, HandoverDone>) return 0x34;
  if (std::is_same_v<Message, LossReport>) return 0x35;
  if (std::is_same_v<Message, OpQuery>) return 0x40;
  if (std::is_same_v<Message, OpAnswer>) return 0x41;
  if (std::is_same_v<Message, SignalMessage>) return 0x50;
  if (std::is_same_v<Message, PresenceFull>) return 0x51;
  if (std::is_same_v<Message, PresenceDelta>) return 0x52;
  if (std::is_same_v<Message, PresenceWant>) return 0x53;
  if (std::is_same_v<Message, AddressedSignal>) return 0x54;
  if (std::is_same_v<Message, NodesGivenUp>) return 0x62;
  if (std::is_same_v<Message, Unfit>) return 0x63;
  if (std::is_same_v<Message, ListProgress>) return 0x64;
  if (std::is_same_v<Message, Uncounted>) return 0x65;
  if (std::is_same_v<Message, DroppingCopies>) return 0x66;
  if (std::is_same_v<Message, MayDropCopies>) return 0x67;
  if (std::is_same_v<Message, DropCopies>) return 0x68;
  if (std::is_same_v<Message, SizeReport>) return 0x69;
  if (std::is_same_v<Message, BacklogReport>) return 0x6A;
  if (std::is_same_v<Message, SurveyQuestion>) return 0x70;
  if (std::is_same_v<Message, SurveyAnswer>) return 0x71;
  if (std::is_same_v<Message, ChangesWanted> || std::is_same_v<Message, ChangePage>) return 0x72;
  if (std::is_same_v<Message, ConnectionsWanted> || std::is_same_v<Message, ConnectionPage>) return 0x74;
  if (std::is_same_v<Message, CopiesWanted> || std::is_same_v<Message, CopyPage>) return 0x75;
  if (std::is_same_v<Message, StrokesWanted> || std::is_same_v<Message, StrokePage>) return 0x76;
  if (std::is_same_v<Message, StatusWanted> || std::is_same_v<Message, StatusReport>) return 0x77;
  if (std::is_same_v<Message, LogsGiven> || std::is_same_v<Message, Receipts>) return 0x78;
  if (std::is_same_v<Message, HistoryGiven> || std::is_same_v<Message, HistoryReceipt>) return 0x79;
  if (std::is_same_v<Message, SizesWanted> || std::is_same_v<Message, SizePage>) return 0x7A;
  if (std::is_same_v<Message, BackupNotice> || std::is_same_v<Message, BackupNoted>) return 0x7B;
  return 0;
}
template <class Message>
inline constexpr std::uint8_t kTag = tag_of<Message>();

/// A variant is its alternative's tag and body.
template <class... Messages>
void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const std::variant<Messages...>& any) {
  static_assert(((kTag<Messages> != 0) && ...), "a message without a tag");
  const auto write = [&ar](const auto& message) {
    ar.byte(kTag<std::decay_t<decltype(message)>>);
    ar(message);
  };
  std::visit(write, any);
}

/// Reads a `Message` if the tag is its own. Otherwise reads nothing and returns false.
template <class Message, class Any>
bool load_if_tagged(BoundedReader& ar, std::uint8_t tag, Any& any) {
  if (tag != kTag<Message>) return false;
  ar(any.template emplace<Message>());
  return true;
}

template <class... Messages>
void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, std::variant<Messages...>& any) {
  const std::uint8_t tag = ar.byte();
  if (!(load_if_tagged<Messages>(ar, tag, any) || ...)) throw Malformed("an unknown tag");
}

}  // namespace inkmesh::wire
