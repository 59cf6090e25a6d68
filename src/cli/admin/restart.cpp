// inkmesh restart: restarts the service of a node when it is this node's turn and all other nodes take clients.
//
// Several servers may begin at the same moment, and the commands exchange
// no messages. The cluster file gives them the same sorted list of nodes, and time is cut into turns: the first node may
// restart only when turn 0, n, 2n ... begins, the second one when turn 1, n + 1, 2n + 1 ... begins.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <ctime>
#include <fstream>
#include <future>
#include <iomanip>
#include <iostream>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "access/node_key.h"
#include "access/tls.h"
#include "base/cluster_config.h"
#include "base/journal.h"
#include "cli/admin/check_files.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

using std::chrono::seconds;
using WallClock = std::chrono::system_clock;

constexpr seconds kNodeTimeout{2};
/// The other nodes are asked twice, this long apart: a node that fails again and again is not up both times.
constexpr seconds kAskAgain{3};
/// A restart begins so long after its turn at the latest. The rest of the turn is for clocks that differ.
constexpr seconds kBeginWithin{8};
/// How long after the restart the node may be without clients.
constexpr seconds kReadyWithin{300};
constexpr std::size_t kAskedAtOnce = 16;

void say(const std::string& text, Severity severity = Severity::info) {
  std::cerr << journal_prefix(severity) << text << std::endl;
}

/// A node's process, as far as its command line describes it.
struct Process {
  pid_t pid = 0;
  std::string config;
  std::string node;

  bool runs() const {
    return ::kill(pid, 0) == 0 || errno == EPERM;
  }
};

/// The value of an option, as `--node ws1` or `--node=ws1`.
std::string option_of(const std::vector<std::string>& words, const std::string& name, const std::string& letter) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if ((words[i] == name || words[i] == letter) && i + 1 < words.size()) return words[i + 1];
    if (words[i].rfind(name + "=", 0) == 0) return words[i].substr(name.size() + 1);
  }
  return {};
}

/// Also enters the folder of the process, because its paths may begin there.
Process process_of(pid_t pid) {
  const std::string folder = "/proc/" + std::to_string(pid);
  std::ifstream file(folder + "/cmdline", std::ios::binary);
  std::vector<std::string> words;
  for (std::string word; std::getline(file, word, '\0');)
    words.push_back(word);
  Process process{pid, option_of(words, "--config", "-c"), option_of(words, "--node", "-n")};
  if (process.config.empty() || process.node.empty()) {
    throw std::runtime_error("process " + std::to_string(pid) +
                             " is not a node: its command line has no --config and --node");
  }
  if (::chdir((folder + "/cwd").c_str()) != 0) {
    throw std::runtime_error("cannot enter the folder of process " + std::to_string(pid) + ": " + std::strerror(errno) +
                             ". Run this command as root");
  }
  return process;
}

/// Asks the nodes of a cluster whether they take clients, from a server on which one of them runs.
class Cluster {
 public:
  /// Reads everything that the restarted node will read. Throws if there is a mistake.
  explicit Cluster(const Process& process) : config_(config::load_cluster(process.config)) {
    if (find_node(config_.nodes, process.node) == nullptr) {
      throw std::runtime_error(process.node +
                               " is not in the cluster file any more, and was not restarted. Let it hand off its " +
                               "strokes before you stop it: systemctl reload inkmesh@" + process.node);
    }
    const NodeSettings& self = node_settings(config_, process.node);
    self_ = static_cast<std::size_t>(&self - config_.nodes.data());
    const FileFindings files = check_files(config_, self.id);
    if (!files.mistakes.empty()) throw UsageError(files.mistakes.front());
    if (self.keys.empty()) return;
    own_key_.emplace(access::NodeKey::load_own(config_, self));
    link_tls_.emplace(*own_key_, [](const std::string&) { return true; });
  }

  /// The place of this server's node in the sorted list.
  std::size_t self() const {
    return self_;
  }
  std::size_t size() const {
    return config_.nodes.size();
  }

  /// Why this server's node takes no clients; empty if it does.
  std::string why_self_away() const {
    return why_away(config_.nodes[self_]);
  }

  /// The same for the other nodes, until one is found. If this server's node runs and takes no clients, its restart sends nobody
  /// away. Then the others need only run: two full nodes would otherwise wait for each other.
  std::string why_others_away() const {
    const bool need_only_run = !why_not_ready(config_.nodes[self_]).value_or("").empty();
    for (std::size_t begin = 0; begin < size(); begin += kAskedAtOnce) {
      std::vector<std::future<std::string>> answers;
      for (std::size_t i = begin; i < std::min(size(), begin + kAskedAtOnce); ++i) {
        const auto ask = [this, i, need_only_run] {
          return i == self_ ? std::string() : why_away(config_.nodes[i], need_only_run);
        };
        answers.push_back(std::async(std::launch::async, ask));
      }
      std::string found;
      for (std::future<std::string>& answer : answers) {
        if (std::string why = answer.get(); found.empty()) found = std::move(why);
      }
      if (!found.empty()) return found;
    }
    return {};
  }

 private:
  std::string why_away(const NodeSettings& node, bool need_only_run = false) const {
    const auto answer = why_not_ready(node);
    if (answer && need_only_run) return {};
    // A firewall may keep other servers from the client address, but not from the mesh address.
    const std::string why = answer ? *answer : why_silent(node);
    return why.empty() ? why : node.id + " accepts no clients (" + why + ")";
  }

