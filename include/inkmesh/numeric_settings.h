// The numbers under `storage` and `limits` in cluster.yaml. Each row declares a field of StorageSettings or LimitSettings (config.h), and
// gives its key, default and range to the parser. docs/reference/configuration.md explains them.
//
//   SETTING(type, field, key, unit, default, lowest, highest)
//
// The unit is `count` or `bytes`. A default below the lowest value means that the node chooses one.
#pragma once

#include <cstdint>

namespace inkmesh {

constexpr std::uint64_t kKiB = std::uint64_t{1} << 10;
constexpr std::uint64_t kMiB = kKiB << 10;
constexpr std::uint64_t kGiB = kMiB << 10;
constexpr std::uint64_t kTiB = kGiB << 10;

}  // namespace inkmesh

// clang-format off

/// A change takes effect at the next start, unless in_use() in src/config/reload.cpp says otherwise.
#define INKMESH_STORAGE_SETTINGS(SETTING) \
  /* The largest size of the store. */ \
  SETTING(uint64_t, map_size_bytes, "map_size", bytes, 64 * kGiB, 1 * kMiB, 16 * kTiB) \
  /* With Durability::async. */ \
  SETTING(uint32_t, commit_interval_ms, "commit_interval_ms", count, 100, 1, 10'000) \
  /* How long after their removal strokes are compacted. */ \
  SETTING(uint32_t, compact_after_minutes, "compact_after_minutes", count, 60, 0, 10'080) \
  /* How long the disk may have bytes of deleted strokes before the node reports a problem. */ \
  SETTING(uint32_t, rewrite_within_days, "rewrite_within_days", count, 7, 1, 365) \
  /* How long a node keeps an unused drawing of which it is no home. */ \
  SETTING(uint32_t, extra_copies_minutes, "extra_copies_minutes", count, 1'440, 1, 5'256'000)

/// A reload applies each of these, so read the field where it is used, and keep no copy.
#define INKMESH_LIMIT_SETTINGS(SETTING) \
  SETTING(uint32_t, connections, "connections", count, 20'000, 1, 1'000'000) \
  SETTING(uint32_t, connections_per_address, "connections_per_address", count, 10'000, 1, 1'000'000) \
  /* Connections whose handshake is not finished. */ \
  SETTING(uint32_t, handshakes, "handshakes", count, 2'000, 1, 1'000'000) \
  /* Open at the same time. */ \
  SETTING(uint32_t, channels_per_connection, "channels_per_connection", count, 256, 1, 100'000) \
  /* Rates of one connection. */ \
  SETTING(uint32_t, publish_per_s, "publish_per_s", count, 200, 1, 1'000'000) \
  SETTING(uint32_t, signal_per_s, "signal_per_s", count, 200, 1, 1'000'000) \
  /* Of the process, without the pages of its store's file. 0: half of what the machine or its cgroup has. */ \
  SETTING(uint64_t, memory_bytes, "memory", bytes, 0, 64 * kMiB, 16 * kTiB) \
  /* Unsent data of one connection. */ \
  SETTING(uint32_t, outbox_bytes, "outbox", bytes, 1 * kMiB, 512 * kKiB, 1 * kGiB) \
  /* The node pings a connection after this much silence, and closes it after twice as much. */ \
  SETTING(uint32_t, idle_ms, "idle_ms", count, 30'000, 1'000, 3'600'000) \
  /* The memory of one open Yjs document. */ \
  SETTING(uint32_t, document_bytes, "document", bytes, 64 * kMiB, 256 * kKiB, 1 * kGiB) \
  /* One message of a Yjs client, or the body of POST /documents. */ \
  SETTING(uint32_t, document_message_bytes, "document_message", bytes, 32 * kMiB, 64 * kKiB, 48 * kMiB) \
  /* Yjs documents that are open at the same time. */ \
  SETTING(uint32_t, documents_per_connection, "documents_per_connection", count, 5'000, 1, 100'000)

// clang-format on

#define INKMESH_SETTING_FIELD(type, field, key, unit, standard, lowest, highest) std::type field = (standard);
