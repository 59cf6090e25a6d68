#include "core/retention/retention_parts.h"

namespace inkmesh::core {

RetentionParts::RetentionParts(const CoreSettings& given, const DurableState& state, LogParts& log,
                               ReplicationParts& push, SyncParts& sync, ClientParts& clients)
    : compaction(log.basics, push.copies, log.witnessed, clients.publisher, clients.size_limits, given.keep,
                 log.basics.turn_.scaled(given.compact_after_ms)),
      history_intake(log.basics, compaction, clients.publisher),
      notices(log.basics, clients.publisher),
      former_readers(log.basics, sync.catch_up, push.copies),
      deletions(log.basics, log.deleted, sync.catch_up, push.copies, push.acks, clients.publisher),
      lost_revocations(log.basics, state, sync.catch_up) {}

void RetentionParts::tick(bool is_up_to_date, bool joins) {
  compaction.tick();
  for (const ChannelRef& log : compaction.take_expunged()) {
    // A joining node numbers no stroke, so it would keep all these drawings in memory. Their present homes write the notices.
    if (!joins) notices.add(*log);
  }
  notices.tick();
  // The start does not wait for it.
  if (deletions.known()) former_readers.tick();
  for (const ChannelRef& log : compaction.take_idle()) {
    if (is_up_to_date) deletions.delete_channel(Channel(drawing_of(log->name)));
  }
}

void RetentionParts::forget(ChannelLog& log) {
  compaction.forget(log);
}

}  // namespace inkmesh::core
