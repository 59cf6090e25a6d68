// Publishing at the rate that a node accepts, each stroke once: for `inkmesh draw`, `import` and `clear`.
//
// Many publishes wait for their acknowledgements at once. A node stores those of a connection in order, but it can refuse one and take
// the next. So where order matters, a publish waits until the node has accepted the one before. An acknowledgement shows that only
// after a flush on several disks. Therefore a request for the presence follows each publish: its answer comes at once, but behind a refusal.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cli/common/node_client.h"
#include "cli/drawings/channel_io.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

/// A publish with `data`, `removes` or both, as JSON.
struct Change {
  Op op = 0;
  std::string data;
  std::string removes = {};
};

/// Remembers changes until they are acknowledged, and repeats them when necessary. The node stores each once, however often it is sent.
/// The caller transports the messages and brings the time.
class Publisher {
 public:
  using Clock = std::chrono::steady_clock;

  enum class Mode {
    fresh,      ///< the ops are new. A change that is refused for some time is stored after later ones
    resumable,  ///< the same, but an earlier run may have published any of the ops
    in_order,  ///< changes are painted in their order, whatever happens. An earlier run may have published the first ones
  };

  struct Counts {
    std::uint64_t acked = 0;
    std::uint64_t duplicates = 0;  ///< of the acked: the cluster had them already
    std::uint64_t resent = 0;
    std::uint64_t copies_min = 0;  ///< the fewest copies that an acknowledgement named; 0: none yet
  };

  struct Answer {
    Op op = 0;
    bool is_known = false;  ///< an earlier run has used the op
  };

  /// At most `window` changes wait for their acknowledgement.
  explicit Publisher(Channel channel, Mode mode = Mode::fresh, std::size_t window = 256)
      : channel_(std::move(channel)), mode_(mode), window_(window) {}

  /// In changes per second.
  void set_rate(double per_s) {
    per_s_ = per_s;
  }

  /// True if window, order and rate allow a new change now.
  bool has_room(Clock::time_point now);

  /// The message for a new change. Only after has_room().
  std::string publish(Change change);

  /// Marks all changes without an acknowledgement to be sent again.
  void connection_lost();

  /// A message that is due now: a change that has to be sent again, or the question whether the last one was accepted.
  std::optional<std::string> due(Clock::time_point now);

  /// Takes a message of the node. Throws std::runtime_error if a change is refused for good.
  std::optional<Answer> take(std::string_view message, Clock::time_point now);

  /// Why the node should be left, once the pause that it has asked for is over. Each reason is returned once.
  std::optional<std::string> take_reason_to_leave(Clock::time_point now);

  /// Changes without an acknowledgement.
  std::size_t outstanding() const {
    return pending_.size();
  }
  const Counts& counts() const {
    return counts_;
  }

 private:
  struct Pending {
    Change change;
    bool may_be_stored = false;  ///< by a node that was lost
  };
  enum class Question { none, due, sent };

  std::string send(RequestId id, bool retry);
  void confirm(RequestId id);
  Answer finish(RequestId id, bool is_known);
  std::optional<Answer> take_error(const JsonObject& error, RequestId id, Clock::time_point now);
  bool refill(Clock::time_point now);

  Channel channel_;
  Mode mode_;
  std::size_t window_;
  RequestId last_id_ = 0;
  double per_s_ = 0;
  double tokens_ = 1;
  std::optional<Clock::time_point> refilled_;
  std::map<RequestId, Pending> pending_;
  std::set<RequestId> repeats_;   ///< of `pending_`: those that must be sent again
  Clock::time_point hold_until_;  ///< the node asked for a pause until then
  std::optional<std::string> reason_to_leave_;
  Counts counts_;

  // Only for Mode::in_order.
  RequestId unconfirmed_ = 0;           ///< the publish that the node may still refuse; 0: none
  Question question_ = Question::none;  ///< about that one
  bool is_resuming_ = true;             ///< an earlier run may have published the next op
};

/// A Publisher on a connection that moves to another node if it is lost.
class Publishing {
 public:
  struct Source {
    std::function<std::optional<Change>()> next;  ///< nothing: there is none now
    std::function<bool()> ended;
    std::function<void(const Publisher::Answer&)> answered = nullptr;
    std::function<void()> show = nullptr;  ///< is called all the time
  };

  /// `session` must outlive this. `per_s_max`: changes per second; 0: what the node accepts.
  Publishing(const ChannelSession& session, Publisher::Mode mode, double per_s_max = 0)
      : session_(session),
        mode_(mode),
        per_s_max_(per_s_max),
        publisher_(session.channel, mode),
        connection_(session.settings, session.report) {}

  /// True: all changes are acknowledged. False: Ctrl-C, and the outstanding ones may be stored or not. Throws std::runtime_error if the
  /// node refuses one for good.
  bool run(const Source& source);

  const Publisher& publisher() const {
    return publisher_;
  }
  unsigned reconnects() const {
    return connection_.reconnects();
  }

 private:
  using Clock = Publisher::Clock;

  void connect();
  bool send_due(const Source& source, Clock::time_point now);
  void watch_acknowledgements();

  const ChannelSession& session_;
  Publisher::Mode mode_;
  double per_s_max_;
  Publisher publisher_;
  ClusterConnection connection_;
  std::uint64_t acked_ = 0;
  Clock::time_point last_ack_;
  bool explained_ = false;
};

}  // namespace inkmesh::cli
