// The work of the loop for the documents.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "inkmesh/event.h"
#include "inkmesh/types.h"
#include "server/server.h"

namespace inkmesh::node {

/// The end of a DocumentJob, for the loop's thread.
using DocumentResult = std::function<void()>;

/// Work that would delay all clients on the loop's thread.
struct DocumentJob {
  std::uint64_t share = 0;              ///< see ConnOpened
  std::function<DocumentResult()> run;  ///< on any other thread
};

struct DocumentOutput {
  struct Close {
    ConnId conn = 0;
    std::uint16_t code = 0;
    std::string reason;
  };
  struct Pause {
    ConnId conn = 0;
    bool paused = false;
  };
  std::vector<Event> events;        ///< for the core, in order
  std::vector<SendCredit> credits;  ///< for the core, at any time: documents have taken what it delivered
  std::vector<server::Outgoing> frames;
  std::vector<Close> closes;  ///< after the frames
  std::vector<Pause> pauses;
  std::vector<DocumentJob> jobs;
};

/// Gauges, and counters since this process began.
struct DocumentStats {
  std::uint64_t open = 0;
  std::uint64_t people = 0;  ///< a client counts once for each document
  std::uint64_t bytes = 0;   ///< about the memory of open documents
  std::uint64_t merges = 0;
  std::vector<Channel>
      too_large;  ///< drawings whose documents this node has closed lately, because of their size; at most 24
};

}  // namespace inkmesh::node
