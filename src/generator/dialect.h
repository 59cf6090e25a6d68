// The protocol of one kind of server, as far as the load generator needs it.
//
// A dialect does not parse deliveries. The load generator finds them by the marker in the data of a stroke
// (generator/marker.h), whether a server sends strokes one by one or in batches.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace inkmesh::bench {

class Dialect {
 public:
  virtual ~Dialect() = default;

  virtual std::string path() const = 0;         ///< of the handshake, with the query
  virtual std::string subprotocol() const = 0;  ///< empty if there is none
  virtual bool binary() const = 0;              ///< true if messages are binary frames

  /// Appends the first message of a connection, if there is one.
  virtual void hello(std::string_view client, std::string& message) const = 0;

  /// True if the client must wait for the answer to hello (Answer::Kind::ready).
  virtual bool waits_for_welcome() const = 0;

  virtual void subscribe(std::uint64_t id, std::string_view channel, std::string& message) const = 0;

  /// Like subscribe, but only for strokes after a cursor (`{"ws1~5k2m9x1q":42}`). False if the server has no cursors.
  virtual bool resume(std::uint64_t /*id*/, std::string_view /*channel*/, std::string_view /*cursor*/,
                      std::string& /*message*/) const {
    return false;
  }

  /// `data` is the JSON of the stroke. `op` counts the publishes of a connection, from 1.
  virtual void publish(std::uint64_t op, std::string_view client, std::string_view channel, std::string_view data,
                       std::string& message) const = 0;

  struct Answer {
    enum class Kind {
      other,       ///< a delivery, or a message without meaning for the benchmark
      ready,       ///< the answer to hello
      subscribed,  ///< a subscription is active
      acked,       ///< a publish is accepted; what that means depends on the server
      failed,      ///< the server refused a request, so the run has failed
    } kind = Kind::other;
    std::string reply;       ///< a message to send at once, such as the answer to a ping; empty if there is none
    std::uint32_t acks = 1;  ///< with Kind::acked: the number of publishes that the message acknowledges
  };
  /// Called for every received message, so it must be fast.
  virtual Answer read(std::string_view message) const = 0;
};

/// `token`: for all connections; empty: none.
std::unique_ptr<Dialect> make_inkmesh_dialect(const std::string& token = {});

}  // namespace inkmesh::bench
