// The copies of strokes on other nodes, as far as this node knows. A peer tells how far it has stored each origin's strokes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/log/basics.h"

namespace inkmesh::core {

class PeerCopies : Basics {
 public:
  explicit PeerCopies(const Basics& basics) : Basics(basics) {}

  /// The record of the peer's copy, made when there is none.
  PeerProgress& of(NodeIx peer, OriginLog& origin_log) const;
  /// Null when nothing is known of it.
  const PeerProgress* find(NodeIx peer, const OriginLog& origin_log) const;
  /// The process that it is about still runs, as far as is known.
  bool valid(const PeerProgress& progress) const {
    return progress.session >= membership_.process_began(progress.peer);
  }

  /// The peer has all strokes of the origin that are committed here.
  bool has_all(NodeIx peer, const OriginLog& origin_log) const;
  /// The peer is up and has the channel's strokes up to that cursor.
  bool has(NodeIx peer, const ChannelLog& log, const Cursor& upto) const;
  /// The disks that have the origin's strokes up to `seq`: this node's, and those of peers that have confirmed them, even if they are
  /// down. It is for invariants, so it shares no code with the rules that count a quorum.
  std::size_t disks_with(const OriginLog& origin_log, Seq seq) const;
  /// The strokes of the channel that are committed here, and maybe not at the peer.
  std::uint64_t missing_at(NodeIx peer, const ChannelLog& log) const;
  /// No acknowledgement waits for this node's copy of the origin's strokes that the peer has sent: the peer has numbered them, and gets
  /// enough copies from homes that come before this node in the channel's order.
  bool is_spare(NodeIx peer, const ChannelLog& log, const Origin& origin) const;
  /// Asks the peer how far it has stored the channel.
  void ask(NodeIx peer, const ChannelLog& log) const;
};

}  // namespace inkmesh::core
