// The numbers that the server reports.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "access/key_fingerprints.h"
#include "server/refusal_counts.h"

// clang-format off

/// What each shard counts, and the server adds up. Each row declares a Counter of ShardStats, a field of ServerStats and the metric
/// `inkmesh_NAME`: METRIC(field, name, help). A name that ends in `_total` is a counter since this process began. Any other is a gauge.
#define INKMESH_SERVER_METRICS(METRIC) \
  METRIC(connections, "connections", "Open client connections.") \
  METRIC(handshakes, "handshakes", "Client connections whose handshake is not finished.") \
  METRIC(accepted, "connections_accepted_total", "Client connections accepted.") \
  METRIC(refused, "connections_refused_total", "Client connections refused because of a limit.") \
  METRIC(closed_for_abuse, "connections_abuse_total", "Client connections closed because of abuse.") \
  METRIC(throttled, "client_reads_throttled_total", "Times that a client waited because its address sent much during a backlog.") \
  METRIC(messages_in, "client_messages_received_total", "Messages from clients.") \
  METRIC(frames_out, "client_frames_sent_total", "WebSocket frames sent to clients.") \
  METRIC(bytes_out, "client_sent_bytes_total", "Bytes sent to clients.") \
  METRIC(bytes_saved, "client_saved_bytes_total", "Bytes that compressed messages to clients were shorter.") \
  METRIC(outbox_bytes, "outbox_bytes", "Unsent data of all client connections.")

// clang-format on

namespace inkmesh::server {

struct ServerStats {
#define INKMESH_METRIC_FIELD(field, name, help) std::uint64_t field = 0;
  INKMESH_SERVER_METRICS(INKMESH_METRIC_FIELD)
#undef INKMESH_METRIC_FIELD
  std::uint64_t outbox_bytes_max = 0;  ///< the most that one connection ever had unsent
  /// When clients accept the certificate and its chain, in seconds since 1970. Both 0: there is none.
  std::int64_t certificate_begin_s = 0;
  std::int64_t certificate_end_s = 0;
  std::map<std::string, access::KeyFingerprints> token_keys;  ///< in use, by their id in `auth.keys`
  RequestRefusals refusals = {};
  TokenCounts tokens;
};

}  // namespace inkmesh::server
