// inkmesh retire: gives the cluster all that a removed node's store has, and only then erases the store.
#include <glob.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/admin/status_answers.h"
#include "cli/backup/merge_command.h"
#include "cli/backup/stopped_store.h"
#include "cli/common/commands.h"
#include "cli/common/mounts.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"
#include "store/erase_store.h"

namespace inkmesh::cli {
namespace {

/// The nodes that have a store on this server, by the names of the folders that `storage.path` allows.
std::vector<NodeId> nodes_with_stores(const ClusterConfig& cluster) {
  const std::string pattern = store_folder(cluster, "*") + "/data.mdb";
  const std::size_t begin = pattern.find('*');
  if (begin == std::string::npos) {
    if (!std::filesystem::exists(pattern)) return {};
    return {store::StoreFile(pattern).owner()};
  }
  glob_t found{};
  const std::unique_ptr<glob_t, void (*)(glob_t*)> freed(&found, globfree);
  if (glob(pattern.c_str(), GLOB_ERR, nullptr, &found) == GLOB_ABORTED && errno == EACCES)
    throw UsageError(pattern + " cannot be read. Run the command as root");
  std::vector<NodeId> nodes;
  for (std::size_t next = 0; next < found.gl_pathc; ++next) {
    const std::string path = found.gl_pathv[next];
    for (std::size_t size = 1; size <= kNodeIdBytesMax && begin + size < path.size(); ++size) {
      const NodeId node = path.substr(begin, size);
      if (valid_node_id(node) && store_folder(cluster, node) + "/data.mdb" == path) nodes.push_back(node);
    }
  }
  return nodes;
}

/// The process that has the store open, if this one can see it. 0: none. The number in the lock file may be outdated, or another container's.
pid_t process_with(const std::string& folder) {
  const std::string lock = folder + "/inkmesh.lock";
  pid_t pid = 0;
  std::ifstream(lock) >> pid;
  std::error_code is_gone;
  for (std::filesystem::directory_iterator open_file("/proc/" + std::to_string(pid) + "/fd", is_gone), end;
       open_file != end; open_file.increment(is_gone)) {
    if (std::filesystem::equivalent(*open_file, lock, is_gone)) return pid;
  }
  return 0;
}

bool is_member(const BackupAnswer& cluster, const NodeId& node) {
  return std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                     [&node](const BackupAnswer::Node& listed) { return listed.id == node; });
}

/// A process answers the cluster under that id.
bool runs(const BackupAnswer& cluster, const NodeId& node) {
  return std::any_of(cluster.nodes.begin(), cluster.nodes.end(), [&node](const BackupAnswer::Node& listed) {
    return listed.id == node && listed.quality != SurveyAnswer::Quality::none;
  });
}

class RetireCommand {
 public:
  explicit RetireCommand(const RetireArguments& arguments)
      : arguments_(arguments), config_(config::load_cluster(arguments.config)) {}

  int run() {
    const NodeId node = choose_node();
    const std::string folder = store_folder(config_, node);
    // While this command has the store open, no process can use it. So a member that runs meanwhile has another store.
    const bool is_replaced = process_with(folder) == 0 && runs(call_({}), node);
    if (!is_replaced) {
      await_removal(node);
      stop(node, folder);
    }
    StoppedStore store(folder, node, show_);
    require_same_cluster(store, folder);
    const MergeReport report = merge_folder(call_, store, console_, show_);
    const std::string obstacle = merge_history(call_, store, report, console_, show_);
    require_proof(report, store, folder);
    if (!obstacle.empty()) {
      throw refusal("it has erased strokes that the cluster may lack, and " + obstacle +
                    ". Run the command again when that has changed. The cluster has everything else, so if nobody "
                    "needs that history, delete " +
                    folder);
    }
    if (const BackupAnswer cluster = call_({}); is_member(cluster, node) && !runs(cluster, node)) {
      throw refusal(
          node +
          (is_replaced
               ? " has stopped on its new machine. Repeat the command when it runs there, and do not start it here"
               : " has become a member again. Start it"));
    }
    const bool is_of_service = is_store_of_service(node, folder);
    if (is_replaced) disable_service(node, folder);
    store::erase_store(folder);
    console_.say((is_replaced ? "the former store of " + node : node) +
                 " is retired: a quorum has all its strokes, and " + folder + " is erased");
    if (is_of_service) name_leftovers();
    return kOk;
  }

 private:
  std::runtime_error refusal(const std::string& why) {
    console_.clear();
    return std::runtime_error("the store was kept: " + why);
  }

  std::runtime_error refusal_of_member(const NodeId& node) {
    return refusal(node +
                   " is a member of the cluster. If another machine has replaced this one, stop the node here with "
                   "`systemctl disable --now inkmesh@" +
                   node +
                   "`, and repeat the command while it runs there. To remove the node instead, take it out of the "
                   "cluster file on every server, and reload the nodes");
  }

  void name_leftovers() {
    constexpr const char* backups = "/var/backups/inkmesh";
    console_.say("/etc/inkmesh still has keys and secrets. Delete it before you give this server away");
    std::error_code is_unreadable;
    if (std::filesystem::exists(backups, is_unreadable)) {
      console_.warn(
          std::string(backups) +
          " has a backup of all drawings. Delete it once another server makes the backups: see backup_node in "
          "docs/operating/backups.md");
    }
  }

