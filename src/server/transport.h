// The bytes of one connection, plain or encrypted:
//   - writes go to the socket at once, without a turn of the event loop, and the connection learns when a stalled one has ended;
//   - the connection decides when received bytes are handled;
//   - a closing socket is still read for a while: unread bytes would make the kernel send a reset, which destroys the
//     close frame or HTTP answer on its way;
//   - a failed write ends only the writing: Linux keeps received bytes after a reset, and they are still read;
//   - it has a buffer only while received bytes wait.
// All functions run on the one thread that runs the io_context.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <asio/ip/tcp.hpp>

#include "access/openssl.h"
#include "base/clock.h"
#include "inkmesh/types.h"
#include "net/socket.h"

namespace inkmesh::server {

class Transport : public net::Socket::Reader, public std::enable_shared_from_this<Transport> {
 public:
  explicit Transport(net::TcpSocket&& socket);
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  /// Asks for one call of on_input(), with up to so many bytes.
  void read(std::size_t bytes_max);
  /// The next reads get these bytes, before all others.
  void unread(std::string_view bytes) {
    input_.insert(0, bytes);
  }

  /// Reading stops, or goes on with what was received meanwhile.
  void set_reading_paused(bool paused);
  /// Passes what on_received() has reported to on_input(). Does nothing while reading is paused.
  void handle_received(MonotonicMs now_ms);

  /// From now on nothing is read, and what was received is dropped.
  void stop_reading() {
    reading_stopped_ = true;
  }
  bool reading_stopped() const {
    return reading_stopped_;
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
  /// `half_closed`: the client sends no more. Only a write shows whether it still reads. Costs a system call.
  enum class Peer { open, half_closed, gone };
  Peer peer_state() const;
  /// True if received bytes, or the end of the stream, wait to be handled. Costs a system call.
  bool has_unread_input() const;

  // Only while not writing(). If writing() is true after a call, on_written() follows.

  /// Sends all of `bytes`, as soon as the socket takes them.
  void write(const SharedBytes& bytes);
  /// Sends as much as the socket takes. finish() must follow if that ends within a frame. Returns the bytes sent or discarded, see
  /// end_writing().
  std::size_t send_now(const iovec* parts, std::size_t count);
  /// After send_now(): sends the rest of `frames`, from byte `at` on, as soon as the socket takes it.
  void finish(SharedBytes frames, std::size_t at);

  /// True while a write waits for room in the socket.
  bool writing() const {
    return rest_ != nullptr || blocked_;
  }
  /// Of the write that waits for room.
  std::size_t unsent_bytes() const {
    return rest_ == nullptr ? 0 : rest_->size() - rest_at_;
  }
  /// When bytes were last received, or a stalled write last sent some.
  MonotonicMs alive_ms() const {
    return alive_ms_;
  }
  /// The client may be in the middle of a long upload, and may read its refusal only afterwards. So after the shutdown, the
  /// `bytes` that it has announced are read and dropped, up to 1 GiB, in addition to the usual 256 KiB.
  void linger_for_upload(std::size_t bytes = SIZE_MAX);
  void close_socket();

  int socket_fd() const {
    return fd_;
  }

 protected:
  ~Transport() = default;

  /// Before the first read: all bytes are encrypted from now on. Calls on_encrypted() after the handshake.
  void encrypt(SSL_CTX* context);
  /// Before the first read: calls `then` once so many bytes have arrived. They stay in the socket. Never called if the
  /// connection ends first.
  void await_bytes(std::size_t count, std::function<void()> then);

  /// Ends reading and writing. `at_once`: the socket is closed even if the client may still be sending.
  void shut_down(bool at_once);
  /// When to close a socket that is only read to avoid a reset. It is later while the client keeps sending. 0: there is no
  /// such socket.
  MonotonicMs linger_until_ms() const;
  /// When the transport learned that its input is complete; 0: it has not.
  MonotonicMs input_complete_since_ms() const {
    return input_complete_since_ms_;
  }

  /// Loads into the cache what send_now() needs.
  void prefetch() const {
    __builtin_prefetch(&rest_);
    __builtin_prefetch(&fd_);
  }

  // All of these are called from the event loop, and none but the last after shut_down().

  void on_readable(const asio::error_code& error) override;
  /// Runs a part of the TLS handshake on another thread.
  virtual void run_handshake_step(std::function<void()> step) = 0;
  virtual void on_encrypted() = 0;
  /// Bytes were received. They wait for handle_received(), and nothing more is read until then.
  virtual void on_received(MonotonicMs now_ms) = 0;
  /// The answer to read(). The callee may overwrite the bytes.
  virtual void on_input(char* data, std::size_t size) = 0;
  /// The client has closed its side, or reading or the TLS handshake has failed.
  virtual void on_input_ended() = 0;
  /// writing() has become false.
  virtual void on_written() = 0;
  /// The socket is closed. Called once.
  virtual void on_socket_closed() = 0;

 private:
  /// The state of an encrypted connection.
  struct Tls {
    access::SslPtr ssl;
    bool in_step = false;           ///< the other thread uses the socket
    std::uint32_t key_updates = 0;  ///< that the client has asked for
    /// The bytes that the socket did not take. OpenSSL wants the same ones again.
    std::string blocked;
  };

  void continue_handshake();
  void on_handshake_step(int result);
  void read_encrypted();
  std::size_t send_plain(const iovec* parts, std::size_t count);
  std::size_t send_encrypted(const iovec* parts, std::size_t count);
  void write_encrypted(std::string_view& unsent);
  bool send_blocked();
  void finish_close();

  bool input_waits() const {
    return wanted_bytes_ != 0 && !input_.empty();
  }
  void count_stall(MonotonicMs now_ms);
  void start_read();
  void await_input(bool at_once = false);
  void read_plain();
  void on_read(std::string&& bytes);
  void on_read_failed();
  void report_input();
  void drop_input();
  void wait_for_room();
  bool finish_rest();

  net::Socket socket_;
  std::string input_;  // received and not handled

  MonotonicMs alive_ms_ = 0;
  MonotonicMs stalled_since_ms_ = 0;  // 0: the socket is being read
  MonotonicMs stalled_ms_ = 0;        // see take_stalled_ms()
  MonotonicMs input_complete_since_ms_ = 0;
  MonotonicMs linger_since_ms_ = 0;
  std::uint32_t linger_bytes_ = 0;
  std::uint32_t upload_bytes_ = 0;  // see linger_for_upload()
  std::uint32_t wanted_bytes_ = 0;  // of the read() that is not answered; 0: there is none

  bool read_pending_ = false;  // on_readable() follows
  bool paused_ = false;
  bool reading_stopped_ = false;
  bool peer_gone_ = false;
  bool shut_down_ = false;
  bool closed_ = false;

  // Each frame to the client needs the members from here on.
  SharedBytes rest_;  // a buffer that is partly sent
  std::size_t rest_at_ = 0;
  std::unique_ptr<Tls> tls_;  // null: not encrypted
  bool blocked_ = false;      // Tls::blocked has bytes
  bool awaits_room_ = false;  // in the socket
  bool writing_ended_ = false;
  bool wrote_ = false;
  const int fd_;
};

}  // namespace inkmesh::server
