// inkmesh dev: runs a whole cluster on this machine.
#include "cli/dev/dev.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <utility>

#include "access/node_key.h"
#include "base/cluster_config.h"
#include "base/descriptor.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "cli/common/archive.h"
#include "cli/common/node_client.h"
#include "cli/common/private_file.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/dev/dev_controls.h"
#include "cli/dev/dev_network.h"
#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_tokens.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kPollPause{100};
constexpr milliseconds kReadyTimeout{500};
constexpr milliseconds kSlowStart{30'000};
constexpr milliseconds kStopTimeout{10'000};

/// Where programs on this machine reach the node, whatever it advertises.
Address local_client_address(const NodeSettings& node) {
  return {kDevHost, node.client.listen.port};
}

bool is_free(const Address& address) {
  asio::io_context io;
  try {
    // Connections of an earlier process that are in TIME_WAIT do not block a server.
    constexpr bool reuse = true;
    const asio::ip::tcp::acceptor test(io, {asio::ip::make_address(address.host), address.port}, reuse);
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

constexpr int kExecFailed = 127;

/// Runs between fork and exec, where only async-signal-safe functions are allowed.
[[noreturn]] void become(const char* program, char* const* arguments, int log_fd, pid_t parent) {
  // If the parent has ended already, the signal would never come.
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(kExecFailed);
  ::setpgid(0, 0);
  // A node takes SIGHUP for "read the cluster file again" as soon as it can. Until then the signal waits.
  sigset_t waiting;
  sigemptyset(&waiting);
  sigaddset(&waiting, SIGHUP);
  ::sigprocmask(SIG_SETMASK, &waiting, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  const int null_fd = ::open("/dev/null", O_RDONLY);
  if (null_fd < 0 || ::dup2(null_fd, STDIN_FILENO) < 0 || ::dup2(log_fd, STDOUT_FILENO) < 0 ||
      ::dup2(log_fd, STDERR_FILENO) < 0) {
    ::_exit(kExecFailed);
  }
  // A node must not hold what this process listens on.
  ::close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
  ::execv(program, arguments);
  ::_exit(kExecFailed);
}

}  // namespace

std::vector<std::string> ports_in_use(const ClusterConfig& cluster) {
  std::vector<std::string> used;
  for (const NodeSettings& node : cluster.nodes) {
    for (const auto& [endpoint, role] :
         {std::pair(&node.client, " client)"), std::pair(&node.gossip, " gossip)"), std::pair(&node.mesh, " mesh)")}) {
      const Address& address = config::is_wildcard(endpoint->listen) ? endpoint->listen : endpoint->advertise;
      if (!is_free(address)) used.push_back(format_address(address) + " (" + node.id + role);
    }
  }
  return used;
}

std::vector<std::string> node_arguments(const std::string& config_path, const NodeId& node,
                                        const std::string& log_level) {
  return {"node", "--config", config_path, "--node", node, "--log-level", log_level};
}

std::string shell_command(const std::vector<std::string>& arguments) {
  std::error_code error;
  const std::string program = std::filesystem::canonical(own_program(), error).string();
  std::string line;
  const auto add = [&line](const std::string& word) {
    if (!line.empty()) line += ' ';
    constexpr const char* kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=+,@";
    if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) {
      line += word;
      return;
    }
    line += '\'';
    for (const char c : word)
      line += c == '\'' ? std::string("'\\''") : std::string(1, c);
    line += '\'';
  };
  add(error ? "inkmesh" : program);
  for (const std::string& argument : arguments)
    add(argument);
  return line;
}

std::string describe_exit(int wait_status) {
  if (!WIFSIGNALED(wait_status)) return "ended with exit code " + std::to_string(WEXITSTATUS(wait_status));
  const int number = WTERMSIG(wait_status);
  return "was killed by signal " + std::to_string(number) + " (" + ::strsignal(number) + ")";
}

std::string last_lines(const std::string& path, std::size_t count, std::uintmax_t from) {
  constexpr std::streamoff kTailBytes = 16'384;
  std::ifstream in(path, std::ios::binary | std::ios::ate);
  in.seekg(std::max<std::streamoff>(static_cast<std::streamoff>(from), in.tellg() - kTailBytes));
  std::deque<std::string> lines;
  for (std::string line; std::getline(in, line);) {
    lines.push_back(line);
    if (lines.size() > count) lines.pop_front();
  }
  std::string text;
  for (const std::string& line : lines)
    text += "    " + line + "\n";
  return text;
}

ChildProcess::ChildProcess(const std::vector<std::string>& arguments, const std::string& log_path) {
  std::vector<std::string> texts = arguments;
  texts.insert(texts.begin(), "inkmesh");
  std::vector<char*> argv;
  argv.reserve(texts.size() + 1);
  for (std::string& text : texts)
    argv.push_back(text.data());
  argv.push_back(nullptr);
  const Descriptor log(::open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!log) throw std::runtime_error(log_path + ": " + std::strerror(errno));
  const pid_t parent = ::getpid();
  const char* const program = own_program();
  pid_ = ::fork();
  if (pid_ == 0) become(program, argv.data(), log.get(), parent);
  if (pid_ < 0) throw std::runtime_error(std::string("cannot start a process: ") + std::strerror(errno));
}

std::optional<int> ChildProcess::exit_status() {
  int status = 0;
  if (!status_ && ::waitpid(pid_, &status, WNOHANG) == pid_) status_ = status;
  return status_;
}

void ChildProcess::signal(int number) {
  if (!exit_status()) ::kill(pid_, number);
}

namespace {

/// Turns SIGINT, SIGTERM, SIGHUP and SIGCHLD into something to wait for.
class Signals {
 public:
  explicit Signals(asio::io_context& io) : io_(io), waits_(io) {
    sigset_t set;
    sigemptyset(&set);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGCHLD})
      sigaddset(&set, number);
    ::sigprocmask(SIG_BLOCK, &set, nullptr);
    // After its terminal has closed, the program still has to stop its nodes.
    ::signal(SIGPIPE, SIG_IGN);
    const int descriptor = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    if (descriptor < 0) throw std::runtime_error(std::string("signalfd: ") + std::strerror(errno));
    waits_.assign(descriptor);
    watch();
  }

  /// Runs the io_context until a signal comes. True once any of them but SIGCHLD has come.
  bool wait(milliseconds timeout) {
    const auto until = Clock::now() + timeout;
    came_ = false;
    while (!came_ && io_.run_one_until(until) > 0) {
    }
    return stop_;
  }

 private:
  void watch() {
    waits_.async_wait(asio::posix::stream_descriptor::wait_read, [this](const asio::error_code& cancelled) {
      if (cancelled) return;
      signalfd_siginfo info{};
      while (::read(waits_.native_handle(), &info, sizeof info) == static_cast<ssize_t>(sizeof info)) {
        came_ = true;
        if (info.ssi_signo != SIGCHLD) stop_ = true;
      }
      watch();
    });
  }

  asio::io_context& io_;
  asio::posix::stream_descriptor waits_;
  bool came_ = false;
  bool stop_ = false;
};

/// Creates the folder and keeps other `inkmesh dev` processes out of it until the descriptor closes.
Descriptor lock_folder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  const std::string remedy = ". Choose a folder that this user may write with --data.";
  if (error) throw std::runtime_error(folder + ": " + error.message() + remedy);
  const std::string path = folder + "/dev.lock";
  Descriptor lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (!lock) throw std::runtime_error(path + ": " + std::strerror(errno) + remedy);
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  throw std::runtime_error(folder + " is in use by another inkmesh dev. Stop that one with Ctrl-C, " +
                           "or run both with different --data and --port.");
}

struct DevNode {
  NodeSettings settings;
  std::string log_path;
  std::uintmax_t log_begin = 0;  ///< where the lines of this process begin
  ChildProcess process;
  bool ready = false;
  bool reported_dead = false;
  bool told_to_end = false;  ///< on the cluster page
  bool cut_off = false;      ///< from the other nodes
};

/// True if the node takes clients; else `reason` says why not.
bool is_ready(const DevNode& node, std::string& reason) {
  try {
    const HttpAnswer answer = http_get(local_client_address(node.settings), "/readyz", kReadyTimeout);
    reason = answer.body;
    return answer.status == 200;
  } catch (const std::runtime_error& error) {
    reason = error.what();
    return false;
  }
}

class Supervisor {
 public:
  Supervisor(ClusterConfig cluster, std::string folder, std::string log_level)
      : cluster_(std::move(cluster)),
        folder_(std::move(folder)),
        config_path_(folder_ + "/cluster.yaml"),
        log_level_(std::move(log_level)),
        signals_(io_),
        controls_(io_, origins_of(cluster_),
                  {[this] { return nodes_json(); },
                   [this](const NodeId& node, const std::string& action) { return act(node, action); }}) {}

  int run() {
    make_keys();
    if (cluster_.auth) make_secret(cluster_.auth->keys.front().file);
    write_config();
    for (const NodeSettings& settings : cluster_.nodes) {
      const std::string log_path = folder_ + "/" + settings.id + ".log";
      use_config(settings.id, nullptr);
      const std::uintmax_t log_begin = size_of(log_path);
      nodes_.push_back({settings, log_path, log_begin, start_process(settings.id, log_path)});
    }
    print_table();
    start_leaving_nodes();
    if (!wait_until_ready()) return stop_all();
    if (!any_runs()) {
      std::cout << "No node has started." << std::endl;
      return kFailed;
    }
    print_links();
    const auto ready = std::count_if(nodes_.begin(), nodes_.end(), [](const DevNode& node) { return node.ready; });
    std::cout << ready << " of " << counted(nodes_.size(), "node") << " ready. Ctrl-C stops them." << std::endl;
    while (!signals_.wait(milliseconds(60'000)))
      report_dead();
    return stop_all();
  }

 private:
  std::string start_command(const NodeId& node) const {
    return shell_command(node_arguments(config_path_, node, log_level_));
  }

  static std::uintmax_t size_of(const std::string& path) {
    std::error_code missing;
    const std::uintmax_t size = std::filesystem::file_size(path, missing);
    return missing ? 0 : size;
  }

  /// Each process reads the cluster file through a link of its own, which use_config() can point elsewhere.
  std::string own_config_path(const NodeId& node) const {
    return folder_ + "/" + node + ".yaml";
  }

  ChildProcess start_process(const NodeId& node, const std::string& log_path) const {
    std::vector<std::string> arguments = node_arguments(own_config_path(node), node, log_level_);
    arguments.insert(arguments.end(), {"--dev-controls", controls_.url()});
    return {arguments, log_path};
  }

  /// `config`: for this node alone; null: the cluster file.
  void use_config(const NodeId& node, const ClusterConfig* config) const {
    const std::string path = own_config_path(node);
    const std::string fresh = path + ".new";
    std::error_code error;
    std::filesystem::remove(fresh, error);
    if (config == nullptr) {
      std::filesystem::create_symlink("cluster.yaml", fresh, error);
    } else {
      std::ofstream(fresh) << "# Written by inkmesh dev while nodes are cut off.\n" << config::to_yaml(*config);
    }
    if (!error) std::filesystem::rename(fresh, path, error);
    if (error) throw std::runtime_error(path + ": " + error.message());
  }

  // ---- the buttons of the cluster page ------------------------------------------------------------------------------

  std::string nodes_json() {
    JsonWriter json;
    json.begin_array();
    for (DevNode& node : nodes_) {
      const auto status = node.process.exit_status();
      json.begin_object().member("id", node.settings.id).member("pid", node.process.pid());
      json.member("running", !status).member("cut_off", node.cut_off);
      if (status) json.member("ended", describe_exit(*status));
      json.end_object();
    }
    return json.end_array().take();
  }

  /// See DevControls::Handlers.
  std::string act(const NodeId& id, const std::string& action) {
    const auto found =
        std::find_if(nodes_.begin(), nodes_.end(), [&id](const DevNode& each) { return each.settings.id == id; });
    if (found == nodes_.end()) return "there is no node " + id;
    DevNode& node = *found;
    if (action == "cut" || action == "heal") {
      node.cut_off = action == "cut";
      separate();
      std::cout << id << (node.cut_off ? " is cut off from the other nodes." : " reaches the other nodes again.")
                << std::endl;
      return {};
    }
    const bool runs = !node.process.exit_status();
    if (action == "start") {
      if (runs) return id + " has not ended yet";
      node.log_begin = size_of(node.log_path);
      node.process = start_process(id, node.log_path);
      node.reported_dead = node.told_to_end = false;
      std::cout << id << " was started again (pid " << node.process.pid() << ")." << std::endl;
      return {};
    }
    if (action != "stop" && action != "kill") return "there is no action " + action;
    if (!runs) return id + " has ended already";
    node.told_to_end = true;
    node.process.signal(action == "stop" ? SIGTERM : SIGKILL);
    return {};
  }

  /// A node that is cut off and the others look for each other at a loopback address on which no node listens. Clients do not notice.
  void separate() {
    for (DevNode& node : nodes_) {
      ClusterConfig seen = cluster_;
      bool knows_all = true;
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        const DevNode& other = nodes_[i];
        if (&other == &node || (!node.cut_off && !other.cut_off)) continue;
        seen.nodes[i].mesh.advertise.host = seen.nodes[i].gossip.advertise.host = "127.0.0.2";
        knows_all = false;
      }
      use_config(node.settings.id, knows_all ? nullptr : &seen);
      node.process.signal(SIGHUP);
    }
  }

  // ---- files and processes ------------------------------------------------------------------------------------------

  /// The nodes prove who they are, as in a real cluster. Keys of an earlier start are used again.
  void make_keys() {
    cluster_.key_file = folder_ + "/{node}.key";
    for (NodeSettings& node : cluster_.nodes) {
      const std::string path = folder_ + "/" + node.id + ".key";
      if (!std::filesystem::exists(path)) access::NodeKey::generate().save(path);
      node.keys = {access::NodeKey::load(path).public_text()};
    }
  }

  void write_config() const {
    write_private_file(config_path_,
                       "# Written by inkmesh dev at each start. This command starts a single node:\n#     " +
                           start_command(cluster_.nodes.back().id) + "\n" + config::to_yaml(cluster_));
  }

  /// An earlier start with this folder had more nodes. They hand over their strokes, as in a real cluster.
  void start_leaving_nodes() {
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      const NodeId id = entry.path().stem();
      const bool is_removed = entry.path().extension() == ".key" && find_node(cluster_.nodes, id) == nullptr;
      if (!is_removed || !std::filesystem::exists(path_of(cluster_.storage.path, id))) continue;
      leaving_.emplace_back(node_arguments(config_path_, id, log_level_), folder_ + "/" + id + ".log");
      std::cout << id << " of an earlier start runs too (pid " << leaving_.back().pid()
                << "), unless it has handed off its drawings already." << std::endl;
    }
  }

  bool needs_tokens() const {
    return cluster_.auth && cluster_.auth->anonymous.none();
  }

  void print_links() const {
    const NodeSettings& first = cluster_.nodes.front();
    const std::string address = "http://" + format_address(first.client.advertise);
    // The buttons work only for a page at a loopback address.
    const std::string local = "http://" + format_address(local_client_address(first));
    const std::string mesh = "The cluster page shows what the nodes do, and has buttons to stop them:\n  " +
                             (cluster_.auth ? admin_link(*cluster_.auth, local) : local + "/mesh") + "\n";
    if (needs_tokens()) {
      std::cout << token_links(*cluster_.auth, address, mesh);
    } else {
      std::cout << "Your boards, pads and texts, and new ones:\n  " << address
                << "/boards\nA text to write together, beside the whiteboard:\n  " << address << "/text\n"
                << mesh;
    }
    if (config::is_wildcard(first.client.listen))
      std::cout << network_notice(first.client.advertise, needs_tokens(), local_network_addresses());
  }

  void print_table() const {
    // Without a token, nobody gets to see a board.
    const std::string page = needs_tokens() ? "" : "/?board=demo";
    Table table({{"NODE"}, {"PID", true}, {needs_tokens() ? "ADDRESS" : "WHITEBOARD"}, {"LOG"}});
    for (const DevNode& node : nodes_) {
      table.add({node.settings.id, std::to_string(node.process.pid()),
                 "http://" + format_address(node.settings.client.advertise) + page, node.log_path});
    }
    std::cout << table.text() << "Cluster file: " << config_path_ << std::endl;
  }

  /// Waits until every node is ready or has ended. False after a stop signal.
  bool wait_until_ready() {
    Console console("dev");
    const auto begin = Clock::now();
    bool explained = false;
    while (!signals_.wait(kPollPause)) {
      report_dead();
      std::size_t waiting = 0;
      std::string reasons;
      for (DevNode& node : nodes_) {
        std::string reason;
        if (node.ready || node.reported_dead) continue;
        node.ready = is_ready(node, reason);
        if (node.ready) continue;
        ++waiting;
        reasons += "  " + node.settings.id + ": " + reason + "\n";
      }
      if (waiting == 0) return true;
      console.show(static_cast<double>(nodes_.size() - waiting) / static_cast<double>(nodes_.size()),
                   std::to_string(nodes_.size() - waiting) + " of " + counted(nodes_.size(), "node") + " ready");
      if (explained || Clock::now() - begin < kSlowStart) continue;
      explained = true;
      console.clear();
      std::cout << "Not ready yet:\n" << reasons << std::flush;
    }
    return false;
  }

  void report_dead() {
    for (DevNode& node : nodes_) {
      if (node.reported_dead) continue;
      const auto status = node.process.exit_status();
      if (!status) continue;
      node.reported_dead = true;
      if (node.told_to_end) {
        std::cout << node.settings.id << " (pid " << node.process.pid() << ") " << describe_exit(*status)
                  << ", as the cluster page asked for." << std::endl;
        continue;
      }
      std::cout << "\n"
                << node.settings.id << " (pid " << node.process.pid() << ") " << describe_exit(*status)
                << ". The last lines of " << node.log_path << ":\n"
                << last_lines(node.log_path, 5, node.log_begin) << "This command starts it again:\n    "
                << start_command(node.settings.id) << std::endl;
    }
  }

  bool any_runs() {
    return std::any_of(nodes_.begin(), nodes_.end(), [](DevNode& node) { return !node.process.exit_status(); });
  }

  /// Sends SIGTERM to all nodes, and SIGKILL to those that do not stop in time.
  int stop_all() {
    std::cout << "Stopping." << std::endl;
    for (DevNode& node : nodes_)
      node.process.signal(SIGTERM);
    // They have no clients, and repeat an unfinished handover at the next start.
    for (ChildProcess& process : leaving_) {
      process.signal(SIGKILL);
      while (!process.exit_status())
        signals_.wait(kPollPause);
    }
    const auto deadline = Clock::now() + kStopTimeout;
    while (any_runs() && Clock::now() < deadline)
      signals_.wait(kPollPause);
    int code = kOk;
    for (DevNode& node : nodes_) {
      if (node.process.exit_status()) continue;
      std::cout << node.settings.id << " did not stop within " << kStopTimeout.count() / 1000 << " s and is killed."
                << std::endl;
      node.process.signal(SIGKILL);
      code = kFailed;
    }
    while (any_runs())
      signals_.wait(kPollPause);
    std::cout << "Stopped. The data stays in " << folder_ << std::endl;
    return code;
  }

  ClusterConfig cluster_;
  std::string folder_;
  std::string config_path_;
  std::string log_level_;
  asio::io_context io_{1};
  Signals signals_;
  std::vector<DevNode> nodes_;
  std::vector<ChildProcess> leaving_;
  DevControls controls_;
};

}  // namespace

int run_dev(const DevArguments& given) {
  if (given.folder.empty()) throw UsageError("--data: expected the path of a folder, found nothing");
  DevArguments arguments = given;
  std::error_code error;
  arguments.folder = std::filesystem::weakly_canonical(std::filesystem::absolute(given.folder), error).string();
  if (error) throw UsageError("--data " + given.folder + ": " + error.message());
  if (arguments.folder.find_first_of("{}\n") != std::string::npos) {
    throw UsageError("--data " + given.folder + ": expected a path without braces and line ends");
  }
  if (arguments.network) arguments.advertise = host_to_advertise(arguments.advertise, local_network_addresses());
  const ClusterConfig cluster = plan_cluster(arguments);
  // Another `inkmesh dev` in this folder is the better explanation for ports in use. But a refusal must not create the folder.
  Descriptor lock;
  if (std::filesystem::exists(arguments.folder + "/dev.lock", error)) lock = lock_folder(arguments.folder);
  if (const auto used = ports_in_use(cluster); !used.empty()) {
    std::string text = "these addresses are in use:";
    for (const std::string& address : used)
      text += "\n  " + address;
    throw std::runtime_error(text + "\nStop the programs that use them, or choose other ports with --port.");
  }
  if (!lock) lock = lock_folder(arguments.folder);
  return Supervisor(cluster, arguments.folder, arguments.log_level).run();
}

}  // namespace inkmesh::cli
