// Removes what a person's list of boards says about her deleted drawings, permanently: its strokes and their history have the titles.
// Her devices then find the drawing unlisted, learn that it is deleted, and forget it (web/pages/list/list_merge.js).
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace inkmesh::node {

/// Has one request at the core at a time, and repeats a list until the nodes have answered completely.
class ListCleaner {
 public:
  /// `client`: a name that no other process uses.
  explicit ListCleaner(ClientName client) : client_(std::move(client)) {}

  /// Does nothing for a drawing that is nobody's. False: too many lists are waiting.
  bool add(const Channel& deleted);
  /// The request that is due.
  std::optional<Event> next(MonotonicMs now_ms);
  /// False if the core's answer is for somebody else.
  bool take(const Effect& answer, MonotonicMs now_ms);
  /// The drawings whose lists are not clean yet.
  std::size_t drawings() const {
    return drawings_;
  }
  /// When to call next(); nothing: there is no work.
  std::optional<MonotonicMs> due_ms() const {
    return jobs_.empty() ? std::nullopt : std::optional(due_ms_);
  }

 private:
  struct Job {
    Channel list;
    std::set<Channel> deleted;
  };
  /// One reading of the first job's list, and the removal that follows.
  struct Pass {
    Cursor cursor;
    RangeSet found;
    bool is_read = false;
    bool is_complete = false;
    bool is_cut = false;  ///< `found` is as large as one removal can be
  };

  void on_page(const HistoryPage& page, MonotonicMs now_ms);
  void end_pass(bool is_done, MonotonicMs due_ms);

  /// Its connections count down from here, because those of the server count up.
  static constexpr ConnId kFirstConn = conn_as(ConnKind::http, kConnCounterMax);

  const ClientName client_;
  std::deque<Job> jobs_;
  std::size_t drawings_ = 0;  ///< of all jobs
  Pass pass_;
  ConnId conn_ = kFirstConn;  ///< of the last request
  bool awaits_answer_ = false;
  MonotonicMs due_ms_ = 0;
  Op op_ = 0;
};

}  // namespace inkmesh::node
