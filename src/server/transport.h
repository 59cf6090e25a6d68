// The bytes of one connection: websocketpp's transport policy on an Asio socket. websocketpp's own transport cannot do
// what the server needs:
//   - writes go to the socket at once, without a turn of the event loop;
//   - the connection learns when bytes were sent;
//   - the connection sees each byte before websocketpp parses it, and decides when that happens;
//   - a closing socket is still read for a while: unread bytes would make the kernel send a reset, which destroys the
//     close frame or HTTP answer on its way;
//   - a failed write ends only the writing: Linux keeps received bytes after a reset, and they are still read;
//   - it has no buffers of its own.
// All functions run on the one thread that runs the io_context.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <websocketpp/common/connection_hdl.hpp>
#include <websocketpp/logger/stub.hpp>
#include <websocketpp/transport/base/connection.hpp>

#include "access/openssl.h"
#include "base/clock.h"
#include "inkmesh/types.h"
#include "net/socket.h"

namespace inkmesh::server {

class Transport : public net::Socket::Reader, public std::enable_shared_from_this<Transport> {
 public:
  using ptr = std::shared_ptr<Transport>;
  using timer_ptr = std::shared_ptr<asio::steady_timer>;
  using error_code = websocketpp::lib::error_code;

  template <typename Logger>
  Transport(bool, const Logger&, const Logger&) {}
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  /// Before websocketpp starts.
  void adopt(asio::ip::tcp::socket&& socket);
  /// Before websocketpp starts: all bytes are encrypted from now on. Calls `ready` after the handshake.
  void encrypt(SSL_CTX* context, websocketpp::transport::init_handler ready);
  /// Before websocketpp starts: calls `then` once so many bytes have arrived. They stay in the socket. Never called if the
  /// connection ends first.
  void await_bytes(std::size_t count, std::function<void()> then);

  /// The next reads get these bytes, before those of the socket.
  void unread(std::string bytes) {
    unread_ = std::move(bytes);
  }

  /// Reading stops, or goes on with what was received meanwhile.
  void set_reading_paused(bool paused);
  /// Gives websocketpp what on_received() has reported. Does nothing while reading is paused.
  void handle_received(MonotonicMs now_ms);

  /// From now on nothing is read, and what was received is dropped.
  void stop_reading() {
    reading_stopped_ = true;
  }

  /// How long the socket was not read since the last call, because reading was paused or bytes waited for handle_received().
  MonotonicMs take_stalled_ms();

  /// Gives up on the client: all writes are discarded from now on, and count as complete. The bytes that have arrived are
  /// still read, and then the stream ends. A failed write has the same effect.
  void end_writing();
  bool writing_ended() const {
    return writing_ended_;
  }
  /// True if the stream ends after the bytes that have arrived: the client has closed its side, or writing has ended.
  /// Costs a system call.
  bool input_is_complete();
  /// True if received bytes, or the end of the stream, wait to be handled. It misses bytes of unread() whose handler is
  /// already queued. Costs a system call.
  bool has_unread_input() const;
  /// When the transport learned that its input is complete; 0: it has not.
  MonotonicMs input_complete_since_ms() const {
    return input_complete_since_ms_;
  }
  bool in_tls_handshake() const {
    return tls_ != nullptr && tls_->on_ready != nullptr;
  }

  /// Sends whole frames past websocketpp, as much as the socket takes. finish() must follow if the last one was cut.
  /// Only while nothing is being written. Returns the bytes sent or discarded, see end_writing().
  std::size_t send_now(const iovec* parts, std::size_t count);
  /// Sends the rest of `frames`, from byte `at` on, as soon as the socket takes it and before anything of websocketpp.
  void finish(SharedBytes frames, std::size_t at);

  /// To be called when the WebSocket handshake is over.
  void enter_frames() {
    frames_ = true;
  }

  bool writing() const {
    return buffers_ != nullptr || rest_ != nullptr || blocked_;
  }
  /// When bytes were last received, or a stalled write last sent some.
  MonotonicMs alive_ms() const {
    return alive_ms_;
  }
  /// When to close a socket that is only read to avoid a reset. It is later while the client keeps sending. 0: there is no
  /// such socket.
  MonotonicMs linger_until_ms() const;
  /// The client may be in the middle of a long upload, and may read its refusal only afterwards. So after the shutdown, the
  /// `bytes` that it has announced are read and dropped, up to 1 GiB, in addition to the usual 256 KiB.
  void linger_for_upload(std::size_t bytes = SIZE_MAX);
  /// The next shutdown closes the socket at once.
  void forget_lingering() {
    abrupt_ = true;
  }
  void close_socket();

  // ---- websocketpp calls these ----

  ptr get_shared() {
    return shared_from_this();
  }
  bool is_secure() const {
    return false;
  }
  std::string get_remote_endpoint() const {
    return {};
  }
  timer_ptr set_timer(long duration_ms, websocketpp::transport::timer_handler handler);

 protected:
  ~Transport() = default;

  /// Loads into the cache what send_now() needs.
  void prefetch() const {
    __builtin_prefetch(&rest_);
    __builtin_prefetch(&fd_);
  }

