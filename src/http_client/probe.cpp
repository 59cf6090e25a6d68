#include "http_client/probe.h"

#include <chrono>

#include "base/cluster_config.h"

namespace inkmesh::http_client {
namespace {

bool is_login(int status) {
  return status / 100 == 3 || status == 401 || status == 403;
}

}  // namespace

Probe probe(const Site& site, const std::string& path, const std::atomic<bool>* cancelled) {
  Request request;
  request.target = path + "/readyz";
  request.timeout = std::chrono::seconds(3);
  request.cut_after_bytes = 4096;
  request.cancelled = cancelled;
  try {
    const Response response = perform(site, request);
    Probe found{{}, Failure::Cause::other, response.certificate};
    if (response.certificate && !response.certificate->is_for_host) {
      found.failure = format_address(site.address) + ": its certificate is for another name, or has no subjectAltName";
    } else if (response.status >= 500) {
      found.failure = format_address(site.address) + ": it answers with HTTP status " +
                      std::to_string(response.status) + ", so it reaches no node that accepts clients";
    } else if (!is_login(response.status) && response.body.find(R"("ready":)") == std::string::npos) {
      found.failure = format_address(site.address) + ": something other than a node answers " + request.target +
                      ", with HTTP status " + std::to_string(response.status);
    }
    return found;
  } catch (const Failure& failure) {
    return {failure.what(), failure.cause()};
  }
}

std::vector<std::string> balancers_of(const ClusterConfig& cluster) {
  std::vector<std::string> hosts;
  for (const std::string& proxy : cluster.trusted_proxies) {
    // On a cluster of several machines, this is a program beside each node, such as a login.
    const bool is_sidecar = is_loopback({proxy, 0}) && !is_loopback(cluster.nodes.front().mesh.advertise);
    if (proxy.find('/') == std::string::npos && !is_sidecar) hosts.push_back(proxy);
  }
  return hosts;
}

}  // namespace inkmesh::http_client
