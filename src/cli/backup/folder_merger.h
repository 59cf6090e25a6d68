// Gives the logs of a folder to a running cluster: the mirror of BackupCopier. It tells a home of each channel how far the folder's log
// goes, sends the strokes that the home lacks, and asks again until a quorum has them. core/sync/merges.h is the node's side.
// A log whose origin may still run is extended only after that origin has been asked, because the folder may come from its clone.
//
// It holds some thousand heads and one page of strokes in memory, and keeps nothing that a second run would need.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/backup/backup_source.h"
#include "cli/backup/folder_logs.h"

namespace inkmesh::cli {

/// It names every such drawing, however many there are, because their histories must not be merged.
struct MergeReport {
  std::uint64_t strokes = 0;  ///< that the cluster has taken, counting a gap as one
  std::uint64_t bytes = 0;    ///< of their data
  std::set<Channel>
      forked;  ///< drawings in which the cluster has other strokes under the folder's numbers, or will have
  std::set<Channel> damaged;  ///< drawings with strokes that the cluster lacks and the folder cannot give
};

class FolderMerger {
 public:
  struct Clock {
    std::function<MonotonicMs()> now;
    std::function<void(MonotonicMs)> sleep_for;
    MonotonicMs patience_ms = 60'000;  ///< how long the merge waits without progress
  };

  /// All must outlive the object.
  FolderMerger(const CallCluster& call, FolderLogs& folder, const ShowProgress& show, const Clock& clock)
      : call_(call), folder_(folder), show_(show), clock_(clock) {}

  /// Returns once a quorum has every log, or the cluster has deleted its channel, or the report names it. Throws std::runtime_error with
  /// the obstacle after Clock::patience_ms without progress, and what `call` and the folder throw.
  MergeReport run();

 private:
  /// Strokes of the folder that a node has lost.
  struct Offer {
    NodeId node;
    std::uint64_t strokes = 0;
    std::uint64_t bytes = 0;
  };
  struct OpenLog {
    StoredHead head;  ///< in the folder
    NodeId node;      ///< that is asked next
    bool is_done = false;
    bool is_interrupted = false;  ///< the node has not taken a page, so it would not take the next one either
    bool has_losses = false;      ///< the cluster has gaps in place of lost strokes
    bool is_permitted = false;    ///< the log's origin has ended, or has numbered these strokes and dropped its copy
    bool is_compared = false;     ///< the cluster's strokes are not those of a fork
    /// Once a node has lost strokes: the nodes that have yet to be offered them, from the last one on.
    std::optional<std::vector<NodeId>> unvisited = {};
    Offer offer = {};        ///< the last one
    NodeId counted_at = {};  ///< the report counts the lost strokes that this node has taken back, and not their copies
  };
  using Logs = std::vector<OpenLog*>;
  /// A node has not answered, or has refused. `obstacle_` says which.
  struct NodeFailed {};

  void call_roll();
  void make_round(std::deque<OpenLog>& open);
  bool give_deletions(const NodeId& node);
  void settle(const NodeId& node, const Logs& logs);
  static bool needs_writer(const OpenLog& log, const LogReceipt& receipt);
  void ask_writer(const NodeId& writer, const Logs& logs);
  void take_receipt(OpenLog& log, const LogReceipt& receipt, Logs& unproven);
  void take_stored(OpenLog& log, const LogReceipt& receipt, Logs& unproven);
  bool visit_next(OpenLog& log);
  Logs compare_strokes(const NodeId& node, const Logs& logs, bool only_last);
  bool differs(const OpenLog& log, const Strokes& theirs);
  void give_log(OpenLog& log, Seq after);
  bool give_lost(OpenLog& log, const RangeSet::Ranges& lost);
  void count_taken(OpenLog& log, const Offer& last);
  const RangeSet& lost_at(const NodeId& node, const Channel& channel);
  const RangeSet& forgotten_in(const Channel& channel);
  void add_to_page(OpenLog& log, StrokePtr stroke, std::uint64_t hash_before);
  void send_page();
  std::vector<LogReceipt> ask(const NodeId& node, LogsGiven given);
  void finish(OpenLog& log, std::set<Channel>* findings = nullptr);
  void note_progress();
  void wait();

  const CallCluster& call_;
  FolderLogs& folder_;
  const ShowProgress& show_;
  const Clock& clock_;
  MergeReport report_;
  std::vector<NodeId> answering_;
  bool do_all_answer_ = false;
  std::map<NodeId, std::deque<OpenLog>>
      deletions_;  ///< by node: the logs of kDeletionsChannel that it has yet to confirm
  std::uint64_t logs_done_ = 0;

  LogsGiven page_;
  Logs page_logs_;  ///< for each entry of `page_`
  std::size_t page_bytes_ = 0;
  std::pair<Channel, RangeSet> forgotten_;  ///< of the last channel that was given
  std::pair<NodeId, Channel> searched_;     ///< by the last lost_at()
  RangeSet lost_;                           ///< its result

  unsigned idle_rounds_ = 0;
  MonotonicMs progress_ms_ = clock_.now();
  MonotonicMs resync_ms_ = 0;  ///< when it last waited for a resync
  std::string obstacle_;
  bool is_resyncing_ = false;  ///< the obstacle is that
};

}  // namespace inkmesh::cli