  /// A process listens at the mesh address once its store is open. It must have the node's key.
  std::string why_silent(const NodeSettings& node) const {
    try {
      const std::string key = key_at(mesh_address_of(node), link_tls_ ? &*link_tls_ : nullptr, kNodeTimeout);
      const bool is_right = !link_tls_ || std::find(node.keys.begin(), node.keys.end(), key) != node.keys.end();
      return is_right ? "" : "a process with the key " + key + " answers at its mesh address";
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  }

  /// A server may not reach itself under the address that others use.
  Address mesh_address_of(const NodeSettings& node) const {
    if (&node != &config_.nodes[self_]) return node.mesh.advertise;
    const Address& own = node.mesh.listen;
    if (!config::is_wildcard(own)) return own;
    return {own.host == "::" ? "::1" : "127.0.0.1", own.port};
  }

  /// The answer of /readyz: empty if the node takes clients. Nothing if no address leads to the node.
  std::optional<std::string> why_not_ready(const NodeSettings& node) const {
    for (const NodeUrl& url : places_of(node)) {
      try {
        const HttpAnswer status = http_get(url, "/status", kNodeTimeout);
        const auto answer = slice_object(status.body);
        if (!answer || answer->text("node") != node.id) continue;
        const HttpAnswer ready = http_get(url, "/readyz", kNodeTimeout);
        return ready.status == 200 ? std::string() : "/readyz says " + ready.body;
      } catch (const std::runtime_error&) {
        continue;  // another address may work
      }
    }
    return std::nullopt;
  }

  /// Where the node itself may answer, and no load balancer.
  std::vector<NodeUrl> places_of(const NodeSettings& node) const {
    std::vector<NodeUrl> places;
    if (node.admin) places.emplace_back(*node.admin);
    const bool tls = config_.tls.has_value();
    const Address& listen = node.client.listen;
    places.emplace_back(config::is_wildcard(listen) ? Address{mesh_address_of(node).host, listen.port} : listen, tls);
    if (node.client_url.empty()) places.emplace_back(node.client.advertise, tls);
    // Names and dates in certificates do not matter here: the address is often another one than clients use.
    for (NodeUrl& place : places)
      place.any_certificate = true;
    return places;
  }

  ClusterConfig config_;
  std::size_t self_ = 0;
  std::optional<access::NodeKey> own_key_;
  std::optional<access::LinkTls> link_tls_;  ///< nothing: links are not encrypted
};

/// How long ago this node's last turn has begun.
seconds since_turn(const Cluster& cluster, seconds turn) {
  const auto now = std::chrono::floor<seconds>(WallClock::now().time_since_epoch());
  return (now - turn * static_cast<int>(cluster.self())) % (turn * static_cast<int>(cluster.size()));
}

/// The time of day when this node's next turn begins.
std::string next_turn(const Cluster& cluster, seconds turn) {
  const seconds wait = turn * static_cast<int>(cluster.size()) - since_turn(cluster, turn);
  const std::time_t time = WallClock::to_time_t(WallClock::now() + wait);
  std::tm local{};
  ::localtime_r(&time, &local);
  std::ostringstream text;
  text << std::put_time(&local, "%H:%M:%S");
  return text.str();
}

/// Asks twice. The result is that of Cluster::why_others_away().
std::string why_not_now(const Cluster& cluster) {
  std::string why = cluster.why_others_away();
  if (!why.empty()) return why;
  std::this_thread::sleep_for(kAskAgain);
  return cluster.why_others_away();
}

/// Waits for the moment of the restart. False: the process has ended in the meantime.
bool wait_for_turn(const Process& process, seconds turn, seconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  std::string told = "nothing yet";
  while (process.runs()) {
    // The file may change while the command waits.
    const Cluster cluster(process);
    if (cluster.size() == 1) return true;
    std::string why;
    if (since_turn(cluster, turn) <= kBeginWithin - kAskAgain) {
      why = why_not_now(cluster);
      if (why.empty() && since_turn(cluster, turn) <= kBeginWithin) return process.runs();
      if (std::chrono::steady_clock::now() > deadline) {
        throw std::runtime_error(
            process.node + " was not restarted and runs as before: " + why +
            ". Repair that node. If it is permanently lost, remove it from the cluster file. To restart " +
            process.node + " all the same: systemctl restart inkmesh@" + process.node);
      }
    }
    if (why != told) {
      say((why.empty() ? "" : process.node + " is not restarted now: " + why + ". ") + "The next turn of " +
              process.node + " is at " + next_turn(cluster, turn),
          why.empty() ? Severity::info : Severity::warning);
      told = why;
    }
    do {
      std::this_thread::sleep_for(seconds(1));
    } while (process.runs() && since_turn(cluster, turn) > kBeginWithin - kAskAgain);
  }
  return false;
}

}  // namespace

int run_restart(const RestartArguments& arguments) {
  const Service service(arguments.node);
  const pid_t pid = service.main_pid();
  if (pid == 0) {
    say(service.unit() + " does not run, so there is nothing to restart");
    return kOk;
  }
  // A node may end while it is asked.
  std::signal(SIGPIPE, SIG_IGN);
  const Process process = process_of(pid);
  if (!wait_for_turn(process, seconds(arguments.turn_s), std::chrono::hours(arguments.patience_h)) ||
      service.main_pid() != pid) {
    say(process.node + " was restarted or stopped in the meantime, so nothing is left to do");
    return kOk;
  }
  say("restarting " + service.unit());
  service.restart();
  const Cluster cluster(process);
  std::string why;
  for (seconds waited{0}; waited < kReadyWithin; ++waited) {
    why = cluster.why_self_away();
    if (why.empty()) {
      say(process.node + " was restarted and accepts clients");
      return kOk;
    }
    std::this_thread::sleep_for(seconds(1));
  }
  throw std::runtime_error(why + ", and the other nodes do not restart until it does. Its log: journalctl -u " +
                           service.unit());
}

}  // namespace inkmesh::cli
