// Which changes of the cluster file need the operator's consent: those that lose data, open access, lock people out or lower fault tolerance.
//
// A key without a row in setting_risks.cpp needs consent, too.
#pragma once

#include <string>
#include <vector>

#include "config/setting_changes.h"
#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

/// What the change means, in a sentence for each risk. `change` is one of setting_changes(before, after).
std::vector<std::string> risks_of(const config::SettingChange& change, const ClusterConfig& before,
                                  const ClusterConfig& after);

}  // namespace inkmesh::cli::setup
