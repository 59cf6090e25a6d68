// Merges the logs of a folder into the running cluster. The folder is a replica that only gives: each log has one writer, so the merge is
// that of anti-entropy. The node appends the strokes that follow its head, and offers them to the other homes.
//
// A clone of a running node is a second writer. So a home names the origin's node in its receipt while that process may run, and the sender
// asks there first. The writer calls a log forked if it goes past the numbers that the writer has used.
//
// Logs only grow here, so removals and deletions win from either side. The node keeps nothing between two requests, and any request may
// be repeated. Given strokes become visible only with their commit, which tells whether they are duplicates (core/clients/orphans.h).
#pragma once

#include <cstddef>
#include <list>
#include <optional>
#include <vector>

#include "core/replication/replication_parts.h"
#include "core/sync/disk_losses.h"
#include "core/sync/lost_strokes.h"
#include "core/sync/repair.h"
#include "inkmesh/merge.h"

namespace inkmesh::core {

class Merges : Basics {
 public:
  Merges(const Basics& basics, ReplicationParts& push, const LostStrokes& lost, Repairs& repairs,
         DiskLosses& disk_losses)
      : Basics(basics),
        replication_(push.replication),
        acks_(push.acks),
        lost_(lost),
        repairs_(repairs),
        disk_losses_(disk_losses) {}

  /// One LogsMerged follows, within kMergeMs and a tick.
  void request(MergeLogs&& event, Receipts::Refusal refusal);
  /// At the end of each turn, before its Append.
  void advance();

 private:
  struct Item {
    GivenLog given;
    std::optional<ChannelRef> log = {};  ///< nothing: this node is neither a home nor asked as the log's writer
    NodeId home = {};                    ///< another home; empty: none is reachable
    bool is_home = false;
    bool is_forked = false;
    bool is_appended = false;  ///< the given strokes are, or were, on their way to the store
  };
  struct Merge {
    Ticket ticket = 0;
    MonotonicMs deadline_ms = 0;
    std::vector<Item> items = {};
    std::size_t begun = 0;  ///< items, from the first one on
    std::size_t ended = 0;
  };

  void place(Item& item);
  bool begin(Item& item);
  bool is_forked(const GivenLog& given, const ChannelLog& log) const;
  bool has_ended(const Item& item) const;
  void finish(const Merge& merge);
  void answer(Ticket ticket, Receipts receipts);
  LogReceipt receipt_of(const Item& item, bool has_begun) const;
  NodeId running_writer(const Origin& origin) const;

  Replication& replication_;
  const PendingAcks& acks_;
  const LostStrokes& lost_;
  Repairs& repairs_;
  DiskLosses& disk_losses_;
  std::list<Merge> merges_;  ///< the caller's Surveys bounds them
};

}  // namespace inkmesh::core
