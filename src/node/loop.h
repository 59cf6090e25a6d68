// The main loop: one thread that owns the core and the mesh. In each turn it waits for events, passes a limited number
// of them to the core, ends the core's turn and applies the effects. It knows other features only as services (service.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "base/mutex.h"
#include "base/pace.h"
#include "node/effects.h"
#include "node/http/signal_rates.h"
#include "node/process/service_manager.h"
#include "node/service.h"
#include "node/status/disk_watch.h"
#include "node/status/token_watch.h"

namespace inkmesh::node {

/// Items that were taken from a queue together, and are handled one after the other.
template <typename Item>
class Batch {
 public:
  bool empty() const {
    return next_ == items_.size();
  }
  std::size_t size() const {
    return items_.size() - next_;
  }
  /// Not while it is empty. Valid until refill().
  Item&& take() {
    return std::move(items_[next_++]);
  }
  /// To be filled anew. Only while it is empty.
  std::vector<Item>& refill() {
    items_.clear();
    next_ = 0;
    return items_;
  }

 private:
  std::vector<Item> items_;
  std::size_t next_ = 0;
};

class Loop final : private EffectSink, private Host {
 public:
  /// `wiring` must outlive it. Throws what the services' constructors throw.
  Loop(NodeParts parts, const Wiring& wiring);

  /// Runs on the calling thread until StopLoop. If it throws, the process must end.
  void run();
  /// The nodes on the list in force. For any thread.
  std::vector<NodeId> nodes_in_force() const;
  /// See Service::reload().
  void reload_services(const ClusterConfig& next) const;

 private:
  void turn();
  void delay_turn();
  /// Returns when the wait ended, in monotonic us.
  std::uint64_t wait_for_events();
  void run_handlers(std::uint64_t until_us);
  bool run_handler();
  template <typename Handlers>
  void guarded(Handlers&& handlers);
  bool events_wait() const;
  std::int64_t wait_ms(MonotonicMs now) const;
  void take_from_peers();
  void serve_waiting_clients(std::uint64_t until_us);
  void run_services();
  void tick_core();
  void end_services_turn();
  void count_turn(std::uint64_t began_us);
  void measure_load(std::uint64_t now_us);
  void check_memory();
  void check_health();
  void check_certificate();
  void check_tokens();
  void log_warnings();
  template <typename Item, typename Handle>
  static void take(Batch<Item>& batch, std::uint64_t until_us, Handle&& handle);
  void take_answers(std::uint64_t until_us);
  void take_mail(std::uint64_t until_us);
  void handle(Mail&& mail);
  void handle_written(const std::vector<SendCredit>& written);
  void apply(const NewSettings& settings);
  void note_list();
  void serve(server::HttpRequest&& request);
  void pass_on(server::ServiceRequest& request);
  /// True: a service has taken it.
  bool offer(const Event& event);
  /// For the events that services follow, and never take.
  void offer_and_step(Event&& event);
  void drain_when_stored();
  bool stopped() const;
  void watch_disk(Snapshot& now);

  const NodeParts& parts() const override {
    return parts_;
  }
  const Now& now() const override {
    return now_;
  }
  void step(Event&& event) override;
  Snapshot snapshot() override;

  bool offer(Effect& effect) override;
  void send_to_clients(std::vector<server::Outgoing>&& frames) override;
  void answer_http(HttpAnswer&& of_core) override;
  void close_client(ConnId conn, const std::string& reason) override;
  void count_refusal(ErrorCode code) override;
  void take_clients(const TakeClients& take) override;
  void revoke_tokens(const Revocation& revocation) override;
  void submit(StoreRequest&& request) override;
  void submit(MeshRequest&& request) override;
  void write_log(const LogLine& line) override;
  void halt(const Halt& halt) override;

  NodeParts parts_;
  const server::Routes& routes_;
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  Now now_;
  Pace pace_{100'000};
  std::uint64_t turn_us_ = 0;     ///< how long the last turn took
  std::size_t audience_max_ = 0;  ///< the most clients to which the last turn sent the same frames
  Effects effects_;
  EffectBuffers effect_buffers_;
  Batch<Event> received_;        ///< from peers
  Batch<Event> answers_;         ///< of the store
  Batch<Mail> mail_;             ///< from clients
  MonotonicMs drain_by_ms_ = 0;  ///< the core gets Drain by then. 0: none is held back
  bool stopping_ = false;
  MonotonicMs stop_by_ms_ = 0;
  LoopStats stats_;
  std::uint64_t load_measured_us_ = 0;
  std::uint64_t busy_us_then_ = 0;  ///< stats_.turn_durations.sum_us when the load was measured
  MonotonicMs memory_checked_ms_ = 0;
  bool memory_nearly_full_ = false;
  bool store_has_backlog_ = false;  ///< as the core knows it
  bool has_backlog_ = false;        ///< of the cluster, as the server knows it
  MonotonicMs next_health_ms_ = 0;
  std::optional<ProblemCode> certificate_impairment_;   ///< that the core knows
  std::map<ProblemCode, MonotonicMs> logged_warnings_;  ///< when each was logged last
  ReloadState reload_;
  mutable Mutex list_mutex_;
  std::vector<NodeId> nodes_in_force_ GUARDED_BY(list_mutex_);
  DiskWatch disk_watch_{parts_.store.meta()};
  TokenWatch token_watch_;
  MonotonicMs tokens_checked_ms_ = 0;
  Watchdog watchdog_;
  Services services_;
  SignalRates signal_rates_;
};

}  // namespace inkmesh::node
