// Connects the Yjs documents (services/documents) to the core, to their WebSocket clients and to HTTP requests.
#pragma once

#include <optional>

#include "node/service.h"
#include "server/fair_thread.h"
#include "services/documents/documents.h"
#include "services/rooms/document_transfers.h"

namespace inkmesh::node {

class RoomService : public Service {
 public:
  explicit RoomService(Host& host);

  bool take_request(server::ServiceRequest& request) override;
  void on_demand(const server::AnswerDemand& demand) override;
  bool take_event(const Event& event) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override;
  void run() override;
  void end_turn() override;
  void report(Snapshot& now) const override;

  const Documents& documents() const {
    return documents_;
  }

 private:
  void apply_settings();
  void step_events();
  void start(DocumentJob&& job);
  /// True while the node must go on storing edits, whose clients may be gone.
  bool delays_drain();

  Host& host_;
  Documents documents_;
  DocumentTransfers transfers_;
  server::FairThread jobs_{"documents", 5};  ///< ends before the documents
  std::optional<MonotonicMs> drain_by_ms_;
};

}  // namespace inkmesh::node
