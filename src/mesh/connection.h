// One TCP connection between two processes. Its bytes, in both directions:
//
//   connection := (length:u32 kind:byte body)*       length: of kind and body, lowest byte first
//   kind       := 0x01 (hello) | 0x02 (frame)        bodies: see wire/mesh_codec.cpp
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "mesh/intake.h"
#include "mesh/link_stream.h"

namespace inkmesh::mesh {

class Connection final : public net::Socket::Reader, public std::enable_shared_from_this<Connection> {
 public:
  enum class Kind : std::uint8_t { hello = 1, frame = 2 };

  class Owner {
   public:
    /// A whole message. May close the connection.
    virtual void received(Kind kind, std::string_view body) = 0;
    /// The other end has closed, failed, or is silent. Not called after close().
    virtual void lost() = 0;

   protected:
    ~Owner() = default;
  };

  /// `stream` is connected, and its handshake is over. `owner` must call close() before its own end.
  Connection(std::shared_ptr<LinkStream> stream, Intake& intake, Owner& owner);

  /// Begins to read.
  void start();
  /// Allows messages that are larger than a Hello.
  void accept_frames();
  /// Sends a message, and queues what the socket does not take. The owner limits the queue.
  void send(Kind kind, std::string_view body);
  /// Continues to read after the intake was full.
  void resume();
  /// The owner calls it every kHelloInterval. The connection is lost if nothing has arrived for kLinkTimeout.
  void check_silence();
  /// Closes the connection and drops queued messages.
  void close();

  std::size_t queued_messages() const {
    return queue_.messages + sending_.messages;
  }
  std::size_t queued_bytes() const {
    return queue_.bytes.size() + sending_.bytes.size() - sent_bytes_;
  }
  LinkStream& stream() {
    return *stream_;
  }
  /// The kernel's smoothed round trip; 0: unknown.
  std::uint64_t rtt_us();

 private:
  /// Whole messages, each with its head.
  struct Batch {
    std::string bytes;
    std::size_t messages = 0;

    void add(Kind kind, std::string_view body);
    void clear();
  };

  void on_readable(const asio::error_code& error) override;
  void reserve(std::size_t bytes);
  void take_messages();
  void write();
  void await_room();
  void end_writing();
  void fail();

  const std::shared_ptr<LinkStream> stream_;
  Intake& intake_;
  Owner* owner_;  ///< null: closed
  std::size_t message_bytes_max_;
  bool heard_ = true;
  bool paused_ = false;
  bool write_failed_ = false;
  int silent_intervals_ = 0;

  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;  ///< of the bytes that were read and not yet handled
  std::size_t end_ = 0;

  Batch sending_;               ///< empty: the socket has taken everything
  std::size_t sent_bytes_ = 0;  ///< of `sending_`
  Batch queue_;                 ///< what follows. OpenSSL wants the bytes of `sending_` unchanged
};

}  // namespace inkmesh::mesh
