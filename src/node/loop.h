// The main loop: one thread that owns the core and the mesh. In each turn it waits for events, passes a limited number
// of them to the core, ends the core's turn and applies the effects.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "base/mutex.h"
#include "base/pace.h"
#include "documents/documents.h"
#include "inkmesh/config.h"
#include "inkmesh/core.h"
#include "mesh/mesh.h"
#include "node/effects.h"
#include "node/http/document_transfers.h"
#include "node/http/file_transfers.h"
#include "node/http/held_responses.h"
#include "node/http/http_routes.h"
#include "node/inbox.h"
#include "node/rewriter.h"
#include "node/status/snapshot.h"
#include "node/status/trends.h"
#include "node/survey_lookups.h"
#include "node/webhooks/webhooks.h"
#include "server/fair_thread.h"
#include "server/server.h"
#include "store/common/store.h"
#include "store/store_threads.h"
#include "surveys/surveys.h"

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

class Loop : private EffectSink {
 public:
  /// The objects that the loop uses. They must outlive it.
  struct Parts {
    ClusterConfig config;
    std::uint64_t memory_max_bytes;  ///< that the process may take
    Inbox& inbox;
    Core& core;
    asio::io_context& io;  ///< run by the loop alone
    mesh::Mesh& mesh;
    store::Store& store;
    store::StoreThreads& store_threads;
    server::Server& server;
    Rewriter& rewriter;
    Webhooks& webhooks;
    std::string dev_controls;  ///< see RunOptions
    LoopbackListening loopback;
    access::Revocations& revocations;  ///< those of the store are in it
    BackupRecord backup;
  };

  explicit Loop(Parts parts);

  /// Runs on the calling thread until StopLoop. If it throws, the process must end.
  void run();
  /// The nodes on the list in force. For any thread.
  std::vector<NodeId> nodes_in_force() const;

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
  void take_events();
  void serve_waiting_clients(std::uint64_t until_us);
  void measure_load(std::uint64_t now_us);
  void check_memory();
  void check_health();
  void check_certificate();
  void check_webhooks();
  void log_warnings();
  template <typename Item, typename Handle>
  static void take(Batch<Item>& batch, std::uint64_t until_us, Handle&& handle);
  void take_answers(std::uint64_t until_us);
  void take_mail(std::uint64_t until_us);
  void step(Event&& event);
  void handle(Mail&& mail);
  void handle_written(const std::vector<SendCredit>& written);
  void step_documents();
  void send_documents();
  void apply(const NewSettings& settings);
  void note_list();
  void serve(server::HttpRequest&& request);
  server::HttpResponse report(Report kind, std::string_view target);
  void give_up(ConnId conn, std::string_view target);
  void release_responses();
  bool relay_status(const server::HttpRequest& request);
  void advance_surveys();
  void note_backup(const BackupNotice& notice);
  void drain_when_stored();
  bool stopped() const;
  Snapshot snapshot() const;
  void count_people(CoreStatus& core) const;

  void send_to_clients(std::vector<server::Outgoing>&& frames) override;
  void answer_http(HttpAnswer&& answer) override;
  void tell_documents(DocumentNews&& news) override;
  void close_client(ConnId conn, const std::string& reason) override;
  void take_clients(const TakeClients& take) override;
  void revoke_tokens(const Revocation& revocation) override;
  void submit(StoreRequest&& request) override;
  void submit(MeshRequest&& request) override;
  void take_relayed(RelayFromPeer&& relayed) override;
  void take_receipts(LogsMerged&& merged) override;
  void write_log(const LogLine& line) override;
  void halt(const Halt& halt) override;

  Parts parts_;
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  Now now_;
  Pace pace_{100'000};
  std::uint64_t turn_us_ = 0;     ///< how long the last turn took
  std::size_t audience_max_ = 0;  ///< the most clients to which the last turn sent the same frames
  Effects effects_;
  EffectBuffers effect_buffers_;
  Batch<Event> received_;  ///< from peers
  Batch<Event> answers_;   ///< of the store
  Batch<Mail> mail_;       ///< from clients
  FileTransfers files_;
  HeldResponses held_;
  RevocationCalls revocation_calls_;
  Documents documents_;
  DocumentTransfers document_transfers_;
  server::FairThread document_jobs_{"documents", 5};  ///< ends before the documents
  surveys::Surveys surveys_;
  SurveyLookups survey_lookups_;
  MonotonicMs drain_by_ms_ = 0;  ///< the core gets Drain by then. 0: none is held back
  bool stopping_ = false;
  MonotonicMs stop_by_ms_ = 0;
  LoopStats stats_;
  std::uint64_t load_measured_us_ = 0;
  std::uint64_t busy_us_then_ = 0;  ///< stats_.busy_us_total when the load was measured
  MonotonicMs memory_checked_ms_ = 0;
  bool memory_nearly_full_ = false;
  MonotonicMs next_health_ms_ = 0;
  MonotonicMs next_webhooks_ms_ = 0;
  std::string certificate_impairment_;                       ///< that the core knows
  std::map<std::string_view, MonotonicMs> logged_warnings_;  ///< by their subjects
  ReloadState reload_;
  mutable Mutex list_mutex_;
  std::vector<NodeId> nodes_in_force_ GUARDED_BY(list_mutex_);
  Trends trends_;
  MonotonicMs next_sample_ms_ = 0;
};

}  // namespace inkmesh::node
