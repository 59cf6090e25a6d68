// The operator's own certificate in a cluster's folder.
#pragma once

#include <string>

#include "cli/init/setup_folder.h"

namespace inkmesh::cli::setup {

/// The text of NAME.pem as HAProxy reads it. Empty if the folder has no such file. Throws UsageError if browsers would refuse it, unless
/// `subfolder` has it already: a certificate that has expired meanwhile must not hold up other changes.
std::string own_certificate(const Folder& folder, const std::string& name, const std::string& subfolder);

}  // namespace inkmesh::cli::setup
