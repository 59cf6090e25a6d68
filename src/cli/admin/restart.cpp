// inkmesh restart: restarts the service of a node when it is this node's turn and all other nodes are in step.
//
// Several servers may begin at the same moment, and the commands exchange no messages, because the running nodes may be of an earlier release.
// The cluster file gives them the same sorted list of nodes, and time is cut into turns: the first node may restart only when turn 0, n, 2n ...
// begins, the second one when turn 1, n + 1, 2n + 1 ... begins. All use the clock of the first node, whose offset each node measures. So a turn
// only has to last until the next command can see that a node is stopping.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "base/journal.h"
#include "cli/admin/node_asker.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/service.h"

namespace inkmesh::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using WallClock = std::chrono::system_clock;

/// For each NodeAsker::kAskedAtOnce nodes. A restart begins within the first third, and a node may report `ready` for another 2 s.
constexpr seconds kShortTurn{6};
/// If the clocks are unknown. A node whose clock is more than 60 s off the median accepts no clients, so these turns cannot overlap.
constexpr seconds kLongTurn{130};
constexpr seconds kBeginWithinMax{8};
/// The nodes are also asked this long before the turn: a node that fails again and again does not have the same process both times.
constexpr seconds kAskBefore{2};
/// How long after the restart the node may be behind.
constexpr seconds kBackWithin{300};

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

/// The next turn of this server's node.
struct Turn {
  milliseconds length;
  WallClock::time_point begin;  ///< by this machine's clock; at least kAskBefore from now

  WallClock::time_point latest_restart() const {
    return begin + std::min<milliseconds>(length / 3, kBeginWithinMax);
  }
};

/// How far the first node's clock is ahead of this machine's. Nothing: this server's node does not tell.
std::optional<milliseconds> clock_offset(NodeAsker& nodes) {
  const NodeView own = nodes.ask_self();
  if (!own.status) return std::nullopt;
  for (const JsonObject& peer : own.status->objects("peers")) {
    if (peer.text("id") == nodes.first())
      return milliseconds(std::strtoll(std::string(peer.raw("clock_offset_ms")).c_str(), nullptr, 10));
  }
  return milliseconds(0);
}

/// `given`: 0 for the default length.
Turn next_turn(NodeAsker& nodes, seconds given) {
  const std::optional<milliseconds> offset = clock_offset(nodes);
  const auto count = static_cast<int>(nodes.size());
  const int rounds = (count - 1) / static_cast<int>(NodeAsker::kAskedAtOnce) + 1;
  const milliseconds length = given.count() != 0 ? given : offset ? kShortTurn * rounds : kLongTurn;
  const auto earliest = std::chrono::floor<milliseconds>(WallClock::now() + kAskBefore);
  const milliseconds common = earliest.time_since_epoch() + offset.value_or(milliseconds(0));
  const milliseconds since = (common - length * static_cast<int>(nodes.self())) % (length * count);
  return {length, earliest + (length * count - since)};
}

std::string time_of_day(WallClock::time_point moment) {
  const std::time_t time = WallClock::to_time_t(moment);
  std::tm local{};
  ::localtime_r(&time, &local);
  std::ostringstream text;
  text << std::put_time(&local, "%H:%M:%S");
  return text.str();
}

/// False: the process has ended, or the clock was set back.
bool sleep_while_running(const Process& process, WallClock::time_point end) {
  const auto limit = std::chrono::steady_clock::now() + (end - WallClock::now()) + seconds(1);
  while (process.runs() && std::chrono::steady_clock::now() < limit) {
    const auto left = end - WallClock::now();
    if (left.count() <= 0) return true;
    std::this_thread::sleep_for(std::min<WallClock::duration>(left, seconds(1)));
  }
  return false;
}

/// Waits for the next turn. Returns why the node may not restart in it; empty: now it may.
std::string use_turn(const Process& process, const Turn& turn) {
  constexpr const char* missed = "its turn was missed";
  if (!sleep_while_running(process, turn.begin - kAskBefore)) return missed;
  // The file may change while the command waits.
  NodeAsker nodes(process.config, process.node);
  const std::vector<NodeView> before = nodes.ask_all();
  if (!sleep_while_running(process, turn.begin)) return missed;
  std::vector<NodeView> views = nodes.ask_all();
  NodeView& own = views[nodes.self()];
  // The process runs, and may serve clients at other addresses than the file has.
  if (!own.runs) own = {own.id, true};
  if (std::string why = why_no_restart(own, views); !why.empty()) return why;
  const auto epoch_of = [](const NodeView& node) { return node.status ? node.status->text("epoch") : ""; };
  for (std::size_t i = 0; i < views.size(); ++i) {
    if (i != nodes.self() && (!before[i].runs || epoch_of(before[i]) != epoch_of(views[i])))
      return views[i].id + " has only just started";
  }
  if (WallClock::now() <= turn.latest_restart()) return {};
  return "the nodes have answered too slowly for turns of " + std::to_string(turn.length / seconds(1)) +
         " s, which --turn extends";
}

/// Waits for the moment of the restart. False: the process has ended in the meantime.
bool wait_for_turn(const Process& process, seconds length, seconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  std::optional<std::string> told;
  for (std::string why; process.runs();) {
    NodeAsker nodes(process.config, process.node);
    if (nodes.size() == 1) return true;
    const Turn turn = next_turn(nodes, length);
    if (why != told) {
      say((why.empty() ? "" : process.node + " is not restarted now: " + why + ". ") + "The next turn of " +
              process.node + " is at " + time_of_day(turn.begin),
          why.empty() ? Severity::info : Severity::warning);
      told = why;
    }
    why = use_turn(process, turn);
    if (why.empty() || !process.runs()) return process.runs();
    if (std::chrono::steady_clock::now() > deadline) {
      throw std::runtime_error(
          process.node + " was not restarted and runs as before: " + why +
          ". Repair that node. If it is permanently lost, remove it from the cluster file. To restart " + process.node +
          " all the same: systemctl restart inkmesh@" + process.node);
    }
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
  const Process process = process_of(pid);
  if (!wait_for_turn(process, seconds(arguments.turn_s), std::chrono::hours(arguments.patience_h)) ||
      service.main_pid() != pid) {
    say(process.node + " was restarted or stopped in the meantime, so nothing is left to do");
    return kOk;
  }
  say("restarting " + service.unit());
  service.restart();
  NodeAsker nodes(process.config, process.node);
  const auto deadline = std::chrono::steady_clock::now() + kBackWithin;
  for (;; std::this_thread::sleep_for(milliseconds(500))) {
    const std::vector<NodeView> views = nodes.ask_all();
    const std::string why = why_behind(views[nodes.self()], views);
    if (why.empty()) break;
    if (std::chrono::steady_clock::now() < deadline) continue;
    throw std::runtime_error(why + ", so the other nodes do not restart. Its log: journalctl -u " + service.unit());
  }
  say(process.node + " was restarted and accepts clients");
  return kOk;
}

}  // namespace inkmesh::cli
