// inkmesh apply: installs the folder of `inkmesh init` on all machines.
//
// It keeps no state of its own. Each run asks the machines what they have and plans from there, so it can be repeated after any failure.
#include <algorithm>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "access/openssl.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/apply/apply_plan.h"
#include "cli/apply/live_changes.h"
#include "cli/apply/machine_scripts.h"
#include "cli/apply/machines.h"
#include "cli/apply/node_watch.h"
#include "cli/apply/plan_report.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/init/balancer_text.h"
#include "cli/init/cluster_text.h"
#include "cli/init/logins.h"
#include "cli/init/setup.h"
#include "cli/init/setup_addresses.h"
#include "cli/init/shipped_files.h"
#include "cli/init/text_lines.h"
#include "model/fault_tolerance.h"

namespace inkmesh::cli::setup {
namespace {

constexpr const char* kCertbotConsent =
    "CERTBOT_OPTIONS='--non-interactive --agree-tos --register-unsafely-without-email' ";

/// The folder may have been renamed.
std::string name_of_folder(const std::filesystem::path& root) {
  if (!std::filesystem::exists(root / kClusterFile))
    throw UsageError("there is no " + (root / kClusterFile).string() +
                     ". Name the folder that inkmesh init has written");
  const std::filesystem::path balancer_file = root / kBalancerFile;
  const std::string name =
      std::filesystem::exists(balancer_file) ? name_in_balancer_file(access::read_file(balancer_file)) : "";
  return public_name(name.empty() ? std::filesystem::canonical(root).filename().string() : name);
}

/// One entry of the plan, and the work that it announces.
struct Step {
  std::string host;  ///< empty: the plan has no entry, because it changes no machine
  std::string subject;
  Lines effects;              ///< see PlanReport::add_step()
  std::function<void()> run;  ///< empty: another step does it
};

class ApplyCommand {
 public:
  explicit ApplyCommand(const ApplyArguments& arguments)
      : arguments_(arguments),
        setup_(name_of_folder(arguments.folder), arguments.folder, {}),
        machines_(arguments.user) {}

  int run() {
    folder().hold_changes();
    wanted_ = wanted_state();
    survey_machines();
    plan_ = plan_changes(wanted_, facts_);
    const Lines mended = adapt_folder();
    plan_live_change(plan_, wanted_, facts_, setup_.cluster(), folder().read(kBalancerFile));

    PlanReport report(facts_, setup_.cluster());
    if (!mended.empty())
      report.add_note(folder().path(kBalancerFile) + " gets safer defaults: " + joined(mended) + ".");
    add_installations();
    if (plan_.awaits_nodes) {
      add_completion(report);
    } else {
      report.add_note("Restarts, retirements and the backup's settings wait until all servers answer.");
    }
    for (const Step& step : steps_) {
      if (!step.host.empty()) report.add_step(step.host, step.subject, step.effects);
    }
    std::cout << report.text() << std::endl;
    if (arguments_.dry_run) {
      std::cout << "This was a dry run, so nothing was changed.\n";
      return kOk;
    }
    if (!report.risks().empty() && !arguments_.yes) {
      require_terminal();
      if (!agreed("Continue?")) throw std::runtime_error("nothing was changed");
    }

    folder().save_changes();
    for (const Step& step : steps_) {
      if (step.run) step.run();
    }
    if (!plan_.left_out.empty()) {
      throw std::runtime_error("the folder is not installed at " + joined(plan_.left_out) +
                               ". Repeat the command when that machine answers. If it is lost, remove or replace its "
                               "address in cluster.yaml");
    }
    return show_status();
  }

 private:
  const Folder& folder() const {
    return setup_.folder();
  }

  /// Before the folder is written, so that it does not remember a mistyped address.
  WantedState wanted_state() const {
    WantedState wanted;
    std::map<NodeId, std::string> hosts;
    for (const Server& server : setup_.servers()) {
      wanted.listed.push_back({server.node, server.host});
      hosts[server.node] = server.host;
    }
    for (const auto& [node, host] : folder().servers()) {
      if (hosts.emplace(node, host).second) wanted.removed.push_back({node, host});
      std::set<std::string> former = folder().read_list(node + "/" + kFormerFile);
      former.insert(host);
      former.erase(hosts[node]);
      for (const std::string& address : former)
        wanted.former.push_back({node, address});
      if (folder().has(node + "/" + kJoinsFile)) wanted.joining.insert(node);
    }
    wanted.balancers = setup_.balancers();
    return wanted;
  }

