#include "cli/admin/status_entrances.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <set>
#include <utility>

#include "access/openssl.h"
#include "base/certificate_expiry.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "cli/admin/duration.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

using Cause = http_client::Failure::Cause;

constexpr std::size_t kProbesAtOnce = 32;

struct EntranceSite {
  Entrance entrance;
  NodeUrl url;
};

void add_public_sites(const std::string& text, const std::optional<Installation>& installation,
                      std::vector<EntranceSite>& sites) {
  NodeUrl url = parse_url(text);
  sites.push_back({{Entrance::Kind::url, text}, url});
  // With a URL for each node, it is unknown which balancer serves which.
  if (!installation || text != installation->cluster.nodes.front().client_url) return;
  url.may_use_proxy = false;
  for (const std::string& balancer : installation->balancers) {
    url.connect_to = balancer;
    sites.push_back({{Entrance::Kind::balancer, balancer}, url});
  }
}

void add_node_sites(const ClusterConfig& cluster, const std::vector<NodeAnswer>& nodes,
                    std::vector<EntranceSite>& sites) {
  for (const NodeAnswer& node : nodes) {
    const NodeSettings* const listed = find_node(cluster.nodes, node.id);
    if (listed == nullptr || !node.status || !node.status->flag("ready")) continue;
    // Behind NAT, a server may not reach its own address.
    if (std::filesystem::exists(path_of(cluster.key_file, node.id))) continue;
    const Address address = config::direct_client_address(*listed);
    if (!is_loopback(address)) sites.push_back({{Entrance::Kind::node, node.id}, NodeUrl(address)});
  }
}

class EntranceJudge {
 public:
  EntranceJudge(const std::vector<Entrance>& entrances, const std::optional<Installation>& installation,
                Verdict& verdict)
      : entrances_(entrances), installation_(installation), verdict_(verdict) {}

  /// A node reports its own certificate.
  void skip_certificate(std::int64_t end_s) {
    reported_ends_.insert(end_s);
  }

  void judge_certificate(const Entrance& entrance, std::int64_t now_s) {
    const std::optional<http_client::Certificate>& certificate = entrance.found.certificate;
    if (!certificate || !expires_soon(certificate->begin_s, certificate->end_s, now_s)) return;
    if (!reported_ends_.insert(certificate->end_s).second) return;
    const auto left_s = static_cast<std::uint64_t>(std::max<std::int64_t>(certificate->end_s - now_s, 0));
    verdict_.problems.push_back("The certificate of " + subject_of(entrance) + " expires in " + rough_duration(left_s) +
                                ", on " + config::format_time(certificate->end_s) +
                                ". From then on browsers do not connect." + kRenewAdvice);
  }

  void judge_failure(const Entrance& entrance) {
    const http_client::Probe& found = entrance.found;
    if (found.failure.empty()) return;
    switch (entrance.kind) {
      case Entrance::Kind::url:
        return judge_url(entrance);
      case Entrance::Kind::balancer:
        // The URL's problem covers a balancer that fails in the same way.
        if (!installation_->is_from_init || reported_causes_.count(found.cause) != 0) return;
        return verdict_.problems.push_back(failure_text(entrance));
      case Entrance::Kind::node:
        if (!found.is_unreachable()) return;
        return verdict_.problems.push_back(
            entrance.name + " runs, but does not answer at its client address (" + found.failure +
            "), so it may get no clients. Open that port to the " +
            "balancers and the servers, in its firewall and in the cloud's security group.");
    }
  }

 private:
  static constexpr const char* kRenewAdvice =
      " On the load balancer, certbot renew says why it was not renewed. If you use your own certificate, replace it, "
      "and reload the balancer.";

  static std::string subject_of(const Entrance& entrance) {
    return entrance.kind == Entrance::Kind::url ? entrance.name : "the load balancer " + entrance.name;
  }

  static std::string failure_text(const Entrance& entrance) {
    const http_client::Probe& found = entrance.found;
    const std::string subject = subject_of(entrance);
    if (found.cause == Cause::certificate_expired)
      return "The certificate of " + subject + " has expired: browsers refuse it." + kRenewAdvice;
    if (found.cause == Cause::certificate_not_yet_valid)
      return "The certificate of " + subject + " is not valid yet: browsers refuse it. Check this machine's clock.";
    const char* const advice =
        found.is_unreachable() ? "Check that the load balancer runs (systemctl status haproxy), that the name leads to "
                                 "it, and that firewalls "
                                 "admit everybody to its port."
        : found.cause == Cause::unknown_name
            ? "Check the name's DNS records."
            : "Check the load balancer's settings, and that its certificate comes with its chain.";
    return "Users probably cannot use " + subject + " (" + found.failure + "). " + advice;
  }

