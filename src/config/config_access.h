// The keys of cluster.yaml that say who may use the cluster: key_file, tls, auth, insecure; and log_level.
#pragma once

#include <string>

#include "config/config_section.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

void read_access(Section& file, ClusterConfig& config, Mistakes& mistakes);

/// Other keys with which `auth.sign_in` would not work.
void check_sign_in(const ClusterConfig& config, Mistakes& mistakes);

/// A cluster that strangers can use, although its file does not say that it is meant.
Mistakes unprotected(const ClusterConfig& config);

/// The same keys as text.
std::string access_yaml(const ClusterConfig& config);

}  // namespace inkmesh::config
