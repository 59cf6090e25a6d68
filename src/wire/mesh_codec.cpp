// The bytes of the mesh messages. mesh_fields.h writes and reads them.
//
//   byte       8 bits
//   u64        8 bytes, the lowest first
//   number     a varint, 0 to 2^53 - 1: 7 bits in each byte, the lowest first; the high bit is set in all bytes but the
//              last. Only the shortest form is valid.
//   counter    a varint, 0 to 2^64 - 2
//   delta      a varint of 64 bits in zigzag encoding (the lowest bit is the sign): the difference to the same field of
//              the stroke before; for the first stroke, to 0
//   flag       a byte, 0 or 1
//   x*         a count (number), then that many x
//   [x]        present only under the condition that is named
//
// In every version a Hello begins with version and node, so that a node can tell which peer uses another version. A new
// message needs a new tag and a Capability, and a new field of a Hello goes to the end of its profile. Any other change of
// these bytes needs a new version.
//
//   gossip    := version node epoch (0x01 heartbeat | 0x02 interest_delta)
//   hello     := version node epoch list_hash:u64 accepts:known_epoch probe:flag gossip_key profile
//   profile   := capabilities:u64 cluster:u64 parent:u64 is_of_copy:flag has_agreed_list:flag is_removed:flag
//                has_uncounted:flag may_lack_strokes:flag standing:byte addresses:u64 witnessed byte...
//                                                  the last bytes are for later releases, and are ignored
//   witnessed := known_epoch commits:number
//   frame     := message*
//   version   := byte                              kMeshVersion
//   message   := tag:byte body                     the tags: kTag in mesh_tags.h
//
//   node, epoch, origin, channel, client := length:byte character...
//   known_epoch    := epoch | 0x00                 0x00: none
//   gossip_key     := 0x20 byte{32} | 0x00         0x00: gossip is not encrypted
//   user, text     := length:byte byte...          UTF-8; an empty user: none
//   seq, op        := number                       from 1
//   ts             := number                       microseconds since 1970
//   json           := length:number byte...        1 to 65,536 bytes, not parsed
//   cursor         := (origin seq)*                origins in ascending order, each once
//
//   heartbeat      := interest_version:counter interest_digest:u64 wall:ts full:flag needs_resync:flag
//   interest_delta := from:counter opened:u64* closed:u64*
//
//   interest_want  :=
//   interest_full  := version:counter channels:u64*
//   run            := channel origin repair:flag first:seq entry*               at least one; numbered from `first`
//   entry          := (stroke | gap) [removes:ranges]                           removes: of origins; if bit 1 is set
//   stroke         := size:number author ts:delta op:delta byte...              size: 8 * bytes of data + 2 * removes + duplicate
//   gap            := 4 | 6 length:number ts:delta running_hash:u64 ops:ranges  6: it has removes. ops: of clients
//   author         := client user | 0x00                                        0x00: the author of the stroke before
//   ranges         := length:number byte...                                     RangeSet::to_bytes()
//   pull           := request:u64 channel cursor interested:flag
//   pull_done      := request:u64 channel heads:cursor more:flag complete:flag needs_resync:flag
//   heads          := (confirm | offer | heads_wanted)*
//   confirm        := channel heads:cursor 0x00
//   offer          := channel heads:cursor 0x01 hash:u64                        heads: at least one
//   heads_wanted   := channel 0x00 0x01 hash:u64                                hash: 0, and not read
//   fetch          := channel origin first:seq last:seq
//   lacks_stroke, hash_wanted := channel origin number
//   hash_found     := channel origin number hash:u64
//   size_report    := channel bytes:number
//   backlog_report := has_backlog:flag
//   history_pull   := request:u64 channel cursor
//   history_run    := request:u64 run
//   history_done   := request:u64 channel more:flag needs_resync:flag
//   store_full     :=
//   stored         := commits:number
//   digest         := comparison:u64 digest_node*
//   digest_reply   := comparison:u64 digest_node*
//   digest_node    := depth:byte prefix:u64 hash:u64                            depth: 0 to 16 hexadecimal digits of
//                                                                               prefix, whose other digits are 0
//   handover_query := token:u64 knew:known_epoch needs_resync:flag
//   handover_done  := token:u64
//   loss_report    := is_lost:flag since:ts is_resolved:flag node*               up to 50 nodes
//   op_query       := request:u64 channel client op
//   op_answer      := request:u64 found:flag removed:flag [origin seq ts data_hash:u64]   the rest: if found and not removed
//   signal         := channel client user key json                                   key: a client's name, or empty
//   presence_full  := channel version:counter present*
//   present        := conn:u64 client user name:text color:text
//   presence_delta := channel from:counter joined:present* left:u64*
//   presence_want  := channel
//   addressed      := to:client signal
//   unfit, uncounted :=
//   list_progress  := list_hash:u64 stage:byte receiver_joins:flag
//   dropping_copies := channel*
//   may_drop_copies, drop_copies := batch:u64 list_hash:u64
//   nodes_given_up := list_hash:u64 node*
//
//   survey_question := request:u64 (0x72 changes_wanted | 0x74 connections_wanted | backup_question |
//                      0x77 status_wanted | 0x7A kind:byte names_wanted)
//   status_wanted   := channel | 0x00
//   changes_wanted  := position prefix limit:number                                  limit: 1 to 1,000
//   names_wanted    := of_documents:flag prefix after:(channel | 0x00) limit:number
//   connections_wanted := (channel | 0x00) user
//   position        := epoch number | 0x00
//   prefix          := length:byte byte...                                           up to 128 bytes
//   survey_answer   := request:u64 quality:byte list_hash:u64 (0x72 change_page | 0x74 connection_page | backup_page |
//                      0x77 status_report | 0x7A size_page)
//   size_page       := name_page drawing_bytes:number (0x00 | 0x01 bytes:number)...      one for each drawing
//   status_report   := length:number byte...                                         0 to 2 MiB of JSON, not parsed
//   change_page     := drawing* reached:position more:flag is_reset:flag
//   name_page       := drawing* reached:(channel | 0x00)
//   drawing         := channel version:u64 ts | 0x00 0x10 deleted_id:byte{16}
//   connection_page := (client:text user open:channel* open_count:number)* total:number
//
//   backup_question := 0x75 copy_position | 0x76 (channel after:cursor (0x00 | 0x01 origin last:number))* |
//                      0x78 given_log* resolves_loss:ts | 0x79 aged_stroke* is_from_folder:flag | 0x7B backup_notice
//   backup_page     := 0x75 (channel cursor)* reached:copy_position more:flag is_reset:flag channels:number | 0x76 (run*)* more:flag |
//                      0x78 refusal:byte receipt* unresolved_loss:ts | 0x79 state:byte homes:node* | 0x7B
//   backup_notice   := (0x00 | 0x01 age_s:number) (0x00 | 0x01 warn_after_s:number) result:byte
//   given_log       := running_hash:u64 (0x00 channel origin after:number | 0x01 run)
//   receipt         := state:byte head:number (node | 0x00) lost:(first:seq last:seq)*
//   aged_stroke     := run age_minutes:number                                        one stroke; 1 to 1,000 of one channel
//   copy_position   := is_scanned:flag scanned_upto:(channel | 0x00) position
//   backup_request  := version node* backup_question                                 the body of POST /backup
//   backup_answer   := version cluster:u64 list_hash:u64 (node quality:byte)* complete:flag backup_page
//                      (channels:text days:number history_days:number)* ack:number
#include "wire/mesh_codec.h"

