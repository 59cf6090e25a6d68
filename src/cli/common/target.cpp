#include "cli/common/target.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <stdexcept>

#include "cli/common/json_slice.h"
#include "cli/common/node_http.h"
#include "cli/common/own_cluster.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

constexpr std::chrono::seconds kTargetTimeout{3};
constexpr std::int64_t kLongRunDays = 30;

/// The file may have a key that the nodes have not loaded yet. If nobody answers, the command itself reports that.
bool is_refused(const std::string& url, const std::string& token) {
  try {
    return http_get(parse_url(url), "/verify", std::chrono::seconds(2), token).status == 401;
  } catch (const std::runtime_error&) {
    return false;
  }
}

bool has_url(const std::vector<std::string>& urls, const std::string& url) {
  const std::string wanted = parse_url(url).text();
  return std::any_of(urls.begin(), urls.end(), [&](const std::string& own) { return parse_url(own).text() == wanted; });
}

/// The operator's own certificate in the folder may be from a private authority. Call it before the first request.
void trust_certificate_of(const OwnCluster& own) {
  const std::string file = own.source + "/" + parse_url(token_urls_of(own).front()).address.host + ".pem";
  if (own.is_folder && ::access(file.c_str(), R_OK) == 0) ::setenv("CURL_CA_BUNDLE", file.c_str(), 0);
}

/// In the order in which they are tried.
std::vector<std::string> urls_to_try(const OwnCluster& own, unsigned purpose) {
  const ClusterConfig& cluster = own.config;
  std::vector<std::string> admin_urls;
  for (const NodeSettings& node : cluster.nodes) {
    if (const auto url = admin_url_of(node)) admin_urls.push_back(*url);
  }
  std::vector<std::string> urls;
  const auto add = [&urls](const std::vector<std::string>& more) {
    std::copy_if(more.begin(), more.end(), std::back_inserter(urls),
                 [&urls](const std::string& url) { return std::count(urls.begin(), urls.end(), url) == 0; });
  };
  if (!cluster.auth && (purpose & kListsNames) != 0) add(admin_urls);
  add(cluster.auth ? token_urls_of(own) : urls_of(cluster));
  if ((purpose & kNeedsStatus) != 0) add(admin_urls);
  return urls;
}

/// Throws std::runtime_error unless the command can use this address.
void require_usable(const OwnCluster& own, const std::string& url, const std::string& token, unsigned purpose) {
  const HttpAnswer answer = http_get(parse_url(url), "/status", kTargetTimeout, token);
  const auto status = answer.status == 200 ? slice_object(answer.body) : std::nullopt;
  if (!status) throw std::runtime_error(url + ": /status answers with HTTP status " + std::to_string(answer.status));
  if ((purpose & kNeedsStatus) != 0 && status->raw("ready").empty())
    throw std::runtime_error(url + " shows its status only with a valid token that has the right admin on *");
  if (!has_url(token_urls_of(own), url)) require_node_of(own.config, url, *status);
}

/// The operator's token, or one from the cluster's secret.
std::string token_at(const OwnCluster& own, const std::string& url, const std::string& given, unsigned purpose) {
  if (!has_url(token_urls_of(own), url)) return {};
  if (!given.empty() || !own.config.auth) return given;
  std::string token = unasked_token(own, url, purpose);
  if (!token.empty() && !is_refused(url, token)) return token;
  if ((purpose & kNeedsStatus) != 0) return {};
  std::cerr << "inkmesh: continuing without a token, because "
            << (token.empty() ? own.source + " has no secret with which to sign one"
                              : url + " refuses the secret of " + own.source + ", which may not be applied yet")
            << ". --token or INKMESH_TOKEN gives one.\n";
  return {};
}

Target target_at(const std::string& url, const std::string& token, unsigned purpose) {
  for (const OwnCluster& own : nearby_clusters()) {
    if (!has_url(token_urls_of(own), url)) continue;
    trust_certificate_of(own);
    if (!token.empty()) break;
    const std::string own_token = unasked_token(own, url, purpose);
    if (!own_token.empty() && !is_refused(url, own_token)) return {url, own_token, {}, own.config};
  }
  return {url, token};
}

}  // namespace

std::optional<OwnCluster> own_cluster_meant(const std::string& url) {
  if (!url.empty() && !is_cluster_folder(url)) return std::nullopt;
  std::optional<OwnCluster> own = url.empty() ? find_own_cluster() : read_cluster_folder(url);
  if (!own) {
    throw UsageError(
        "URL is required, such as http://127.0.0.1:8081. It can be left out beside the folder of inkmesh init, and as "
        "root on a server");
  }
  return own;
}

Target find_target(const std::string& url, const std::string& token, unsigned purpose) {
  std::optional<OwnCluster> own = own_cluster_meant(url);
  return own ? target_in(std::move(*own), token, purpose) : target_at(url, token, purpose);
}

Target target_in(OwnCluster cluster, const std::string& token, unsigned purpose) {
  Target target{{}, {}, std::move(cluster)};
  const OwnCluster& own = *target.own;
  trust_certificate_of(own);
  const std::vector<std::string> urls = urls_to_try(own, purpose);
  std::optional<std::string> first_token;
  bool has_answer = false;
  target.url = first_answering(urls, [&](const std::string& candidate) {
    target.token = token_at(own, candidate, token, purpose);
    if (!first_token) first_token = target.token;
    if (urls.size() > 1) require_usable(own, candidate, target.token, purpose);
    has_answer = true;
  });
  if (!has_answer) {
    // The command reports why. It must not fall back on an address at which another cluster has answered.
    target.url = token_urls_of(own).front();
    target.token = target.url == urls.front() ? *first_token : token;
  }
  if (token.empty() && !target.token.empty()) target.signer = own.config;
  if ((purpose & kChanges) != 0 || (own.is_folder && ::isatty(STDERR_FILENO) == 1))
    std::cerr << "Cluster: " << token_urls_of(own).front() << ", from " << own.source << '\n';
  return target;
}

std::vector<std::string> token_urls_of(const OwnCluster& own) {
  return own.is_folder ? advertised_urls_of(own.config) : urls_of(own.config);
}

std::string unasked_token(const OwnCluster& own, const std::string& url, unsigned purpose) {
  // A token would take the place of the password.
  if (!has_url(token_urls_of(own), url) || !parse_url(url).login.empty()) return {};
  try {
    return own_admin_token(own.config, (purpose & kRunsLong) != 0 ? kLongRunDays : 1);
  } catch (const std::runtime_error& error) {
    std::cerr << "inkmesh: continuing without a token, because the secret in the cluster file cannot sign one: "
              << error.what() << '\n';
    return {};
  }
}

std::string token_for(const std::string& url, const std::string& given, const std::string& config_path) {
  if (!given.empty()) return given;
  return config_path.empty() ? find_target(url, {}, kReads).token : own_admin_token(config::load_cluster(config_path));
}

bool looks_like_address(const std::string& word) {
  const std::string host = word.substr(0, word.find('/'));
  return word.find("://") != std::string::npos || host == "localhost" ||
         host.find_first_of(".[") != std::string::npos || config::parse_address(host) || is_cluster_folder(word);
}

}  // namespace inkmesh::cli
