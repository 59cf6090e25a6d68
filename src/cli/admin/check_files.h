// The files that a cluster file names: what in them makes a node fail, or browsers refuse it.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli {

struct FileFindings {
  std::vector<std::string> mistakes;  ///< a node with these files does not start, or clients cannot connect
  std::vector<std::string> warnings;
};

/// Reads the certificate, and the keys of tokens. `node`: also its key and the folder of its store. Without one, files that are
/// not on this machine are only named.
FileFindings check_files(const ClusterConfig& cluster, const NodeId& node);

}  // namespace inkmesh::cli
