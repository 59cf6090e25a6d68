// The output of inkmesh status, for people and for scripts.
#pragma once

#include <string>
#include <vector>

#include "cli/admin/status_answers.h"
#include "cli/admin/status_verdict.h"

namespace inkmesh::cli {

/// The state of a cluster at one moment.
struct ClusterReport {
  std::string asked;              ///< the node that has answered at the given URL; empty: none
  bool is_of_one_node = false;    ///< the other nodes were not asked
  std::vector<NodeAnswer> nodes;  ///< empty if no node has answered at the given URL
  Verdict verdict;
};

/// The verdict in the first line, then the fault tolerance, the problems, the notes and a table of the nodes. `details`: more columns, and tables of
/// peers and of deletions.
std::string report_text(const ClusterReport& report, bool details);

/// One JSON object on one line. docs/reference/status.md lists its members.
std::string report_json(const ClusterReport& report);

}  // namespace inkmesh::cli
