// The command line: every command with its options. help_texts.h has their help.
#include "cli/program.h"

#include <sys/prctl.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <sstream>
#include <string>
#include <type_traits>
#include <vector>

#include "base/journal.h"
#include "base/text.h"
#include "cli/admin/no_listener.h"
#include "cli/common/archive.h"
#include "cli/common/channel_name.h"
#include "cli/common/commands.h"
#include "cli/common/node_url.h"
#include "cli/common/service.h"
#include "cli/common/target.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/help_texts.h"
#include "config/config_yaml.h"
#include "node/process/version.h"

namespace inkmesh::cli {
namespace {

/// Shortens CLI11's help: for a command, the first line of its text; for an option, its name, value and default.
class HelpFormatter : public CLI::Formatter {
 public:
  std::string make_subcommand(const CLI::App* command) const override {
    const std::string description = command->get_description();
    std::stringstream out;
    CLI::detail::format_help(out, command->get_name(), description.substr(0, description.find('\n')), column_width_);
    return out.str();
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_type_size() == 0) return {};
    // CLI11 appends the names of the checks after a colon.
    const std::string type = option->get_type_name();
    std::string text = " " + type.substr(0, type.find(':'));
    if (option->get_required() && !option->get_positional()) text += " (required)";
    if (!option->get_default_str().empty()) text += " [" + option->get_default_str() + "]";
    return text;
  }
};

/// CLI11 would read 010 as 8, and refuse 08.
std::string without_leading_zeros(std::string text) {
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string::npos)
    text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
  return text;
}

template <typename Value>
CLI::Option* add(CLI::App& command, const std::string& names, Value& value, const std::string& help, const char* type) {
  CLI::Option* const option = command.add_option(names, value, help)->type_name(type);
  return std::is_assignable_v<Value&, std::uint16_t> && !std::is_same_v<Value, std::string>
             ? option->transform(without_leading_zeros)
             : option;
}

/// For check(). CLI::Range would name no unit in its message.
CLI::Validator number_of(const std::string& unit, std::uint64_t min, std::uint64_t max) {
  const auto read = [=](const std::string& text) {
    std::uint64_t number = 0;
    if (!CLI::detail::lexical_cast(text, number) || number < min || number > max) {
      return "expected a whole number of " + unit + ", from " + std::to_string(min) + " to " + std::to_string(max) +
             ", found " + text;
    }
    return std::string();
  };
  return {read, ""};
}

/// For check(), where a command would succeed without a precaution or a filter that the caller has asked for.
std::string not_empty(const std::string& value) {
  return value.empty() ? "the value is empty. Is a variable of the shell not set?" : "";
}

void add_channel_name(CLI::App& command, ChannelArguments& arguments) {
  const auto named = [&arguments](const std::string& text) {
    try {
      arguments.room = room_named(text);
      return channel_named(text);
    } catch (const UsageError& error) {
      throw CLI::ValidationError(error.what());
    }
  };
  add(command, "CHANNEL", arguments.channel, "Such as drawing_demo, or the address of a board's page", "")
      ->required()
      ->transform(named);
}

void add_token(CLI::App& command, std::string& token) {
  add(command, "--token", token, "Token for a cluster with auth", "TOKEN")->envname("INKMESH_TOKEN");
}

/// Moves each argument to the next place if the first one is no URL. `positionals`: of the command, URL first.
void skip_missing_url(const std::vector<CLI::Option*>& positionals) {
  std::vector<std::string> words;
  std::size_t required = 0;
  for (const CLI::Option* const option : positionals) {
    words.insert(words.end(), option->results().begin(), option->results().end());
    required += option->get_required() ? 1U : 0U;
  }
  const bool takes_any_number = positionals.back()->get_allow_extra_args();
  if (words.size() == positionals.size() && !takes_any_number) return;
  // The address of a page could also be a CHANNEL, but may be that of another cluster.
  const bool is_url = words.size() > required
                          ? looks_like_address(words[0])
                          : words[0].find("://") != std::string::npos || is_cluster_folder(words[0]);
  if (is_url) return;
  for (CLI::Option* const option : positionals)
    option->clear();
  for (std::size_t i = 0; i < words.size(); ++i)
    positionals[std::min(i + 1, positionals.size() - 1)]->add_result(words[i]);
}

