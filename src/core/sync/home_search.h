// The search for cold extra copies that their homes lack. Anti-entropy compares only what two homes share.
//
// The homes have confirmed each cold channel that does not count as changed. A restart of either node leaves that true. So the whole
// store is searched only
//   - for a peer whose store may have lost strokes,
//   - for all peers, if a node list comes in force without a move, or if the index is new.
// Anti-entropy does not compare histories, so the search also hands these off, including those of shared channels.
// The meta entry kSearchedMark has the hash of the list for which the second kind has ended.
#pragma once

#include <map>
#include <string>

#include "core/log/basics.h"
#include "core/log/due_channels.h"
#include "core/replication/offering.h"
#include "core/replication/replication.h"

namespace inkmesh::core {

class HomeSearch : Basics {
 public:
  HomeSearch(const Basics& basics, Replication& replication, HistoryHandoff& history, const DueChannels& due)
      : Basics(basics), replication_(replication), history_(history), due_(due) {}

  /// In the first turn. `meta`: see CoreSettings.
  void start(const std::map<std::string, std::string>& meta);
  /// Another list is in force. `has_moved`: its homes have confirmed all channels.
  void on_list(bool has_moved);
  /// `needs_resync`: as in the peer's HandoverQuery.
  void on_query(NodeIx peer, bool needs_resync);
  /// The node is no contact any more.
  void forget(NodeIx peer) {
    peers_[peer] = {};
  }
  /// With each tick and each answer of the index.
  void advance();

  /// Further strokes may have to be offered to the peer, of loaded or cold channels.
  bool searches(NodeIx peer) const {
    return replication_.searches(peer) || replication_.has_dropped(peer) || !due_.has_woken_changed() ||
           !peers_[peer].offering.is_done();
  }

 private:
  struct Peer {
    Offering offering;
    Epoch refilled;             ///< the peer's process for whose resync a search has begun
    std::uint32_t session = 0;  ///< with the peer, in which the open offers were made
  };

  void begin(NodeIx peer);
  void set_mark(std::string mark);

  Replication& replication_;
  HistoryHandoff& history_;
  const DueChannels& due_;
  ByPeer<Peer> peers_;
  std::string mark_;  ///< as in the store
};

}  // namespace inkmesh::core
