// inkmesh apply: installs the folder of `inkmesh init` on all machines.
//
// It keeps no state of its own. Each run asks the machines what they have and plans from there, so it can be repeated after any failure.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "access/encoding.h"
#include "access/openssl.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/apply/apply_plan.h"
#include "cli/apply/machines.h"
#include "cli/apply/node_watch.h"
#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/init/balancer_text.h"
#include "cli/init/cluster_text.h"
#include "cli/init/setup.h"
#include "cli/init/setup_addresses.h"
#include "cli/init/shipped_files.h"
#include "cli/init/text_lines.h"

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

std::string with_arguments(const std::vector<std::string>& arguments, const char* script) {
  std::string text = "set --";
  for (const std::string& argument : arguments)
    text += " " + shell_quoted(argument);
  return text + "\n" + script;
}

class ApplyCommand {
 public:
  explicit ApplyCommand(const ApplyArguments& arguments)
      : arguments_(arguments),
        setup_(name_of_folder(arguments.folder), arguments.folder, {}),
        machines_(arguments.user) {}

  int run() {
    wanted_ = wanted_state();
    survey_machines();
    plan_ = plan_changes(wanted_, facts_);
    require_stores();
    adapt_folder();
    confirm();

    for (const NodeAt& former : plan_.stops)
      step("Stopping " + former.node, former.host,
           "systemctl --quiet disable --now " + shell_quoted("inkmesh@" + former.node));
    for (const NodeAt& place : plan_.installs)
      step("Installing " + place.node, place.host, installer(place.node, "sh install >/dev/null"));
    for (const std::string& host : plan_.balancers)
      step("Installing the balancer", host, installer(kBalancerFolder, kCertbotConsent + std::string("sh install")));
    if (plan_.awaits_nodes) {
      std::cout << "Waiting until all nodes use the folder." << std::endl;
      await_nodes(machines_, setup_.cluster(), wanted_.listed, token_preamble());
      retire();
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
    std::set<std::string> hosts(wanted_.balancers.begin(), wanted_.balancers.end());
    for (const std::vector<NodeAt>* const places : {&wanted_.listed, &wanted_.removed, &wanted_.former}) {
      for (const NodeAt& place : *places)
        hosts.insert(place.host);
    }
    std::cout << "Asking " << counted(hosts.size(), "machine") << "." << std::endl;
    for (const std::string& host : hosts) {
      if (const auto silence = log_in(host)) {
        std::cerr << "Warning: " << *silence << '\n';
      } else {
        facts_[host] = MachineFacts::parse(ask(host, with_arguments({hosts.begin(), hosts.end()}, kSurveyScript)));
      }
    }
  }

  /// The address of a lost server may belong to a stranger by now.
  std::optional<std::string> log_in(const std::string& host) {
    try {
      return machines_.log_in(host);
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

  /// On the machines, a relative path does not begin in this folder.
  static const std::string& written_path(const StorageSettings& storage) {
    return storage.relative_path.empty() ? storage.path : storage.relative_path;
  }

  /// A node would start empty at a new `storage.path`, and all nodes would do so.
  void require_stores() const {
    const std::string& path = written_path(setup_.cluster().storage);
    for (const auto& [node, host] : plan_.installs) {
      const std::optional<ClusterConfig>& installed = facts_.at(host).cluster;
      if (!installed || installed->storage.path == path) continue;
      const std::string before = path_of(installed->storage.path, node);
      const std::string after = path_of(path, node);
      const char* const script = R"(cd /var/lib/inkmesh; [ ! -e "$1/data.mdb" ] || [ -e "$2/data.mdb" ])";
      if (machines_.run(host, with_arguments({before, after}, script)).code == 0) continue;
      throw UsageError(std::string("no machine was changed, because storage.path would leave the store ")
                           .append(before)
                           .append(" behind. See 'Move a store to another disk' in docs/operating/cluster_changes.md"));
    }
  }

  /// What only the machines can tell: NAT, second addresses, and keys that exist nowhere.
  void adapt_folder() {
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
    setup_.write();
  }

  /// A script that runs `command` in a copy of a subfolder. The copy is in memory, and the lock waits for the script of an earlier run.
  std::string installer(const std::string& subfolder, const std::string& command) const {
    std::string script = R"sh(set -e
exec 9>/run/inkmesh-apply.lock
flock 9
trap 'rm -rf /run/inkmesh-apply' EXIT
trap 'exit 1' HUP INT PIPE TERM
rm -rf /run/inkmesh-apply
mkdir -m 700 /run/inkmesh-apply
cd /run/inkmesh-apply
)sh";
    const std::set<std::string> secrets = folder().read_list(subfolder + "/" + kSecretsFile);
    for (const auto& file : std::filesystem::directory_iterator(folder().path(subfolder))) {
      const std::string name = file.path().filename();
      const bool is_secret = ends_with(name, ".key") || ends_with(name, ".secret");
      if (!file.is_regular_file() || (is_secret && secrets.count(name) == 0)) continue;
      script += "printf %s '";
      access::append_base64(script, access::read_file(file.path()));
      script += "' | base64 -d >" + shell_quoted(name) + "\n";
    }
    return script + command + " 9>&-";
  }

  /// Shows the plan. Each installer first says whether it would refuse, so that no change stops halfway for that reason.
  void confirm() const {
    Table table({{"MACHINE"}, {"STEP"}});
    std::set<std::string> warnings;
    const auto add_install = [&](const std::string& subfolder, const std::string& host) {
      Lines files;
      for (const std::string& line : split_lines(ask(host, installer(subfolder, "sh install --check")))) {
        const std::vector<std::string> words = split_words(line);
        if (words.size() != 2 || (words[0] != "new" && words[0] != "replace")) continue;
        files.push_back(words[1]);
        if (words[0] == "replace" && words[1] == kSecretFile)
          warnings.insert(
              "The token secret is replaced. All tokens, invitations and links that it has signed will end.");
        if (words[1] == "certificate")
          warnings.insert(
              "Certbot will get a certificate, for which you accept the terms at https://letsencrypt.org/repository/.");
      }
      table.add({host, subfolder + (files.empty() ? ": nothing has changed" : ": install " + joined(files))});
    };
    for (const auto& [node, host] : plan_.stops)
      table.add({host, node + ": stop it, because it moves to another machine"});
    for (const auto& [node, host] : plan_.installs)
      add_install(node, host);
    for (const std::string& host : plan_.balancers)
      add_install(kBalancerFolder, host);
    for (const std::string& host : plan_.left_out)
      table.add({host, "LEFT OUT, because it does not answer"});
    if (plan_.awaits_nodes) {
      for (const auto& [node, host] : plan_.retires) {
        table.add({host, node + ": retire it"});
        warnings.insert(retirement_warning(node, host));
      }
      for (const auto& [node, host] : plan_.dead)
        warnings.insert(death_warning(node, host));
    }
    std::cout << '\n' << table.text() << '\n' << join_lines({warnings.begin(), warnings.end()}) << std::flush;
    if (warnings.empty() || arguments_.yes) return;
    require_terminal();
    if (!agreed("Continue?")) throw std::runtime_error("no machine was changed");
  }

  std::string retirement_warning(const NodeId& node, const std::string& host) const {
    return "Once the cluster has all its strokes, the store and secrets of " + node + " at " + host +
           " will be erased." +
           (facts_.at(host).runs_backups ? " THE NIGHTLY BACKUP RUNS THERE, so set it up on another server." : "") +
           (is_this_machine(host) ? " That is this machine, so move this folder to another one afterwards." : "");
  }

  static std::string death_warning(const NodeId& node, const std::string& host) {
    return host + " does not answer, so " + node +
           " there counts as dead. If it ever ran there, its disk keeps drawings and the token secret: " +
           "run inkmesh retire there if it turns up, and replace the secret if strangers may get it.";
  }

  void step(const std::string& what, const std::string& host, const std::string& script) const {
    std::cout << what << " at " << host << "." << std::endl;
    const int code = machines_.run(host, script, true).code;
    if (code == 0) return;
    throw std::runtime_error((code == kSshFailed ? "the connection was lost to " : "this step has failed at ") + host +
                             ". Correct that, and repeat the command");
  }

  /// A server that leaves does not get a new secret, so it could sign no valid token itself.
  std::string token_preamble() const {
    ClusterConfig cluster = setup_.cluster();
    if (!cluster.auth) return {};
    for (TokenKeySettings& key : cluster.auth->keys)
      key.file = folder().path(std::filesystem::path(key.file).filename());
    return "export INKMESH_TOKEN=" + shell_quoted(own_admin_token(cluster)) + "\n";
  }

  void retire() {
    for (const NodeAt& place : plan_.retires) {
      const ClusterConfig installed = facts_.at(place.host).cluster.value_or(setup_.cluster());
      std::vector<std::string> arguments{place.node, path_of(written_path(installed.storage), place.node)};
      const auto is_there = [&place](const NodeAt& other) { return other.host == place.host; };
      const bool is_last = std::none_of(wanted_.listed.begin(), wanted_.listed.end(), is_there) &&
                           std::find_if(plan_.retires.rbegin(), plan_.retires.rend(), is_there)->node == place.node;
      if (is_last) {
        const std::vector<std::string> shared = shared_files_of(installed);
        arguments.insert(arguments.end(), shared.begin(), shared.end());
        arguments.insert(arguments.end(), {kSecretFile, kClusterFile});
      }
      step("Retiring " + place.node, place.host, token_preamble() + with_arguments(arguments, kRetireScript));
    }
    if (wanted_.removed.empty() && wanted_.former.empty()) return;
    for (const NodeAt& place : wanted_.former)
      folder().remove(place.node + "/" + kFormerFile);
    for (const NodeAt& place : wanted_.removed)
      folder().remove(place.node);
    setup_.write();
    for (const NodeAt& place : wanted_.listed)
      step("Closing the firewall of " + place.node, place.host, installer(place.node, "sh install >/dev/null"));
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
};

}  // namespace
}  // namespace inkmesh::cli::setup

namespace inkmesh::cli {

int run_apply(const ApplyArguments& arguments) {
  return setup::ApplyCommand(arguments).run();
}

}  // namespace inkmesh::cli
