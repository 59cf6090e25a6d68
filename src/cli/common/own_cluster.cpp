#include "cli/common/own_cluster.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <optional>
#include <set>
#include <sstream>
#include <stdexcept>

#include "access/key_file.h"
#include "access/openssl.h"
#include "access/sign_in.h"
#include "access/token.h"
#include "access/token_keys.h"
#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/json_writer.h"
#include "cli/common/service.h"
#include "config/config_values.h"
#include "config/config_yaml.h"
#include "http_client/probe.h"

namespace inkmesh::cli {
namespace {

std::string scheme_of(const ClusterConfig& cluster) {
  return cluster.tls ? "https://" : "http://";
}

void add_url(std::vector<std::string>& urls, std::string url) {
  if (std::find(urls.begin(), urls.end(), url) == urls.end()) urls.push_back(std::move(url));
}

}  // namespace

std::optional<ClusterConfig> config_of_service() {
  try {
    if (::access(kServiceConfig, R_OK) == 0) return config::load_cluster(kServiceConfig);
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
  return std::nullopt;
}

std::optional<std::string> admin_url_of(const NodeSettings& node) {
  const std::optional<Address> admin = config::direct_admin_address(node);
  return admin ? std::optional("http://" + format_address(*admin)) : std::nullopt;
}

std::vector<std::string> installed_balancers(const ClusterConfig& cluster, const std::string& text) {
  std::set<std::string> exempt;
  std::string words = text;
  std::replace_if(
      words.begin(), words.end(), [](char c) { return std::strchr("[]\"',", c) != nullptr; }, ' ');
  std::istringstream stream(words);
  for (std::string word; stream >> word;) {
    const auto network = word.find('/') == std::string::npos ? std::nullopt : parse_network(word);
    if (network) exempt.insert(format_network(*network));
  }
  std::vector<std::string> hosts = http_client::balancers_of(cluster);
  const auto is_exempt = [&exempt](const std::string& host) { return exempt.count(host) != 0; };
  hosts.erase(std::remove_if(hosts.begin(), hosts.end(), is_exempt), hosts.end());
  return hosts;
}

std::vector<std::string> advertised_urls_of(const ClusterConfig& cluster, const NodeId& except) {
  std::vector<std::string> urls;
  for (const NodeSettings& node : cluster.nodes) {
    if (node.id != except) add_url(urls, (node.client_url.empty() ? scheme_of(cluster) : "") + client_address(node));
  }
  return urls;
}

std::vector<std::string> urls_of(const ClusterConfig& cluster, const NodeId& except) {
  std::vector<std::string> urls = advertised_urls_of(cluster, except);
  const std::string scheme = scheme_of(cluster);
  for (const NodeSettings& node : cluster.nodes) {
    if (node.id == except) continue;
    if (!config::is_wildcard(node.client.listen)) {
      add_url(urls, scheme + format_address(node.client.listen));
    } else if (!node.client_url.empty()) {
      add_url(urls, scheme + format_address(config::direct_client_address(node)));
    }
    // Without tokens, nodes list their drawings only there.
    if (const auto admin = admin_url_of(node); admin && !cluster.auth) add_url(urls, *admin);
  }
  return urls;
}

std::string first_answering(const std::vector<std::string>& urls, const std::function<void(const std::string&)>& ask) {
  for (const std::string& url : urls) {
    try {
      ask(url);
      return url;
    } catch (const std::runtime_error& error) {
      std::cerr << "inkmesh: " << error.what()
                << (&url == &urls.back() ? "\n" : "\nTrying the next address of the cluster file.\n");
    }
  }
  return urls.at(0);
}

std::string own_admin_token(const ClusterConfig& cluster, std::int64_t days) {
  return own_token(cluster, "*", "admin", days);
}

std::string own_token(const ClusterConfig& cluster, const std::string& channels, const char* right, std::int64_t days) {
  if (!cluster.auth) return {};
  const std::vector<TokenKeySettings>& keys = cluster.auth->keys;
  const auto secret = std::find_if(keys.begin(), keys.end(), [](const TokenKeySettings& key) {
    return key.algorithm == TokenAlgorithm::hs256 && ::access(key.file.c_str(), R_OK) == 0;
  });
  if (secret == keys.end()) return {};
  const std::int64_t now = wall_s();
  JsonWriter claims;
  claims.begin_object()
      .member("aud", cluster.auth->audience)
      .member("iat", now)
      .member("exp", now + days * access::kSecondsOfDay);
  claims.key("channels").begin_object().member(channels, right).end_object();
  const auto signing = access::checking_keys(TokenAlgorithm::hs256, access::read_file(secret->file));
  return access::sign_token(claims.end_object().take(), signing.keys.front().signature, secret->id);
}

void require_node_of(const ClusterConfig& cluster, const std::string& url, const JsonObject& status) {
  const NodeSettings* const listed = find_node(cluster.nodes, status.text("node"));
  for (const std::string_view raw : slice_array(status.raw("nodes")).value_or(std::vector<std::string_view>())) {
    const auto node = slice_object(raw);
    if (listed != nullptr && node && node->text("client") == client_address(*listed)) return;
  }
  throw std::runtime_error(url + " belongs to another cluster in this machine's network");
}

std::string store_folder(const ClusterConfig& cluster, const std::string& node) {
  return std::filesystem::path(path_of(cluster.storage.path, node)).lexically_normal();
}

bool is_store_of_service(const NodeId& node, const std::string& folder) {
  const std::optional<ClusterConfig> cluster = config_of_service();
  std::error_code is_missing;
  return cluster && std::filesystem::equivalent(store_folder(*cluster, node), folder, is_missing);
}

}  // namespace inkmesh::cli