  void on_readable(const asio::error_code& error) override;
  /// Bytes were received, from the event loop. They wait for handle_received(), and nothing more is read until then.
  virtual void on_received(MonotonicMs now_ms) = 0;
  struct Taken {
    std::size_t bytes;          ///< that the reader gets
    bool rest_is_kept = false;  ///< for the next read. Otherwise a rest is refused
  };
  /// Decides about received bytes. If some are refused, nothing more is read, and on_input_refused() follows once the reader has
  /// handled the others.
  virtual Taken on_read(const char* data, std::size_t size) = 0;
  virtual void on_input_refused() = 0;
  /// A write of websocketpp has ended, or all that finish() got was sent.
  virtual void on_written() = 0;
  /// The socket is closed. Called once, from the event loop.
  virtual void on_socket_closed() = 0;
  /// Runs a part of the TLS handshake on another thread.
  virtual void run_handshake_step(std::function<void()> step) = 0;

  int socket_fd() const {
    return fd_;
  }

  // ---- websocketpp calls these, too ----

  void init(const websocketpp::transport::init_handler& handler) {
    handler(error_code());
  }
  void set_handle(const websocketpp::connection_hdl&) {}
  void async_read_at_least(std::size_t bytes, char* buf, std::size_t len,
                           const websocketpp::transport::read_handler& handler);
  void async_write(const char* buf, std::size_t len, websocketpp::transport::write_handler handler);
  void async_write(const std::vector<websocketpp::transport::buffer>& bufs,
                   const websocketpp::transport::write_handler& handler);
  template <typename Task>
  error_code dispatch(Task&& task) {
    asio::post(socket_->get_executor(), std::forward<Task>(task));
    return {};
  }
  template <typename Task>
  error_code interrupt(Task&& task) {
    return dispatch(std::forward<Task>(task));
  }
  void async_shutdown(const websocketpp::transport::shutdown_handler& handler);

 private:
  /// The state of an encrypted connection.
  struct Tls {
    access::SslPtr ssl;
    websocketpp::transport::init_handler on_ready;  ///< during the handshake
    bool in_step = false;                           ///< the other thread uses the socket
    std::uint32_t key_updates = 0;                  ///< that the client has asked for
    /// The bytes that the socket did not take. OpenSSL wants the same ones again.
    std::string blocked;
  };

  void continue_handshake();
  void on_handshake_step(int result);
  void end_handshake(error_code error);
  void read_encrypted();
  std::size_t send_plain(const iovec* parts, std::size_t count);
  std::size_t send_encrypted(const iovec* parts, std::size_t count);
  void write_encrypted(std::string_view& unsent);
  bool send_blocked();
  void cancel_write(error_code error);
  void finish_close();

  void count_stall(MonotonicMs now_ms);
  void start_read();
  void read_plain();
  void on_read_done(const asio::error_code& error, std::size_t size);
  void finish_read(error_code error, std::size_t size);
  void drop_read(const asio::error_code& error, std::size_t size);
  void wait_for_room();
  void continue_write();
  bool finish_rest();
  void end_write(error_code error);

  std::optional<net::Socket> socket_;
  std::unique_ptr<Tls> tls_;  ///< null: not encrypted

  // Reading: one read at a time, into a buffer of the reader.
  char* read_buffer_ = nullptr;
  std::size_t read_buffer_bytes_ = 0;
  websocketpp::transport::read_handler read_handler_;
  std::size_t held_bytes_ = 0;  // received and not handled
  std::string unread_;

  // Writing: websocketpp starts one write at a time and keeps its buffers until the write has ended.
  std::size_t buffers_count_ = 0;
  std::size_t buffers_at_ = 0;
  std::size_t byte_at_ = 0;
  websocketpp::transport::buffer single_{nullptr, 0};
  websocketpp::transport::write_handler on_single_;
  const websocketpp::transport::write_handler* on_frames_ = nullptr;

  MonotonicMs alive_ms_ = 0;
  MonotonicMs stalled_since_ms_ = 0;  // 0: the socket is being read
  MonotonicMs stalled_ms_ = 0;        // see take_stalled_ms()
  MonotonicMs input_complete_since_ms_ = 0;
  MonotonicMs linger_since_ms_ = 0;
  std::size_t linger_bytes_ = 0;
  std::size_t upload_bytes_ = 0;  // see linger_for_upload()

  bool read_pending_ = false;       // the socket is awaited
  bool read_wanted_ = false;        // websocketpp waits for bytes
  bool read_handler_kept_ = false;  // `read_handler_` serves all further reads
  bool paused_ = false;
  bool reading_stopped_ = false;
  bool frames_ = false;
  bool peer_gone_ = false;
  bool abrupt_ = false;
  bool wrote_ = false;
  bool shut_down_ = false;
  bool closed_ = false;

  // Each frame to the client needs the members from here on and the first ones of Connection. They share cache lines.
  SharedBytes rest_;  // a frame that is partly sent; it comes before websocketpp's buffers
  std::size_t rest_at_ = 0;
  bool blocked_ = false;      // Tls::blocked has bytes
  bool awaits_room_ = false;  // in the socket
  bool writing_ended_ = false;
  const websocketpp::transport::buffer* buffers_ = nullptr;
  int fd_ = -1;
};

}  // namespace inkmesh::server
