// The work for one call on a document's history. A task says what it needs from the core next, until it has its response. It has no
// access to the node, so that it can run on another thread.
#pragma once

#include <cstddef>
#include <memory>
#include <variant>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "server/http_messages.h"

namespace inkmesh::node {

class HistoryTask {
 public:
  /// The service fills in the connection of a request, and the client and op of a publish. An error of the core ends the task.
  using Step = std::variant<HistoryRequest, Publish, server::HttpResponse>;

  HistoryTask() = default;
  virtual ~HistoryTask() = default;
  HistoryTask(const HistoryTask&) = delete;
  HistoryTask& operator=(const HistoryTask&) = delete;

  virtual Step start() = 0;
  virtual Step on_page(const HistoryPage& page) = 0;
  /// The last publish is on `ack` disks.
  virtual Step on_stored() {
    return start();
  }

 protected:
  /// `removed`: see HistoryRequest.
  static HistoryRequest page_after(const Channel& channel, Cursor cursor, bool removed = true) {
    HistoryRequest request{0, channel, {StartAt::Kind::cursor, std::move(cursor)}};
    request.may_see_removed = true;
    request.removed = removed;
    return request;
  }
};

/// What all tasks know about their document.
struct HistorySubject {
  Channel drawing;
  TimeUs horizon = 0;          ///< see HistoryExtent
  std::size_t bytes_max = 0;   ///< that a task may hold
  bool keeps_deleted = false;  ///< see DocumentRule
};

}  // namespace inkmesh::node
