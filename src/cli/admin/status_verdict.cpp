#include "cli/admin/status_verdict.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "base/link_failure.h"
#include "base/text.h"
#include "cli/admin/status_backups.h"
#include "cli/admin/status_restarts.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::cli {
namespace {

/// While people draw, some strokes are always on their way to a peer.
constexpr std::uint64_t kLagStrokesMax = 1'000;

/// The nodes for each text.
using NodesByText = std::map<std::string, std::vector<std::string>>;

void add_once(std::vector<std::string>& texts, std::string text) {
  if (std::find(texts.begin(), texts.end(), text) == texts.end()) texts.push_back(std::move(text));
}

/// The cluster files differ or the node list changes, and the node's own problems say so.
bool reports_other_list(const NodeStatus& status) {
  const std::string stage = status.object("list_change").text("stage");
  return status.flag("cluster_files_differ") || (!stage.empty() && stage != "none");
}

/// The node takes it that all others have its new list, so its own problems mention no difference.
bool has_begun_move(const NodeStatus* status) {
  const std::string stage = status->object("list_change").text("stage");
  return stage == "moving" || stage == "moved";
}

std::uint64_t deletions_known_to(const NodeStatus& status) {
  return status.object("deletions").number("channels").value_or(0);
}

/// "ws1, ws2 (replicas 2, ack 2)".
std::string node_list_text(const NodeStatus& status) {
  std::vector<std::string> ids;
  for (const JsonObject& node : status.objects("nodes"))
    ids.push_back(node.text("id"));
  std::sort(ids.begin(), ids.end());
  return joined(ids) + " (replicas " + std::to_string(status.number("replicas").value_or(0)) + ", ack " +
         std::to_string(status.number("ack").value_or(0)) + ")";
}

class Judge {
 public:
  Judge(const std::vector<NodeAnswer>& nodes, const std::string& url) : nodes_(nodes), url_(url) {
    for (const NodeAnswer& node : nodes) {
      if (node.status) statuses_[node.id] = &*node.status;
    }
  }

  Verdict run(KeyRotation rotation) {
    NodesByText missing;
    std::vector<const NodeStatus*> members;
    for (const NodeAnswer& node : nodes_) {
      if (!node.status) {
        missing[node.reason].push_back(node.id);
        if (!node.problem.empty()) add_once(verdict_.problems, node.problem);
      } else if (node.status->has_left()) {
        for (std::string& text : node.status->texts("problems"))
          add_once(verdict_.notes, std::move(text));
      } else {
        members.push_back(&*node.status);
        add_member(*node.status);
      }
    }
    add_unreached();
    for (const auto& [text, observers] : of_peers_)
      verdict_.problems.push_back(text + " Seen by " + joined(observers) + ".");
    compare_lists(members);
    const SettingDifferences differences = differing_settings(members, rotation);
    verdict_.problems.insert(verdict_.problems.end(), differences.problems.begin(), differences.problems.end());
    verdict_.notes.insert(verdict_.notes.end(), differences.notes.begin(), differences.notes.end());
    for (std::string& note : restart_notes(nodes_))
      verdict_.notes.push_back(std::move(note));
    add_notes(members);
    judge_backups(members, verdict_);
    for (const auto& [reason, ids] : missing)
      verdict_.unknown.push_back(joined(ids) + ": " + reason);
    return std::move(verdict_);
  }

 private:
  void add_member(const NodeStatus& status) {
    const std::string id = status.id();
    const bool reports_problem = !status.texts("problems").empty();
    for (ReportedProblem& problem : status.problems())
      add_reported(id, std::move(problem));
    for (ReportedProblem& note : status.notes())
      add_note(std::move(note));
    if (!reports_problem && !status.flag("ready")) verdict_.problems.push_back(id + " accepts no clients.");
    if (!reports_problem && reports_other_list(status))
      verdict_.problems.push_back(id + " has another node list in force than other nodes, or than its cluster file.");
    if (status.object("deletions").number("channels_unfinished").value_or(0) != 0)
      verdict_.problems.push_back(id + " is still erasing the strokes of deleted channels. This ends by itself.");
    for (const JsonObject& peer : status.objects("peers")) {
      if (std::string text = peer_problem(status, peer, reports_problem); !text.empty()) of_peers_[text].push_back(id);
    }
  }

  /// A node cannot tell whether a silent peer runs. If that peer has answered here, the advice to start it is wrong.
  void add_reported(const std::string& observer, ReportedProblem problem) {
    const bool is_absent = problem.code == ProblemCode::peer_down || problem.code == ProblemCode::peer_not_reached;
    if (is_absent && statuses_.count(problem.peer) != 0) {
      unreached_[problem.peer].push_back(observer);
    } else if (is_absent && !problem.peer.empty()) {
      add_absent(std::move(problem));
    } else if (problem.code != ProblemCode::standins_in_use || !has_bad_disk(problem.peer)) {
      add_once(verdict_.problems, std::move(problem.text));
    }
  }

  /// Nodes word the absence of one peer differently. Those that have seen it running know more.
  void add_absent(ReportedProblem problem) {
    const auto [known, is_new] = absent_.try_emplace(problem.peer, verdict_.problems.size(), problem.code);
    auto& [line, code] = known->second;
    if (is_new) {
      verdict_.problems.push_back(std::move(problem.text));
    } else if (problem.code == ProblemCode::peer_down && std::exchange(code, problem.code) != problem.code) {
      verdict_.problems[line] = std::move(problem.text);
    }
  }

  /// That node's own problem explains what its peers see, and says what to do.
  bool has_bad_disk(const std::string& id) const {
    const auto status = statuses_.find(id);
    if (status == statuses_.end()) return false;
    const std::vector<ReportedProblem> problems = status->second->problems();
    return std::any_of(problems.begin(), problems.end(), [](const ReportedProblem& problem) {
      return problem.code == ProblemCode::disk_hangs || problem.code == ProblemCode::disk_slow;
    });
  }

