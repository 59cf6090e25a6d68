// A client that follows docs/reference/protocol.md: it derives its cursor from the strokes that it receives, repeats publishes
// until they are acknowledged, and connects to another node when its connection ends. It checks everything that it
// receives.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agenda.h"
#include "checker.h"
#include "inkmesh/cursor.h"
#include "options.h"
#include "random.h"
#include "server.h"
#include "sim_node.h"
#include "trace.h"

namespace inkmesh::sim {

class SimClient : public ServerUser {
 public:
  struct Wiring {
    Agenda& agenda;
    Trace& trace;
    Checker& checker;
    const Options& options;
    const std::vector<std::unique_ptr<SimNode>>& nodes;
  };
  SimClient(const Wiring& wiring, ClientName name, NodeIndex node, Random random);

  // ---- actions of a user --------------------------------------------------------------------------------------------

  /// Connects, and reconnects whenever the connection ends; to another node unless set_stay(true).
  void start();
  void stop();
  /// Subscribes now, or once connected. `from`: where the first subscription starts.
  void subscribe(const Channel& channel, const StartAt& from = {});
  void unsubscribe(const Channel& channel);
  /// Publishes a stroke and repeats it until it is acknowledged.
  Op publish(const Channel& channel, std::size_t data_bytes = 8);
  /// Removes strokes. With `data_bytes`, the stroke also adds something.
  Op remove(const Channel& channel, RangeSet strokes, std::optional<std::size_t> data_bytes = std::nullopt);
  /// Publishes a stroke that removes others, and leaves it to the node to add their `NAME~replaced`.
  Op replace(const Channel& channel, RangeSet strokes);
  /// Removes all strokes that it has received.
  void clear(const Channel& channel);
  /// Asks until a node answers that the channel is deleted.
  void delete_channel(const Channel& channel);
  /// Repeats an op with `retry`, whether it has been acknowledged or not. `other_data` replaces its data.
  void publish_again(const Channel& channel, Op op, std::optional<std::string> other_data = std::nullopt);
  void signal(const Channel& channel);
  /// Requests the presence of a channel, and updates from then on.
  void ask_presence(const Channel& channel);
  /// Loses the connection and opens another one, to that node or to any. The old node notices later.
  void reconnect(std::optional<NodeIndex> node = std::nullopt);
  void set_us_per_kib(SimUs us) {
    us_per_kib_ = us;
  }
  void set_stay(bool stay) {
    stay_ = stay;
  }
  /// It sends its cursors with their labels, so nodes check them. Otherwise they are like cursors that were built by hand.
  void keep_labels() {
    keeps_labels_ = true;
  }
  /// Its connections are event streams. It may then only subscribe, to one channel.
  void set_stream() {
    is_stream_ = true;
  }

  // ---- state --------------------------------------------------------------------------------------------------------

  struct Subscription {
    StartAt from;
    bool wanted = true;
    bool answered = false;  ///< on this connection
    bool live = false;      ///< on this connection
    bool complete = false;  ///< on this connection
    bool ever = false;      ///< answered at least once, so that `seen` is its cursor
    bool overlaps = false;  ///< strokes of an earlier subscription on this connection may still arrive
    RequestId request = 0;  ///< 0: none on this connection
    unsigned restarts = 0;  ///< how often a node has refused its cursor
    Cursor seen;
    Cursor start;      ///< of the first answer
    Cursor at_node;    ///< with StartAt::Kind::last: what the node had stored when it got the first request
    Cursor at_resume;  ///< the same for the last request whose cursor had a label
    Cursor asked;      ///< the cursor that was sent last
    Strokes strokes;   ///< gaps too
    RangeSet removed;  ///< what the strokes and gaps have named
    using PresentClients = std::set<std::pair<ClientName, NodeId>>;
    /// The presence as the client knows it: the node's list, which many clients share, and later changes.
    struct PresenceView {
      std::shared_ptr<const std::vector<Present>> list;
      std::map<std::pair<ClientName, NodeId>, bool> since;  ///< true: joined; false: left
      std::size_t total = 0;
      PresentClients clients() const;
    };
    std::optional<PresenceView> present;  ///< once requested on this connection
  };
  const std::map<Channel, Subscription>& subscriptions() const {
    return subscriptions_;
  }
  const Subscription& subscription(const Channel& channel) const {
    return subscriptions_.at(channel);
  }
  /// The number of publishes without an ack.
  std::size_t outbox() const {
    return outbox_.size();
  }
  const std::vector<SendAck>& acks() const {
    return acks_;
  }
  const std::vector<SendError>& errors() const {
    return errors_;
  }
  std::uint64_t signals() const {
    return signals_;
  }
  NodeIndex node() const {
    return node_;
  }
  ConnId conn() const {
    return conn_;
  }
  bool is_stream() const {
    return is_stream_;
  }
  bool connected() const {
    return state_ == State::open;
  }
  /// The channel of the first publish without an ack, or nullptr.
  const Channel* unacknowledged() const {
    return outbox_.empty() ? nullptr : &outbox_.begin()->second.channel;
  }
  /// The first channel whose deletion has no answer, or nullptr.
  const Channel* deleting() const {
    return deleting_.empty() ? nullptr : &*deleting_.begin();
  }
  /// The state for error messages. An empty channel means all channels.
  std::string describe(const Channel& channel = {}) const;

