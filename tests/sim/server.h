// The client connections of a simulated node. Effects reach a client in order and after a delay, or never when its
// connection ends first.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "agenda.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "options.h"
#include "random.h"

namespace inkmesh::sim {

/// The client's end of a connection. `session` is the client's own number for the connection.
class ServerUser {
 public:
  virtual ~ServerUser() = default;
  virtual const ClientName& name() const = 0;
  /// The time that the client takes to read 1 KiB; 0: none.
  virtual SimUs us_per_kib() const = 0;
  virtual void receive(std::uint64_t session, const Effect& effect) = 0;
  /// WebSocket frames of a document. Only people at documents get them.
  virtual void receive_frames(std::uint64_t /*session*/, const std::string& /*frames*/) {}
  /// The node closed the connection or ended.
  virtual void lost(std::uint64_t session) = 0;
};

class Server {
 public:
  using Feed = std::function<void(Event&&)>;
  Server(Agenda& agenda, Random random, const Options& options, Feed feed)
      : agenda_(agenda), random_(random), options_(options), feed_(std::move(feed)) {}

  /// The user must outlive the world.
  ConnId open(ServerUser& user, std::uint64_t session, ConnKind kind = ConnKind::text);
  /// Does nothing when the connection is closed already.
  void close(ConnId conn);
  /// The node closes the connection, and tells the client.
  void end(ConnId conn);
  bool is_open(ConnId conn) const {
    return conns_.count(conn) != 0;
  }

  using PageSink = std::function<void(const HistoryPage&)>;
  /// GET /channels/{channel}/strokes. `removed`: with ?removed=1
  void ask_history(const Channel& channel, const StartAt& start, PageSink sink, bool removed = false);
  /// It sets the request's `conn`.
  void ask_history(HistoryRequest request, PageSink sink);

  /// False: a client that connects is refused.
  bool takes_clients() const {
    return takes_clients_;
  }

  /// Applies an effect that is for clients. Returns false for any other effect.
  bool deliver(const Effect& effect);
  /// Sends frames of a document. The node gets `credit_bytes` back for each connection.
  void send_frames(const Recipients& to, const SharedBytes& frames, std::size_t credit_bytes);

  /// The process ends. Its clients notice within `notice_us_max`.
  void crash(SimUs notice_us_max);

  /// The most bytes that any connection has had unwritten, and its client.
  std::size_t unwritten_max() const {
    return unwritten_max_;
  }
  const ClientName& unwritten_max_client() const {
    return unwritten_max_client_;
  }
  /// The client of an open connection, by its number without the shard. nullptr when it is not open.
  const ClientName* client(std::uint64_t number) const;
  std::size_t unwritten(ConnId conn) const;
  /// The number of open connections.
  std::size_t size() const {
    return conns_.size();
  }

 private:
  struct Conn {
    ServerUser* user = nullptr;
    std::uint64_t session = 0;
    SimUs last_arrival = 0;
    std::size_t unwritten = 0;
  };
  using EffectPtr = std::shared_ptr<const Effect>;

  /// `hand_over(user, session)` is called when the client gets it.
  template <typename HandOver>
  void send(ConnId conn, std::size_t cost, HandOver hand_over);
  void send(ConnId conn, const EffectPtr& effect, std::size_t cost);
  /// `id_cost`: what event streams pay in addition.
  void send_all(const Recipients& to, const EffectPtr& effect, std::size_t cost, std::size_t id_cost = 0);

  Agenda& agenda_;
  Random random_;
  const Options& options_;
  const Feed feed_;
  std::map<ConnId, Conn> conns_;
  std::map<ConnId, PageSink> pages_;
  std::uint64_t last_conn_ = 0;
  bool takes_clients_ = true;
  std::size_t unwritten_max_ = 0;
  ClientName unwritten_max_client_;
};

}  // namespace inkmesh::sim
