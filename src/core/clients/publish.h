// The way of a publish through the node that takes it. One function decides what becomes of it, and one acts on that:
//
//   publish() --> it is refused ---------------------> SendError
//       ^     |-> a stroke has its op already -------> PendingAcks
//       |     |-> it is new: numbered and appended --> PendingAcks
//       |     +-> a peer may know its op ------------> RepeatedPublishes
//       |                                                     |
//       +------------------ with the answer ------------------+
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/clients/fan_out.h"
#include "core/clients/repeated_publishes.h"
#include "core/clients/size_limits.h"
#include "core/cluster/timing.h"
#include "core/log/basics.h"
#include "core/replication/forwarding.h"
#include "core/replication/pending_acks.h"
#include "core/sync/catch_up.h"
#include "core/sync/lost_strokes.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

/// Why a client gets an error.
struct Refusal {
  ErrorCode code = ErrorCode::unavailable;
  std::string message;         ///< for people
  std::uint32_t retry_ms = 0;  ///< see SendError
  bool lacks_strokes = false;  ///< this node asks its peers for them
  std::uint64_t limit = 0;     ///< see SendError
  std::optional<ProblemCode> problem = {};
};

inline SendError error_for(const Asker& asker, Refusal refusal) {
  return {asker.conn,       asker.id, refusal.code,  std::move(refusal.message),
          refusal.retry_ms, {},       refusal.limit, refusal.problem};
}

class Publisher : Basics {
 public:
  Publisher(const Basics& basics, CatchUp& catch_up, Forwarding& forwarding, FanOut& fan_out, const LostStrokes& lost,
            PendingAcks& acks, RepeatedPublishes& repeated, const SizeLimits& size_limits)
      : Basics(basics),
        catch_up_(catch_up),
        forwarding_(forwarding),
        fan_out_(fan_out),
        lost_(lost),
        acks_(acks),
        repeated_(repeated),
        size_limits_(size_limits) {}

  /// `log`: of the publish's channel.
  void publish(ChannelLog& log, Publish&& publish);
  /// Numbers a stroke that this node has decided to take, and gives it to the store. See ChannelLogs::number().
  StrokePtr append(ChannelLog& log, Stroke&& stroke);
  /// The same for a stroke that no client has caused directly, so accepted() does not count it.
  StrokePtr append_uncounted(ChannelLog& log, Stroke&& stroke);
  /// This node removes strokes by itself, with the mark kOutdated.
  void remove(ChannelLog& log, const RangeSet& strokes);
  /// Publishes a stroke of this node with exactly these `removes`, unless the channel is deleted or lacks the node's own strokes.
  void publish_removal(ChannelLog& log, RangeSet removes);

  // ---- what is refused ----------------------------------------------------------------------------------------------

  /// Why the node takes no strokes now; nothing: it does. `no_room`: in the store.
  std::optional<Refusal> refusal(bool no_room) const;
  bool takes_removals() const {
    return !refusal(fill_.refuse_removals || out_of_space());
  }
  /// Returns false if it refuses the same as before.
  bool set_store_fill(const StoreFill& fill) {
    return !(std::exchange(fill_, fill) == fill);
  }
  void set_memory_full(bool full) {
    memory_full_ = full;
  }
  /// The store had no room for an append: publishes are refused for a while.
  void pause_for_space() {
    no_space_until_ms_ = turn_.ms() + kNoSpaceMs;
  }
  bool out_of_space() const {
    return turn_.ms() < no_space_until_ms_;
  }
  /// New strokes are refused for lack of room.
  bool store_is_full() const {
    return out_of_space() || fill_.refuse_publishes;
  }
  /// Refuses all strokes for that reason. Empty: no longer.
  void exclude(std::string reason) {
    excluded_ = std::move(reason);
  }
  void drain() {
    draining_ = true;
  }
  bool draining() const {
    return draining_;
  }

  // Since the start.
  std::uint64_t accepted() const {
    return accepted_;
  }
  std::uint64_t duplicates() const {
    return duplicates_;
  }

 private:
  /// The end of a publish: it is refused; that stroke has its op; it is a new stroke; or peers are asked about it.
  using Decision = std::variant<Refusal, KnownOp, Stroke, Publish>;

  Decision decide(const ChannelLog& log, Publish&& publish) const;
  /// The stroke, or its refusal for the drawing's size. `publish`: from which the stroke was moved.
  Decision within_limit(const ChannelLog& log, Stroke&& stroke, const Publish& publish) const;
  /// Adds the marks of the shapes that a permanent removal finishes.
  void add_finished(ChannelLog& log, const RangeSet& finished, Stroke& removal);
  bool must_ask_peers(const ChannelLog& log, const Publish& publish) const;
  std::optional<KnownOp> find_op(const Publish& publish) const;

  CatchUp& catch_up_;
  Forwarding& forwarding_;
  FanOut& fan_out_;
  const LostStrokes& lost_;
  PendingAcks& acks_;
  RepeatedPublishes& repeated_;
  const SizeLimits& size_limits_;

  StoreFill fill_;
  bool memory_full_ = false;
  MonotonicMs no_space_until_ms_ = 0;
  bool draining_ = false;
  std::string excluded_;
  std::uint64_t accepted_ = 0;
  std::uint64_t duplicates_ = 0;
};

}  // namespace inkmesh::core
