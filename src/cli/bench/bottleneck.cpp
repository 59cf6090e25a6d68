#include "cli/bench/bottleneck.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <string>

#include "base/text.h"
#include "cli/bench/report.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_socket.h"
#include "generator/clock.h"

namespace inkmesh::cli::measure {
namespace {

using Kind = Bottleneck::Kind;

/// A thread that is busier reads late.
constexpr double kBusyMax = 0.8;
/// Shorter round trips may be delayed acknowledgements of TCP, which a slow cluster causes.
constexpr std::uint64_t kSlowRoundTrip = 50 * bench::kMillisecond;

constexpr const char* kOwnAddresses =
    "In a cluster with tokens, each person counts as an address of her own if trusted_proxies has this machine, as "
    "ADDRESS/32.";

Bottleneck of_http_refusal(const bench::Loss& refusal) {
  const auto names = [&refusal](const char* setting) { return refusal.answer.find(setting) != std::string::npos; };
  if (names("limits.connections_per_address") || (http_status_of(refusal.answer) == 429U && !names("limits."))) {
    return {
        Kind::limit, "limits.connections_per_address",
        std::string(
            "A node accepts no more connections from this machine's address, unless a proxy has a limit of its own. "
            "Raise limits.connections_per_address. ") +
            kOwnAddresses};
  }
  if (names("limits.connections")) {
    return {Kind::limit, "limits.connections",
            "A node accepts no more connections. Raise limits.connections, or limits.memory if `inkmesh status` "
            "reports low memory."};
  }
  return {Kind::limit, "limits.connections_per_address",
          "A connection did not open (" + refusal.why +
              "). Nodes do that at limits.connections_per_address and at limits.connections. A balancer that "
              "trusted_proxies lacks "
              "counts as one address. If neither limit is reached, `inkmesh status` shows whether a node accepts no "
              "clients."};
}

}  // namespace

Bottleneck bottleneck_of(const Step& step, std::uint64_t limit) {
  if (step.busy > kBusyMax) {
    return {Kind::generator, "",
            "This machine was the bottleneck: a thread of the generator was " +
                std::to_string(std::lround(100 * std::min(step.busy, 1.0))) +
                " % busy. Use a machine with more cores, on which no node runs."};
  }
  // The generator reads about as late as it sends.
  const std::uint64_t late = step.tally.lateness.at(0.99);
  if (late > limit / 10 && step.p99() <= limit + 2 * late) {
    return {Kind::generator, "",
            "This machine was the bottleneck: the generator sent strokes " + duration_text(late) +
                " late. Use a machine on which nothing else runs."};
  }
  if (step.round_trip > std::max(kSlowRoundTrip, limit / 2)) {
    return {Kind::network, "",
            "The network was the bottleneck: a round trip to the cluster took " + duration_text(step.round_trip) +
                ". Use a machine in the cluster's data center."};
  }
  if (step.throttled) {
    return {Kind::limit, "trusted_proxies",
            std::string("Nodes fell behind for moments, and then throttled this machine as one busy address. People "
                        "with addresses of "
                        "their own are not throttled. ") +
                kOwnAddresses};
  }
  if (step.shares_machine) {
    return {Kind::cluster, "",
            "The cluster or its balancer was the bottleneck, but shared this machine's cores with the generator. From "
            "another machine, it may carry more."};
  }
  return {Kind::cluster, "", "The cluster or its balancer was the bottleneck, and the generator was not."};
}

std::optional<Bottleneck> bottleneck_of(const bench::Loss& refusal) {
  switch (refusal.error) {
    case EMFILE:
    case ENFILE:
      return Bottleneck{Kind::generator, "ulimit -n",
                        "This machine was the bottleneck: the generator has no more file descriptors. Raise the hard "
                        "limit of ulimit -n."};
    case EADDRNOTAVAIL:
      return Bottleneck{
          Kind::generator, "net.ipv4.ip_local_port_range",
          "This machine was the bottleneck: it has no more ports for connections to one address. Widen the sysctl "
          "net.ipv4.ip_local_port_range, or run the command on several machines at once."};
    case ETIMEDOUT:
      return Bottleneck{Kind::limit, "maxconn",
                        "New connections got no answer. HAProxy does that at its maxconn, which by default is half of "
                        "its LimitNOFILE. "
                        "A firewall or NAT whose table is full does the same."};
    case 0:
      // A wrong certificate or another server's answer is no limit.
      if (http_status_of(refusal.answer).value_or(0) == 429 || http_status_of(refusal.answer).value_or(0) >= 500 ||
          starts_with(refusal.why, bench::kClosedByServer)) {
        return of_http_refusal(refusal);
      }
      return std::nullopt;
    default:
      return refusal.error == ECONNRESET ? std::optional(of_http_refusal(refusal)) : std::nullopt;
  }
}

std::optional<Bottleneck> bottleneck_of(const bench::RequestRefused& refusal) {
  const auto error = slice_object(refusal.answer);
  if (!error) return std::nullopt;
  const std::string code = error->text("code");
  const std::string reason = error->text("message");
  const std::string refused = "A node refused a request (" + reason + "). ";
  if (code == "storage_full" && error->number("limit"))
    return Bottleneck{Kind::limit, "size_limits",
                      refused + "A rule of size_limits matches the benchmark's drawings. Use fewer --seconds."};
  if (code == "storage_full")
    return Bottleneck{Kind::limit, "storage.map_size", refused + "Give its store more space."};
  if (code == "rate_limited" && reason.find("publishes") != std::string::npos)
    return Bottleneck{Kind::limit, "limits.publish_per_s", refused + "Lower --rate, or raise limits.publish_per_s."};
  if (code == "rate_limited") return Bottleneck{Kind::limit, "limits.memory", refused + "Raise limits.memory."};
  if (code == "unavailable")
    return Bottleneck{Kind::cluster, "", refused + "The cluster was the bottleneck, and the generator was not."};
  return std::nullopt;
}

}  // namespace inkmesh::cli::measure
