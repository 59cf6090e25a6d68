// Fan-out to subscribers: sends the visible strokes of a channel to the clients of this node. forwarding.h does so for peers.
//
// A subscriber that has got all earlier strokes follows the channel. At the end of a turn, Core::Parts::end_turn() calls flush(). All that
// follow then get the turn's strokes in one effect, which the node encodes once. A subscriber stops following if its connection cannot take them.
//
// The other subscribers get nothing from here. Subscriptions sends them what they lack, and lets them follow then.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/clients/connections.h"
#include "core/clients/plain_events.h"
#include "core/cluster/turn.h"
#include "core/log/channel_states.h"
#include "inkmesh/effect.h"

namespace inkmesh::core {

/// Moves a reader's cursor past the strokes that it is sent. They must continue the cursor without a hole, and be grouped by origin.
void move_past(Cursor& cursor, const Strokes& strokes);

/// The cursor of a subscriber that has all visible strokes of the channel except `newest`.
Cursor cursor_before(const ChannelLog& log, const Strokes& newest);

/// DeliverStrokes::id_bytes for strokes of that size. The cursor of an old drawing is much longer than a stroke.
std::size_t id_bytes_of(const Cursor& cursor, std::size_t stroke_bytes);

class FanOut {
 public:
  FanOut(Turn& turn, ChannelLogs& logs, Connections& connections)
      : turn_(turn), connections_(connections), audiences_(logs) {}

  // ---- subscribers ----------------------------------------------------------------------------------------------------

  /// Adds a subscriber, which does not follow yet.
  void add(ConnId conn, ChannelLog& log);
  void remove(ConnId conn, ChannelLog& log);
  /// The subscriber gets gaps in place of strokes that arrive with or after their removal.
  void withhold_removed(ConnId conn, ChannelLog& log);
  /// The subscriber has got all visible strokes.
  void follow(ConnId conn, ChannelLog& log);
  void stop_following(ConnId conn, ChannelLog& log);

  // Ascending. Valid until the next change.
  const std::vector<ConnId>& following(const ChannelLog& log) const;
  const std::vector<ConnId>& others(const ChannelLog& log) const;
  /// The channel's subscribers after `conn`, ascending, at most `max`.
  std::vector<ConnId> next_subscribers(const ChannelLog& log, ConnId conn, std::size_t max) const;

  // ---- strokes --------------------------------------------------------------------------------------------------------

  /// Keeps a stroke that became visible for flush(), behind the channel's earlier ones. `origin_log`: of the stroke's origin.
  void deliver(ChannelLog& log, OriginLog& origin_log, const StrokePtr& stroke);

  /// Subscribers that have stopped following, because their connections could not take more.
  struct Stopped {
    std::vector<ConnId> conns;
    Strokes missed;  ///< the visible strokes that they were not sent
  };
  /// Sends the channel's kept strokes to the subscribers that follow.
  std::vector<Stopped> send(ChannelLog& log);
  /// Calls `on_sent(log, send(log))` for each channel that was given strokes since the last call.
  template <typename OnSent>
  void flush(const OnSent& on_sent) {
    for (const ChannelRef& log : channels_) {
      unlist(*log);
      on_sent(*log, send(*log));
    }
    channels_.clear();
  }

  /// Strokes that were sent since the start, counted for each subscriber.
  std::uint64_t sent() const {
    return sent_;
  }

 private:
  /// The plain streams that follow a channel.
  struct PlainAudience {
    Cursor cursor;
    PlainEvents events;
    std::size_t count = 0;
  };
  /// The subscribers of one channel.
  struct Audience : ChannelState {
    std::vector<ConnId> following;
    std::vector<ConnId> others;
    std::vector<ConnId> viewers;           ///< of both lists: see withhold_removed()
    Recipients recipients;                 ///< `following` as the last effect had it; null once it has changed
    Strokes kept;                          ///< for flush()
    std::unique_ptr<PlainAudience> plain;  ///< null: none follows
    bool listed = false;                   ///< in channels_

    bool empty() const {
      return following.empty() && others.empty();
    }
  };

  void unlist(ChannelLog& log);
  static void erase_following(Audience& audience, ConnId conn);
  /// Counts the bytes for each subscriber that follows. Returns those whose connections cannot take them.
  std::vector<ConnId> count_for_following(const Audience& audience, const DeliverStrokes& part,
                                          const DeliverPlain& plain);
  void send_to_following(const ChannelLog& log, Audience& audience, DeliverStrokes&& part, DeliverPlain&& plain);
  void send_to_viewers(const ChannelLog& log, const Audience& audience, DeliverStrokes& part);

  Turn& turn_;
  Connections& connections_;
  const ChannelStates<Audience> audiences_;
  std::vector<ChannelRef> channels_;  ///< with strokes to send in this turn
  std::uint64_t sent_ = 0;
};

}  // namespace inkmesh::core
