// Asks an address whether it leads to a node, as a user's browser would find it.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "http_client/request.h"

namespace inkmesh::http_client {

struct Probe {
  std::string failure;  ///< with the address; empty: a node, or a login in front of it, has answered
  Failure::Cause cause = Failure::Cause::other;
  std::optional<Certificate> certificate = {};  ///< nothing: there was no answer over TLS

  /// The failure may be one of this machine's network alone.
  bool is_unreachable() const {
    return cause == Failure::Cause::unreachable;
  }
};

/// Gets `path`/readyz, within 3 s. `cancelled`: see Request. Throws std::runtime_error only if libcurl is missing.
Probe probe(const Site& site, const std::string& path, const std::atomic<bool>* cancelled = nullptr);

/// Those of `trusted_proxies` that are single machines. A server behind NAT may reach these, but not their public address.
std::vector<std::string> balancers_of(const ClusterConfig& cluster);

}  // namespace inkmesh::http_client
