#include "cli/backup/backup_copier.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "base/text.h"
#include "cli/backup/backup_folder.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::cli {
namespace {

constexpr unsigned kFailedPassesMax = 10;
constexpr const char* kSilentNode = "does not answer";

}  // namespace

/// One channel of a page.
struct BackupCopier::Fetch {
  const StoredCopy* listed = nullptr;
  bool is_new = false;  ///< to the backup
  std::map<Origin, std::uint64_t> running_hashes = {};
  /// Strokes wait here from the first removal on, until the channel has arrived whole. The stroke that replaces the removed ones may be in
  /// a later log, and without it an interrupted run would leave the backup with less than it had.
  Strokes held = {};
};

/// Strokes can move during a pass, from a node that is yet to be read to homes that were read before. They stay at these homes while the
/// node list stays, so a second pass finds them.
CopyReport BackupCopier::run(const std::function<void()>& pause) {
  std::optional<std::uint64_t> covered_list;
  for (unsigned failed = 0; !report_.is_complete && failed < kFailedPassesMax;) {
    if (make_pass()) {
      report_.is_complete = std::exchange(covered_list, report_.cluster.list_hash) == report_.cluster.list_hash;
    } else if (++failed < kFailedPassesMax) {
      pause();
    }
  }
  return std::move(report_);
}

/// True if the nodes that were read to their end have all acknowledged strokes.
bool BackupCopier::make_pass() {
  report_.cluster = call_({});
  report_.obstacles.clear();
  std::map<NodeId, CopyPosition> of_listed;
  for (const BackupAnswer::Node& node : report_.cluster.nodes)
    of_listed[node.id] = manifest_.positions[node.id];
  manifest_.positions = std::move(of_listed);

  std::vector<NodeId> copied;
  for (const auto& [node, quality] : report_.cluster.nodes) {
    const std::string obstacle = quality == SurveyAnswer::Quality::none ? kSilentNode : copy_node(node);
    if (obstacle.empty()) {
      copied.push_back(node);
    } else {
      report_.obstacles[node] = obstacle;
    }
  }
  if (copied.empty()) return false;
  const BackupAnswer verdict = call_({copied});
  return verdict.complete && verdict.list_hash == report_.cluster.list_hash;
}

/// Returns why the node does not count; empty: the backup has all that the node had when this began.
std::string BackupCopier::copy_node(const NodeId& node) {
  std::string obstacle;
  std::uint64_t scanned = 0;
  for (CopyPosition at = manifest_.positions[node];;) {
    const auto answer = ask_node<CopyPage>(call_, node, CopiesWanted{at});
    if (!answer) return kSilentNode;
    const CopyPage& page = answer->page;
    if (page.is_reset) manifest_.reset.insert(node);
    at = page.reached;
    scanned += page.entries.size();
    done_ =
        at.is_scanned ? -1 : static_cast<double>(scanned) / static_cast<double>(std::max(scanned, page.channels) + 1);
    const bool has_answered = copy_page(node, page.entries, obstacle);
    // The next pass continues before the first channel that could not be copied.
    if (has_answered && obstacle.empty()) manifest_.positions[node] = at;
    if (!unwritten_.items.empty()) commit();
    if (!has_answered) return kSilentNode;
    if (!page.more) return answer->is_whole ? obstacle : "is resyncing, has a full store, or is changing its node list";
  }
}

/// Sets `obstacle` if a channel cannot be copied. False: the node has stopped answering.
bool BackupCopier::copy_page(const NodeId& node, const std::vector<StoredCopy>& copies, std::string& obstacle) {
  const auto show = [&] {
    show_(done_,
          "reading " + node + ", " + counted(report_.strokes, "stroke") + " copied (" + size_text(report_.bytes) + ")");
  };
  show();
  LookUp look_up;
  for (const StoredCopy& copy : copies)
    look_up.channels.push_back(copy.channel);
  if (std::set(look_up.channels.begin(), look_up.channels.end()).size() != copies.size()) refuse_answer(node);
  const auto stored = std::get<LookedUp>(store_.ask(look_up)).channels;

  std::vector<StrokesWanted::Item> items;
  std::vector<Fetch> fetches;
  for (std::size_t next = 0; next < copies.size(); ++next) {
    const StoredCopy& copy = copies[next];
    if (stored[next].deletion) {
      obstacle = "has " + Channel(drawing_of(copy.channel)) +
                 ", whose deletion is in the backup. Delete it again, or back up into a new folder";
      continue;
    }
    Fetch fetch{&copy, stored[next].heads.empty()};
    Cursor have;
    for (const StoredHead& head : stored[next].heads) {
      have.set(head.origin, head.seq);
      fetch.running_hashes[head.origin] = head.running_hash;
    }
    if (have.covers(copy.heads)) continue;
    items.push_back({copy.channel, std::move(have)});
    fetches.push_back(std::move(fetch));
  }

  return fetch_strokes(call_, node, items, [&](std::size_t item, Strokes&& strokes, bool is_last) {
    Fetch& fetch = fetches[item];
    const auto removes = [](const StrokePtr& stroke) { return stroke->removes != nullptr; };
    const bool must_hold =
        !fetch.held.empty() || (!fetch.is_new && std::any_of(strokes.begin(), strokes.end(), removes));
    fetch.held.insert(fetch.held.end(), strokes.begin(), strokes.end());
    const bool is_whole = is_last && items[item].after.covers(fetch.listed->heads);
    if (is_whole || !must_hold) accept(fetch);
    if (is_last && !is_whole) obstacle = "cannot read all of " + fetch.listed->channel + ", which may be damaged there";
    if (is_last) fetch = {};
    if (unwritten_bytes_ >= kBackupCommitBytes) commit();
    show();
  });
}

void BackupCopier::accept(Fetch& fetch) {
  for (StrokePtr& stroke : std::exchange(fetch.held, {})) {
    ++report_.strokes;
    report_.bytes += stroke->data.size();
    if (core::is_lost(*stroke)) {
      ++manifest_.lost;
      ++manifest_.unreported_lost;
    }
    if (!fetch.is_new && stroke->removes != nullptr && core::removes_for_good(*stroke->removes, core::kExpunged))
      expunges_ = true;
    std::uint64_t& running_hash = fetch.running_hashes[stroke->origin];
    running_hash = next_running_hash(running_hash, *stroke);
    unwritten_bytes_ += stroke_bytes(*stroke);
    unwritten_.items.push_back({std::move(stroke), running_hash});
  }
}

void BackupCopier::commit() {
  std::vector<MetaEntry> entries{manifest_.entry()};
  // Free pages may have strokes that left the history before they were removed permanently.
  if (std::exchange(expunges_, false)) entries.push_back({kDeletedEntry, std::to_string(wall_us())});
  require_written(store_.append_with_meta({&unwritten_}, entries));
  unwritten_.items.clear();
  unwritten_bytes_ = 0;
}

}  // namespace inkmesh::cli
