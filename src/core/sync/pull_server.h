// Answers peers from the store: pulls of strokes, damaged records that they need again, queries for ops.
//
// A peer pulls again when an answer takes too long. A channel is read once for all of its pulls, and the answer goes to
// the latest: otherwise a slow disk would have more to read the later it answers.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/sync/anti_entropy.h"

namespace inkmesh::core {

class PullServer : Basics {
 public:
  /// `waiting_max`: pulls of one peer that wait for its reads; later ones are dropped, and the peer asks again.
  PullServer(const Basics& basics, const AntiEntropy& anti_entropy, std::size_t waiting_max)
      : Basics(basics), anti_entropy_(anti_entropy), waiting_max_(waiting_max) {}

  /// `log`: the channel whose strokes it asks for.
  void on_pull(NodeIx peer, ChannelLog& log, Pull pull);
  void on_pull(NodeIx peer, ChannelLog& log, HistoryPull pull);
  /// This node has nothing of the channel.
  void on_pull_of_new(NodeIx peer, const Pull& pull);
  void on_fetch(NodeIx peer, const Fetch& fetch);
  void on_op_query(NodeIx peer, const OpQuery& query);

  /// Numbered strokes were committed or refused: the queries for them can be answered.
  void on_store_answered();
  /// Answers cannot reach the peer. It pulls again when a new connection of this node reaches it.
  void forget(NodeIx peer);

  bool reading() const {
    return reads_ != 0;
  }

 private:
  /// Pulls with the same key share a read: the channel, and the request of a HistoryPull.
  using Key = std::pair<Channel, std::optional<std::uint64_t>>;
  struct Reading {
    NodeIx peer = 0;
    Key key;
    std::optional<Fetch> fetch = {};  ///< nothing: for a Pull
  };
  struct OpenPull {
    ChannelRef log;
    Pull pull;
  };
  struct Peer {
    std::size_t reads = 0;
    std::map<Key, OpenPull> pulls;  ///< the latest of each key that is being read or waits
    std::deque<Key> waiting;
  };

  void begin(NodeIx peer, const Key& key, OpenPull pull);
  void read(NodeIx peer, const Key& key);
  void start_read(Reading reading, Read read);
  void on_read(const Reading& reading, const ReadDone& done);
  void answer(const Reading& reading, const ReadDone& done);
  void answer_op(NodeIx peer, std::uint64_t request, const std::optional<KnownOp>& known);
  void finish(NodeIx peer, const Key& key, bool more, bool complete);
  void send_done(NodeIx peer, const Pull& pull, Cursor heads, bool more, bool complete);

  const AntiEntropy& anti_entropy_;
  const std::size_t waiting_max_;
  ByPeer<Peer> peers_;
  std::size_t reads_ = 0;                                ///< open at the store, for all peers
  std::vector<std::pair<NodeIx, OpQuery>> uncommitted_;  ///< for strokes that the store may still refuse
};

}  // namespace inkmesh::core
