// Subscribers of this node: each is sent the strokes past its cursor, as fast as its connection takes them. The channel's log is the
// buffer of a slow subscriber.
//
//   subscribe            has everything that is visible
//   ----------> replaying --------------------------> following     gets new strokes from fan_out.h
//                   ^                                     |
//                   +-------------------------------------+
//                      its connection has no room for one
//
// A replaying subscriber gets strokes from memory or from the store. It is paused while its connection has no room (connections.h).
//
// A turn serves only as many subscribers as fit into kTurnBytes. The others wait for the next turn: following subscribers of other
// channels are not delayed by them.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "core/clients/connections.h"
#include "core/clients/cursor_checks.h"
#include "core/clients/fan_out.h"
#include "core/clients/orphans.h"
#include "core/clients/painted_search.h"
#include "core/clients/plain_events.h"
#include "core/clients/version_scans.h"
#include "core/clients/walk_reads.h"
#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Subscriptions : Basics {
 public:
  Subscriptions(const Basics& basics, Connections& connections, FanOut& fan_out, CatchUp& catch_up,
                CursorChecks& cursors, Orphans& orphans, VersionScans& versions, PaintedSearch& painted)
      : Basics(basics),
        connections_(connections),
        fan_out_(fan_out),
        catch_up_(catch_up),
        cursors_(cursors),
        orphans_(orphans),
        versions_(versions),
        painted_(painted) {}

  /// True when the connection has the channel open now and did not before. False as well when the subscription was
  /// refused: the client has been told.
  bool subscribe(const Subscribe& event, ChannelLog& log);
  /// False when the connection does not have the channel open.
  bool unsubscribe(ConnId conn, ChannelLog& log);
  bool subscribed(ConnId conn, const ChannelLog& log) const;
  /// In any order.
  std::vector<Channel> channels_of(ConnId conn) const;

  /// FanOut has sent new strokes to the subscribers that follow. The others get them from here.
  void on_sent(ChannelLog& log, const std::vector<FanOut::Stopped>& stopped);
  /// Strokes that are visible will be hidden again (ChannelLogs::hide_uncommitted). All subscribers keep a cursor of
  /// their own from now on, past what is here, so that they get no stroke twice.
  void rewind(ChannelLog& log);
  /// Before the strokes of a commit become visible: subscribers stop following where one may be an orphan. `channels`: see Committed.
  void on_duplicates(const std::vector<Channel>& channels);

  // ---- connections --------------------------------------------------------------------------------------------------

  /// The connection has more room.
  void on_credit(const SendCredit& event);
  /// The channels that the connection has open and may not read any more.
  std::vector<ChannelLog*> forbidden(ConnId conn, const Rights& rights) const;
  /// The connection no longer gets removed strokes of the drawings that it may not write to.
  void withhold_removed(ConnId conn, const Rights& rights);
  /// Its channels are closed by close_next().
  void on_closed(ConnId conn) {
    closed_.push_back(conn);
  }
  /// Closes one channel of a connection that is gone. A thousand of them may go at once, with hundreds of channels each.
  /// `first`: the connection. Nothing: none is left.
  std::optional<std::pair<ConnId, ChannelLog*>> close_next();

  // ---- the turn -----------------------------------------------------------------------------------------------------

  void flush();
  void tick();
  /// Subscribers wait for the end of the next turn: it should come at once.
  bool pending() const {
    return ready_count_ > 0 || !closed_.empty();
  }
  bool reading() const {
    return reads_ != 0;
  }

  /// Sets what this part knows.
  void report(CoreStatus& status) const;
  /// For checkers.
  std::vector<std::pair<ClientName, const ChannelLog*>> paused() const;

 private:
  /// `following` exactly while FanOut lists it so.
  enum class State : std::uint8_t { replaying, following, paused };
  /// Of a plain stream, while it does not follow.
  struct PlainReplay {
    PlainEvents events;
    std::optional<OrderedWalk> walk = {};  ///< through the strokes that were visible when it began
    TimeUs needed_ts = kNumberMax;         ///< the versions must be known from this time on
    bool has_skipped = false;              ///< the walk has left out an origin with a damaged record
  };
  struct Subscriber {
    RequestId id = 0;
    Mode mode = Mode::full;
    std::uint32_t last = 0;        ///< with Mode::last
    std::uint64_t generation = 0;  ///< tells the store's answer to an earlier subscription
    /// Strokes up to here were sent. Nothing: the start is not known yet. Not kept while following.
    std::optional<Cursor> cursor;
    std::optional<TimeUs> since;  ///< it begins at this time
    Seq own_head = 0;             ///< with Mode::live: the last stroke that this process had numbered at the request
    Ticket search = 0;            ///< of PaintedSearch, while it looks for the start
    /// With Mode::last, until the first `live`, which has the heads of the count. Null if the subscriber gets the whole drawing.
    std::unique_ptr<Count> count;
    std::unique_ptr<PlainReplay> plain;
    State state = State::replaying;
    bool has_waited = false;      ///< for the channel's history, if it needs that
    bool is_unchecked = false;    ///< `cursor` is still as the client has sent it, and may not fit
    bool is_exact = false;        ///< `count` was of the complete history, and still holds
    bool may_see_removed = true;  ///< see withhold_removed()
    bool reading = false;
    bool queued = false;           ///< on ready_
    bool awaiting = false;         ///< in awaiting_
    bool served = false;           ///< it was sent strokes
    std::size_t cursor_bytes = 0;  ///< of the cursor that the client has sent, while it is kept
    MonotonicMs since_ms = 0;      ///< when it subscribed, or began to wait again
    CatchUp::Round round = 0;      ///< once it is complete, so is the history
    bool told_live = false;        ///< the client has got `live`,
    bool told_complete = false;    ///< and with `complete: true`
  };
  /// A question to the store.
  struct Asked {
    ConnId conn = 0;
    ChannelRef log;
    std::uint64_t generation = 0;
    std::size_t reserved_bytes = 0;
    std::uint32_t view_version = 0;  ///< View::version() when the read began
  };
  struct Client;
  /// The wait of a client. The one that was sent the fewest bytes is next.
  template <typename Item>
  struct ClientQueue : FairQueue::Member {
    explicit ClientQueue(Client& of) : client(of) {}
    Client& client;
    std::list<Item> items;  ///< mostly empty, and an empty std::deque takes half a KiB
  };
  /// A connection that has subscribed to channels.
  struct Client {
    Client(ConnId id, Connection& of) : conn(id), connection(of), ready(*this), reads(*this) {}
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    const ConnId conn;
    Connection& connection;
    ClientQueue<ChannelRef> ready;  ///< subscribers to be served at the end of a turn
    ClientQueue<Asked> reads;       ///< waiting for a place among reads_
    std::map<ChannelRef, Subscriber, ByHash> subscribers;
  };
  /// Names a subscriber, also after it has left.
  using Key = std::pair<ConnId, ChannelRef>;
  struct Deadline {
    MonotonicMs ms = 0;
    Key subscriber;
  };

  Client* find(ConnId conn);  // null: it has not subscribed
  static Subscriber* find(Client& client, const ChannelLog& log);
  /// The subscriber that asked; null when it is gone.
  static Subscriber* find(Client& client, const Asked& asked);
  Client& client_of(ConnId conn, Connection& connection);
  void remove(Client& client, ChannelLog& log);
  void withhold_removed(const Client& client, ChannelLog& log, Subscriber& subscriber);
  void forget_cursor(const Client& client, Subscriber& subscriber);
  void queue(Client& client, ChannelLog& log, Subscriber& subscriber);
  void set_paused(Client& client, Subscriber& subscriber, bool paused);
  void resume(Client& client);

  void give_cursors(ChannelLog& log, const std::vector<FanOut::Stopped>& stopped);
  void follow(const Client& client, ChannelLog& log, Subscriber& subscriber);
  static void begin_replay(Subscriber& subscriber, Cursor cursor);

  void serve(Client& client, ChannelLog& log, Subscriber& subscriber);
  void replay(Client& client, ChannelLog& log, Subscriber& subscriber);
  /// The last number of the origin that a replaying subscriber may get now.
  static Seq replay_end(const Subscriber& subscriber, const OriginLog& origin_log);
  void end_replay(const Client& client, ChannelLog& log, Subscriber& subscriber);
  void begin_at(const Client& client, const ChannelLog& log, Subscriber& subscriber, Cursor cursor,
                std::optional<PaintingPlace> before = {});
  /// Returns false if the subscriber has no cursor yet.
  bool check_cursor(const Client& client, ChannelLog& log, Subscriber& subscriber);
  /// Returns true if the cursor has turned out not to fit after all. The client then reconnects, and check_cursor() tells it so.
  bool send_away_if_past_end(const Client& client, ChannelLog& log, Subscriber& subscriber);
  /// If it returns true, the subscriber is served again later.
  bool waits_for_history(const Client& client, ChannelLog& log, Subscriber& subscriber);
  void find_newest(Client& client, ChannelLog& log, Subscriber& subscriber);
  bool has_history(ChannelLog& log, const Subscriber& subscriber) const;
  bool awaits_verdict(const ChannelLog& log, const Subscriber& subscriber) const;
  bool awaits_history(ChannelLog& log, const Subscriber& subscriber) const;
  void send(const Client& client, const ChannelLog& log, Subscriber& subscriber, Strokes strokes, std::size_t bytes);
  /// It waits among all that want to read: what comes later must not be first.
  void request_read(Client& client, ChannelLog& log, Subscriber& subscriber);
  void start_read(Client& client, ChannelLog& log, Subscriber& subscriber);
  std::size_t read_bytes(const Subscriber& subscriber) const;
  /// `window`: what a plain stream has read, if it was a step of its walk.
  void on_read(const Asked& asked, const std::optional<WindowRead>& window, const ReadDone& done);
  void start_waiting_reads();

  // subscriptions_plain.cpp
  void replay_plain(Client& client, ChannelLog& log, Subscriber& subscriber);
  void send_plain(Client& client, ChannelLog& log, Subscriber& subscriber, const WindowRead& read,
                  const ReadDone& done);

  bool awaits_complete(const ChannelLog& log, const Subscriber& subscriber) const;
  void tell_live(const Client& client, ChannelLog& log, Subscriber& subscriber);
  /// The first `live` of a subscriber with a Count.
  void end_newest(Client& client, ChannelLog& log, Subscriber& subscriber);
  /// Gives the subscriber another kAnswerMs to get a complete answer.
  void extend_wait(const Client& client, ChannelLog& log, Subscriber& subscriber);
  void await_complete(const Client& client, ChannelLog& log, Subscriber& subscriber);
  /// Strokes that the subscriber should get next are damaged.
  void wait_for_repair(const Client& client, ChannelLog& log, Subscriber& subscriber);
  void serve_awaiting(ChannelLog& log);

  Connections& connections_;
  FanOut& fan_out_;
  CatchUp& catch_up_;
  CursorChecks& cursors_;
  Orphans& orphans_;
  VersionScans& versions_;
  PaintedSearch& painted_;
  std::unordered_map<ConnId, Client> clients_;
  std::deque<ConnId> closed_;         ///< connections that are gone, and may have channels open
  FairQueue ready_;                   ///< clients with subscribers to be served
  std::size_t ready_count_ = 0;       ///< these subscribers
  std::size_t turn_bytes_ = 0;        ///< that this turn has served
  std::deque<Deadline> answer_by_;    ///< subscribers that are told `live` by then, complete or not
  std::vector<Deadline> read_again_;  ///< subscribers without an answer, and when they try again
  FairQueue reads_waiting_;           ///< clients that wait for a read
  std::size_t reads_ = 0;             ///< open at the store
  /// Ascending. They are served again when their channel may have become complete.
  std::map<ChannelRef, std::vector<ConnId>, ByHash> awaiting_;
  std::uint64_t last_generation_ = 0;
  struct {
    std::uint64_t subscriptions = 0;
    std::uint64_t paused = 0;
    std::uint64_t strokes_replayed = 0;
  } figures_;
};

}  // namespace inkmesh::core
