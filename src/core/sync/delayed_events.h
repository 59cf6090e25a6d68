// Events that wait for the store, so that the loop never does: their channel is not known yet, or the op of a publish is not.
// A removal may also wait for peers (removal_checks.h), and for the shapes of its strokes (shape_checks.h).
//
// The events of a client keep their order: all wait behind the first one that has to. The messages of a peer keep their order within
// each channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "core/sync/removal_checks.h"
#include "core/sync/shape_checks.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class DelayedEvents : Basics {
 public:
  /// `peer_bytes_max`: of messages of peers. Further ones are dropped: peers offer, ask and pull again.
  DelayedEvents(const Basics& basics, CatchUp& catch_up, std::uint64_t peer_bytes_max)
      : Basics(basics),
        catch_up_(catch_up),
        removals_(basics, catch_up),
        shapes_(basics, catch_up, [this] { resume(); }),
        peer_bytes_max_(peer_bytes_max) {}

  // ---- clients ------------------------------------------------------------------------------------------------------

  struct Admitted {
    bool waits = false;         ///< the event was moved from, and comes back through resume()
    ChannelLog* log = nullptr;  ///< otherwise: as for Router::take()
  };
  /// Every event passes here first.
  Admitted admit(Event& event);

  /// Passes on the events that need not wait any more. After channels have become known, and with each tick.
  void resume();
  /// The same at the end of each turn, for publishes that wait for a round of catch-up.
  void flush();
  /// A publish that waits may have the op of one of these.
  void on_committed(const ChannelLogs::Batch& strokes);
  /// A removal may wait for this answer.
  void on_lacks(NodeIx peer, const LacksStroke& lacks);
  bool clients_wait() const {
    return !clients_.empty();
  }
  bool has_waiting(ConnId conn) const {
    return clients_.count(conn) != 0;
  }
  /// True if too many events wait, so that no more requests of clients should be read.
  bool behind() const;

  // ---- peers --------------------------------------------------------------------------------------------------------

  /// Keeps a message until its channel is loaded.
  void delay(NodeIx peer, const ChannelLog& log, LinkMessage message);
  /// The channel is known now: fetches what its publishes need, and passes on its messages, unless another process is their sender by now.
  void resume(ChannelLog& log, const std::function<void(NodeIx, LinkMessage&)>& take);
  /// Drops the peer's messages about the channel.
  void forget(NodeIx peer, const Channel& channel);

 private:
  struct OfClient {
    Event event;
    std::optional<ChannelRef> log;
    bool awaits_op = false;
    std::uint64_t bytes = 0;
    ShapeChecks::Wait shapes;
  };
  using Clients = std::map<ConnId, std::deque<OfClient>>;
  /// Refers to the names in a publish that waits.
  using OpOfPublish = std::tuple<std::string_view, std::string_view, Op>;
  struct OfPeer {
    NodeIx peer = 0;
    std::uint32_t session = 0;
    LinkMessage message;
  };

  bool is_ready(const ChannelLog* log, const Event& event) const;
  void fetch_own(ChannelLog& log);
  Clients::iterator resume(Clients::iterator client);
  void note_removed_ops(const Stroke& gap);
  void on_op_found(OfClient& delayed, const OpFound& found);

  CatchUp& catch_up_;
  RemovalChecks removals_;
  ShapeChecks shapes_;
  const std::uint64_t peer_bytes_max_;
  Clients clients_;
  std::uint64_t client_bytes_ = 0;
  std::multimap<OpOfPublish, Publish*> publishes_;
  std::map<Channel, std::vector<OfPeer>> messages_;
  std::uint64_t peer_bytes_ = 0;
};

}  // namespace inkmesh::core
