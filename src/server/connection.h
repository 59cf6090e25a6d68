// One client of a shard: its HTTP requests, its messages, its unsent frames with their send credit, its rates and deadlines.
//
// Each connection begins with HTTP. A handshake for a WebSocket is read here, and then once more by websocketpp, which
// answers it and reads the rest of the connection. An event stream stays HTTP, see connection_events.cpp.
//
// What has reached this machine is handled, also if the client is gone: a failed write, a silent client and an overfull outbox
// end only the writing (Transport::end_writing()). Reading continues at the usual pace to the end of the stream.
//
// websocketpp::connection inherits from Connection, and Connection from Transport. So one allocation holds all that a
// client needs, and it lives as long as a handler of websocketpp or Asio refers to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <asio/ip/tcp.hpp>

#include "base/byte_shares.h"
#include "base/fair_queue.h"
#include "server/client_protocol.h"
#include "server/frame_walk.h"
#include "server/http.h"
#include "server/http_reader.h"
#include "server/listing_gate.h"
#include "server/long_poll.h"
#include "server/outbox.h"
#include "server/server.h"
#include "server/transport.h"

namespace websocketpp {
template <typename Config>
class connection;
}

namespace inkmesh::server {

class Message;
class Shard;
struct ServerConfig;
/// websocketpp's connection object, which inherits from Connection.
using WsConnection = websocketpp::connection<ServerConfig>;

class Connection : public Transport, public FairQueue::Member {
 public:
  enum class Phase : std::uint8_t {
    handshake,  ///< the head of an HTTP request is not complete
    receiving,  ///< the body of an HTTP request is not complete
    waiting,    ///< an HTTP request waits for the node's answer
    answering,  ///< an HTTP answer is being sent
    open,       ///< a WebSocket or an event stream
    closed,     ///< websocketpp has ended it; its socket may still be read for a while
  };

  using Transport::Transport;

  /// Before open_stream(). `websocket`: this object. `counted`: `address` has been counted by AddressCounts. `admin`: see
  /// ServerSettings.
  void begin(WsConnection& websocket, Shard& shard, ConnId conn, asio::ip::tcp::socket&& socket,
             const IpAddress& address, bool counted, bool admin);
  /// Starts websocketpp, after the header of the PROXY protocol if `proxy` and there is one, and after the TLS handshake if
  /// the shard has a certificate.
  void open_stream(bool proxy);
  /// The address that its handshake counts for.
  std::uint64_t handshake_share() const {
    return handshake_share_;
  }

  ConnId id() const {
    return client_.conn;
  }
  /// The number that it shares with others, see share_of().
  std::uint64_t share() const {
    return client_.share;
  }
  Phase phase() const {
    return phase_;
  }
  /// The client reads compressed frames (permessage-deflate).
  bool reads_compressed() const {
    return reads_compressed_ && !writing_ended();
  }
  /// It has had answers to HTTP requests, and sends none now.
  bool idle() const {
    return http_ != nullptr && http_->kept && http_->reader.idle();
  }

  // Each of these functions names its phase. In any other phase it does nothing.

  /// open: queues whole frames. Shard::flush() sends them.
  /// `crowd`: many others get the same frames, see Shard::flush_crowd(). `held`: they wait for release(), and so do those
  /// behind them.
  void send(const SharedBytes& frames, std::size_t messages, std::size_t credit_bytes, bool crowd = false,
            bool held = false);
  /// open: sends `form` in the place of held frames.
  void release(const SharedBytes& frames, const SharedBytes& form, bool crowd);
  /// open: counts wrong messages of the client. Too many close the connection.
  void count_mistakes(std::uint32_t mistakes);
  /// open: tells the client that the node stops, and lifts its rates.
  void begin_stop(std::uint32_t retry_ms);
  /// open: closes with 1012 if all that has arrived is handled. Otherwise the caller tries again later.
  void stop_if_read();
  /// open: closes with 1012. False: it was closing already.
  bool stop();
  /// open: closes once all queued frames are sent, or after kCloseMs. `reason` may have any length, see close_reason_of().
  void close(std::uint16_t code, std::string reason);
  /// open: reads nothing of the client, or goes on.
  void pause(bool paused);
  /// waiting: answers the HTTP request.
  void answer(HttpResponse&& response);
  /// waiting: see Server::follow().
  void follow(FollowEvents&& request);
  /// After follow(): queues events. The first ones open the stream.
  void send_events(const Outgoing& events, bool crowd);

