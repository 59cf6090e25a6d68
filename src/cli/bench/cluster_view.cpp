#include "cli/bench/cluster_view.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <set>
#include <stdexcept>

#include "base/ip_network.h"
#include "base/percent_encoding.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"
#include "cli/common/node_socket.h"
#include "http_client/authorities.h"
#include "http_client/stream.h"
#include "node/process/host_names.h"

namespace inkmesh::cli::measure {
namespace {

constexpr std::chrono::seconds kAnswerTimeout{10};
/// At 90 %, a store begins to refuse strokes.
constexpr std::uint64_t kStorePercentMax = 80;

/// Empty if there is no answer, as when the run has taken all connections.
std::string status_text(const NodeUrl& url, const std::string& target, const std::string& token) {
  try {
    HttpAnswer answer = http_get(url, target, kAnswerTimeout, token);
    return answer.status == 200 ? std::move(answer.body) : std::string();
  } catch (const std::runtime_error&) {
    return {};
  }
}

bool has_entries(const JsonObject& object, std::string_view name) {
  const auto entries = slice_array(object.raw(name));
  return entries && !entries->empty();
}

/// False if the text is no full status.
bool add_status(const std::string& text, ClusterView& view) {
  const auto status = slice_object(text);
  const auto store = status ? slice_object(status->raw("store")) : std::nullopt;
  if (!store) return false;
  view.has_problems = view.has_problems || has_entries(*status, "problems");
  view.has_webhooks = view.has_webhooks || has_entries(*status, "webhooks");
  view.clients += status->number("connections").value_or(0);
  view.throttled += status->number("reads_throttled").value_or(0);
  const std::uint64_t allowed = store->number("capacity_bytes").value_or(0) / 100 * kStorePercentMax;
  view.room_bytes = std::min(view.room_bytes, allowed - std::min(allowed, store->number("used_bytes").value_or(0)));
  return true;
}

std::vector<std::string> ip_addresses_of(const Address& address) {
  if (parse_network(address.host)) return {address.host};
  if (address.host == "localhost") return {"127.0.0.1", "::1"};
  return node::look_up_names({address})[address.host];
}

bool is_on_this_machine(const NodeUrl& url, const JsonObject& status) {
  std::vector<std::string> hosts = ip_addresses_of(url.address);
  const auto is_loopback = [](const std::string& ip) { return node::means_loopback({ip, 0}, {}); };
  if (std::any_of(hosts.begin(), hosts.end(), is_loopback)) return true;
  const JsonObject nodes = slice_object(status.raw("node_addresses")).value_or(JsonObject({}));
  for (const JsonObject::Member& node : nodes.members()) {
    if (const auto address = advertised_url(text_of(node.raw), url)) hosts.push_back(address->address.host);
  }
  const std::set<std::string> own = node::interface_addresses();
  return std::any_of(hosts.begin(), hosts.end(), [&own](const std::string& host) { return own.count(host) != 0; });
}

/// In 198.18.0.0/15, which RFC 2544 reserves for benchmarks.
std::string address_of_person(std::uint32_t index) {
  return "198." + std::to_string(18 + (index >> 16U & 1U)) + "." + std::to_string(index >> 8U & 255U) + "." +
         std::to_string(index & 255U);
}

bench::Target target_at(const NodeUrl& url, const std::string& ip, bool names_addresses) {
  bench::Target target;
  target.endpoint = bench::endpoint_at(ip, url.address.port);
  target.path = url.path;
  target.headers = [common = site_headers(url), names_addresses](std::uint32_t index) {
    return names_addresses ? common + "X-Forwarded-For: " + address_of_person(index) + "\r\n" : common;
  };
  if (url.tls) target.tls = http_client::verifying_context();
  target.tls_host = url.address.host;
  return target;
}

}  // namespace

ClusterView view_of(const NodeUrl& url, const std::string& token) {
  ClusterView view;
  const std::string first = status_text(url, "/status", token);
  const auto status = slice_object(first);
  const auto nodes = status ? slice_array(status->raw("nodes")) : std::nullopt;
  if (!nodes) return view;
  const bool may_read = add_status(first, view);
  view.is_whole = may_read;
  view.runs_here = is_on_this_machine(url, *status);
  for (const std::string_view raw : *nodes) {
    const auto node = slice_object(raw);
    if (!node) continue;
    const std::optional<NodeUrl> address = advertised_url(node->text("client"), url);
    const auto is_same = [&address](const NodeUrl& known) { return known.text() == address->text(); };
    if (address && std::none_of(view.advertised.begin(), view.advertised.end(), is_same))
      view.advertised.push_back(*address);
    if (!may_read || node->text("id") == status->text("node")) continue;
    if (!add_status(status_text(url, "/status?node=" + percent_encoded(node->text("id")), token), view))
      view.is_whole = false;
  }
  return view;
}

Allowance allowance_at(const NodeUrl& url, const std::string& token) {
  const HttpAnswer answer = http_get(url, "/welcome", kAnswerTimeout, token);
  const auto welcome = answer.status == 200 ? slice_object(answer.body) : std::nullopt;
  const auto limits = welcome ? slice_object(welcome->raw("limits")) : std::nullopt;
  if (!limits)
    throw std::runtime_error(refusal_of(answer, url.text(), "be measured", "the node does not accept this client"));
  return {limits->number("publish_per_s").value_or(UINT64_MAX),
          welcome->number("token_expires_in_s").value_or(UINT64_MAX)};
}

std::vector<bench::Target> targets_at(const std::vector<NodeUrl>& urls, bool names_addresses) {
  std::vector<bench::Target> targets;
  for (const NodeUrl& url : urls) {
    const std::size_t before = targets.size();
    std::string failure = "its name has no address";
    for (const std::string& ip : ip_addresses_of(url.address)) {
      try {
        const http_client::Stream reached({{ip, url.address.port}}, kAnswerTimeout);
        targets.push_back(target_at(url, ip, names_addresses));
      } catch (const http_client::Failure& error) {
        failure = error.what();
      }
    }
    if (targets.size() == before)
      std::cerr << "inkmesh bench: nobody will connect to " << url.text() << ": " << failure << '\n';
  }
  if (targets.empty()) throw std::runtime_error("no address accepts a direct connection. The benchmark uses no proxy");
  return targets;
}

}  // namespace inkmesh::cli::measure