  /// Called with each effect before the client handles it.
  std::function<void(const Effect&)> on_receive;

  // ---- ServerUser ---------------------------------------------------------------------------------------------------

  const ClientName& name() const override {
    return name_;
  }
  SimUs us_per_kib() const override {
    return us_per_kib_;
  }
  void receive(std::uint64_t session, const Effect& effect) override;
  void lost(std::uint64_t session) override;

 private:
  enum class State { idle, connecting, open };
  struct Pending {
    Channel channel;
    Checker::Sent content;
    bool sent = false;
    SimUs sent_at = 0;
    SimUs not_before = 0;
  };
  struct Request {
    Channel channel;
    Op op = 0;  ///< 0: not a publish
  };
  static constexpr std::size_t kInFlightMax = 16;
  static constexpr SimUs kPatienceUs = 3_s;

  void connect();
  void opened(ConnId conn);
  /// `node_notices`: the node's end closes at the same time.
  void leave(bool node_notices);
  void send(Event&& event);
  void send_subscribe(const Channel& channel, Subscription& subscription);
  Op publish(const Channel& channel, Checker::Sent content);
  void send_publish(Op op, Pending& pending);
  void send_delete(const Channel& channel);
  /// The channel is deleted: drops its subscription and the publishes that wait.
  void forget(const Channel& channel);
  void pump();
  /// Repeats publishes that get no answer, or changes the node.
  void retry_later();
  std::string signal_data() const;
  void on(const DeliverSignals& deliver);
  void on(const SendSubscribed& subscribed);
  void start_over(const Channel& channel, Subscription& subscription);
  void on(const SendLive& live);
  void on(const SendUnsubscribed& unsubscribed);
  void on(const DeliverStrokes& deliver);
  void on(const SendAck& ack);
  void on(const SendDeleted& deleted);
  void on(const SendError& error);
  void on(const SendPresence& presence);
  void on(const SendPresenceChange& change);
  void on(const SendGoAway& away);
  /// Effects that are not for clients.
  template <typename Other>
  void on(const Other& /*effect*/) {}
  void violation(const Channel& channel, const std::string& text);
  void record(const Channel& channel, const std::string& text);

  const Wiring wiring_;
  const ClientName name_;
  Random random_;
  NodeIndex node_;
  bool stay_ = false;
  bool is_stream_ = false;
  bool keeps_labels_ = false;
  SimUs us_per_kib_ = 0;
  State state_ = State::idle;
  std::uint64_t session_ = 0;
  ConnId conn_ = 0;
  SimUs last_sent_ = 0;
  RequestId last_request_ = 0;
  Op last_op_ = 0;
  std::map<Channel, Subscription> subscriptions_;
  std::map<Op, Pending> outbox_;
  std::set<Channel> deleting_;             ///< without an answer
  std::map<RequestId, Request> requests_;  ///< of this connection
  std::vector<SendAck> acks_;
  std::vector<SendError> errors_;
  std::uint64_t signals_ = 0;
};

}  // namespace inkmesh::sim
