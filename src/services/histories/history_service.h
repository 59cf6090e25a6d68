// Runs the calls on the histories of Yjs documents: a few at a time, with their computations on a thread of their own. It needs no open
// document, because a history is in the store.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "node/service.h"
#include "server/fair_thread.h"
#include "services/histories/history_routes.h"
#include "services/histories/history_task.h"
#include "services/histories/recorded_sweep.h"

namespace inkmesh::node {

class HistoryService : public Service {
 public:
  explicit HistoryService(Host& host);

  bool take_request(server::ServiceRequest& request) override;
  void on_demand(const server::AnswerDemand& demand) override;
  bool take_effect(Effect& effect) override;
  MonotonicMs next_ms() const override;
  void run() override;

 private:
  struct Waiting {
    HistoryCall call;
    MonotonicMs until_ms = 0;  ///< then the server has answered the request itself
  };
  struct Running {
    HistoryCall call;
    std::shared_ptr<HistoryTask> task;
    MonotonicMs until_ms = 0;
    Op last_op = 0;
    bool is_abandoned = false;  ///< its client has left, so it ends with its present step
  };
  /// From the thread.
  struct Stepped {
    ConnId conn;
    HistoryTask::Step step;
  };
  using Tasks = std::map<ConnId, Running>;

  void enqueue(HistoryCall&& call);
  void sweep();
  void begin_next();
  std::unique_ptr<HistoryTask> task_for(const HistoryCall& call, ConnId conn) const;
  ClientName name_of(ConnId conn) const;
  void advance(Tasks::iterator running, HistoryTask::Step&& step);
  void answer(const HistoryCall& call, server::HttpResponse&& response) const;

  /// Each task has a connection to the core. They count up from here, between those of the server and those of ListCleaner.
  static constexpr ConnId kFirstConn = conn_as(ConnKind::http, kConnCounterMax / 2);

  Host& host_;
  std::deque<Waiting> waiting_;  ///< bounded by what each request reserves of the server's ClientMemory
  Tasks running_;
  ConnId last_conn_ = kFirstConn;
  RecordedSweep sweep_;
  server::FairThread thread_{"histories", 5};
};

}  // namespace inkmesh::node
