#include "services/public_address/public_address_service.h"

#include <chrono>
#include <stdexcept>
#include <utility>

#include "base/cluster_config.h"
#include "base/timer_scale.h"
#include "config/config_values.h"
#include "http_client/probe.h"
#include "node/process/logging.h"

namespace inkmesh::node {

PublicAddressService::PublicAddressService(Host& host) : self_(host.parts().core.status().self) {
  PublicAddressService::reload(host.parts().config);
}

void PublicAddressService::report(Snapshot& now) const {
  const MutexLock lock(mutex_);
  now.public_address = status_;
}

void PublicAddressService::reload(const ClusterConfig& next) {
  const NodeSettings* const own = find_node(next.nodes, self_);
  const MutexLock lock(mutex_);
  const std::string url = own == nullptr ? "" : own->client_url;
  if (url != target_.url) status_.reset();
  target_ = {url, http_client::balancers_of(next)};
  if (!url.empty() && !worker_.is_started()) worker_.start([this] { watch(); });
}

void PublicAddressService::watch() {
  try {
    while (const std::optional<Target> target = await_target()) {
      if (!target->url.empty()) ask(*target);
    }
  } catch (const std::runtime_error& error) {
    log(Severity::warning, "the node cannot watch its public address", {{"error", error.what()}});
  }
}

std::optional<PublicAddressService::Target> PublicAddressService::await_target() {
  MutexLock lock(mutex_);
  if (!worker_.sleep(lock, scaled(std::chrono::minutes(1)))) return std::nullopt;
  return target_;
}

void PublicAddressService::ask(const Target& target) {
  const config::UrlParts parts = config::split_url(target.url).value();
  // The service may not know a private authority, and the dates of an expired certificate matter most.
  http_client::Site site{parts.address, parts.tls, true};
  http_client::Probe found = http_client::probe(site, parts.path, &worker_.stopping());
  for (auto next = target.balancers.begin(); found.is_unreachable() && next != target.balancers.end(); ++next) {
    site.connect_to = *next;
    found = http_client::probe(site, parts.path, &worker_.stopping());
  }
  const MutexLock lock(mutex_);
  if (worker_.stopping() || target.url != target_.url) return;
  PublicAddressStatus status = status_.value_or(PublicAddressStatus());
  if (status.failure.empty() && !found.failure.empty())
    log(Severity::warning, "the public address fails, as seen from this server", {{"error", found.failure}});
  status.failure = std::move(found.failure);
  if (found.certificate) {
    status.certificate_begin_s = found.certificate->begin_s;
    status.certificate_end_s = found.certificate->end_s;
  }
  status_ = std::move(status);
}

}  // namespace inkmesh::node