  void judge_url(const Entrance& entrance) {
    const http_client::Probe& found = entrance.found;
    const bool is_out_of_date =
        found.cause == Cause::certificate_expired || found.cause == Cause::certificate_not_yet_valid;
    // A server that reaches a balancer's public address would also reach a name that leads there.
    const bool has_good_balancer = std::any_of(entrances_.begin(), entrances_.end(), [](const Entrance& other) {
      return other.kind == Entrance::Kind::balancer && other.found.failure.empty() && !is_public_host(other.name);
    });
    if (!installation_ && !is_out_of_date) {
      verdict_.notes.push_back(entrance.name + " does not work from this machine (" + found.failure +
                               "). On a server, inkmesh status without a URL tells whether users are affected.");
    } else if (found.is_unreachable() && has_good_balancer) {
      verdict_.notes.push_back(
          "This server reaches the load balancer, but not " + entrance.name + " (" + found.failure +
          "). That is common behind NAT, but the name may also lead to a wrong address. Try it from outside.");
    } else {
      verdict_.problems.push_back(failure_text(entrance));
      reported_causes_.insert(found.cause);
    }
  }

  const std::vector<Entrance>& entrances_;
  const std::optional<Installation>& installation_;
  Verdict& verdict_;
  std::set<std::int64_t> reported_ends_;
  std::set<Cause> reported_causes_;
};

}  // namespace

Installation own_installation() {
  ClusterConfig cluster = config::load_cluster(kServiceConfig);
  std::vector<std::string> balancers = installed_balancers(cluster, access::read_file(kServiceConfig));
  const bool is_from_init =
      std::filesystem::exists(std::filesystem::path(kServiceConfig).replace_filename("firewall.nft"));
  return {std::move(cluster), std::move(balancers), is_from_init};
}

std::vector<Entrance> probe_entrances(const NodeUrl& asked, const std::vector<NodeAnswer>& nodes,
                                      const std::optional<Installation>& installation) {
  std::vector<EntranceSite> sites;
  std::set<std::string> urls;
  for (const NodeAnswer& node : nodes) {
    if (node.address.find("://") != std::string::npos && advertised_url(node.address, asked) &&
        urls.size() < kProbesAtOnce && urls.insert(node.address).second)
      add_public_sites(node.address, installation, sites);
  }
  const auto is_asked = [&asked](const EntranceSite& site) { return site.url.text() == asked.text(); };
  if (asked.tls && std::none_of(sites.begin(), sites.end(), is_asked))
    sites.push_back({{Entrance::Kind::url, asked.text()}, asked});
  if (installation && installation->is_from_init) add_node_sites(installation->cluster, nodes, sites);

  std::vector<Entrance> entrances;
  for (std::size_t begin = 0; begin < sites.size(); begin += kProbesAtOnce) {
    std::vector<std::future<http_client::Probe>> probes;
    for (std::size_t i = begin; i < std::min(sites.size(), begin + kProbesAtOnce); ++i) {
      const NodeUrl& url = sites[i].url;
      probes.push_back(std::async(std::launch::async, [&url] { return http_client::probe(url, url.path); }));
    }
    for (std::future<http_client::Probe>& probe : probes) {
      entrances.push_back(sites[entrances.size()].entrance);
      entrances.back().found = probe.get();
    }
  }
  return entrances;
}

void judge_entrances(const std::vector<Entrance>& entrances, const std::vector<NodeAnswer>& nodes,
                     const std::optional<Installation>& installation, std::int64_t now_s, Verdict& verdict) {
  EntranceJudge judge(entrances, installation, verdict);
  for (const NodeAnswer& node : nodes) {
    if (const auto end_us = node.status ? node.status->object("certificate").number("end") : std::nullopt)
      judge.skip_certificate(static_cast<std::int64_t>(*end_us / 1'000'000));
  }
  for (const Entrance& entrance : entrances) {
    judge.judge_certificate(entrance, now_s);
    judge.judge_failure(entrance);
  }
}

}  // namespace inkmesh::cli