  /// Ends the connection at once, without a close frame. Unread input is lost.
  void cut();

  /// Sends as much as the socket accepts.
  void flush();
  /// Checks its deadlines, and whether it may stay, at this time.
  void check_again(MonotonicMs due_ms);
  /// open: returns the send credit of sent frames to the core.
  void report_credit();
  /// Closes the connection after a missed deadline, and pings a silent client. `tick`: its entry in the timer wheel.
  void check_deadlines(std::uint64_t tick, MonotonicMs now_ms);
  /// After a revocation: closes the connection, or its rooms, if their tokens are not valid any more.
  void check_tokens(MonotonicMs now_ms);

  /// Loads the memory that flush() needs into the CPU's cache.
  void prefetch() const {
    Transport::prefetch();
    __builtin_prefetch(&outbox_);
    __builtin_prefetch(&closing_since_ms_);
    __builtin_prefetch(&shard_);
  }

  bool flush_pending = false;   ///< the shard's list of connections to flush has it
  bool crowd_pending = false;   ///< the same for the list of a crowd
  bool credit_pending = false;  ///< the shard's list of connections with unreported credit has it

 protected:
  ~Connection() = default;

 private:
  /// The HTTP part of a connection.
  struct Http {
    HttpReader reader;
    std::string buffer;     ///< of the next read
    HttpRequest asked;      ///< the node's part of the request. It gets its body when that is complete
    SharedBytes long_body;  ///< of the answer, until its head is sent
    IpAddress proxy{};      ///< see `forwarded`
    bool head_only = false;
    bool keep = false;       ///< another request may follow
    bool kept = false;       ///< this is not the first one
    bool forwarded = false;  ///< `address_` is from this request's X-Forwarded-For, and not the one that has connected
  };

  /// The event stream that answers the present request.
  struct Events {
    std::optional<LongPoll> poll;
    bool is_chunked = true;  ///< false for HTTP/1.0
  };

  /// The answer to a WebSocket handshake that is not accepted.
  struct Refusal {
    int status;
    std::string reason;
    bool over_limit = false;
  };

  // Reasons of refusals.
  static constexpr const char* kForeignPage = "pages at this origin may not use the node: see origins";
  static constexpr const char* kManyOfAddress =
      "too many connections from this address: see limits.connections_per_address";
  static constexpr const char* kManyConnections = "too many connections: see limits.connections and limits.memory";

  /// Runs a callback. An exception (out of memory) ends only this connection.
  template <typename Body>
  void guarded(Body&& body) {
    try {
      body();
    } catch (const std::exception&) {
      cut();
    }
  }

  void on_readable(const asio::error_code& error) override;
  void on_received(MonotonicMs now_ms) override;
  Taken on_read(const char* data, std::size_t size) override;
  void on_input_refused() override;
  void on_written() override;
  void on_socket_closed() override;
  void run_handshake_step(std::function<void()> step) override;

  void read_proxy_header();
  void start_stream();

  void read_request();
  void on_request_read(std::size_t size);
  void continue_request();
  std::optional<HttpResponse> begin_request();
  void ask_node();
  bool is_open_listing() const;
  std::optional<HttpResponse> refusal_at_door();
  std::optional<HttpResponse> answer_by_route(const Route& route);
  std::optional<HttpResponse> check_proxy(const Route& route);
  std::optional<HttpResponse> check_token(const Route& route);
  ListingCaller listing_caller();
  MonotonicMs answer_due_ms() const;
  void answer_for_late_node();
  void send_answer(const SharedBytes& bytes);
  void on_answered();
  void end_request();
  void start_websocket();
  void allow_origin(HttpResponse& response) const;

  void open_events();
  void send_chunks(const SharedBytes& chunks, std::size_t events = 0, std::size_t credit_bytes = 0, bool crowd = false);
  void await_hangup();
  MonotonicMs check_events(MonotonicMs now_ms);
  void end_poll_if_due(MonotonicMs now_ms);
  void end_events();
  void finish_events();
  void leave_events();

