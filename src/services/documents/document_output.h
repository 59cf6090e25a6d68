// The work of the loop for the documents.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "node/status/document_stats.h"
#include "services/documents/document_message.h"

namespace inkmesh::node {

/// The end of a DocumentJob, for the loop's thread.
using DocumentResult = std::function<void()>;

/// Work that would delay all clients on the loop's thread.
struct DocumentJob {
  std::uint64_t share = 0;              ///< see ConnOpened
  std::function<DocumentResult()> run;  ///< on any other thread
};

struct DocumentOutput {
  /// Whole binary WebSocket frames. Once they are sent, each connection returns their size as a SendCredit.
  struct Frames {
    std::shared_ptr<const std::vector<ConnId>> to;  ///< ascending
    SharedBytes bytes;
  };
  struct Close {
    ConnId conn = 0;
    std::uint16_t code = 0;
    std::string reason;
  };
  struct Pause {
    ConnId conn = 0;
    bool paused = false;
  };
  /// For a client with Dialect::request.
  struct Answer {
    ConnId conn = 0;
    DocumentMessage message;
  };
  std::vector<Event> events;        ///< for the core, in order
  std::vector<SendCredit> credits;  ///< for the core, at any time: documents have taken what it delivered
  std::vector<Frames> frames;
  std::vector<Close> closes;  ///< after the frames
  std::vector<Pause> pauses;
  std::vector<Answer> answers;
  std::vector<DocumentJob> jobs;
  std::vector<std::string> full_rooms;  ///< for the log: they have become part of DocumentStats::too_large
};

}  // namespace inkmesh::node
