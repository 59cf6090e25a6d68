// Authors draw and readers receive. The workloads fanout, mesh, latency, slow and ingest are cases of this one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "generator/fleet.h"
#include "generator/histogram.h"
#include "generator/ledger.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct Member {
  std::uint32_t node = 0;
  std::uint32_t channel = 0;
  bool reads = false;
  bool draws = false;
  bool silent = false;  ///< does not read from its socket until the authors have finished; must then get everything
};

struct DrawingPlan {
  std::vector<Member> members;
  std::uint32_t channels = 1;
  /// Open loop: strokes a second of all authors together, evenly spaced; the authors take turns. 0 for a closed loop.
  double rate = 0;
  /// Closed loop: the number of outstanding strokes of an author. It sends the next one when one is delivered: to the
  /// author itself if it reads, else to the last reader of its channel. Without readers, when one is acknowledged.
  std::uint32_t window = 1;
};

class Drawing final : public Listener {
 public:
  Drawing(const Setting& setting, DrawingPlan plan);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection& connection, std::uint64_t now) override;
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;
  void lost(Connection& connection, const std::string& why) override;

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  struct Role {
    Member member;
    std::uint32_t publisher = kNone;
    std::uint32_t subscriber = kNone;
    bool subscribed = false;
    std::vector<std::uint64_t> unacked;  ///< send times of its strokes from `acked` on, as a ring buffer
    std::size_t acked = 0;
    std::size_t sent = 0;
  };
  struct Author {
    std::uint32_t connection = kNone;
    std::uint32_t paced_by = kNone;  ///< connection whose deliveries trigger the next stroke; kNone: acks
  };

  void place_members();
  void open_all();
  void draw(Connection& author, std::uint64_t due, std::uint64_t now);
  void draw_until(std::uint64_t end);
  void draw_due(std::uint64_t now);
  void wait_for_stragglers();
  void resume_silent();
  bool all_arrived() const;
  bool measured(std::uint64_t due) const {
    return due >= begin_ns_ && due < end_ns_;
  }
  Result result(const Moment& begin, const Moment& end, std::uint64_t delivered) const;
  void add_traffic(std::uint64_t link_bytes, std::uint64_t gossip_bytes, double seconds, JsonObject& figures) const;

  const Setting& setting_;
  const DrawingPlan plan_;
  Fleet fleet_;
  Ledger ledger_;
  std::vector<Role> roles_;      // by connection
  std::vector<Author> authors_;  // by publisher
  std::vector<std::string> channel_names_;
  std::vector<std::uint32_t> copies_;  // expected copies of a stroke at other nodes, by connection; empty if unknown
  std::size_t unsubscribed_ = 0;

  bool drawing_ = false;
  std::uint64_t start_ns_ = 0;
  std::uint64_t begin_ns_ = ~std::uint64_t{0};
  std::uint64_t end_ns_ = ~std::uint64_t{0};
  std::uint64_t scheduled_ = 0;  // strokes of the open loop that were sent

  Histogram latency_;
  Histogram ack_latency_;
  Histogram lateness_;  // delay of the generator behind its schedule
  std::uint64_t strokes_measured_ = 0;
  std::uint64_t stroke_bytes_measured_ = 0;
  std::uint64_t copies_measured_ = 0;
  std::uint64_t all_copies_ = 0;
  std::uint64_t acks_ = 0;
  std::uint64_t acks_measured_ = 0;
  std::uint64_t lost_silent_ = 0;
  std::uint64_t caught_up_ns_ = 0;  // time until the silent readers had everything
  std::string stroke_;
};

}  // namespace inkmesh::bench
