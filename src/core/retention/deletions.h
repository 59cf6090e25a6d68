// Deletes channels. A stroke of kDeletionsChannel names each deleted one (deleted_channels.h). A node acts on that stroke
// when it is committed. From then on the store's index says that the channel is deleted, and lists it as due until it is erased.
//
//   learn() --> the other parts forget the channel --> its last Append is answered --> Erase --> Erased
//                                                                                        ^         |
//                                                                                        +---------+ not done: again later
//
// Revocations of tokens are strokes of the same channel (model/revocation_stroke.h). The core only reports them, with TokensRevoked.
// So are the notices of permanent removals (removal_notices.h), and freezes (model/freeze_stroke.h), which Publisher enforces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/clients/publish.h"
#include "core/log/basics.h"
#include "core/log/channel_pass.h"
#include "core/replication/peer_copies.h"
#include "core/replication/pending_acks.h"
#include "core/sync/catch_up.h"
#include "inkmesh/event.h"
#include "model/deleted_channels.h"

namespace inkmesh::core {

class Deletions : Basics {
 public:
  /// `names`: must outlive it.
  Deletions(const Basics& basics, DeletedChannels& names, CatchUp& catch_up, const PeerCopies& copies,
            PendingAcks& acks, Publisher& publisher)
      : Basics(basics), names_(names), catch_up_(catch_up), copies_(copies), acks_(acks), publisher_(publisher) {}

  /// After ChannelLogs::start(). `is_doubted`: the index may lack deletions whose records are damaged. Then all records are read.
  void start(const StoreAtStart& stored, bool is_doubted);
  /// A client deletes a channel.
  void request(const DeleteChannel& request);
  /// A client revokes tokens.
  void request(const Revoke& request);
  /// A client freezes or unfreezes the drawing `log`.
  void request(const Freeze& request, const ChannelLog& log);
  /// This node deletes a channel by itself, unless it takes no strokes now.
  void delete_channel(const Channel& channel);
  /// That deletion was lost with damaged records. The channel stays deleted, also for nodes that start later.
  void replace(std::string lost) {
    append(std::move(lost));
  }
  /// Returns the channels in memory that the stroke deletes: the caller lets all parts forget them. Cold ones are loaded.
  /// `is_stored`: false if the store has refused the stroke.
  std::vector<ChannelLog*> learn(const Stroke& deletion, bool is_stored);
  /// Returns the drawing that the stroke freezes or unfreezes, and its document, as far as they are loaded.
  std::vector<ChannelLog*> learn_freeze(const Stroke& stroke);
  /// The store has to erase the deleted channel.
  void erase_later(ChannelLog& log);
  /// `stored`: see ChannelsListed::deletions.
  void on_counted(std::uint64_t stored) {
    stored_ = std::max(stored_, stored);
  }
  /// The peer has answered a pull of kDeletionsChannel with these heads.
  void on_heads(NodeIx peer, const Cursor& heads);
  /// With each answer of the index.
  void advance();
  void on_erased(const Erased& event);
  /// `up_ms`: since the node's first turn.
  void tick(MonotonicMs up_ms);
  /// The turn's strokes were given to the store.
  void flush();

  /// False while a starting node does not know yet which channels were deleted or frozen: it answers no reader.
  bool known() const {
    return known_;
  }
  /// Deleted channels of which the store may have something.
  std::size_t erasing() const {
    return std::max<std::size_t>(erasures_.size(), at_rest_.running() ? 1 : 0);
  }
  /// False while too many deleted channels wait for the store, so that no more should be loaded.
  bool has_room() const;
  /// Deleted drawings.
  std::uint64_t size() const {
    return stored_ + names_.size();
  }

 private:
  struct Erasure {
    ChannelRef log;
    std::optional<Ticket> after = {};  ///< once the store has answered this Append. Set at the end of the turn
    MonotonicMs next_ms = 0;           ///< when to ask the store, again after a failure
  };

  /// `what`: "a deletion".
  std::optional<Refusal> refusal(const char* what = "a deletion") const;
  StrokePtr append(std::string deletion);
  void read();
  void on_read(const ReadDone& event);
  void ask_for_earlier_ones(MonotonicMs up_ms);
  void ask_for_confirmations();
  void erase();

  DeletedChannels& names_;
  CatchUp& catch_up_;
  const PeerCopies& copies_;
  PendingAcks& acks_;
  Publisher& publisher_;

  std::set<ChannelRef> erasures_;
  std::vector<Erasure> unasked_;  ///< those that the store does not have, so that its backlog costs a turn nothing
  ChannelPass at_rest_;           ///< over the hashes of new deletions
  std::uint64_t stored_ = 0;
  Cursor doubted_;           ///< the strokes of kDeletionsChannel that are to be read from the store,
  Cursor seen_;              ///< and those that were
  bool is_doubted_ = false;  ///< see start()
  bool is_reading_ = false;
  MonotonicMs read_again_ms_ = 0;
  CatchUp::Round round_ = 0;   ///< its end answers what was deleted while this node was away; 0: no peer was up yet
  std::vector<NodeIx> heard_;  ///< the peers that have told their heads since the start, ascending,
  Cursor heard_heads_;         ///< and these heads
  bool known_ = false;         ///< all that the other nodes knew at the start
  MonotonicMs ask_ms_ = 0;     ///< when to ask peers which deletions they have
};

}  // namespace inkmesh::core
