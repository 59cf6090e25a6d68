// What a command learns from the cluster file, so that the operator need not type it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/json_slice.h"
#include "inkmesh/config.h"

namespace inkmesh::cli {

/// The service's cluster file. Nothing if this user cannot read it, or it has mistakes: the command was not asked to use it.
std::optional<ClusterConfig> config_of_service();

/// The machines in `trusted_proxies` that run the HAProxy of `inkmesh init`. `text`: of the cluster file, which exempts an address by writing
/// it as a network, such as 10.0.0.2/32.
std::vector<std::string> installed_balancers(const ClusterConfig& cluster, const std::string& text);

/// Nothing if the node has no admin address.
std::optional<std::string> admin_url_of(const NodeSettings& node);

/// The addresses that the nodes name to their clients, each once. Those that only the node `except` names are left out.
std::vector<std::string> advertised_urls_of(const ClusterConfig& cluster, const NodeId& except = {});

/// Addresses at which the cluster may answer an operator, each once. Those that only lead to the node `except` are left out.
std::vector<std::string> urls_of(const ClusterConfig& cluster, const NodeId& except = {});

/// The first of `urls` for which `ask` throws no std::runtime_error, because the balancer may be down. If there is none, the first of all.
std::string first_answering(const std::vector<std::string>& urls, const std::function<void(const std::string&)>& ask);

/// A token with `admin` on `*`, signed with the first secret of the file that this user can read. Empty if there is none.
std::string own_admin_token(const ClusterConfig& cluster, std::int64_t days = 1);
/// The same with another right, on a channel or a pattern.
std::string own_token(const ClusterConfig& cluster, const std::string& channels, const char* right,
                      std::int64_t days = 1);

/// Throws std::runtime_error unless `status`, the answer of `url` to /status, is from a node of this cluster. Another cluster may have the
/// same private addresses, but advertises another URL.
void require_node_of(const ClusterConfig& cluster, const std::string& url, const JsonObject& status);

/// The absolute path of a node's store. `cluster`: from config::load_cluster().
std::string store_folder(const ClusterConfig& cluster, const std::string& node);

/// True if the service would run that node on this folder.
bool is_store_of_service(const NodeId& node, const std::string& folder);

}  // namespace inkmesh::cli
