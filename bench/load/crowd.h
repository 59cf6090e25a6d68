// A few people draw while a crowd of clients opens their drawing, watches them, or returns after its node was killed.
//
// One client in a hundred of the crowd is checked: it must receive every stroke, and it measures the latency. The other
// clients discard what they receive without copying it, so that the generator needs little CPU time.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "generator/fleet.h"
#include "generator/ledger.h"
#include "load/timeline.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct CrowdCase {
  std::uint32_t clients = 10'000;  ///< the crowd, spread over all nodes; with `victim` all are at the first node
  std::uint32_t authors = 3;       ///< people who draw in the crowd's drawing; with `victim` in a drawing of their own
  std::uint32_t others = 3;        ///< people who draw in another drawing
  double rate = 2;                 ///< strokes a second of each author
  double signals = 0;              ///< signals a second of each author in the first drawing
  std::uint32_t strokes = 0;       ///< stored in each drawing of the crowd before the run
  double within_s = 60;            ///< the clients arrive within this time, evenly spaced
  bool early = false;              ///< the crowd has its drawing open before anybody draws
  double step_s = 1;               ///< length of an interval in the figures over time
  /// The process of the first node. It is killed, and the crowd returns to the other nodes with its cursors.
  std::optional<pid_t> victim = std::nullopt;
};

class Crowd final : public Listener {
 public:
  Crowd(const Setting& setting, const CrowdCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  bool message(Connection& connection, std::string_view text, std::uint64_t now) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection& connection, std::uint64_t now) override;
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;
  void lost(Connection& connection, const Loss& loss) override;

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  struct Client {
    std::string channel;
    std::uint32_t subscriber = kNone;  ///< in the ledger, if its deliveries are checked
    std::uint64_t due_ns = 0;          ///< scheduled time of its arrival
    std::uint64_t live_ns = 0;         ///< 0: not live
    bool arriving = false;             ///< is in `arrivals_`
    std::string cursor;                ///< only with `victim`
  };
  /// The authors are the first clients. Author i is publisher i + 1 in the ledger.
  struct Author {
    bool other = false;  ///< draws in the other drawing
    std::uint64_t next_stroke_ns = 0;
    std::uint64_t next_signal_ns = 0;
    std::deque<std::uint64_t> unacked;  ///< scheduled send times
  };
  struct Series {
    Histogram window;  ///< of the measured window
    Timeline over_time;
  };

  void add_clients();
  void store_strokes();
  void open_early();
  void start_drawing();
  void schedule_arrivals();
  void arrive(std::uint64_t now);
  void draw_due(std::uint64_t now);
  void draw(std::uint32_t index, std::uint64_t due, std::uint64_t now);
  void send_signal(std::uint32_t index, std::uint64_t due);
  void discard_some(std::uint64_t now);
  void run_until(std::uint64_t end_ns);
  void measure(const std::string& name, std::uint64_t due, std::uint64_t now);
  Result result(const Moment& begin, const Moment& end) const;
  std::uint32_t node_of(std::uint32_t index) const;

  const Setting& setting_;
  const CrowdCase wanted_;
  Fleet fleet_;
  Ledger ledger_;
  std::vector<Client> clients_;  // by connection: the authors, then the crowd
  std::vector<Author> authors_;
  std::size_t missing_ = 0;                               // clients that are not live
  std::multimap<std::uint64_t, std::uint32_t> arrivals_;  // clients by the time of their next attempt
  std::vector<std::uint32_t> unread_;                     // live clients whose data is discarded
  std::size_t next_unread_ = 0;
  std::uint64_t next_discard_ns_ = 0;
  std::uint64_t rounds_ = 0;  // through `unread_`
  bool killed_ = false;
  std::uint64_t begin_ns_ = ~std::uint64_t{0};  // of the measured window
  std::uint64_t end_ns_ = ~std::uint64_t{0};
  std::uint64_t all_live_ns_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t signals_received_ = 0;
  std::map<std::string, Series> series_;
  std::string text_;
};

}  // namespace inkmesh::bench
