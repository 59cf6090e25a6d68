#include "node/node.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <ctime>
#include <exception>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include <asio/io_context.hpp>

#include "access/node_key.h"
#include "access/proxy_secret.h"
#include "access/revocations.h"
#include "access/tls.h"
#include "access/token.h"
#include "base/clock.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "config/reload.h"
#include "inkmesh/core.h"
#include "mesh/mesh.h"
#include "node/inbox.h"
#include "node/loop.h"
#include "node/process/logging.h"
#include "node/process/memory.h"
#include "node/process/process.h"
#include "node/process/process_signals.h"
#include "node/process/service_manager.h"
#include "node/process/stop_deadline.h"
#include "node/process/version.h"
#include "node/start_state.h"
#include "node/status/problems.h"
#include "server/server.h"
#include "store/file_repair.h"
#include "store/store_threads.h"
#include "store/wal/wal_store.h"

namespace inkmesh::node {
namespace {

constexpr std::uint32_t kGoodbyeMs = 2'000;
/// A stop does not wait for a hanging disk that has kept an operation for so long.
constexpr std::uint64_t kHungMs = 2'000;
/// The range of `retry_ms` in goaway: when clients that know no other node reconnect.
constexpr std::uint32_t kRetryMinMs = 100;
constexpr std::uint32_t kRetryMaxMs = 500;

/// How often the files of the certificate are looked at: programs that renew certificates need not tell the node.
constexpr std::chrono::seconds kLookAtFiles{10};

CoreSettings core_settings(const ClusterConfig& config, const NodeId& self) {
  CoreSettings settings;
  settings.self = self;
  settings.epoch = epoch_from_bits(random_bits());
  static_cast<NodeList&>(settings) = node_list(config);
  settings.addresses = addresses_hash(config);
  settings.entries = config.nodes;
  settings.checks_tokens = config.auth.has_value();
  settings.durability = config.storage.durability;
  settings.keep = config.keep;
  settings.size_limits = config.size_limits;
  settings.compact_after_ms = MonotonicMs{config.storage.compact_after_minutes} * 60'000;
  settings.extra_copies_ms = MonotonicMs{config.storage.extra_copies_minutes} * 60'000;
  settings.client_limits = config.limits;
  settings.timer_scale = timer_scale();
  settings.seed = random_bits();
  settings.hash_seed = random_bits();
  return settings;
}

LimitSettings checked_limits(const ClusterConfig& config) {
  const std::uint64_t descriptors = raise_descriptor_limit();
  const auto limits = limits_within(descriptors, config.limits, config.nodes.size());
  const std::string needed = std::to_string(descriptors_needed(config.limits, config.nodes.size()));
  const std::string how =
      "set LimitNOFILE=" + needed + " in the systemd unit, or run ulimit -n " + needed + " before the start";
  if (!limits) {
    throw std::runtime_error("the process may use only " + std::to_string(descriptors) +
                             " file descriptors, too few to run a node; the limits in the cluster file need " + needed +
                             ": " + how);
  }
  if (limits->connections < config.limits.connections) {
    log(Severity::warning,
        "the node accepts fewer clients than limits.connections, which needs " + needed + " file descriptors: " + how +
            ", or lower limits.connections",
        {{"descriptors", descriptors}, {"wanted", config.limits.connections}, {"connections", limits->connections}});
  }
  return *limits;
}

/// How many nodes share this node's memory and cores. Containers have addresses of their own, and their cgroups decide.
/// Nodes on loopback are a trial, in which most are idle.
unsigned nodes_of_server(const ClusterConfig& config, const NodeId& self) {
  const NodeSettings* const own = find_node(config.nodes, self);
  if (own == nullptr || is_loopback(own->mesh.advertise)) return 1;
  const auto is_beside = [own](const NodeSettings& node) {
    return node.mesh.advertise.host == own->mesh.advertise.host;
  };
  return static_cast<unsigned>(std::count_if(config.nodes.begin(), config.nodes.end(), is_beside));
}

std::uint64_t memory_max_bytes(const ClusterConfig& config, const NodeId& self) {
  const std::uint64_t machine = memory_of_machine();
  const std::uint64_t given = config.limits.memory_bytes;
  if (given > machine && machine != 0) {
    log(Severity::warning, "limits.memory is more than this machine or its cgroup has: the kernel may end the node",
        {{"memory", given}, {"machine", machine}});
  }
  if (given != 0) return given;
  // Unknown: no limit.
  return machine == 0 ? UINT64_MAX : memory_of_machine("", nodes_of_server(config, self)) / 2;
}

unsigned server_threads(unsigned wanted, unsigned nodes) {
  if (wanted != 0) return std::min(wanted, 64U);
  // The loop and the store also need a core each. With fewer than four cores, the loop serves the clients itself: that
  // costs less than passing messages between threads.
  const unsigned suits = std::min(usable_cores() / nodes / 2, 64U);
  return suits < 2 ? 0 : suits;
}

/// Null without keys in the cluster file. Throws std::runtime_error when the file's key is not the node's.
std::shared_ptr<const access::NodeKey> own_key(const ClusterConfig& config, const NodeSettings& self) {
  if (self.keys.empty()) return nullptr;
  return std::make_shared<const access::NodeKey>(access::NodeKey::load_own(config, self));
}

/// Reads all keys and certificates. Throws std::runtime_error with the file and the reason.
server::ServerPolicy server_policy(const ClusterConfig& config, const RunOptions& options,
                                   const std::shared_ptr<access::Revocations>& revocations) {
  server::ServerPolicy policy;
  policy.limits = checked_limits(config);
  if (!config.auth && !config.open_to_all)
    policy.callers = options.dev_controls.empty() ? server::Callers::local : server::Callers::local_and_files;
  policy.origins = config.origins;
  for (const NodeSettings& node : config.nodes)
    policy.own_addresses.push_back(client_address(node));
  policy.trusted_proxies = config.trusted_proxies;
  if (config.tls) policy.tls = access::client_context(*config.tls);
  if (config.auth) {
    policy.tokens = std::make_shared<const access::TokenChecker>(*config.auth, revocations);
    for (const std::string& warning : policy.tokens->warnings())
      log(Severity::warning, "a key file is only partly in use", {{"reason", warning}});
  }
  if (const std::string file = access::proxy_secret_file(config); !file.empty())
    policy.proxy_secret = access::ProxySecret::load(file);
  return policy;
}

server::ServerSettings server_settings(server::ServerPolicy policy, const NodeSettings& self, unsigned threads) {
  server::ServerSettings settings;
  static_cast<server::ServerPolicy&>(settings) = std::move(policy);
  settings.admin = self.admin;
  settings.node = self.id;
  settings.listen = self.client.listen;
  settings.shards = threads;
  settings.compression_wait_ms *= timer_scale();
  return settings;
}

void tell_ready(int fd) {
  if (fd < 0) return;
  constexpr std::string_view kReady = "ready\n";
  while (write(fd, kReady.data(), kReady.size()) < 0 && errno == EINTR) {
  }
  close(fd);
}

std::uint32_t retry_ms() {
  return kRetryMinMs + static_cast<std::uint32_t>(random_bits() % (kRetryMaxMs - kRetryMinMs + 1));
}

/// Opens the store. A repair takes minutes for many GB, and a new index some seconds for each million drawings.
store::OpenedStore open_store(store::LmdbSettings settings, const ProcessSignals& signals) {
  constexpr MonotonicMs log_every_ms = 10'000;
  MonotonicMs logged_ms = monotonic_ms();
  settings.on_indexing = [&signals](unsigned percent) {
    if (percent != 0 && signals.stop_waits())
      throw std::runtime_error(
          "the node was asked to stop. Its next start begins again to make the index of its store");
    log(percent == 0 ? Severity::debug : Severity::info,
        "the node builds the index of its store, and then accepts clients", {{"percent", percent}});
  };
  store::OpenedStore opened = store::open_repaired_store(settings, [&](const store::RewriteProgress& progress) {
    if (monotonic_ms() >= logged_ms + log_every_ms) {
      logged_ms = monotonic_ms();
      log(Severity::info, "the node copies its store into a new file, and then accepts clients",
          {{"copied_records", progress.records}, {"all_records", progress.records_total}});
    }
    return !signals.stop_waits();
  });
  if (opened.is_repaired) {
    log(Severity::warning,
        "data.mdb was damaged. A new file has all intact strokes, and the node gets the others from its peers",
        {{"store", settings.path}});
  }
  return opened;
}

void load_revocations(store::Store& store, access::Revocations& revocations) {
  for (ListRevocations query;;) {
    const std::vector<Revocation> page = std::get<RevocationsListed>(store.ask(query)).revocations;
    for (const Revocation& revocation : page)
      revocations.add(revocation);
    if (page.size() < query.limit) return;
    query.after = page.back();
  }
}

void run_loop(Loop& loop) {
  try {
    loop.run();
  } catch (const std::exception& error) {
    end_process(kExitHalted, std::string("the main loop failed: ") + error.what());
  }
}

/// When the files of the certificate and its key have changed last. Empty without TLS.
std::vector<std::filesystem::file_time_type> certificate_times(const ClusterConfig& config) {
  std::vector<std::filesystem::file_time_type> times;
  if (!config.tls) return times;
  for (const std::string& file : {config.tls->certificate, config.tls->key}) {
    std::error_code ignored;
    times.push_back(std::filesystem::last_write_time(file, ignored));
  }
  return times;
}

void warn_if_open(const ClusterConfig& config) {
  for (const Problem& note : access_notes(config))
    log(Severity::warning, note.text);
}

/// A running node, as far as changed files can change it.
struct Running {
  ClusterConfig used;    ///< see in_use()
  ClusterConfig config;  ///< the file that was read last without a mistake
  NodeId self;
  RunOptions options;
  access::Validity certificate;  ///< in use
  std::shared_ptr<access::Revocations> revocations;
  const Loop& loop;
  ReloadState state = {};
  /// The last reload failed only because of the certificate.
  bool reload_waits = false;
};

bool is_valid(const access::Validity& certificate, std::int64_t now_s) {
  return certificate.begin_s <= now_s && now_s < certificate.end_s;
}

/// Throws std::runtime_error if browsers accept the certificate in use, and would refuse the next one.
void require_no_worse(const access::Validity& in_use, const access::Validity& next, const ClusterConfig& config) {
  const auto now_s = static_cast<std::int64_t>(std::time(nullptr));
  if (!config.tls || !is_valid(in_use, now_s) || is_valid(next, now_s)) return;
  throw std::runtime_error(config.tls->certificate + (now_s < next.begin_s ? " is not valid yet" : " has expired") +
                           ": browsers would refuse it");
}

/// Throws std::runtime_error if this node leaves while others join. A new node knows only the new list, so this one could not give it strokes.
void require_one_direction(const std::vector<NodeId>& in_force, const ClusterConfig& next, const NodeId& self) {
  std::vector<std::string> added;
  for (const NodeSettings& node : next.nodes) {
    if (std::find(in_force.begin(), in_force.end(), node.id) == in_force.end()) added.push_back(node.id);
  }
  if (added.empty() || find_node(next.nodes, self) != nullptr) return;
  throw std::runtime_error("nodes: expected a change that adds nodes or removes running ones, found both: it adds " +
                           joined(added) + " and removes " + self + ". Keep the entry of " + self +
                           " until the new nodes have joined");
}

/// Reads all files that `next` names, and gives the settings to the loop. If it throws std::exception, nothing has changed.
void take_settings(Running& node, const ClusterConfig& next, Inbox& inbox) {
  require_one_direction(node.loop.nodes_in_force(), next, node.self);
  NewSettings settings;
  settings.config = in_use(node.used, next, node.self);
  settings.server = server_policy(next, node.options, node.revocations);
  const access::Validity certificate = access::validity_of(settings.server.tls.get());
  require_no_worse(node.certificate, certificate, next);
  settings.memory_max_bytes = memory_max_bytes(next, node.self);
  const NodeSettings* const own = find_node(next.nodes, node.self);
  if (is_encrypted(node.used) && own != nullptr) settings.key = own_key(next, *own);
  node.loop.reload_services(next);
  node.used = settings.config;
  inbox.put(std::move(settings));
  node.certificate = certificate;
}

/// Reads the cluster file and all others again. False: nothing has changed, because of a mistake.
bool reload(Running& node, Inbox& inbox) {
  node.reload_waits = false;
  try {
    const ClusterConfig next = node.options.reload();
    auto [changed, needs_restart] = compare(node.used, next, node.self);
    take_settings(node, next, inbox);
    if (node.options.log_level.empty()) set_log_level(next.log_level);
    set_log_format(node.options.log_json || next.log_json);
    log(Severity::info, "the cluster file, keys, secrets and certificates were read again and are in use",
        {{"changed_settings", changed.empty() ? "none" : joined(changed)}});
    if (!needs_restart.empty()) {
      log(Severity::warning, "some changes of the cluster file take effect only when the node is restarted",
          {{"keys", joined(needs_restart)}});
    }
    warn_if_open(next);
    node.config = next;
    node.state = {{}, {}, std::move(needs_restart)};
  } catch (const std::exception& error) {
    log(Severity::error, "the files were not read again, and nothing has changed", {{"error", error.what()}});
    node.state.failure = error.what();
  }
  inbox.put(node.state);
  return node.state.failure.empty();
}

/// Takes a changed certificate, with the settings in use: a mistake in the cluster file must not let a certificate expire.
/// A reload that failed because of the certificate is made up for. `after_reload`: a reload has just failed, perhaps for lack of a key
/// that has arrived since.
void renew_certificate(Running& node, Inbox& inbox, bool after_reload) {
  std::string failure;
  try {
    take_settings(node, node.config, inbox);
    log(Severity::info, "the changed certificate is in use");
  } catch (const std::exception& error) {
    failure = error.what();
    if (failure != node.state.renewal_failure) {
      log(Severity::error,
          "the changed certificate cannot be used: the old one stays, and the node tries again every 10 s",
          {{"error", failure}});
    }
  }
  node.state.renewal_failure = std::move(failure);
  if (node.state.renewal_failure.empty()) {
    if (node.reload_waits || after_reload) reload(node, inbox);
  } else if (node.state.renewal_failure == node.state.failure) {
    node.reload_waits = true;
  }
  inbox.put(node.state);
}

/// Returns SIGTERM or SIGINT.
int wait_for_stop(const ProcessSignals& signals, Running node, Inbox& inbox) {
  auto certificate = certificate_times(node.config);
  for (;;) {
    const int signal = signals.wait(scaled(kLookAtFiles));
    if (signal == SIGTERM || signal == SIGINT) return signal;
    if (!node.options.reload) continue;
    const bool is_renewed = std::exchange(certificate, certificate_times(node.config)) != certificate;
    const bool is_taken = signal == SIGHUP && reload(node, inbox);
    if (!is_taken && (is_renewed || !node.state.renewal_failure.empty()))
      renew_certificate(node, inbox, signal == SIGHUP);
  }
}

void run_until_signal(const ClusterConfig& file, const NodeId& self, const RunOptions& options, const Wiring& wiring,
                      const ProcessSignals& signals) {
  // Errors in files are reported before the store is opened, which can take minutes.
  const auto revocations = std::make_shared<access::Revocations>();
  server::ServerPolicy policy = server_policy(file, options, revocations);
  const access::Validity certificate = access::validity_of(policy.tls.get());
  const NodeSettings* const listed = find_node(file.nodes, self);
  auto key = listed != nullptr ? own_key(file, *listed) : nullptr;
  if (wiring.check_files != nullptr) wiring.check_files(file);

  const std::string path = path_of(file.storage.path, self);
  const std::string absolute_path = std::filesystem::absolute(path).lexically_normal().string();
  StopDeadline stop_deadline;
  const store::OpenedStore opened = open_store({path, file.storage.map_size_bytes, self}, signals);
  const auto& store = opened.store;
  const StoreAtStart stored = store->at_start();
  if (options.restored) mark_restored(*store);
  if (store->wal_damaged()) {
    log(Severity::warning, "the store's write-ahead log has lost records: the node resyncs from its peers",
        {{"store", path}});
  }
  if (const int error = store->scheduling_error(); error != 0) {
    log(Severity::info,
        "checkpoints cannot yield to other threads, so some strokes take longer. Allow the system call sched_setattr",
        {{"error", std::generic_category().message(error)}});
  }
  if (wiring.on_store_opened != nullptr) wiring.on_store_opened(*store);
  StartState start = start_state(file, self, options, *store, stored);
  const FirstRun first_run(*store, start.state);
  // A start with another node list is a start with the former one, and a reload.
  const ClusterConfig& config = start.former ? *start.former : file;
  const NodeSettings own = node_settings(config, self);
  if (listed == nullptr) key = own_key(config, own);
  server::ServerSettings server_options =
      server_settings(std::move(policy), own, server_threads(options.threads, nodes_of_server(config, self)));
  server_options.routes = wiring.routes;
  const LoopbackListening loopback = loopback_listening(own);
  if (!loopback.for_clients.empty()) log(Severity::warning, unreachable_for_clients(self, loopback.for_clients));

  CoreSettings settings = core_settings(config, self);
  settings.meta = store->meta();
  settings.store_path = absolute_path;
  settings.state = std::move(start.state);
  const Epoch epoch = settings.epoch;
  Core core(std::move(settings), stored);
  load_revocations(*store, *revocations);
  revocations->mark_complete(core.knows_revocations());
  Rewriter rewriter(*store, path, config.storage.rewrite_within_days);

  asio::io_context io(1);
  Inbox inbox(io);
  store::StoreThreads store_threads(
      *store, config.storage.durability, config.storage.commit_interval_ms,
      [&inbox](Event&& event, bool more_follow) {
        inbox.answer(std::move(event), more_follow ? Woken::no : Woken::yes);
      },
      [](const std::string& reason) { end_process(kExitHalted, "the store failed: " + reason); });
  for (MetaEntry& entry : start.unwritten)
    store_threads.submit(std::move(entry));
  mesh::Mesh mesh(io, config, core.hello(), key.get());
  server::Server server(server_options, inbox.sink(server_options.shards > 0 ? Woken::yes : Woken::no), wiring.pages,
                        io);
  Loop loop({config, memory_max_bytes(config, self), inbox, core, io, mesh, *store, store_threads, server, rewriter,
             options.dev_controls, loopback, *revocations},
            wiring);

  log(Severity::info, "node started",
      {{"version", version()},
       {"epoch", epoch},
       {"client", format_address(own.client.listen)},
       {"gossip", format_address(own.gossip.listen)},
       {"mesh", format_address(own.mesh.listen)},
       {"store", path},
       {"threads", server_options.shards},
       {"nodes", config.nodes.size()}});
  Running running{config, config, self, options, certificate, revocations, loop};
  if (start.former) {
    reload(running, inbox);
  } else {
    warn_if_open(config);
  }
  tell_service_manager("READY=1");  // before the loop starts the watchdog
  // After the reload, so that the core knows the file's list from its first tick on.
  std::thread loop_thread([&loop] { run_loop(loop); });
  tell_ready(options.ready_fd);

  const int signal = wait_for_stop(signals, std::move(running), inbox);
  log(Severity::info, "node is stopping", {{"signal", signal == SIGINT ? "SIGINT" : "SIGTERM"}});
  tell_service_manager("STOPPING=1");
  // The loop holds this back from the core until StopLoop. Meanwhile the server keeps new clients away, and fails /readyz.
  inbox.put(Event{Drain{}});
  server.stop(kGoodbyeMs, retry_ms());
  inbox.put(StopLoop{});
  loop_thread.join();
  const DiskStatus disk = core.status().disk;
  stop_deadline.start(absolute_path, disk.state == DiskStatus::State::hanging && disk.waited_ms >= kHungMs,
                      kExitHalted);
}

}  // namespace

int run_node(const ClusterConfig& config, const NodeId& self, const RunOptions& options, const Wiring& wiring) {
  // Must come before the first thread. A thread that does not block the signals would let them end the process.
  const ProcessSignals signals;
  start_logging(options.log_level.empty() ? config.log_level : options.log_level, options.log_json || config.log_json,
                self);
  try {
    if (timer_scale() != 1) {
      log(Severity::info, "background timers run faster, which is only for tests",
          {{kTimerScaleVariable, std::to_string(timer_scale())}});
    }
    run_until_signal(config, self, options, wiring, signals);
  } catch (const NotListed& error) {
    end_process(kExitNotListed, error.what());
  } catch (const store::StoreError& error) {
    // Only its own store could show that an unlisted node has strokes to hand off.
    if (find_node(config.nodes, self) != nullptr) end_process(kExitCannotStart, error.what());
    end_process(kExitNotListed, "--node " + self + " is not in the cluster file, and " + error.what());
  } catch (const std::exception& error) {
    end_process(kExitCannotStart, error.what());
  }
  log(Severity::info, "node stopped");
  finish_logging();
  return kExitStopped;
}

}  // namespace inkmesh::node
