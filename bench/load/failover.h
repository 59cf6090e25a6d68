// Measures how long clients need to recover after a node is killed or a partition ends. Each client keeps a cursor and
// an outbox, as docs/reference/protocol.md describes, and connects to the next node when it loses its own.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "generator/fleet.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct FailoverCase {
  /// The measured clients. With `victim` all are at the first node, otherwise they are spread over all nodes.
  std::uint32_t clients = 50;
  std::uint32_t people = 5;  ///< measured clients in each drawing; with `victim`, one more client at each other node
  double rate = 4;           ///< strokes a second of each client
  /// The process of the first node, which is killed. Without it, the end of a partition is announced on stdin.
  std::optional<pid_t> victim;
  double within_s = 30;  ///< time limit
};

class Failover final : public Listener {
 public:
  Failover(const Setting& setting, const FailoverCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  bool message(Connection& connection, std::string_view text, std::uint64_t now) override;
  void lost(Connection& connection, const Loss& loss) override;
  void subscribed(Connection&, std::uint64_t) override {}
  void acked(Connection&, std::uint64_t) override {}
  void delivered(Connection&, const Mark&, std::uint64_t) override {}

 private:
  using Seqs = std::map<std::string, std::uint64_t, std::less<>>;
  struct Position {
    std::string origin;
    std::uint64_t seq = 0;
  };
  struct Sent {
    std::string data;
    bool repeated = false;  ///< was sent before, so it is sent with "retry"
  };
  struct Person {
    std::uint32_t drawing = 0;
    std::uint32_t slot = 0;  ///< index within the drawing
    bool measured = false;
    bool live = false;
    bool opened = false;  ///< has subscribed before, so it has a cursor
    bool away = false;    ///< lost its node and has not reconnected yet
    Seqs cursor;
    std::uint64_t ops = 0;
    std::map<std::uint64_t, Sent> outbox;
    std::vector<Position> acks;                       ///< by op
    std::vector<std::vector<std::uint8_t>> received;  ///< number of copies, by slot and op
    std::uint64_t next_due_ns = 0;
    std::uint64_t first_op_elsewhere = 0;
    std::uint64_t last_op_before = 0;
    bool had_before = false;
    std::size_t left_before = 0;  ///< strokes of the outbox at the loss that are not acknowledged yet
    std::uint64_t live_ns = 0, ack_ns = 0, new_ack_ns = 0,
                  outbox_ns = 0;  ///< first events after the fault; 0: none yet
    std::uint64_t last_received_ns = 0, last_ack_ns = 0;
  };
  struct Retry {
    std::uint64_t due_ns;
    std::uint32_t index;
    int fd;
    std::uint64_t op;  ///< 0 for the subscription
  };

  void open_all();
  void draw_until(std::uint64_t end_ns);
  void draw(std::uint32_t index, std::uint64_t now);
  void send_publish(Connection& connection, std::uint64_t op);
  void send_subscribe(Connection& connection);
  void send_due(std::uint64_t now);
  void read_strokes(Person& person, std::string_view text, std::uint64_t now);
  void read_ack(Connection& connection, std::string_view text, std::uint64_t now);
  void read_error(Connection& connection, std::string_view text, std::uint64_t now);
  bool all_recovered() const;
  std::string missing() const;
  void wait_for_heal();
  void check(Result& outcome);
  std::string channel_of(std::uint32_t drawing) const {
    return setting_.prefix + "-drawing-" + std::to_string(drawing);
  }

  const Setting& setting_;
  const FailoverCase wanted_;
  Fleet fleet_;
  std::vector<Person> people_;                        // by connection
  std::vector<std::vector<std::uint32_t>> drawings_;  // the people of each, by slot
  std::deque<Retry> retries_;
  std::uint64_t fault_ns_ = 0;  // time of the kill, or of the partition's end
  std::uint64_t attempts_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t second_copies_ = 0;
  std::uint64_t errors_ = 0;
  std::string broken_;  // the first violation of promise 1
  std::string message_;
  std::string stroke_;
};

}  // namespace inkmesh::bench