  // Callbacks of websocketpp.
  bool on_upgrade();
  void on_open();
  void on_message(const Message& message);
  void unpack(std::string_view payload);
  void skip_long_message();
  Reply refuse_long_message(std::string_view start);
  void handle(std::string_view message);
  void act_on(Reply&& reply);
  bool on_ping(const std::string& payload);
  void on_terminated();

  bool allows_page(const HttpReader::Request& request) const;
  std::optional<Refusal> upgrade_refusal();
  bool count_forwarded_address(const HttpReader::Request& request);
  bool count_address(const IpAddress& client);
  bool take_place();
  void respond(HttpResponse&& response);
  void hold_answer(HttpResponse& response);
  ByteShares& answer_shares(std::size_t bytes) const;
  void forget_request();

  std::size_t window_bytes() const;
  std::size_t answers_bytes_max() const;
  bool hold_bytes(std::size_t bytes);
  bool can_write();
  void on_sent(std::size_t bytes_before);
  void send_message(std::string_view message);
  void flush_later(bool crowd);
  void close_for_abuse(const char* reason);
  void close_at_once(std::uint16_t code, std::string_view reason);
  void send_close_frame(std::uint16_t code, std::string_view reason);
  /// Does not read the client for that time, nor while it is over its message rate.
  void slow_down(std::uint32_t pause_ms);
  void update_reading();
  void hold_close_frame();
  void release_close_frame();
  void set_phase(Phase phase);
  void discount_stall();
  MonotonicMs silent_since_ms() const;
  void check_open(MonotonicMs now_ms);
  void refresh_access(MonotonicMs now_ms);
  MonotonicMs check_activity(MonotonicMs now_ms);

  // Each frame to the client needs these, and the last members of Transport.
  Outbox<SharedBytes> outbox_;
  MonotonicMs closing_since_ms_ = 0;     // 0: not closing
  MonotonicMs close_held_until_ms_ = 0;  // see hold_close_frame(); 0: none is held
  /// Until then the connection works as usual, because its other rooms have done nothing wrong.
  struct PlannedClose {
    MonotonicMs due_ms;
    std::uint16_t code;
    std::string reason;
  };
  std::unique_ptr<PlannedClose> planned_close_;
  std::unique_ptr<Events> events_;  // null: no event stream
  std::uint16_t close_code_ = 0;    // of the close frame that follows the outbox; 0: none
  Phase phase_ = Phase::handshake;
  bool flushing_ = false;
  bool over_rate_ = false;        // not read until its message rate allows, and `read_again_ms_` has come
  bool answers_waiting_ = false;  // not read until its answers are sent
  bool held_up_ = false;          // not read until the node has finished what it sent
  bool address_counted_ = false;  // AddressCounts has `address_`
  bool has_proxy_header_ = false;
  bool holds_place_ = false;  // counts towards limits.connections
  bool admin_ = false;
  bool started_ = false;   // websocketpp has, with a timer for its handshake
  bool pong_due_ = false;  // a ping came during a stalled write; only the last one is answered
  bool reads_compressed_ = false;
  bool ends_with_close_frame_ = false;                     // the answer to it is not waited for
  FrameWalk::Verdict verdict_ = FrameWalk::Verdict::fine;  // on the last bytes that were read

  WsConnection* websocket_ = nullptr;  // this object, as websocketpp sees it
  Shard* shard_ = nullptr;
  ClientProtocol* protocol_ = nullptr;  // of the endpoint that its handshake has named
  std::unique_ptr<Http> http_;          // null for a WebSocket
  ClientState client_;
  FrameWalk walk_;
  TokenBucket pings_;
  std::size_t http_bytes_ = 0;     // of the answer that is being sent
  std::size_t message_bytes_ = 0;  // of a message or body that is not handled yet, in whole kMessagePartBytes
  std::uint64_t tick_ = 0;         // of its valid entry in the timer wheel
  MonotonicMs phase_since_ms_ = 0;
  MonotonicMs pinged_ms_ = 0;  // when the server last sent a ping, or a comment
  MonotonicMs read_again_ms_ = 0;
  MonotonicMs unattended_ms_ = 0;  // when the node last kept the client's bytes waiting
  std::string pong_payload_;
  std::string close_reason_;
  std::uint64_t handshake_share_ = 0;
  IpAddress address_{};  // of the client, also behind a trusted proxy
};

}  // namespace inkmesh::server