/// The first argument of a command, which may be left out: see find_target().
void add_url(CLI::App& command, std::string& url, const std::string& help = kUrlHelp) {
  const auto take = [&command, &url](const CLI::results_t& /*words*/) {
    const std::vector<CLI::Option*> positionals = command.get_options(std::mem_fn(&CLI::Option::get_positional));
    skip_missing_url(positionals);
    if (*positionals.front()) url = positionals.front()->results().front();
    return true;
  };
  command.add_option("URL", take, help)->check(not_empty);
}

void add_channel(CLI::App& command, ChannelArguments& arguments) {
  add_url(command, arguments.url);
  command.add_flag("--stay", arguments.stay, "Use only this address, because it is a load balancer's");
  add_token(command, arguments.token);
  add_channel_name(command, arguments);
  command.add_flag("-q,--quiet", arguments.quiet, "Print only failures on standard error");
}

void describe_node(CLI::App& command, NodeArguments& arguments) {
  node::RunOptions& options = arguments.options;
  add(command, "-c,--config", arguments.config, "The cluster file", "FILE")->required();
  add(command, "-n,--node", arguments.node, "The id of this server's node; by default it is found by its address", "ID")
      ->check(not_empty);
  add(command, "--log-level", options.log_level,
      "trace, debug, info, warning or error; by default log_level of the cluster file", "LEVEL")
      ->check(CLI::IsMember({"trace", "debug", "info", "warning", "error"}));
  command.add_flag("--log-json", options.log_json, "Log as JSON instead of text");
  command.add_flag("--restored", options.restored,
                   "The store comes from a backup: collect newer strokes from the other nodes");
  add(command, "--threads", options.threads, "Threads for clients; 0: one for every two cores of its share", "N")
      ->check(CLI::Range(0U, 64U))
      ->capture_default_str();
  add(command, "--ready-fd", options.ready_fd, "File descriptor that gets a line when clients can connect", "FD");
  // Only `inkmesh dev` uses it. An empty group hides it from the help.
  add(command, "--dev-controls", options.dev_controls, "Where inkmesh dev starts and stops this node", "URL")
      ->group("");
}

