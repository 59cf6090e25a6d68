// What a node reports about one of its webhooks.
#pragma once

#include <cstdint>
#include <string>

namespace inkmesh::node {

/// A webhook that has failed for so long is a problem.
constexpr std::uint64_t kWebhookProblemS = 300;

/// Counters begin with the process, and again when the URL or the prefix changes.
struct WebhookStatus {
  std::string id;
  std::string address = {};     ///< host:port. The rest of the URL may contain a secret
  std::string paused = {};      ///< why the node makes no calls; empty: it does
  std::string error = {};       ///< of the last attempt; empty: it succeeded
  std::uint64_t failing_s = 0;  ///< since the first of the failures in a row
  std::uint64_t lag_s = 0;      ///< since the node found changes, and has not delivered all; 0: it has
  std::uint64_t delivered = 0;  ///< calls that got a 2xx
  std::uint64_t failures = 0;
  std::string fingerprint = {};  ///< of the secrets that sign its calls
};

}  // namespace inkmesh::node
