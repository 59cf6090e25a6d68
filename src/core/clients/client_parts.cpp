#include "core/clients/client_parts.h"

namespace inkmesh::core {

ClientParts::ClientParts(const CoreSettings& given, const Basics& basics, Membership& membership, Interest& interest,
                         ReplicationParts& push, SyncParts& sync)
    : connections(given.client_limits.outbox_bytes),
      versions(basics.store_),
      fan_out(basics.turn_, basics.logs_, connections),
      disk(basics.turn_, given.store_path),
      admission(basics, connections),
      repeated(basics, membership, sync.catch_up, connections, given.limits.held_publishes,
               first_request(given.seed, 2)),
      size_limits(basics, given.size_limits),
      publisher(basics, sync.catch_up, push.forwarding, fan_out, sync.lost, push.acks, repeated, size_limits),
      orphans(basics, publisher, sync.repairs),
      painted(basics, orphans, versions),
      cursor_checks(basics),
      history_pages(basics, sync.catch_up, cursor_checks, orphans, painted, given.limits.history_pages),
      subscriptions(basics, connections, fan_out, sync.catch_up, cursor_checks, orphans, versions, painted),
      lingering(basics.turn_, interest, sync.catch_up),
      presence(basics, connections),
      signals(basics, connections, push.in_flight, fan_out, presence),
      backlogs(basics, push.acks, repeated, push.in_flight) {}

void ClientParts::tick() {
  repeated.tick();
  orphans.tick();
  subscriptions.tick();
  lingering.tick();
  history_pages.tick();
  presence.tick();
}

void ClientParts::flush() {
  fan_out.flush([this](ChannelLog& log, const auto& stopped) { subscriptions.on_sent(log, stopped); });
  // After the fan-out: a subscriber that begins to follow must not get this turn's strokes twice.
  subscriptions.flush();
  history_pages.flush();
  // After both, which ask it for starts.
  painted.flush();
  // After all its readers.
  versions.flush();
  // After the strokes: signals and presence get the space that those leave in the connections.
  signals.flush();
  presence.flush();
  backlogs.flush();
}

}  // namespace inkmesh::core