  void survey_machines() {
    std::map<std::string, std::vector<NodeId>> nodes;  // by host
    for (const std::vector<NodeAt>* const places : {&wanted_.listed, &wanted_.removed, &wanted_.former}) {
      for (const NodeAt& place : *places)
        nodes[place.host].push_back(place.node);
    }
    std::set<std::string> hosts(wanted_.balancers.begin(), wanted_.balancers.end());
    for (const auto& [host, its_nodes] : nodes)
      hosts.insert(host);
    std::cout << "Asking " << counted(hosts.size(), "machine") << "." << std::endl;
    for (const std::string& host : hosts) {
      if (const auto silence = log_in(host, ssh_name(host, hosts))) {
        std::cerr << "Warning: " << *silence << '\n';
        continue;
      }
      std::string found = ask(host, with_arguments({hosts.begin(), hosts.end()}, kSurveyScript));
      if (!nodes[host].empty())
        found += ask(host, inspection_script(MachineFacts::parse(found), nodes[host], setup_.cluster()));
      facts_[host] = MachineFacts::parse(found);
    }
  }

  /// As the operator has named the machine: to `inkmesh init`, or else in the cluster file.
  std::string ssh_name(const std::string& host, const std::set<std::string>& hosts) const {
    if (std::string noted = login_name(folder(), host, hosts); !noted.empty()) return noted;
    for (const NodeAt& place : wanted_.listed) {
      if (place.host == host) return node_settings(setup_.cluster(), place.node).mesh.advertise.host;
    }
    return host;
  }

  /// The address of a lost server may belong to a stranger by now.
  std::optional<std::string> log_in(const std::string& host, const std::string& name) {
    try {
      return machines_.log_in(host, name);
    } catch (const std::runtime_error& error) {
      std::string text = error.what();
      for (const NodeAt& place : wanted_.removed) {
        if (place.host == host)
          text += ".\nIf that is no longer the server of " + place.node + ", delete " + folder().path(place.node);
      }
      for (const NodeAt& place : wanted_.former) {
        if (place.host == host)
          text += ".\nIf that is no longer the old server of " + place.node + ", run inkmesh init, and delete " +
                  folder().path(place.node + "/" + kFormerFile);
      }
      throw std::runtime_error(text);
    }
  }

  /// Returns the script's output.
  std::string ask(const std::string& host, const std::string& script) const {
    Outcome outcome = machines_.run(host, script);
    if (outcome.code != 0)
      throw std::runtime_error("no machine was changed, because of " + host + ":\n" + outcome.errors);
    return std::move(outcome.output);
  }

  /// What only the machines can tell: NAT, second addresses, and keys that exist nowhere. Returns what Setup::write() has mended.
  Lines adapt_folder() {
    std::set<std::string> servers;
    for (const NodeAt& place : wanted_.listed)
      servers.insert(place.host);
    for (const auto& [node, host] : wanted_.listed) {
      const auto found = facts_.find(host);
      if (found == facts_.end()) continue;
      const MachineFacts& facts = found->second;
      if (facts.is_behind_nat(host) && !is_loopback({host, 0})) {
        setup_.move_behind_nat(host);
      } else {
        folder().write_list(node + "/" + kSourcesFile, facts.other_sources(host, servers));
      }
      if (is_encrypted(setup_.cluster()) && facts.keys.count(node) == 0 && !folder().has_key(node))
        setup_.replace_key(node);
      if (plan_.is_first_set_up) folder().remove(node + "/" + kJoinsFile);
    }
    for (const std::string& host : plan_.balancers) {
      for (const std::string& source : facts_.at(host).other_sources(host, servers))
        setup_.trust_source(source);
    }
    return setup_.write();
  }

