// Anti-entropy: nodes compare what they hold, and send what differs. By that a home also learns when it has everything.
//
// Two homes of the same channels can hash the same set. The first one sends the hash of all these channels. The second
// one answers with the hashes of the 16 parts of each range that differs, and so on, down to ranges of few channels,
// which the first one then offers one by one. The bytes on the wire grow with the difference. What else a node holds
// for a home (channels of which it is no home itself) it offers until the home has confirmed it (home_search.h). The
// hashes come from the store's index, so each step waits for an answer of the store.
//
// A home asks every peer after its own start, after the peer's, and after a broken link whether it has everything that
// the peer holds for it (HandoverQuery). The peer answers once that is so (HandoverDone). When all reachable peers have
// answered, and the unreachable or resyncing ones are no quorum, no acknowledged stroke can be missing here: the home is up to date.
//
// A store that is new, restored or damaged needs a resync: it may lack strokes that this node has acknowledged, and a
// stroke may be left in a single copy elsewhere. Until every node of the cluster has confirmed that all homes have
// everything that it holds, this node does not count as complete.
//
// Any restart may hide a rollback of the disk, and only the nodes that shared the lost strokes may know of it. So a node does not count in
// place of a silent peer until that peer has handed off once since the node's start. Hence each start makes all nodes ask each other again.
//
// An example, with `ack: 2`. ws3 fails, and then ws1 restarts. The two may have acknowledged a stroke while they were cut off from ws2, and
// ws1 may have lost it since. So neither ws1 nor ws2 is up to date until ws3 returns or is removed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/cluster/durable_state.h"
#include "core/cluster/witnesses.h"
#include "core/log/basics.h"
#include "core/replication/offering.h"
#include "core/replication/replication.h"
#include "core/sync/home_search.h"
#include "model/mix.h"

namespace inkmesh::core {

class AntiEntropy : Basics {
 public:
  /// Counts the queries of all peers. A comparison that began after a query covers what was here then.
  using QueryNumber = std::uint64_t;

  /// `seed`: never the same for two processes of a node, so that an answer to an earlier one does not count.
  AntiEntropy(const Basics& basics, DurableState& state, const Witnesses& witnesses, Replication& replication,
              HomeSearch& search, std::uint64_t seed)
      : Basics(basics),
        state_(state),
        witnesses_(witnesses),
        replication_(replication),
        search_(search),
        tokens_(seed) {}

  /// The store turns out to need a resync.
  void require_resync(ResyncReason reason);
  bool needs_resync() const {
    return state_.needs_resync().has_value();
  }
  /// The resync waits for that peer.
  bool resync_waits_for(NodeIx peer) const;

  /// This node knows every acknowledged stroke of the channels of which it is a home. The peers that cannot be reached
  /// or need a resync themselves are no quorum, so none was acknowledged by them alone.
  bool compared() const;
  /// The silent peers without which compared() is false only because a node has restarted since they last handed off.
  std::vector<NodeIx> missing_witnesses() const;
  /// True if an acknowledged stroke may be only at the peers with `is_silent(peer)`, counting the copies that a rollback may have taken.
  /// `up_to_date`: peers that have just reported that they are.
  template <typename IsSilent>
  bool may_be_only_at(IsSilent&& is_silent, const std::vector<NodeIx>& up_to_date = {}) const {
    StartNumber witnessed = last_start_;
    for (const NodeIx peer : cluster_.peers()) {
      if (is_silent(peer)) witnessed = std::min(witnessed, peers_[peer].handed_over_after);
    }
    const auto may_lack = [&](NodeIx peer) {
      return is_silent(peer) || (peers_[peer].start > witnessed && !contains(up_to_date, peer));
    };
    return membership_.could_acknowledge(may_lack, kOwnStart > witnessed);
  }
  /// This node has everything that the peer holds for it.
  bool handed_over(NodeIx peer) const {
    return peers_[peer].handed_over && membership_.same_list(peer);
  }
  /// The same, and it has handed off since the last start of any node. So it may stop without leaving histories incomplete.
  bool is_settled(NodeIx peer) const {
    return handed_over(peer) && peers_[peer].handed_over_after == last_start_;
  }
  /// Some peer that answers has yet to hand over what it holds for this node.
  bool handover_pending() const;

  /// Compares with all peers anew, as for the query of a peer that resyncs.
  QueryNumber compare_with_all() {
    return last_query_of_all_ = ++last_query_;
  }
  /// The peer has everything that this node held for it at that query.
  bool has_confirmed(NodeIx peer, QueryNumber query) const {
    return peers_[peer].confirmed_for >= query;
  }

