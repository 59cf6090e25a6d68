// HAProxy's file in the folder of `inkmesh init`. The operator owns it, so these functions add to it, and replace only the lines of nodes.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/init/firewall_text.h"

namespace inkmesh::cli::setup {

/// deploy/haproxy.cfg for this public name.
std::string new_balancer_file(const std::string& name);

/// The public name in the path of its certificate. Empty if the operator has changed that.
std::string name_in_balancer_file(const std::string& balancer_file);

/// Makes the backends of deploy/haproxy.cfg list these servers, and keeps the options of their lines. Lines for `known` nodes and for ws1,
/// ws2 and so on go, and any other line stays. Nothing if the file has no `server` line in `backend nodes`.
std::optional<std::string> with_servers(const std::string& balancer_file, const std::vector<Server>& servers,
                                        const std::set<NodeId>& known);

/// Adds the safe defaults that a file of an earlier release lacks, and their names to `added`. A setting that the operator has
/// made, or has commented out, is left alone.
std::string with_safe_defaults(const std::string& balancer_file, std::vector<std::string>& added);

/// Makes the manual's `backend login` send the secret of the sign-on proxy, and adds the header's name to `added`. A file that sends it
/// anywhere, or has no such login, is left alone.
std::string with_proxy_secret(const std::string& balancer_file, std::vector<std::string>& added);

}  // namespace inkmesh::cli::setup
