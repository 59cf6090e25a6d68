// The parts that keep the logs of the channels.
#pragma once

#include "core/cluster/cluster_parts.h"
#include "core/log/basics.h"
#include "core/log/channel_log.h"
#include "core/log/due_channels.h"
#include "core/log/witnessed_time.h"
#include "model/deleted_channels.h"

namespace inkmesh::core {

struct LogParts {
  LogParts(const CoreSettings& given, ClusterParts& nodes, Router& router);

  void tick();

  DeletedChannels deleted;
  WitnessedTime witnessed;
  ChannelLogs logs;
  Basics basics;
  DueChannels due;
};

}  // namespace inkmesh::core