  /// Another process is the peer. `was_met`: by an earlier process of this node. Call it before begin().
  void on_new_process(NodeIx peer, bool was_met);
  /// The peer is new or returned, or its link was broken: compares with it, and asks it to say when this node has
  /// everything.
  void begin(NodeIx peer);
  void on_digest(NodeIx peer, const Digest& digest);
  /// Returns the time since its question. Nothing: it answers an earlier one.
  std::optional<MonotonicMs> on_reply(NodeIx peer, const DigestReply& reply);
  void on_handover_query(NodeIx peer, const HandoverQuery& query);
  void on_handover_done(NodeIx peer, const HandoverDone& done);
  /// The node is no contact any more.
  void forget(NodeIx peer);
  /// With each answer of the index.
  void advance();
  void tick();

  /// About what digests took, since the start.
  std::uint64_t bytes(NodeIx peer) const {
    return peers_[peer].bytes;
  }

 private:
  /// Counts the processes of all nodes, in the order in which this one has learned of them.
  using StartNumber = std::uint64_t;
  static constexpr StartNumber kOwnStart = 1;

  /// Ranges with the peer's hashes, and the query for this node's.
  struct Question {
    std::vector<DigestNode> theirs;
    std::vector<HashPrefix> ranges;
    Awaited<RangesSummed> ours;
  };

  struct Peer {
    // This node's comparison with the peer.
    bool running = false;
    std::uint64_t comparison = 0;
    MonotonicMs began_ms = 0;
    std::optional<MonotonicMs> sent_ms;  ///< of the Digest that has no reply yet
    Question reply;                      ///< the last one
    Offering offering;                   ///< small ranges that differ
    std::vector<DigestNode> ranges;      ///< larger ones, with this node's hashes. They are compared next
    // The peer's comparison with this node.
    std::uint64_t digest_comparison = 0;
    Question digest;
    // Queries are answered together. Each number means: all queries up to this one.
    QueryNumber began_after = 0;        ///< the latest comparison began after them
    QueryNumber ended_after = 0;        ///< the latest finished comparison began after them
    QueryNumber due_for = 0;            ///< `due` was collected for them
    QueryNumber confirmed_for = 0;      ///< the peer has everything that was here then
    std::vector<Replication::Due> due;  ///< strokes that the peer has yet to confirm
    // The peer's query.
    std::uint64_t query_token = 0;  ///< 0: none is open
    QueryNumber query = 0;
    bool of_all = false;  ///< it asks whether all homes have everything, not only itself
    std::uint64_t answered_token = 0;
    // This node's query.
    std::uint64_t own_token = 0;  ///< 0: none is open
    MonotonicMs asked_ms = 0;
    StartNumber asked_after = 0;        ///< the last start that was known when the latest query was made
    StartNumber handed_over_after = 0;  ///< the same for the latest one that it has answered with this node's list
    bool handed_over = false;
    bool handed_over_once = false;  ///< since this process needs a resync
    StartNumber start = 0;          ///< of its latest process, or a later one
    std::uint64_t bytes = 0;
  };

  /// The peers that cannot be reached, or whose stores may lack strokes that they acknowledged, are no quorum.
  bool enough_vouch() const;
  bool cannot_vouch(NodeIx peer) const {
    return !membership_.reachable(peer) || membership_.needs_resync(peer);
  }
  /// compared(), provided that no disk was rolled back.
  bool has_all_handovers() const;
  void ask_store(NodeIx peer, Question& question);
  std::optional<std::vector<RangeSum>> take_sums(NodeIx peer, Question& question);

  void start_comparison(NodeIx peer);
  void continue_comparison(NodeIx peer);
  void send_ranges(NodeIx peer);
  void answer_digest(NodeIx peer);
  void end_comparison(NodeIx peer);
  void check_confirmed(NodeIx peer);
  void check_query(NodeIx peer, QueryNumber confirmed_by_all);
  QueryNumber confirmed_by_all() const;
  void new_query(NodeIx peer);
  void open_query(NodeIx peer);
  void ask_after_start(NodeIx peer);
  void send_query(NodeIx peer);
  void check_resync();

  DurableState& state_;
  const Witnesses& witnesses_;
  Replication& replication_;
  HomeSearch& search_;
  Random tokens_;
  ByPeer<Peer> peers_;
  QueryNumber last_query_ = 0;
  QueryNumber last_query_of_all_ = 0;
  StartNumber last_start_ = kOwnStart;
};

}  // namespace inkmesh::core
