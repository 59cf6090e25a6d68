// A TCP socket that is read only when it has something to read.
//
// Asio's async_read_some() needs a buffer for each idle connection, and first tries to read, which fails after nearly every message.
// Here the kernel reports with each read whether more bytes wait (TCP_INQ).
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <memory>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include "access/openssl.h"

namespace inkmesh::net {

/// Asio's usual socket has a type-erased executor, which takes 56 bytes in the socket and twice that in each wait.
using TcpSocket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

/// All functions run on the one thread that runs the io_context.
class Socket : public TcpSocket {
 public:
  class Reader {
   public:
    /// read_now() may have something now. `error`: the socket was closed, or its operations were cancelled.
    virtual void on_readable(const asio::error_code& error) = 0;

   protected:
    ~Reader() = default;
  };

  explicit Socket(TcpSocket&& socket);
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  /// Calls the reader once, from the event loop, when there may be bytes or the end of the stream. One wait at a time.
  /// `reader` must own the socket. `at_once`: the reader has input of its own, and waits only for the handlers that are ready.
  void await_input(std::shared_ptr<Reader> reader, bool at_once = false);
  /// Like recv() without blocking. Fails with EAGAIN, and without a system call, if the socket was empty after the last read and
  /// await_input() has not ended since. A new socket counts as empty.
  ssize_t read_now(char* into, std::size_t size, int flags = 0);
  /// Like send() without blocking, and without SIGPIPE.
  ssize_t write_now(const char* bytes, std::size_t size);

  /// For OpenSSL: it uses read_now() and write_now(), and must not outlive the socket. Throws std::bad_alloc.
  access::BioPtr make_bio();

 private:
  bool empty_ = true;
  bool asked_for_rest_ = false;  ///< TCP_INQ is set
};

}  // namespace inkmesh::net
