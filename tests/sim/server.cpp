#include "server.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <utility>
#include <variant>

namespace inkmesh::sim {
namespace {

/// Effects that are for one connection.
template <typename T, typename = void>
struct HasConn : std::false_type {};
template <typename T>
struct HasConn<T, std::void_t<decltype(T::conn)>> : std::true_type {};

Recipients those_that_are(bool plain, const Recipients& to) {
  const auto some = std::make_shared<std::vector<ConnId>>();
  std::copy_if(to->begin(), to->end(), std::back_inserter(*some),
               [plain](ConnId conn) { return is_plain(conn) == plain; });
  return some;
}

}  // namespace

ConnId Server::open(ServerUser& user, std::uint64_t session, ConnKind kind) {
  const ConnId conn = conn_as(kind, (ConnId{random_.below(2)} << kConnShardShift) | ++last_conn_);
  conns_.emplace(conn, Conn{&user, session, agenda_.now(), 0});
  feed_(ConnOpened{conn, user.name()});
  return conn;
}

void Server::close(ConnId conn) {
  if (conns_.erase(conn) != 0) feed_(ConnClosed{conn});
}

void Server::end(ConnId conn) {
  const auto found = conns_.find(conn);
  if (found == conns_.end()) return;
  agenda_.after(random_.below(options_.client_us_max),
                [user = found->second.user, session = found->second.session] { user->lost(session); });
  close(conn);
}

void Server::ask_history(const Channel& channel, const StartAt& start, PageSink sink, bool removed) {
  ask_history(HistoryRequest{0, channel, start, false, removed, false, {}, true}, std::move(sink));
}

void Server::ask_history(HistoryRequest request, PageSink sink) {
  request.conn = conn_as(ConnKind::http, ++last_conn_);
  pages_.emplace(request.conn, std::move(sink));
  feed_(std::move(request));
}

bool Server::deliver(const Effect& effect) {
  if (const auto* take = std::get_if<TakeClients>(&effect)) {
    takes_clients_ = take->takes;
    return true;
  }
  if (const auto* page = std::get_if<HistoryPage>(&effect)) {
    const auto asked = pages_.find(page->conn);
    if (asked == pages_.end()) return true;
    const PageSink sink = std::move(asked->second);
    pages_.erase(asked);
    sink(*page);
    return true;
  }
  return std::visit(
      [&](const auto& value) {
        using T = std::decay_t<decltype(value)>;
        if constexpr (std::is_same_v<T, DeliverStrokes>) {
          send_all(those_that_are(false, value.to), std::make_shared<const Effect>(value), value.credit_bytes,
                   value.id_bytes);
          return true;
        } else if constexpr (std::is_same_v<T, DeliverPlain>) {
          send_all(those_that_are(true, value.to), std::make_shared<const Effect>(value), value.credit_bytes);
          return true;
        } else if constexpr (std::is_same_v<T, DeliverSignals>) {
          send_all(value.to, std::make_shared<const Effect>(value), value.credit_bytes);
          return true;
        } else if constexpr (std::is_same_v<T, SendPresence>) {
          send(value.conn, std::make_shared<const Effect>(value), value.credit_bytes);
          return true;
        } else if constexpr (std::is_same_v<T, SendPresenceChange>) {
          send_all(value.to, std::make_shared<const Effect>(value), 0);
          return true;
        } else if constexpr (HasConn<T>::value) {
          send(value.conn, std::make_shared<const Effect>(value), 0);
          return true;
        } else {
          return false;
        }
      },
      effect);
}

void Server::send_all(const Recipients& to, const EffectPtr& effect, std::size_t cost, std::size_t id_cost) {
  for (const ConnId conn : *to)
    send(conn, effect, cost + (is_stream(conn) ? id_cost : 0));
}

void Server::send(ConnId conn, const EffectPtr& effect, std::size_t cost) {
  send(conn, cost, [effect](ServerUser& user, std::uint64_t session) { user.receive(session, *effect); });
}

void Server::send_frames(const Recipients& to, const SharedBytes& frames, std::size_t credit_bytes) {
  for (const ConnId conn : *to) {
    send(conn, credit_bytes,
         [frames](ServerUser& user, std::uint64_t session) { user.receive_frames(session, *frames); });
  }
}

template <typename HandOver>
void Server::send(ConnId id, std::size_t cost, HandOver hand_over) {
  const auto found = conns_.find(id);
  if (found == conns_.end()) return;
  Conn& conn = found->second;
  conn.unwritten += cost;
  if (conn.unwritten > unwritten_max_) {
    unwritten_max_ = conn.unwritten;
    unwritten_max_client_ = conn.user->name();
  }
  conn.last_arrival = std::max(conn.last_arrival, agenda_.now() + 20 + random_.below(options_.client_us_max));
  conn.last_arrival += conn.user->us_per_kib() * cost / 1024;
  agenda_.at(conn.last_arrival, [this, id, cost, hand_over = std::move(hand_over)] {
    const auto then = conns_.find(id);
    if (then == conns_.end()) return;
    then->second.unwritten -= cost;
    ServerUser* const user = then->second.user;
    const std::uint64_t session = then->second.session;
    if (cost != 0) feed_(SendCredit{id, cost});
    hand_over(*user, session);
  });
}

const ClientName* Server::client(std::uint64_t number) const {
  for (const ConnId shard : {ConnId{0}, ConnId{1} << kConnShardShift}) {
    for (const ConnId conn : {shard | number, conn_as(ConnKind::stream, shard | number)}) {
      const auto found = conns_.find(conn);
      if (found != conns_.end()) return &found->second.user->name();
    }
  }
  return nullptr;
}

std::size_t Server::unwritten(ConnId conn) const {
  const auto found = conns_.find(conn);
  return found == conns_.end() ? 0 : found->second.unwritten;
}

void Server::crash(SimUs notice_us_max) {
  for (const auto& [id, conn] : conns_) {
    agenda_.after(random_.below(notice_us_max), [user = conn.user, session = conn.session] { user->lost(session); });
  }
  conns_.clear();
  pages_.clear();
  takes_clients_ = true;
}

}  // namespace inkmesh::sim
