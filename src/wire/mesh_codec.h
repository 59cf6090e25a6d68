// Mesh messages to bytes and back. cereal lives behind this header alone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/mesh_message.h"
#include "model/backup_call.h"

namespace inkmesh::wire {

/// The version of the mesh protocol. Hello and gossip begin with it; frames follow a Hello and have the same version.
extern const std::uint8_t kMeshVersion;

/// A frame larger than kLinkFrameBytesMax is a mistake of the core: the receiver refuses it. A StrokeRun without
/// strokes, with a gap in its seqs, or with strokes of several channels or origins ends the process.
/// `spare`: an earlier result, whose memory is used again.
std::string encode(const Frame& frame, std::string spare = {});
std::string encode(const Hello& hello);
std::string encode(const GossipMessage& message);
std::string encode(const BackupRequest& request);
std::string encode(const BackupAnswer& answer);

/// The version of a Hello or of gossip; 0 for no bytes.
std::uint8_t version_of(std::string_view bytes);
/// The sender of a Hello of any version. Nothing when the bytes name none.
std::optional<NodeId> sender_of(std::string_view hello);
/// True for a Hello of this version that lacks one of kRequiredCapabilities. Its sender cannot share a cluster with this node.
bool is_outdated(std::string_view hello);

/// Nothing when the bytes are not exactly one well-formed message of this version, of at most kLinkFrameBytesMax bytes:
/// every count is held to the bytes that remain before anything is allocated, every name and number to its range, all
/// that is allocated to 64 MiB. A stroke's data is held to its size only: peers have checked its JSON. Never throws for
/// what the bytes hold.
std::optional<Frame> decode_frame(std::string_view bytes);
std::optional<Hello> decode_hello(std::string_view bytes);
std::optional<GossipMessage> decode_gossip(std::string_view bytes);
std::optional<BackupRequest> decode_backup_request(std::string_view bytes);
std::optional<BackupAnswer> decode_backup_answer(std::string_view bytes);

}  // namespace inkmesh::wire
