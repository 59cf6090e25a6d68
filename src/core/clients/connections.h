// The open connections of clients: whose they are, and whether they have room for more.
//
// A client that reads slowly must cost a bounded amount of memory. So the core counts the bytes that it sends to each connection,
// and the server reports those that have left it (SendCredit). A connection has room while at most half of what it may have unsent
// is used. The other half is kept for new strokes.
//
// The subscriptions of a connection take memory, too. Connections of one share (ConnOpened::share) have one part of it together.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "model/split_map.h"

namespace inkmesh::core {

/// Strokes are sent to a connection in parts of about this size.
constexpr std::size_t kSentTogetherBytes = std::size_t{128} << 10;

struct Connection {
  ClientName client;
  UserPtr user;
  std::uint64_t share = 0;
  std::size_t unsent_bytes = 0;
  std::size_t reserved_bytes = 0;  ///< for strokes that the store reads for it
  std::size_t cursor_bytes = 0;    ///< of its subscriptions
  std::uint32_t paused = 0;        ///< its subscribers that wait for room
};

class Connections {
 public:
  /// `unsent_bytes_max`: of one connection, while memory is plenty.
  explicit Connections(std::size_t unsent_bytes_max)
      : unsent_bytes_max_(unsent_bytes_max), unsent_bytes_limit_(unsent_bytes_max) {}

  void open(const ConnOpened& event);
  void close(ConnId conn) {
    connections_.erase(conn);
  }
  /// Null when it is not open. Valid until it is closed.
  Connection* find(ConnId conn);
  const Connection* find(ConnId conn) const;
  /// All open ones, ascending.
  std::vector<ConnId> all() const;
  std::size_t size() const {
    return connections_.size();
  }
  /// See ConnOpened. 0 when the connection is not open.
  std::uint64_t share(ConnId conn) const;

  // ---- room ---------------------------------------------------------------------------------------------------------

  bool has_room(const Connection& to) const {
    return to.unsent_bytes + to.reserved_bytes <= unsent_bytes_limit_ / 2;
  }
  /// A message of this size fits into each connection that has room.
  std::size_t part_bytes() const {
    return unsent_bytes_limit_ / 4;
  }
  /// Counts a message of that size, which the caller sends. False: the connection has no room, and must not get it.
  bool take_room(ConnId conn, std::size_t bytes);
  /// Counts new strokes of that size, which the caller sends. False: the connection would have more unsent than it may.
  bool take_strokes(ConnId conn, std::size_t bytes);
  /// The server has sent so much. Null: the connection is not open.
  Connection* on_credit(const SendCredit& event);

  // ---- the memory of subscriptions ------------------------------------------------------------------------------------

  /// The memory that is left for subscribers. One connection may hold a thousandth of it, and those of one share all of it. So
  /// something is left for others, however many they are (dynamic thresholds: Choudhury and Hahne, 1998).
  void set_free_memory(std::uint64_t bytes);
  /// As in the constructor.
  void set_unsent_bytes_max(std::size_t bytes) {
    unsent_bytes_max_ = bytes;
    set_free_memory(free_bytes_);
  }
  /// An error for the client; null: it may have another subscription with a cursor of that size.
  const char* lacks_memory(const Connection& by, std::size_t cursor_bytes) const;
  void add_subscription(Connection& by, std::size_t cursor_bytes);
  /// Its cursor was dropped before.
  void remove_subscription(const Connection& by);
  void drop_cursor(Connection& by, std::size_t cursor_bytes);
  /// The channels that connections of this one's share have open, counted for each connection.
  std::size_t channels_of_share(ConnId conn) const;

 private:
  /// Memory for the cursors of one connection while there is plenty.
  static constexpr std::size_t kCursorsBytesMax = std::size_t{4} << 20;

  /// The subscriptions of the connections of one share.
  struct ShareUse {
    std::uint64_t bytes = 0;
    std::size_t channels = 0;  ///< counted for each connection
  };

  SplitMap<ConnId, std::unique_ptr<Connection>> connections_{0};  ///< the server chooses the ids
  std::size_t unsent_bytes_max_;
  std::size_t unsent_bytes_limit_;                      ///< what one connection may have unsent now
  std::size_t cursors_bytes_limit_ = kCursorsBytesMax;  ///< what its cursors may take now
  std::uint64_t free_bytes_ = UINT64_MAX;               ///< of the node
  std::unordered_map<std::uint64_t, ShareUse> shares_;  ///< with subscriptions
};

}  // namespace inkmesh::core
