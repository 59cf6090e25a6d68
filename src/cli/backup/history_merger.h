// Gives the erased strokes of a folder to the homes of their drawings, after FolderMerger has given them the logs.
// core/retention/history_intake.h is the node's side.
//
// It holds one page of strokes in memory, and keeps nothing that a second run would need.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/backup/folder_merger.h"
#include "inkmesh/history.h"

namespace inkmesh::cli {

class HistoryMerger {
 public:
  /// All must outlive the object. `now_us`: the wall clock.
  HistoryMerger(const CallCluster& call, FolderHistory& folder, const ShowProgress& show,
                const FolderMerger::Clock& clock, TimeUs now_us)
      : call_(call), folder_(folder), show_(show), clock_(clock), now_us_(now_us) {}

  /// Leaves out the `skipped` drawings, whose logs the cluster has not taken. Returns the obstacle at the first page that the cluster does
  /// not take. Empty: each home that answers has all that has not expired, and at least one does. Throws what `call` and the folder throw.
  std::string run(const std::set<Channel>& skipped);

  /// The strokes that the cluster has confirmed, whether it had them before or not.
  std::uint64_t strokes() const {
    return strokes_;
  }

 private:
  /// The cluster does not take a page. `obstacle_` says why.
  struct Refused {};

  void call_roll();
  void give_channel(const std::vector<StoredHead>& heads);
  void add_to_page(AgedStroke aged);
  void send_page();
  bool offer_page(std::set<NodeId>& stored);
  std::optional<HistoryReceipt> ask(const NodeId& node);

  const CallCluster& call_;
  FolderHistory& folder_;
  const ShowProgress& show_;
  const FolderMerger::Clock& clock_;
  const TimeUs now_us_;
  std::vector<KeepRule> keep_;
  std::vector<NodeId> answering_;
  std::vector<NodeId> homes_;  ///< by the last receipt, which may have been for another channel
  HistoryGiven page_{{}, true};
  std::size_t page_bytes_ = 0;
  std::uint64_t strokes_ = 0;
  std::string obstacle_;
};

}  // namespace inkmesh::cli