#include <type_traits>
#include <utility>

#include "model/feed.h"
#include "wire/byte_archive.h"
#include "wire/mesh_fields.h"

namespace inkmesh::wire {
namespace {

/// The memory that decoding one message may allocate. The largest valid frame needs a fraction of it.
constexpr std::size_t kDecodedBytesMax = 16 * kLinkFrameBytesMax;

/// An estimate of a frame's size, so that it is built in one allocation.
std::size_t bytes_of(const Frame& frame) {
  constexpr std::size_t stroke_bytes = 32;
  constexpr std::size_t message_bytes = 128;
  std::size_t bytes = message_bytes * (frame.messages.size() + 1);
  for (const LinkMessage& message : frame.messages) {
    if (const auto* run = std::get_if<StrokeRun>(&message)) {
      for (const StrokePtr& stroke : run->strokes)
        bytes +=
            stroke_bytes + stroke->data.size() + (stroke->removes == nullptr ? 0 : stroke->removes->memory_bytes());
    } else if (const auto* full = std::get_if<InterestFull>(&message)) {
      bytes += full->channels.size() * sizeof(std::uint64_t);
    }
  }
  return bytes;
}

template <class Message>
std::string encode_as(const Message& message, std::size_t bytes, std::string spare = {}) {
  ByteWriter ar(bytes, std::move(spare));
  if (!std::is_same_v<Message, Frame>) ar.byte(kMeshVersion);
  ar(message);
  return ar.take();
}

template <class Message>
std::optional<Message> decode_as(std::string_view bytes) {
  if (bytes.size() > kLinkFrameBytesMax) return std::nullopt;
  try {
    BoundedReader ar(bytes, kDecodedBytesMax);
    if (!std::is_same_v<Message, Frame> && ar.byte() != kMeshVersion) return std::nullopt;
    std::optional<Message> message(std::in_place);
    ar(*message);
    if (ar.remaining() != 0) return std::nullopt;
    return message;
  } catch (const Malformed&) {
    return std::nullopt;
  }
}

}  // namespace

std::uint8_t version_of(std::string_view bytes) {
  return bytes.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(bytes.front());
}

std::optional<NodeId> sender_of(std::string_view hello) {
  if (hello.size() < 2) return std::nullopt;
  const std::size_t size = static_cast<unsigned char>(hello[1]);
  const std::string_view name = hello.substr(2, size);
  return name.size() == size && valid_node_id(name) ? std::optional(NodeId(name)) : std::nullopt;
}

bool is_outdated(std::string_view hello) {
  try {
    BoundedReader ar(hello, kDecodedBytesMax);
    if (ar.byte() != kMeshVersion) return false;
    Hello head;
    pass_head(ar, head);
    std::uint64_t capabilities = 0;
    if (ar.remaining() != 0) ar(Bits64{capabilities});
    return (capabilities & kRequiredCapabilities) != kRequiredCapabilities;
  } catch (const Malformed&) {
    return false;
  }
}

std::string encode(const Frame& frame, std::string spare) {
  return encode_as(frame, bytes_of(frame), std::move(spare));
}

std::string encode(const Hello& hello) {
  return encode_as(hello, 96);
}

std::string encode(const GossipMessage& message) {
  constexpr std::size_t heartbeat_bytes = 128;
  const auto* delta = std::get_if<InterestDelta>(&message.body);
  const std::size_t channels = delta == nullptr ? 0 : delta->opened.size() + delta->closed.size();
  return encode_as(message, heartbeat_bytes + channels * sizeof(std::uint64_t));
}

std::string encode(const BackupRequest& request) {
  return encode_as(request, core::bytes_max_of(request.question) + 256);
}

std::string encode(const BackupAnswer& answer) {
  return encode_as(answer, core::bytes_max_of(answer.findings) + 1024);
}

std::optional<BackupRequest> decode_backup_request(std::string_view bytes) {
  return decode_as<BackupRequest>(bytes);
}

std::optional<BackupAnswer> decode_backup_answer(std::string_view bytes) {
  return decode_as<BackupAnswer>(bytes);
}

std::optional<Frame> decode_frame(std::string_view bytes) {
  return decode_as<Frame>(bytes);
}

std::optional<Hello> decode_hello(std::string_view bytes) {
  return decode_as<Hello>(bytes);
}

std::optional<GossipMessage> decode_gossip(std::string_view bytes) {
  return decode_as<GossipMessage>(bytes);
}

}  // namespace inkmesh::wire
