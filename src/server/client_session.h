// What WebSockets and event streams share: a client of the node, its unsent messages with their send credit, and its token.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/client_protocol.h"
#include "server/connection.h"
#include "server/outbox.h"
#include "server/outgoing.h"
#include "server/session.h"

namespace inkmesh::server {

/// No kind of ClientSession is larger. It bounds the memory of an idle client, and says how much is prefetched.
constexpr std::size_t kClientSessionBytes = 768;

/// Unless a function says otherwise, it does nothing before the session is open and after its end.
class ClientSession : public Session {
 public:
  /// As the node knows it.
  ConnId id() const {
    return client_.conn;
  }

  /// Queues what the node sends to this client, among others. `crowd`: it has very many recipients, see Shard::flush_crowd(). True: the
  /// frames wait for release(), because the client reads compressed ones.
  virtual bool deliver(const Outgoing& one, bool crowd) = 0;
  /// Sends `form` in the place of frames that wait for it.
  void release(const SharedBytes& frames, const SharedBytes& form, bool crowd);
  /// Sends as much as the socket accepts.
  virtual void flush() = 0;
  /// Returns the send credit of sent frames to the core.
  void report_credit();

  /// Reads nothing of the client, or goes on.
  virtual void pause(bool /*paused*/) {}
  /// Closes once all queued frames are sent, or after kCloseMs. `reason` may have any length, see close_reason_of().
  virtual void close(std::uint16_t code, std::string reason);
  /// After a revocation: closes the connection, or its rooms, if their tokens are not valid any more.
  void check_tokens(MonotonicMs now_ms);

  /// Tells the client that the node stops, and lifts its rates.
  void begin_stop(std::uint32_t retry_ms);
  /// Closes if all that has arrived is handled. Otherwise the caller tries again later.
  virtual void stop_if_read() = 0;
  /// Closes with 1012. False: it was closing already.
  bool stop();

  void on_written() final;
  void on_end() override;

  Connection& connection() const {
    return connection_;
  }
  /// Loads the memory that deliver() and flush() need into the CPU's cache.
  void prefetch() const {
    __builtin_prefetch(this);
    __builtin_prefetch(&outbox_);
    __builtin_prefetch(&protocol_);
  }

  bool flush_pending = false;   ///< the shard's list of sessions to flush has it
  bool crowd_pending = false;   ///< the same for the list of a crowd
  bool credit_pending = false;  ///< the shard's list of sessions with unreported credit has it

 protected:
  /// A close frame, or the end of a stream.
  struct Close {
    std::uint16_t code;
    std::string reason;
  };

  /// `protocol` must outlive it.
  ClientSession(Connection& connection, ClientProtocol& protocol, ConnKind kind);

  /// Queues one message of the server itself, in the session's form.
  virtual void send_message(std::string_view message) = 0;
  /// The outbox is sent, and close() has asked for this.
  virtual void send_close(const Close& close) = 0;
  /// The client's token, or its lack of one, no longer allows the connection.
  virtual void refuse(const char* reason);
  /// has_many_answers() has changed, or the node has begun to stop.
  virtual void update_reading() {}

  void open(MonotonicMs now_ms);
  bool is_open() const {
    return stage_ == Stage::open;
  }
  bool has_ended() const {
    return stage_ == Stage::ended;
  }
  bool is_closing() const {
    return closing_since_ms_ != 0;
  }
  /// Queues whole frames. `held`: they wait for release(), and so do those behind them.
  void send(const SharedBytes& frames, std::size_t messages, std::size_t credit_bytes, bool crowd = false,
            bool held = false);
  /// Returns the credit of frames that are not sent. Also before the session is open.
  void skip(std::size_t credit_bytes);
  /// Sends as much of the outbox as the socket accepts, and then what close() has asked for.
  void send_outbox();
  /// Drops the unsent frames, and queues no more.
  void abandon_outbox();
  /// True while so many frames without credit are unsent that no further requests should be read.
  bool has_many_answers() const {
    return has_many_answers_;
  }
  bool has_unsent_answers() const {
    return outbox_.creditless_bytes() > 0;
  }
  bool has_unsent_frames() const {
    return !outbox_.empty();
  }

  void refresh_access(MonotonicMs now_ms);
  /// When the connection is cut because its close has not ended. The largest time: it is not closing.
  MonotonicMs close_due_ms() const;
  /// Asks for the next check of deadlines: at `due_ms`, or when the token needs one.
  void check_again(MonotonicMs due_ms, MonotonicMs now_ms);

  Shard& shard() const {
    return shard_;
  }
  ClientProtocol& protocol() const {
    return protocol_;
  }
  ClientState& client() {
    return client_;
  }

 private:
  enum class Stage : std::uint8_t { unopened, open, ended };

  void flush_later(bool crowd);
  void on_sent(std::size_t bytes_before);
  std::size_t window_bytes() const;
  std::size_t answers_bytes_max() const;

  // Each frame to the client needs the members up to `protocol_`.
  Stage stage_ = Stage::unopened;
  bool has_many_answers_ = false;
  const bool is_stream_;
  Connection& connection_;
  Shard& shard_;
  MonotonicMs closing_since_ms_ = 0;  // 0: not closing
  std::unique_ptr<Close> close_;      // follows the outbox
  Outbox<SharedBytes> outbox_;
  ClientProtocol& protocol_;

  MonotonicMs opened_ms_ = 0;
  ClientState client_;
};

}  // namespace inkmesh::server