  void require_proof(const MergeReport& report, const StoppedStore& store, const std::string& folder) {
    if (!report.forked.empty()) {
      throw refusal("in " + some_drawings(report.forked) +
                    ", it has strokes whose numbers the cluster uses for other "
                    "strokes. See 'A fork' in docs/operating/monitoring.md");
    }
    if (store.is_damaged() || !report.damaged.empty()) {
      throw refusal(
          "it is damaged, so it may have had strokes that the cluster lacks. The cluster has all that is intact. "
          "Restore the last backup, and then delete " +
          folder);
    }
  }

  NodeId choose_node() {
    std::vector<NodeId> nodes = nodes_with_stores(config_);
    const NodeId& named = arguments_.node;
    require_mounted(store_folder(config_, named.empty() ? "*" : named));
    if (!named.empty()) nodes.assign(std::find(nodes.begin(), nodes.end(), named) == nodes.end() ? 0 : 1, named);
    if (nodes.empty() || !valid_node_id(nodes.front())) {
      throw UsageError("there is no store " + (named.empty() ? "" : "of " + named + " ") + "in " +
                       store_folder(config_, named.empty() ? "*" : named) +
                       ". Either the node is already retired, or this is not its server");
    }
    const auto is_listed = [this](const NodeId& node) { return find_node(config_.nodes, node) != nullptr; };
    if (!std::all_of(nodes.begin(), nodes.end(), is_listed))
      nodes.erase(std::remove_if(nodes.begin(), nodes.end(), is_listed), nodes.end());
    if (nodes.size() > 1)
      throw UsageError("this server has the stores of " + joined(nodes) + ": choose one with --node");
    require_mounted(store_folder(config_, nodes.front()));
    connect(nodes.front());
    return nodes.front();
  }

  /// The node's own address would only tell what the node itself believes.
  void connect(const NodeId& node) {
    const std::vector<std::string> urls = arguments_.url.empty() ? urls_of(config_, node) : std::vector{arguments_.url};
    token_ = arguments_.token.empty() ? own_admin_token(config_) : arguments_.token;
    FirstAnswer answer = call_first_of(urls, token_, console_);
    if (!answer.call) {
      throw refusal(
          "no other node answers. If the cluster file has no address that this server may use, name one: "
          "inkmesh retire URL" +
          answer.failures);
    }
    url_ = std::move(answer.url);
    call_ = std::move(answer.call);
  }

  /// Waits while the nodes hand off their strokes. Any other change waits for the operator.
  void await_removal(const NodeId& node) {
    constexpr unsigned idle_seconds_max = 15;
    const bool is_in_file = find_node(config_.nodes, node) != nullptr;
    for (unsigned idle_seconds = 0;; std::this_thread::sleep_for(scaled(std::chrono::seconds(1)))) {
      const BackupAnswer cluster = call_({});
      const bool is_listed = is_member(cluster, node);
      if (!is_listed && cluster.complete) return;
      const NodeStatus status = ask_one_node(parse_url(url_), token_);
      const std::string stage = status.object("list_change").text("stage");
      const auto answers = [](const BackupAnswer::Node& one) { return one.quality != SurveyAnswer::Quality::none; };
      const bool moves =
          (stage == "moving" || stage == "moved") && std::all_of(cluster.nodes.begin(), cluster.nodes.end(), answers);
      if (is_listed && is_in_file && stage == "none") throw refusal_of_member(node);
      idle_seconds = moves ? 0 : idle_seconds + 1;
      if (idle_seconds > idle_seconds_max) {
        throw refusal((is_listed ? node + " is still a member of the cluster" : "the cluster is not complete") +
                      ". `inkmesh status` says what it is waiting for");
      }
      show_(-1, is_listed ? "waiting until the cluster has removed " + node : "waiting for the cluster");
    }
  }

  void disable_service(const NodeId& node, const std::string& folder) {
    const Service service(node);
    // A test node may have the id of the node that the service runs.
    if (!service.is_in_use() || !is_store_of_service(node, folder)) return;
    service.disable();
    console_.say("stopped and disabled " + service.unit());
  }

  void stop(const NodeId& node, const std::string& folder) {
    // The store says which cluster it belongs to only once its node has stopped.
    if (!arguments_.url.empty() && find_node(config_.nodes, node) != nullptr && process_with(folder) != 0) {
      throw refusal(node + " runs, and " + arguments_.config + " lists it. If " + without_secrets(url_) +
                    " is its cluster, stop the node and repeat the command");
    }
    disable_service(node, folder);
    const pid_t pid = process_with(folder);
    // The first process of a container would take this command with it.
    if (pid <= 1 || kill(pid, SIGTERM) != 0) return;
    for (; process_with(folder) == pid; std::this_thread::sleep_for(std::chrono::milliseconds(100)))
      show_(-1, "stopping " + node);
  }

  /// Even a cluster that has every stroke may be a test cluster that was made from a backup.
  void require_same_cluster(StoppedStore& store, const std::string& folder) {
    if (store.cluster() == call_({}).cluster || store.count() == 0) return;
    throw refusal("it is not from the cluster at " + without_secrets(url_) +
                  ". If that cluster has lost all its disks, "
                  "run `inkmesh restore " +
                  folder + " " + without_secrets(url_) + "`, and then delete the folder");
  }

  const RetireArguments& arguments_;
  const ClusterConfig config_;
  Console console_{"retire"};
  const ShowProgress show_ = interruptible_progress(console_);
  std::string url_;
  std::string token_;
  CallCluster call_;
};

}  // namespace

int run_retire(const RetireArguments& arguments) {
  return RetireCommand(arguments).run();
}

}  // namespace inkmesh::cli
