// An extra copy is a channel at a node that is not one of its homes: a client had it open there, the node stood in for a home, or it was a
// home of an earlier list. The node gives such a copy away when it has got no stroke for long, and nobody uses it.
//
//                  a batch is full                all homes have                  all peers have
//   collecting --------------------> offering -------------------> telling ---------------------> the store erases a few at a time
//                                                 confirmed it                    stopped counting it
//
// Only homes count, and only their present processes. Homes never give a channel away. So two nodes cannot each rely on the other.
// Nothing goes while a node is away, needs a resync, or has another list. A channel that is named meanwhile stays.
//
// The messages are DroppingCopies, MayDropCopies and DropCopies.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/log/basics.h"
#include "core/log/channel_pass.h"
#include "core/replication/peer_copies.h"
#include "core/replication/replication.h"
#include "core/sync/anti_entropy.h"
#include "core/sync/catch_up.h"
#include "core/sync/delayed_events.h"

namespace inkmesh::core {

class ExtraCopies : Basics {
 public:
  /// `keep_ms`: see CoreSettings::extra_copies_ms. `first_batch`: a random number, so that an answer to an earlier process does not count.
  ExtraCopies(const Basics& basics, const PeerCopies& copies, Replication& replication, const AntiEntropy& anti_entropy,
              const CatchUp& catch_up, DelayedEvents& delayed, MonotonicMs keep_ms, std::uint64_t first_batch)
      : Basics(basics),
        copies_(copies),
        replication_(replication),
        anti_entropy_(anti_entropy),
        catch_up_(catch_up),
        delayed_(delayed),
        keep_ms_(keep_ms),
        number_(first_batch) {}

  /// In the first turn.
  void start();
  /// Another list is in force: a pass begins as soon as all nodes have it.
  void on_list();
  void tick();

  void on_dropping(NodeIx peer, const DroppingCopies& dropping);
  void on_question(NodeIx peer, const MayDropCopies& question);
  void on_answer(NodeIx peer, const DropCopies& answer);

  void check_invariants() const;

 private:
  enum class Stage { collecting, offering, telling };

  bool is_list_steady() const;
  bool is_cluster_whole() const;
  bool can_go(const ChannelLog& log) const;
  void enter(Stage stage);
  void collect();
  void tell();
  void give_away();

  const PeerCopies& copies_;
  Replication& replication_;
  const AntiEntropy& anti_entropy_;
  const CatchUp& catch_up_;
  DelayedEvents& delayed_;
  const MonotonicMs keep_ms_;

  ChannelPass pass_;
  MonotonicMs next_pass_ms_ = 0;
  std::vector<ChannelRef> batch_;
  std::uint64_t number_;  ///< of the batch
  Stage stage_ = Stage::collecting;
  MonotonicMs stage_ends_ms_ = 0;
  std::uint64_t sessions_ = 0;  ///< Membership::sessions() when the peers were told
  std::vector<NodeIx> silent_;  ///< peers that have not answered
};

}  // namespace inkmesh::core