  /// The script is made when it runs, because earlier steps may change the folder.
  void add_step(const NodeAt& place, Lines effects, const std::string& title, std::function<std::string()> script) {
    const auto run = [this, host = place.host, title, script = std::move(script), is_quiet = effects.empty()] {
      if (!is_quiet) std::cout << title << " at " << host << "." << std::endl;
      const Outcome outcome = machines_.run(host, script(), !is_quiet);
      if (outcome.code == 0) return;
      throw std::runtime_error(
          (is_quiet ? outcome.errors + "\n" : "") +
          (outcome.code == kSshFailed ? "the connection was lost to " : "this step has failed at ") + host +
          ". Correct that, and repeat the command");
    };
    steps_.push_back({place.host, place.node, std::move(effects), run});
  }

  /// The installer says beforehand what it will do, and whether it would refuse, so that no change stops halfway for that reason. It also runs
  /// if it has nothing to say, because an interrupted run may have installed a file that the node has not read yet.
  void add_installer(const std::string& subfolder, const std::string& host, const std::string& title,
                     const std::string& command) {
    Lines effects = split_lines(ask(host, installer_script(folder(), subfolder, "sh install --check")));
    if (is_paused(subfolder)) {
      const std::string unit = " inkmesh@" + subfolder;
      for (const char* const verb : {"reload", "restart"})
        effects.erase(std::remove(effects.begin(), effects.end(), verb + unit), effects.end());
      effects.push_back("start" + unit);
    }
    add_step({subfolder, host}, effects, title,
             [this, subfolder, command] { return installer_script(folder(), subfolder, command); });
  }

  bool is_paused(const NodeId& node) const {
    return std::any_of(plan_.pauses.begin(), plan_.pauses.end(), [&](const NodeAt& one) { return one.node == node; });
  }

  void add_installations() {
    for (const NodeAt& former : plan_.stops) {
      add_step(former, {"stop it, because it moves to another machine"}, "Stopping " + former.node,
               [former] { return "systemctl --quiet disable --now " + shell_quoted("inkmesh@" + former.node); });
    }
    for (const NodeAt& place : plan_.pauses) {
      add_step(place, {"stop it until the others know its new ports, addresses or key"}, "Stopping " + place.node,
               [place] { return "systemctl stop " + shell_quoted("inkmesh@" + place.node); });
    }
    for (const NodeAt& place : plan_.installs) {
      add_installer(place.node, place.host, "Installing " + place.node, "sh install >/dev/null");
      const std::string store = store_path(setup_.cluster(), place.node);
      const bool is_listed = find_node(setup_.cluster().nodes, place.node) != nullptr;
      if (is_listed && facts_.at(place.host).stores.count(store) == 0)
        steps_.back().effects.push_back("create an empty store in " + store);
    }
    for (const std::string& host : plan_.balancers)
      add_installer(kBalancerFolder, host, "Installing the balancer", kCertbotConsent + std::string("sh install"));
    for (const std::string& host : plan_.left_out)
      steps_.push_back({host, "LEFT OUT", {"it does not answer"}, {}});
  }

  /// The steps that need all members.
  void add_completion(PlanReport& report) {
    bool interrupts = !plan_.pauses.empty();
    for (const NodeAt& place : wanted_.listed) {
      const MachineFacts& machine = facts_.at(place.host);
      if (const NodeStatus* const status = machine.status_of(place.node);
          status != nullptr && status->object("list_change").text("stage") != "none")
        steps_.push_back({place.host, place.node, {"wait until it has finished its change of the node list"}, {}});
      if (const NodeStatus* const status = machine.status_of(place.node); status != nullptr && !status->flag("ready")) {
        report.add_note(place.node + " accepts no clients now (" + joined(status->texts("reasons")) +
                        "). The change ends only when it does again.");
      }
      const Lines reasons = restart_reasons(machine, place.node, setup_.cluster());
      if (reasons.empty() || is_paused(place.node)) continue;
      steps_.push_back({place.host, place.node, {"restart it in its turn, for " + joined(reasons)}, {}});
      interrupts = true;
    }
    if (interrupts) {
      report.add_note(core::fault_tolerance(node_list(setup_.cluster())).machines.may_stop == 0
                          ? "No machine may be down, so acknowledgements can pause for seconds while a node restarts."
                          : "The clients of a node that restarts move to the others, and keep drawing.");
    }
    steps_.push_back({{}, {}, {}, [this] {
                        std::cout << "Waiting until all nodes use the folder." << std::endl;
                        await_nodes(machines_, setup_.cluster(), wanted_.listed, preamble());
                      }});
    // Its first run starts at once, and needs all nodes.
    if (!setup_.backup_host().empty())
      add_installer(kBackupFolder, setup_.backup_host(), "Installing the nightly backup", "sh install");
    for (const NodeAt& place : plan_.retires) {
      add_step(place, {"retire it"}, "Retiring " + place.node, [this, place] { return retire_script(place); });
      report.add_risk(retirement_warning(place.node, place.host));
    }
    for (const auto& [node, host] : plan_.dead)
      report.add_risk(death_warning(node, host));
    add_farewell();
  }

