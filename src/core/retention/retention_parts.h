// The parts that delete strokes and drawings.
#pragma once

#include "core/clients/client_parts.h"
#include "core/retention/compaction.h"
#include "core/retention/deletions.h"
#include "core/retention/former_readers.h"
#include "core/retention/history_intake.h"
#include "core/retention/lost_revocations.h"
#include "core/retention/removal_notices.h"

namespace inkmesh::core {

struct RetentionParts {
  /// `given` must outlive the object.
  RetentionParts(const CoreSettings& given, const DurableState& state, LogParts& log, ReplicationParts& push,
                 SyncParts& sync, ClientParts& clients);

  /// `is_up_to_date`: no other node can have newer strokes, so idle drawings may be deleted.
  /// `joins`: see ListChange.
  void tick(bool is_up_to_date, bool joins);
  /// The channel was deleted.
  void forget(ChannelLog& log);

  Compaction compaction;
  HistoryIntake history_intake;
  RemovalNotices notices;
  FormerReaders former_readers;
  Deletions deletions;
  LostRevocations lost_revocations;
};

}  // namespace inkmesh::core
