// The floor: a lower bound for the cost of a WebSocket server that sends strokes to subscribers, here and at its peers.
//
// It has one thread and one epoll. It copies frames and does nothing else: no storage, no checks, no acknowledgements.
// A peer that is down misses strokes.
//
// With a log it is the durable floor, which keeps inkmesh's promise with inkmesh's pauses, and has a second thread for the disk:
//   1. The author's node flushes a stroke, and only then sends it to subscribers and peers.
//   2. Peers send it to their subscribers at once, and flush it. One peer per channel confirms; the other copies are spares.
//   3. The author gets an acknowledgement when a peer has confirmed the stroke, or after step 1 if there are no peers.
// The durable floor exits if a peer is down when a stroke must go there.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/pace.h"
#include "floor/log.h"

namespace inkmesh::bench {

struct FloorSettings {
  sockaddr_in clients{};           ///< listening address for WebSockets
  sockaddr_in mesh{};              ///< listening address for peers; none if the port is 0
  std::vector<sockaddr_in> peers;  ///< the other nodes' mesh addresses
  std::string log;                 ///< path of the durable floor's log; empty: nothing is stored
};

class FloorServer {
 public:
  explicit FloorServer(FloorSettings settings);
  ~FloorServer();
  FloorServer(const FloorServer&) = delete;
  FloorServer& operator=(const FloorServer&) = delete;

  /// Runs until the process ends.
  [[noreturn]] void run();

 private:
  enum class Kind : std::uint8_t { client_listener, mesh_listener, upgrading, client, peer_in, peer_out };

  struct Channel;
  struct Link {
    Kind kind = Kind::client;
    int fd = -1;
    bool connected = true;
    bool wants_write = false;
    bool dirty = false;   ///< has output to write at the end of this turn
    bool broken = false;  ///< is closed at the end of this turn
    std::string input;
    std::string output;
    std::vector<Channel*> channels;
    sockaddr_in address{};  ///< of the peer
    std::uint8_t node = 0;  ///< number of the peer
  };
  struct Channel {
    std::vector<Link*> subscribers;
  };
  /// The strokes of another node in this node's log.
  struct Copies {
    std::uint64_t flushed = 0;
    bool awaited = false;  ///< that node needs a confirmation
  };

  std::uint8_t number_of(const sockaddr_in& mesh) const;
  void delay_turn();
  Link& add(Kind kind, int fd, bool writes);
  void accept_all(const Link& listener);
  void connect_peers();
  void serve(Link& link, std::uint32_t events);
  void read(Link& link);
  std::size_t parse(Link& link, char* bytes, std::size_t size);
  std::size_t upgrade(Link& link, std::string_view bytes);
  std::size_t parse_client(Link& link, char* bytes, std::size_t size);
  std::size_t parse_peer(std::string_view bytes);
  void handle(Link& link, std::string_view message);
  void deliver(std::string_view channel, std::string_view data);
  void forward(std::string_view record);
  AwaitedBy who_awaits_copy(std::uint8_t sender, std::string_view channel) const;
  void on_flushed();
  void confirm_copies();
  void acknowledge_until(std::uint64_t strokes);
  void append(Link& link, std::string_view bytes);
  void write(Link& link);
  void finish_turn();
  void remove(Link& link);

  FloorSettings settings_;
  int epoll_ = -1;
  std::vector<char> buffer_;
  std::string frame_;
  std::unordered_map<Link*, std::unique_ptr<Link>> links_;
  std::vector<Link*> peers_;  // links on which strokes are sent
  std::vector<Link*> dirty_;
  std::vector<Link*> broken_;
  std::unordered_map<std::string, Channel> channels_;
  std::string channel_name_;
  std::string record_;
  std::uint8_t node_ = 0;  // own number

  // Only for the durable floor.
  std::unique_ptr<FloorLog> log_;
  std::string flushed_;
  std::vector<Copies> copies_;  // by node number
  std::deque<Link*> authors_;   // of the unacknowledged strokes, in order; null if the client has left
  std::uint64_t acknowledged_ = 0;
  Pace pace_{100'000};
  std::uint64_t turn_us_ = 0;     // duration of the last turn
  std::size_t audience_max_ = 0;  // in the last turn
};

}  // namespace inkmesh::bench