  /// The folder and the firewalls forget the retired machines.
  void add_farewell() {
    Lines gone;
    for (const std::vector<NodeAt>* const places : {&wanted_.removed, &wanted_.former}) {
      for (const NodeAt& place : *places)
        gone.push_back(place.node + " at " + place.host);
    }
    if (gone.empty()) return;
    steps_.push_back({{}, {}, {}, [this] {
                        for (const NodeAt& place : wanted_.former)
                          folder().remove(place.node + "/" + kFormerFile);
                        for (const NodeAt& place : wanted_.removed)
                          folder().remove(place.node);
                        setup_.write();
                      }});
    for (const NodeAt& place : wanted_.listed) {
      add_step(place, {"close the firewall to " + joined(gone)}, "Closing the firewall of " + place.node,
               [this, place] { return installer_script(folder(), place.node, "sh install >/dev/null"); });
    }
  }

  std::string retirement_warning(const NodeId& node, const std::string& host) const {
    return "Once the cluster has all its strokes, the store and secrets of " + node + " at " + host +
           " will be erased." +
           (facts_.at(host).runs_backups && setup_.backup_host().empty()
                ? " THE NIGHTLY BACKUP RUNS THERE, so set backup_node."
                : "") +
           (is_this_machine(host) ? " That is this machine, so move this folder to another one afterwards." : "");
  }

  static std::string death_warning(const NodeId& node, const std::string& host) {
    return host + " does not answer, so " + node +
           " there counts as dead. If it ever ran there, its disk keeps drawings and the token secret: " +
           "run inkmesh retire there if it turns up, and replace the secret if strangers may get it.";
  }

  std::string preamble() const {
    return token_preamble(folder(), setup_.cluster());
  }

  std::string retire_script(const NodeAt& place) const {
    const ClusterConfig installed = facts_.at(place.host).cluster.value_or(setup_.cluster());
    std::vector<std::string> arguments{place.node, store_path(installed, place.node)};
    const auto is_there = [&place](const NodeAt& other) { return other.host == place.host; };
    const bool is_last = std::none_of(wanted_.listed.begin(), wanted_.listed.end(), is_there) &&
                         std::find_if(plan_.retires.rbegin(), plan_.retires.rend(), is_there)->node == place.node;
    if (is_last) {
      const std::vector<std::string> shared = shared_files_of(installed);
      arguments.insert(arguments.end(), shared.begin(), shared.end());
      arguments.insert(arguments.end(), {kSecretFile, kClusterFile});
    }
    return preamble() + with_arguments(arguments, kRetireScript);
  }

  int show_status() const {
    const Outcome outcome = machines_.run(wanted_.listed.front().host, "inkmesh status --wait 30");
    std::cout << "\nThe folder is in force. " << outcome.output;
    if (outcome.output.empty()) std::cerr << outcome.errors << '\n';
    return outcome.code == kOk ? kOk : kHasProblems;
  }

  const ApplyArguments& arguments_;
  Setup setup_;
  Machines machines_;
  WantedState wanted_;
  FactsByHost facts_;
  ApplyPlan plan_;
  std::vector<Step> steps_;  ///< in their order
};

}  // namespace
}  // namespace inkmesh::cli::setup

namespace inkmesh::cli {

int run_apply(const ApplyArguments& arguments) {
  return setup::ApplyCommand(arguments).run();
}

}  // namespace inkmesh::cli
