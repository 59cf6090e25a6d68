// A publish whose stroke has too few copies yet. It lies with the log of the stroke's origin. Owner: PendingAcks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "inkmesh/types.h"

namespace inkmesh::core {

/// A client that waits for an answer.
struct Asker {
  ConnId conn = 0;
  RequestId id = 0;
  TimeUs since_us = 0;  ///< see Publish::arrived_us
};

struct PendingAck {
  Seq seq = 0;
  Asker asker;
  TimeUs ts = 0;
  bool duplicate = false;                       ///< the stroke was known before this publish
  std::shared_ptr<const Channel> subject = {};  ///< the answer is SendDeleted or SendFrozen for this channel
  std::optional<bool> frozen = {};              ///< it is SendFrozen
  std::uint64_t order = 0;                      ///< rises with each pending ack of this node
};

}  // namespace inkmesh::core