void describe_dev(CLI::App& command, DevArguments& arguments) {
  const CLI::Range port(1, 65'535);
  add(command, "--nodes", arguments.nodes, "Number of nodes, 1 to 100", "N")
      ->take_last()
      ->check(CLI::Range(1U, 100U))
      ->capture_default_str();
  add(command, "--data", arguments.folder, "Folder for drawings, logs and the cluster file", "DIR")
      ->capture_default_str();
  add(command, "--port", arguments.port, "Client port of ws1; the other nodes have the next ones", "PORT")
      ->check(port)
      ->capture_default_str();
  add(command, "--gossip-port", arguments.gossip_port, "Gossip port of ws1 [client port + 1000]", "PORT")->check(port);
  add(command, "--mesh-port", arguments.mesh_port, "Mesh port of ws1 [client port + 2000]", "PORT")->check(port);
  add(command, "--replicas", arguments.replicas, "Nodes that always store a channel, 0 to 16", "N")
      ->check(CLI::Range(0U, 16U))
      ->capture_default_str();
  add(command, "--ack", arguments.ack, "Nodes that store a stroke before it is acknowledged [2, if possible]", "N")
      ->check(CLI::Range(1U, 16U));
  add(command, "--durability", arguments.durability,
      "sync: a stroke is stored before it is shown; async: it is shown at once", "MODE")
      ->check(CLI::IsMember({"sync", "async"}))
      ->capture_default_str();
  add(command, "--map-size", arguments.map_size, "Largest size of a node's store", "SIZE")->capture_default_str();
  command.add_flag("--tokens", arguments.tokens, "Clients need a token; print links for writers and for readers");
  command.add_flag("--sign-in", arguments.sign_in,
                   "People sign in and share their boards by links; print an invitation");
  CLI::Option* const network =
      command.add_flag("--network", arguments.network, "Let other devices join, such as a phone; print the address");
  add(command, "--advertise", arguments.advertise, "With --network: this machine's address for them [detected]", "HOST")
      ->needs(network);
  add(command, "--log-level", arguments.log_level, "trace, debug, info, warning or error", "LEVEL")
      ->check(CLI::IsMember({"trace", "debug", "info", "warning", "error"}))
      ->capture_default_str();
}

void describe_check(CLI::App& command, CheckArguments& arguments) {
  add(command, "FILE", arguments.path, "The cluster file", "")->capture_default_str();
  add(command, "-n,--node", arguments.node, "Also check the key and the storage of this server's node", "ID");
  command.add_flag("--may-leave", arguments.may_leave,
                   "With --node: the file may lack the node, which then leaves the cluster");
  command.add_flag("-q,--quiet", arguments.quiet, "Print only errors and warnings");
  command.add_flag("--print-id", arguments.print_id, "Only print the id of each node whose address this machine has")
      ->excludes("--node");
}

void describe_init(CLI::App& command, InitArguments& arguments) {
  add(command, "NAME", arguments.name, "The cluster's public DNS name, and the folder to write", "")->required();
  command.add_option("SERVER", arguments.servers, "IP address or host name of a server")->type_name("");
  command.add_option("--balancer", arguments.balancers, "Address of a load balancer; by default the first server")
      ->type_name("ADDRESS")
      ->allow_extra_args(false);
  add(command, "--nodes-per-server", arguments.nodes_per_server,
      "Nodes on each of these servers: one for every 4 cores", "N")
      ->check(CLI::Range(1, 32));
  command.add_option("--new-key", arguments.new_keys, "Replace the key of this node")
      ->type_name("ID")
      ->allow_extra_args(false);
}

void describe_apply(CLI::App& command, ApplyArguments& arguments) {
  add(command, "FOLDER", arguments.folder, "The folder that 'inkmesh init' has written", "")->required();
  add(command, "-u,--user", arguments.user, "Log in as this user: root, or one who may use sudo", "USER")
      ->check(not_empty);
  command.add_flag("-y,--yes", arguments.yes,
                   "Agree to a plan that loses data, opens access or lowers fault tolerance");
  command.add_flag("-n,--dry-run", arguments.dry_run, "Show the plan, and change nothing");
}

void describe_keygen(CLI::App& command, KeygenArguments& arguments) {
  add(command, "NODE", arguments.node, "The node's id", "")->required();
  add(command, "--folder", arguments.folder, "Where the private key is written", "DIR")->capture_default_str();
}

void describe_restart(CLI::App& command, RestartArguments& arguments) {
  add(command, "NODE", arguments.node, "The node's id, as in inkmesh@ws1", "")->required();
  add(command, "--turn", arguments.turn_s,
      "Seconds between two nodes, the same on all servers [6; 130 if the node hides its status]", "SECONDS")
      ->check(number_of("seconds", 6, 3'600));
  add(command, "--give-up", arguments.patience_h, "Hours after which the command gives up", "HOURS")
      ->check(number_of("hours", 0, 1'000))
      ->capture_default_str();
}

void describe_token(CLI::App& command, TokenArguments& arguments) {
  add(command, "--key", arguments.key, "File with the secret or the private key", "FILE");
  add(command, "--kid", arguments.id, "Id of the key in the cluster file", "ID");
  add(command, "--audience", arguments.audience, "auth.audience of the cluster file", "NAME")->capture_default_str();
  add(command, "--user", arguments.user, "The user's id (sub)", "ID");
  add(command, "--jti", arguments.token_id, "The token's id, for 'inkmesh revoke'. Tokens may share one", "ID");
  add(command, "--name", arguments.name, "The user's name, for other people", "NAME");
  add(command, "--color", arguments.color, "The user's color, for other people", "COLOR");
  add(command, "--channel", arguments.channels,
      "A channel, board or yjs/ROOM, or a prefix followed by *, and read, write or admin", "NAME=RIGHT")
      ->take_all();
  add(command, "--ttl", arguments.ttl, "How long it is valid: 90s, 15m, 1h, 30d", "TIME")->capture_default_str();
  CLI::Option* check = add(command, "--check", arguments.check, "Explain whether nodes accept this token", "TOKEN");
  // Beside --check, these would be conditions. The others only say how to sign, and a wrapper may always pass them.
  check->excludes("--user", "--jti", "--channel");
  check->each([&command](const std::string&) {
    for (const char* option : {"--key", "--kid", "--audience", "--name", "--color", "--ttl"}) {
      if (command.count(option) != 0)
        std::cerr << "Warning: " << option << " is ignored, because --check uses only the cluster file.\n";
    }
  });
  add(command, "-c,--config", arguments.config, "The cluster file, for --check", "FILE")->needs(check);
  arguments.config = "cluster.yaml";
}

void describe_invite(CLI::App& command, InviteArguments& arguments) {
  add(command, "NAME", arguments.name, "The person, as others will see her: ann, or 'Ms Lee'", "")->required();
  add(command, "-c,--config", arguments.config, "The cluster file [that of your cluster, or cluster.yaml]", "FILE")
      ->check(not_empty);
  command.add_flag("-y,--yes", arguments.yes, "Do not ask if the name is in use: this is the same person");
}

void describe_revoke(CLI::App& command, RevokeArguments& arguments) {
  add_url(command, arguments.url);
  add_token(command, arguments.token);
  add(command, "--user", arguments.user, "Revoke the tokens of this user (sub)", "ID");
  CLI::Option* id = add(command, "--jti", arguments.token_id, "Revoke the tokens with this id", "ID");
  CLI::Option* before =
      add(command, "--before", arguments.before, "Only tokens that were issued before this time", "TIME")
          ->capture_default_str();
  command.add_flag("--all", arguments.all, "With --jti: also tokens that are issued later")
      ->needs(id)
      ->excludes(before);
  // For scripts that were written for 1.0.0.
  command.add_option("--until")->group("")->each([](const std::string&) {
    std::cerr << "Warning: --until has no effect, because revocations never end. Leave it out.\n";
  });
  command.add_flag("--json", arguments.json, "Print the node's answer as JSON");
}

void describe_status(CLI::App& command, StatusArguments& arguments) {
  add_url(command, arguments.url);
  add_token(command, arguments.token);
  command.add_flag("--details", arguments.details, "Print more columns, the peers of the asked node, and deletions");
  command.add_flag("--check", arguments.check, "Exit with 0 only if all nodes answer and have no problem");
  add(command, "--wait", arguments.wait_s, "As --check, but wait up to this long for it to pass", "SECONDS")
      ->check(number_of("seconds", 0, std::uint64_t{30} * 86'400));
  command.add_flag("--json", arguments.json,
                   "Print the node's own status as JSON; with --check or --wait, the verdict and all nodes");
  command.add_flag("--one", arguments.one, "Do not ask the other nodes");
}

void describe_verify(CLI::App& command, VerifyArguments& arguments) {
  add_url(command, arguments.url, "Address of the node, and not of a load balancer [each node of your cluster]");
  add_token(command, arguments.token);
  command.add_flag("--no-wait", arguments.no_wait, "Start the scrub, and do not wait for its end");
  command.add_flag("-q,--quiet", arguments.quiet, "Print only damage and failures");
}

void describe_bench(CLI::App& command, BenchArguments& arguments) {
  add_url(command, arguments.url);
  command.add_flag("--stay", arguments.stay, "Use only this address, even if it is that of one node");
  add_token(command, arguments.token);
  const auto add_count = [&command](const char* name, std::uint32_t& value, const char* help, const char* type,
                                    const char* unit, std::uint64_t max) {
    return add(command, name, value, help, type)->check(number_of(unit, 1, max))->capture_default_str();
  };
  add_count("--people", arguments.people, "People who draw; with --ramp, in the first step", "N", "people", 1'000'000);
  add_count("--group", arguments.group, "People in each drawing", "N", "people", 1'000);
  add(command, "--rate", arguments.rate, "Strokes per second of each person", "N")
      ->check(CLI::Range(0.01, 1e4))
      ->capture_default_str();
  add_count("--seconds", arguments.seconds, "Measured time of each step", "SECONDS", "seconds", 3'600);
  CLI::Option* const ramp = command.add_flag("--ramp", arguments.ramp, "Add people until the latency passes the limit");
  add_count("--limit", arguments.limit_ms, "With --ramp: the limit for the p99 latency", "MS", "milliseconds", 60'000)
      ->needs(ramp);
  CLI::Option* const json = command.add_flag("--json", arguments.json, "Print the result as JSON");
  command.add_flag("-y,--yes", arguments.yes, "Do not ask if the cluster is in use");
  command.add_flag("--clean", arguments.clean, "Only delete the drawings of runs that were killed")
      ->excludes(ramp, json);
}

void describe_give_up(CLI::App& command, GiveUpArguments& arguments) {
  add_url(command, arguments.url);
  add(command, "NODE", arguments.nodes, "Ids of all removed nodes that are down", "");
  command.add_flag("--disk-loss", arguments.disk_loss,
                   "In place of nodes: end the warning that too many disks were lost");
  add_token(command, arguments.token);
  command.add_flag("-y,--yes", arguments.yes, "Do not ask");
}

void describe_tail(CLI::App& command, TailArguments& arguments) {
  add_channel(command, arguments);
  CLI::App* start = command.add_option_group("start", "Where to start; by default with the first stroke");
  add(*start, "--cursor", arguments.cursor, "After this cursor, which an earlier run has printed", "JSON");
  add(*start, "--since", arguments.since, "With strokes from this time on, in microseconds since 1970", "TIME")
      ->check(number_of("microseconds since 1970", 0, kNumberMax));
  add(*start, "--last", arguments.last,
      "At the Nth newest stroke, not counting removed ones. All later entries are printed, also removed strokes and "
      "removals",
      "N")
      ->check(number_of("strokes", 0, kLastMax));
  start->add_flag("--live", arguments.live, "With new strokes");
  start->require_option(0, 1);
  add(command, "--before", arguments.before,
      "With --last: print the N visible strokes before this position, which an earlier run has printed, and exit",
      "POSITION")
      ->check(not_empty);
  command.add_flag(
      "--once", arguments.once,
      "Exit after the stored strokes; exit code 1 if no node can confirm within 10 s that none is missing");
}

void describe_draw(CLI::App& command, DrawArguments& arguments) {
  add_channel(command, arguments);
  add(command, "FILE", arguments.file, "The strokes; '-' for standard input", "")->required();
  add(command, "--rate", arguments.rate, "Strokes per second; by default as many as the node accepts", "N")
      ->check(CLI::Range(0.01, 1e6));
  add(command, "--client", arguments.client, "Name of the author; by default a random one", "NAME");
}

void describe_export(CLI::App& command, ExportArguments& arguments) {
  add_channel(command, arguments);
  add(command, "-o,--output", arguments.output, "A new file; by default standard output", "FILE");
}

void describe_import(CLI::App& command, DrawArguments& arguments) {
  arguments.client = "import";
  add_channel(command, arguments);
  add(command, "FILE", arguments.file, "The file; by default standard input", "");
  add(command, "--client", arguments.client, "Prefix of the author's name; the rest is derived from the file", "NAME")
      ->capture_default_str();
}

void describe_clear(CLI::App& command, ClearArguments& arguments) {
  add_channel(command, arguments);
  command.add_flag("-y,--yes", arguments.yes, "Do not ask");
}

void describe_delete(CLI::App& command, DeleteArguments& arguments) {
  add_channel(command, arguments);
  command.add_flag("-y,--yes", arguments.yes, "Do not ask");
  add(command, "--export", arguments.copy,
      "Make a copy just before, as 'inkmesh export' does. Strokes drawn while it is made may be lost", "FILE")
      ->check(not_empty);
}

CLI::Option* add_listing(CLI::App& command, ListingArguments& arguments) {
  add_url(command, arguments.url, "Address of a node or of a load balancer, or an admin address [your cluster]");
  add_token(command, arguments.token);
  command.add_flag("--json", arguments.json, "Print a line of JSON for each entry");
  return add(command, "--prefix", arguments.prefix, "Only channels and rooms with this prefix; yjs/TEXT: only rooms",
             "TEXT");
}

void describe_list(CLI::App& command, ListArguments& arguments) {
  CLI::Option* prefix = add_listing(command, arguments);
  CLI::Option* drawings = command.add_flag("--drawings", arguments.drawings, "Only drawings");
  CLI::Option* documents = command.add_flag("--documents", arguments.documents, "Only documents")->excludes(drawings);
  CLI::Option* connections = command.add_flag("--connections", arguments.connections, "List connections instead")
                                 ->excludes(prefix, drawings, documents);
  add(command, "--largest", arguments.largest, "Only the N largest drawings and documents, with their sizes", "N")
      ->check(number_of("drawings", 1, 1000))
      ->excludes(drawings, documents, connections);
  add(command, "--channel", arguments.channel, "Only connections that have this open", "CHANNEL")
      ->check(not_empty)
      ->needs(connections);
  add(command, "--user", arguments.user, "Only connections of this user (sub)", "ID")
      ->check(not_empty)
      ->needs(connections);
}

void describe_changes(CLI::App& command, ChangesArguments& arguments) {
  add_listing(command, arguments);
  CLI::Option* cursor =
      add(command, "--cursor", arguments.cursor, "Start after this cursor, which an earlier run has printed", "JSON");
  add(command, "--cursor-file", arguments.cursor_file, "Start after the cursor in this file, and keep it there", "FILE")
      ->check(not_empty)
      ->excludes(cursor);
  command.add_flag("-f,--follow", arguments.follow, "Ask for new changes each second, until Ctrl-C");
}

void describe_backup(CLI::App& command, BackupArguments& arguments) {
  add(command, "URL", arguments.url, kUrlHelp, "");
  add(command, "FOLDER", arguments.folder, "The backup, on a local disk; the first run creates it", "");
  add_token(command, arguments.token);
  CLI::Option* check = command.add_flag("--check", arguments.check, "Check the backup instead; takes only FOLDER");
  add(command, "--max-age", arguments.max_age, "With a check: the age at which it fails: 26h, 8d", "TIME")
      ->check(not_empty);
  add(command, "-c,--config", arguments.config, "The cluster file, for the token and in place of a URL", "FILE")
      ->check(not_empty)
      ->excludes(check);
  add(command, "--warn-after", arguments.warn_after, "The age at which 'inkmesh status' warns: 36h, never", "TIME")
      ->check(not_empty)
      ->excludes(check);
  command.add_flag("-q,--quiet", arguments.quiet, "Print only warnings and failures");
  CLI::Option* const generation = command.add_flag("--check-generation", arguments.check_generation,
                                                   "Unpack and check the newest generation; a FOLDER keeps it");
  CLI::Option* const nightly = command.add_flag("--nightly", arguments.nightly, "Do what the nightly timer does");
  for (const char* const name : {"FOLDER", "--check", "--config", "--warn-after"}) {
    generation->excludes(name);
    nightly->excludes(name);
  }
  nightly->excludes("URL")->excludes(generation);
}

void describe_restore(CLI::App& command, RestoreArguments& arguments) {
  add(command, "FOLDER", arguments.folder, "A backup or a node's store, which stays unchanged", "")->required();
  add(command, "URL", arguments.url, kUrlHelp, "")->check(not_empty);
  add_token(command, arguments.token);
  command.add_flag("-y,--yes", arguments.yes, "Do not ask before restoring a folder of another cluster");
  add(command, "-c,--config", arguments.config, "The cluster file. With a URL, its secret signs the token", "FILE");
  add(command, "-n,--node", arguments.node, "In place of a URL: the id of this server's new node", "ID");
}

void describe_retire(CLI::App& command, RetireArguments& arguments) {
  arguments.config = kServiceConfig;
  add(command, "URL", arguments.url, "Address of the cluster; by default those of the cluster file", "");
  add_token(command, arguments.token);
  add(command, "-c,--config", arguments.config, "The cluster file, whose secret signs the token", "FILE")
      ->capture_default_str();
  add(command, "-n,--node", arguments.node, "The removed node, if this server has several", "ID");
}

/// The message for a missing or unknown command; empty for other mistakes.
std::string command_mistake(const CLI::App& program, const std::string& word) {
  std::vector<std::string> known;
  for (const CLI::App* command : program.get_subcommands([](const CLI::App*) { return true; })) {
    if (command->get_name() == word) return {};
    known.push_back(command->get_name());
  }
  const std::string mistake = word.empty()               ? "a command is missing"
                              : word.substr(0, 1) == "-" ? "unknown option " + word
                                                         : "unknown command " + word;
  return "inkmesh: " + mistake + "; the commands are " + joined(known) + ". 'inkmesh --help' explains them.";
}

/// The words behind the program's name. `help COMMAND` stands for `COMMAND --help`.
std::vector<std::string> words_of(int argc, char** argv) {
  std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (words.empty() || words[0] != "help") return words;
  if (words.size() == 1 || words[1] == "help") return {"--help"};
  return {words[1], "--help"};
}

/// The first example in the help of the command that the command line names, as a line. Empty: there is none.
std::string example_of(const CLI::App& program) {
  for (const CLI::App* command : program.get_subcommands()) {
    std::istringstream help(command->get_description());
    for (std::string line; std::getline(help, line);) {
      if (line.rfind("  ", 0) == 0 && line.find("inkmesh " + command->get_name()) != std::string::npos)
        return "Example: " + std::string(trim(line)) + "\n";
    }
  }
  return {};
}

/// Adds a command. When it is on the command line, `chosen` becomes the call that runs it.
template <typename Arguments>
void add_command(CLI::App& program, std::function<int()>& chosen, const char* name, const char* help,
                 void (*describe)(CLI::App&, Arguments&), int (*run)(const Arguments&)) {
  const auto arguments = std::make_shared<Arguments>();
  CLI::App* command = program.add_subcommand(name, help)->group("Commands");
  describe(*command, *arguments);
  command->callback([&chosen, arguments, run] { chosen = [arguments, run] { return run(*arguments); }; });
}

/// Runs the command with the URL and the token of find_target().
template <unsigned purpose, typename Arguments, int (*run)(const Arguments&)>
int at_target(const Arguments& given) {
  return run(with_target(given, purpose));
}

/// An error repeats a misplaced word of the command line, which may have a token or a password.
std::string without_credentials(std::string message, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    const std::string token = word.substr(std::min(word.find("eyJ"), word.size()));  // the base64 of {"
    if (word.find("://") != std::string::npos && word.find('@') != std::string::npos)
      message = replace_all(std::move(message), word, without_secrets(word));
    if (std::count(token.begin(), token.end(), '.') >= 2) message = replace_all(std::move(message), token, "(a token)");
  }
  return message;
}

int run_safely(const std::function<int()>& command, const std::vector<std::string>& words) {
  const auto report = [&words](const std::string& message) {
    std::cerr << journal_prefix(Severity::error) << without_credentials(message, words) << '\n';
  };
  try {
    const int code = command();
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) refuse_output();
    return code;
  } catch (const UsageError& error) {
    report(std::string("inkmesh: ") + error.what());
    return kUsage;
  } catch (const config::ConfigError& error) {
    report(error.what());
    return kUsage;
  } catch (const std::exception& error) {
    report("inkmesh: " + with_listener_advice(error.what()));
    return kFailed;
  }
}

}  // namespace

int run_program(int argc, char** argv) {
  // A write to a closed connection fails with an error. Otherwise it would end the process, also within OpenSSL.
  std::signal(SIGPIPE, SIG_IGN);
  EscapedOutput messages(std::cout);
  EscapedOutput errors(std::cerr);
  CLI::App program(kAbout, "inkmesh");
  program.set_version_flag("--version", std::string("inkmesh ") + node::version(), "Print the release");
  program.set_help_flag("-h,--help", "Print this help");
  const auto formatter = std::make_shared<HelpFormatter>();
  formatter->column_width(34);
  formatter->label("SUBCOMMAND", "COMMAND");
  formatter->label("Positionals", "Arguments");
  program.formatter(formatter);
  program.require_subcommand(1);

  std::function<int()> chosen;
  add_command(program, chosen, "node", kNodeHelp, describe_node, run_node);
  add_command(program, chosen, "dev", kDevHelp, describe_dev, run_dev);
  add_command(program, chosen, "init", kInitHelp, describe_init, run_init);
  add_command(program, chosen, "apply", kApplyHelp, describe_apply, run_apply);
  add_command(program, chosen, "check", kCheckHelp, describe_check, run_check);
  add_command(program, chosen, "keygen", kKeygenHelp, describe_keygen, run_keygen);
  add_command(program, chosen, "restart", kRestartHelp, describe_restart, run_restart);
  add_command(program, chosen, "token", kTokenHelp, describe_token, run_token);
  add_command(program, chosen, "invite", kInviteHelp, describe_invite, run_invite);
  add_command(program, chosen, "revoke", kRevokeHelp, describe_revoke,
              at_target<kChanges, RevokeArguments, run_revoke>);
  add_command(program, chosen, "status", kStatusHelp, describe_status, run_status);
  add_command(program, chosen, "verify", kVerifyHelp, describe_verify, run_verify);
  add_command(program, chosen, "bench", kBenchHelp, describe_bench, run_bench);
  add_command(program, chosen, "give-up", kGiveUpHelp, describe_give_up,
              at_target<kChanges, GiveUpArguments, run_give_up_any>);
  add_command(program, chosen, "tail", kTailHelp, describe_tail, at_target<kRunsLong, TailArguments, run_tail>);
  add_command(program, chosen, "draw", kDrawHelp, describe_draw,
              at_target<kChanges | kRunsLong, DrawArguments, run_draw>);
  add_command(program, chosen, "export", kExportHelp, describe_export, run_export_from_any);
  add_command(program, chosen, "import", kImportHelp, describe_import, at_target<kChanges, DrawArguments, run_import>);
  add_command(program, chosen, "clear", kClearHelp, describe_clear, at_target<kChanges, ClearArguments, run_clear>);
  add_command(program, chosen, "delete", kDeleteHelp, describe_delete,
              at_target<kChanges, DeleteArguments, run_delete>);
  add_command(program, chosen, "list", kListHelp, describe_list, at_target<kListsNames, ListArguments, run_list>);
  add_command(program, chosen, "changes", kChangesHelp, describe_changes,
              at_target<kListsNames | kRunsLong, ChangesArguments, run_changes>);
  add_command(program, chosen, "backup", kBackupHelp, describe_backup, run_backup);
  add_command(program, chosen, "restore", kRestoreHelp, describe_restore, run_restore);
  add_command(program, chosen, "retire", kRetireHelp, describe_retire, run_retire);
  // Commands that are added later would inherit the footer.
  program.footer(kFooter);

  // Without a name, ps would show the nodes of `inkmesh dev` as "exe", and the archive's program as its loader.
  ::prctl(PR_SET_NAME, "inkmesh");
  const std::vector<std::string> words = words_of(argc, argv);
  try {
    program.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // CLI11 takes them from the end
  } catch (const CLI::ParseError& error) {
    const std::string first = words.empty() ? "" : words[0];
    const bool is_answer = error.get_exit_code() == 0;
    // Help for an unknown command is a mistake, too.
    const std::string mistake = is_answer && first.rfind('-', 0) == 0 ? "" : command_mistake(program, first);
    if (mistake.empty() && is_answer) return program.exit(error);
    if (mistake.empty()) {
      std::cerr << without_credentials(error.what(), words) << '\n'
                << example_of(program) << "'inkmesh help " << first << "' explains the command.\n";
    } else {
      std::cerr << without_credentials(mistake, words) << '\n';
    }
    return kUsage;
  }
  const auto adapt_and_run = [&chosen] {
    adapt_to_archive();
    return chosen();
  };
  return run_safely(adapt_and_run, words);
}

}  // namespace inkmesh::cli
