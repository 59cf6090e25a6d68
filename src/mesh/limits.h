// Times and bounds of the mesh. ZeroMQ's defaults wait for ever and buffer without limit, so every one is set.
#pragma once

#include <chrono>
#include <cstddef>

#include "inkmesh/mesh_message.h"

namespace inkmesh::mesh {

using std::chrono::milliseconds;

/// Both ends of a link introduce themselves again after this time.
constexpr milliseconds kHelloInterval{500};
/// A link whose other end sends nothing for this long, and up to an interval more, is cut. About the core's limit for a peer
/// with a link: the loop answers Hellos itself, and one that is late is not dead. It is counted in beats, so it varies by a twentieth
/// while they shift (beat_phase.h).
constexpr milliseconds kLinkTimeout{2000};
/// If a peer's gossip stops for this long, or does not begin although it has a link, it is connected again. Peers send some every half second.
constexpr milliseconds kGossipSilence{2000};
/// After this time without it, something must be between the nodes that lets no gossip pass.
constexpr milliseconds kGossipLost{10'000};
/// Sent bytes that stay unconfirmed for this long break the TCP connection.
constexpr milliseconds kTcpMaxRetransmit{3000};
/// Well over a mesh's round trip, and well under what people wait for once a partition has healed.
constexpr milliseconds kConnectTimeout{700};
constexpr milliseconds kHandshakeTimeout{2000};
constexpr milliseconds kReconnect{50};
constexpr milliseconds kReconnectMax{300};
/// After this time without an answer from the name server the last known address is dialled.
constexpr milliseconds kLookUpWait{200};
/// How long the end of the process may wait for queued frames.
constexpr milliseconds kLinger{250};

constexpr std::size_t kMaxMessageBytes = kLinkFrameBytesMax + 4096;
/// The bytes that a process may send before it has introduced itself.
constexpr std::size_t kHelloBytesMax = 256;

}  // namespace inkmesh::mesh
