// Publishes the strokes of requests that change shapes, and answers each request when all its strokes are acknowledged.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "base/byte_shares.h"
#include "base/throttle.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "services/shapes/shape_answers.h"

namespace inkmesh::node {

class ShapeWrites {
 public:
  using Answer = std::function<void(ConnId, server::HttpResponse&&)>;
  using Step = std::function<void(Event&&)>;

  explicit ShapeWrites(Answer answer) : answer_(std::move(answer)) {}

  /// `conn`: the connection of its publishes, which nothing else has had. An answer without publishes is sent at once.
  void begin(ConnId conn, ShapeAnswer&& answer, MonotonicMs now_ms);
  /// Takes the core's answer to a publish. It ignores those of requests that have ended.
  void take(ConnId conn, const Effect& answer);

  /// True while run() has strokes to publish.
  bool waits() const {
    return !ready_.empty();
  }
  /// True if some of these only wait for their address's turn.
  bool is_throttled() const {
    return throttle_.is_on();
  }
  /// Publishes some strokes. `has_backlog`: see Core::has_backlog().
  void run(const Step& step, bool has_backlog, MonotonicMs now_ms);

  bool empty() const {
    return writes_.empty();
  }
  /// Drops the requests that the server has answered with a 503.
  void expire(MonotonicMs now_ms);

 private:
  struct Write {
    ShapeAnswer answer;
    std::uint64_t share = 0;
    std::size_t bytes = 0;
    MonotonicMs until_ms = 0;
    std::size_t sent = 0;
    std::size_t acknowledged = 0;

    bool may_send() const;
  };
  using Writes = std::map<ConnId, Write>;

  void finish(Writes::iterator write, server::HttpResponse&& response);
  Writes::iterator drop(Writes::iterator write);

  const Answer answer_;
  Writes writes_;
  std::set<ConnId> ready_;  ///< the writes that may send
  ConnId last_run_ = 0;     ///< they take turns
  ByteShares memory_;
  Throttle throttle_;
};

}  // namespace inkmesh::node
