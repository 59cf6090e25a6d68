// The drawings of `inkmesh bench`: their names, and their deletion. No run uses a name twice, and no board can have one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/node_client.h"
#include "cli/common/terminal.h"

namespace inkmesh::cli::measure {

constexpr std::string_view kNameStart = "inkmesh-bench:";

/// What all names of a new run begin with: kNameStart, random digits and a dash.
std::string new_run_prefix();

/// The prefix of the run that has made a drawing. Empty for all other names, also if they only begin like those of a run.
std::string run_prefix_of(const std::string& channel);

/// Throws std::runtime_error unless the token may delete the drawings of this run.
void require_right_to_delete(const NodeUrl& url, const std::string& token, const std::string& prefix);

/// The drawings of runs that were killed. Those of a run whose people are still connected are left out. Throws std::runtime_error if the
/// cluster does not list them.
std::vector<std::string> abandoned_drawings(const std::string& url, const std::string& token);

/// Deletes drawings, also if nodes fail meanwhile, and returns how many are left. It says why on the console, and does not throw.
std::size_t delete_drawings(ClusterConnection& connection, const std::vector<std::string>& names, Console& console);

}  // namespace inkmesh::cli::measure