  void add_note(ReportedProblem note) {
    if (note.code == ProblemCode::disk_loss) {
      verdict_.has_disk_loss = true;
      note.text = replace_all(std::move(note.text), " URL ", ' ' + url_ + ' ');
    }
    add_once(verdict_.notes, std::move(note.text));
  }

  void add_unreached() {
    if (unreached_.empty()) return;
    std::vector<std::string> nodes;
    nodes.reserve(unreached_.size());
    for (const auto& [id, observers] : unreached_)
      nodes.push_back(id + " (by " + joined(observers) + ")");
    std::string causes;
    for (const auto& [text, observers] : link_failures())
      causes += text + " (Seen by " + joined(observers) + ".)";
    // A known cause explains the other problems, so it comes first.
    verdict_.problems.insert(
        causes.empty() ? verdict_.problems.end() : verdict_.problems.begin(),
        "These nodes run, but are not reached: " + joined(nodes) + "." + causes +
            " That is normal just after a start. If it lasts and no other problem explains it, put the current cluster "
            "file on every server, and run systemctl restart inkmesh@ID where it differed: all nodes have keys, or "
            "none. "
            "If no file differed, run inkmesh check FILE --node ID on these servers, and check the network.");
  }

  /// Why nodes cannot connect to peers that have answered here.
  NodesByText link_failures() const {
    NodesByText failures;
    for (const auto& [observer, status] : statuses_) {
      for (const JsonObject& peer : status->objects("peers")) {
        const std::string cause = explain_link_failure(peer.text("link_failure"), peer.text("id"));
        if (!cause.empty() && statuses_.count(peer.text("id")) != 0) failures[cause].push_back(observer);
      }
    }
    return failures;
  }

  /// Empty: all is well between the two nodes, or the node's own problems say what is not.
  std::string peer_problem(const NodeStatus& status, const JsonObject& peer, bool reports_problem) const {
    const std::string id = peer.text("id");
    const std::string state = peer.text("state");
    if (state == "suspect") return "The heartbeats of " + id + " are late. If this lasts, check its load and network.";
    if (state != "up") return reports_problem ? "" : id + " is not up.";
    const auto own = statuses_.find(id);
    const bool has_answered = own != statuses_.end();
    if (has_answered && own->second->text("epoch") != peer.text("epoch")) {
      return "The process that answers as " + id + " is not the one that its peers know. This ends by itself after a " +
             "restart. If it lasts, a second process or a node of another cluster has this id.";
    }
    if (!peer.flag("handed_over") && !status.flag("needs_resync") && !reports_other_list(status)) {
      return "The comparison of stores with " + id + " is not finished, so histories may be incomplete. This ends by " +
             "itself if " + id + " can connect to the mesh addresses of its peers.";
    }
    if (peer.number("lag_strokes").value_or(0) > kLagStrokesMax && !has_bad_disk(id)) {
      return id + " lags by more than " + counted(kLagStrokesMax, "stroke") +
             ", which have fewer copies meanwhile. If this lasts, check its disk and network.";
    }
    // After a restart, nodes ask each other for their confirmations again only some seconds later.
    const bool knows_deletions = has_answered && deletions_known_to(*own->second) >= deletions_known_to(status);
    if (peer.number("deletions_missing").value_or(0) != 0 && !knows_deletions)
      return id + " has not yet confirmed the deletion of channels. This ends by itself.";
    return {};
  }

  /// Nodes notice different lists only if they reach each other.
  void compare_lists(const std::vector<const NodeStatus*>& members) {
    const bool is_moving = std::any_of(members.begin(), members.end(), has_begun_move);
    NodesByText lists;
    for (const NodeStatus* const status : members) {
      if (!is_moving && reports_other_list(*status)) return;
      lists[node_list_text(*status)].push_back(status->id());
    }
    if (lists.size() < 2) return;
    std::string text = "The nodes have different node lists.";
    for (const auto& [list, ids] : lists)
      text += " At " + joined(ids) + ": " + list + ".";
    verdict_.problems.push_back(text + " Put the same file on every server, and reload each node.");
  }

  void add_notes(const std::vector<const NodeStatus*>& members) {
    std::set<std::string> releases;
    std::vector<std::string> with_deleted_bytes;
    for (const NodeStatus* const status : members) {
      releases.insert(status->text("version"));
      if (status->object("store").number("deleted_since").value_or(0) != 0) with_deleted_bytes.push_back(status->id());
    }
    if (releases.size() > 1)
      verdict_.notes.push_back("The nodes run different releases: " + joined({releases.begin(), releases.end()}) + ".");
    if (!with_deleted_bytes.empty()) {
      verdict_.notes.push_back("Bytes of deleted strokes stay on the disk of " + joined(with_deleted_bytes) +
                               " until the next rewrite of the store.");
    }
  }

  const std::vector<NodeAnswer>& nodes_;
  const std::string& url_;
  std::map<std::string, const NodeStatus*> statuses_;  ///< by id
  NodesByText of_peers_;                               ///< with the nodes that see the problem
  NodesByText unreached_;                              ///< nodes that have answered, with those that miss them
  /// Nodes that have not answered, with the place and the code of their problem.
  std::map<std::string, std::pair<std::size_t, std::optional<ProblemCode>>> absent_;
  Verdict verdict_;
};

}  // namespace

Verdict judge(const std::vector<NodeAnswer>& nodes, KeyRotation rotation, const std::string& url) {
  return Judge(nodes, url).run(rotation);
}

}  // namespace inkmesh::cli
