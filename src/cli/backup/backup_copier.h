// Copies the logs of a cluster into the store of a backup. The backup is one more replica that only pulls: for each node in turn, it lists
// the channels that have changed there and fetches the strokes that it lacks. So a stroke travels once, however many nodes have it.
//
// Logs only grow here. A cluster that has lost data cannot shorten them, because only a removal or a deletion takes anything away
// (backup_upkeep.h), and these are strokes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/backup/backup_source.h"
#include "cli/backup/manifest.h"
#include "store/lmdb/lmdb_store.h"

namespace inkmesh::cli {

/// A transaction ends once it has this size, by stroke_bytes().
constexpr std::size_t kBackupCommitBytes = std::size_t{8} << 20;

struct CopyReport {
  bool is_complete = false;   ///< the store has all that was acknowledged before the run, as far as the cluster has it
  std::uint64_t strokes = 0;  ///< that were copied, counting a gap as one
  std::uint64_t bytes = 0;    ///< of their data
  std::map<NodeId, std::string> obstacles;  ///< why nodes did not count in the last pass, as in "is resyncing"
  BackupAnswer cluster;                     ///< the last roll call of all nodes
};

class BackupCopier {
 public:
  /// All must outlive the object. `manifest` is stored together with the strokes.
  BackupCopier(const CallCluster& call, store::TableStore& store, Manifest& manifest, const ShowProgress& show)
      : call_(call), store_(store), manifest_(manifest), show_(show) {}

  /// Calls `pause` after each pass in which too few nodes could be read, and gives up after ten. Throws what `call` and
  /// require_written() throw.
  CopyReport run(const std::function<void()>& pause);

 private:
  struct Fetch;

  bool make_pass();
  std::string copy_node(const NodeId& node);
  bool copy_page(const NodeId& node, const std::vector<StoredCopy>& copies, std::string& obstacle);
  void accept(Fetch& fetch);
  void commit();

  const CallCluster& call_;
  store::TableStore& store_;
  Manifest& manifest_;
  const ShowProgress& show_;
  CopyReport report_;
  Append unwritten_;
  std::size_t unwritten_bytes_ = 0;
  bool expunges_ = false;  ///< `unwritten_` permanently removes strokes that the file may have had
  double done_ = -1;       ///< of the present node
};

}  // namespace inkmesh::cli
