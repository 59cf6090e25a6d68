// The basic types and bounds of inkmesh. Headers in include/ use the standard library only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace inkmesh {

/// A node's id in cluster.yaml: 1 to 32 of `A-Z a-z 0-9 _ -`.
using NodeId = std::string;

/// One process of a node, from its start to its end: 40 random bits as 8 characters, see epoch_from_bits().
using Epoch = std::string;
constexpr std::size_t kEpochBytes = 8;

/// The process that numbered a stroke: node id, `~`, epoch, as in `ws1~5k2m9x1q`.
using Origin = std::string;

/// A named stream of strokes. See valid_channel(). A file of a drawing is a channel of its own, see file_channel().
using Channel = std::string;

/// The channel whose strokes name deleted channels. Every node stores it, and no client can open it.
inline const Channel kDeletionsChannel = "inkmesh:deletions";

/// A client that numbers its publishes: a browser tab, a program. See valid_client().
using ClientName = std::string;

/// A stroke's number in its channel and origin: 1, 2, 3, ... without gaps. 0: none.
using Seq = std::uint64_t;

/// The client's own number of a publish, 1 to kNumberMax. With it a repeated publish is recognized.
using Op = std::uint64_t;

/// Microseconds since 1970, 0 to kNumberMax.
using TimeUs = std::uint64_t;

/// Milliseconds of the monotonic clock. Only differences have a meaning.
using MonotonicMs = std::uint64_t;

/// A WebSocket connection or an HTTP request of this node. Never used twice in a process.
/// From the highest bits down, it holds the server shard, the ConnKind and a counter, so sorted ids are grouped by shard and kind.
using ConnId = std::uint64_t;

/// Who gets the answers for a ConnId.
enum class ConnKind : std::uint8_t {
  text,      ///< a WebSocket client that reads JSON
  document,  ///< the node itself, which reads a Yjs document for all its editors
  binary,    ///< a WebSocket client that reads binary frames
  http,      ///< an HTTP request
  transfer,  ///< the upload or download of a Yjs document for an HTTP request
  stream,    ///< an HTTP request that reads one channel as server-sent events
  plain,     ///< the same in the plain form: one event for each stroke that is painted, with only its data
};

constexpr unsigned kConnShardShift = 56;
constexpr unsigned kConnKindShift = 53;
constexpr ConnId kConnCounterMax = (ConnId{1} << kConnKindShift) - 1;

constexpr ConnKind kind_of(ConnId conn) {
  return static_cast<ConnKind>(conn >> kConnKindShift & 7U);
}
/// The id with the same shard and counter as `conn`.
constexpr ConnId conn_as(ConnKind kind, ConnId conn) {
  return (conn & ~(ConnId{7} << kConnKindShift)) | ConnId{static_cast<std::uint8_t>(kind)} << kConnKindShift;
}
constexpr bool is_http(ConnId conn) {
  return kind_of(conn) == ConnKind::http || kind_of(conn) == ConnKind::transfer;
}
constexpr bool is_stream(ConnKind kind) {
  return kind == ConnKind::stream || kind == ConnKind::plain;
}
constexpr bool is_stream(ConnId conn) {
  return is_stream(kind_of(conn));
}
constexpr bool is_plain(ConnId conn) {
  return kind_of(conn) == ConnKind::plain;
}
constexpr unsigned shard_of(ConnId conn) {
  return static_cast<unsigned>(conn >> kConnShardShift);
}

/// A client's own number of a request, 0 to kNumberMax. The answer carries it too.
using RequestId = std::uint64_t;

/// Identifies a request of the core to the store. Never used twice in a process.
using Ticket = std::uint64_t;

/// Immutable bytes shared between threads.
using SharedBytes = std::shared_ptr<const std::string>;

/// The largest whole number that every JSON parser reads exactly, 2^53 - 1. Larger ones are refused.
constexpr std::uint64_t kNumberMax = (std::uint64_t{1} << 53) - 1;

constexpr std::size_t kChannelBytesMax = 128;
constexpr std::size_t kFileNameBytes = 64;
constexpr std::size_t kFileChannelBytesMax = kChannelBytesMax + 1 + kFileNameBytes;
constexpr std::size_t kClientBytesMax = 64;
constexpr std::size_t kNodeIdBytesMax = 32;
constexpr std::size_t kOriginBytesMax = kNodeIdBytesMax + 1 + 8;
constexpr std::size_t kForeignOriginBytesMax = 64;
constexpr std::size_t kDataBytesMax = std::size_t{64} * 1024;
constexpr int kDataDepthMax = 64;
constexpr std::size_t kRemovesBytesMax = std::size_t{48} * 1024;
constexpr std::size_t kBatchBytesMax = std::size_t{256} * 1024;
constexpr std::size_t kFrameBytesMax = std::size_t{96} * 1024;
constexpr std::size_t kFileBytesMax = std::size_t{10} << 20;

/// Both clocks, read once for a turn of the core.
struct Now {
  MonotonicMs monotonic_ms = 0;
  TimeUs wall_us = 0;
};

/// True for 1 to 128 bytes of `A-Z a-z 0-9 _ . : -`, and for the channel of a file.
bool valid_channel(std::string_view name);
/// True for the channels that clients may name: neither for kDeletionsChannel nor for files.
bool valid_client_channel(std::string_view name);
/// True for the name of a file: its SHA-256 as 64 digits `0-9 a-f`.
bool valid_file_name(std::string_view name);
/// True for the content type of a file: up to 100 printable ASCII characters but `"` and `\`. It becomes a header.
bool valid_file_type(std::string_view type);
/// `drawing/file`. The channel is stored at the same nodes as the drawing, and deleted with it.
Channel file_channel(std::string_view drawing, std::string_view file);
/// The channel of the document that Yjs clients edit together. It is stored and deleted with the drawing, as its files are, and
/// has a name that no file can have. So clients cannot name it, and only nodes read and write it (docs/internals/decisions.md).
Channel document_channel(std::string_view drawing);
bool is_document(std::string_view channel);
/// True for the result of file_channel(), unless it is a document.
bool is_file(std::string_view channel);
/// The drawing that a file's channel belongs to. Other channels belong to themselves.
std::string_view drawing_of(std::string_view channel);
/// True for 1 to 64 bytes of `A-Z a-z 0-9 _ . : -`.
bool valid_client(std::string_view name);
/// True for the `client` of a stroke: a client's name, or the origin of a node that has removed strokes by itself.
bool valid_author(std::string_view name);
/// True for 1 to 32 bytes of `A-Z a-z 0-9 _ -`.
bool valid_node_id(std::string_view id);
/// True for a node id, `~`, and 8 characters of `0-9 a-z`.
bool valid_origin(std::string_view origin);
/// True for 1 to 64 printable ASCII characters but `"` and `\`: what a client's cursor may name. An origin of another
/// form is unknown to this node.
bool plausible_origin(std::string_view origin);

/// 40 bits as 8 characters of the alphabet `0-9 a-h j k m n p q r s t v w x y z` (Crockford's base32, lower case).
Epoch epoch_from_bits(std::uint64_t bits);

/// `node~epoch`.
Origin make_origin(const NodeId& node, const Epoch& epoch);
/// The part of an origin before `~`.
std::string_view node_of(std::string_view origin);

}  // namespace inkmesh
