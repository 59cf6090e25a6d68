// inkmesh status: shows the nodes of a cluster and their problems.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/common/node_client.h"
#include "cli/common/terminal.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kAskedTimeout{5'000};
constexpr milliseconds kOthersTimeout{1'000};
/// Limits the time for a large cluster of which no other node answers.
constexpr std::size_t kOthersMax = 50;

using Cells = std::vector<std::string>;

/// A member as a cell: text without quotes, other values as they are, a dash if it is missing.
std::string cell(const JsonObject& object, std::string_view name, const char* unit = "") {
  const std::string_view raw = object.raw(name);
  if (raw.empty() || raw == "\"\"") return "-";
  return (raw.front() == '"' ? object.text(name) : std::string(raw)) + unit;
}

/// TCP does not see the way behind a proxy or a tunnel's end.
std::string round_trip_of(const JsonObject& peer) {
  const std::uint64_t us =
      std::max(peer.number("rtt_us").value_or(0), peer.number("zone_round_trip_ms").value_or(0) * 1000);
  return us == 0 ? "-" : one_decimal(static_cast<double>(us) / 1000) + " ms";
}

std::vector<std::string_view> elements_of(const JsonObject& object, std::string_view name) {
  return slice_array(object.raw(name)).value_or(std::vector<std::string_view>{});
}

/// A row for each node that says what is left of deleted channels. Operators show it to the people who asked for a
/// deletion.
class DeletionTable {
 public:
  void add(const JsonObject& status) {
    const auto deletions = slice_object(status.raw("deletions"));
    if (!deletions) return;
    const std::uint64_t known = deletions->number("channels").value_or(0);
    known_max_ = std::max(known_max_, known);
    const std::uint64_t unfinished = deletions->number("channels_unfinished").value_or(0);
    const auto store = slice_object(status.raw("store"));
    const bool has_bytes = store && store->number("deleted_since").value_or(0) != 0;
    table_.add({status.text("node"), std::to_string(known),
                unfinished == 0 ? "deleted" : "left of " + counted(unfinished, "channel"),
                has_bytes ? "until the next rewrite" : "none"});
  }

  /// Empty if no channel was ever deleted.
  std::string text() const {
    if (known_max_ == 0) return {};
    return "\nDeleted channels. A deletion is finished when each node knows " + std::to_string(known_max_) +
           ", and has no strokes and no bytes of them:\n" + table_.text();
  }

 private:
  std::uint64_t known_max_ = 0;
  Table table_{{{"NODE"}, {"KNOWN", true}, {"STROKES"}, {"BYTES ON DISK"}}};
};

/// What the nodes report beside the tables of nodes and peers.
class Reports {
 public:
  void add(const JsonObject& status) {
    deletions_.add(status);
    for (const std::string_view raw : elements_of(status, "problems"))
      add_problem(text_of(raw));
  }

  /// Several nodes describe the same problem with the same text.
  void add_problem(std::string text) {
    if (std::find(problems_.begin(), problems_.end(), text) == problems_.end()) problems_.push_back(std::move(text));
  }

  /// A node whose problems are unknown.
  void add_unknown(const std::string& node, const std::string& reason) {
    std::string& nodes = unknown_[reason];
    nodes += (nodes.empty() ? "" : ", ") + node;
  }

  std::string text() const {
    std::string out = deletions_.text();
    if (problems_.empty() && unknown_.empty()) out += "\nNo problems.\n";
    if (!problems_.empty()) out += "\nProblems:\n";
    for (const std::string& text : problems_)
      out += "- " + text + "\n";
    if (!unknown_.empty()) out += "\nThese nodes gave no status, so their problems are unknown:\n";
    for (const auto& [reason, nodes] : unknown_)
      out.append("- ").append(nodes).append(": ").append(reason).append("\n");
    return out;
  }

 private:
  DeletionTable deletions_;
  std::vector<std::string> problems_;
  std::map<std::string, std::string> unknown_;  ///< the nodes for each reason
};

Cells node_row(const std::string& id, const std::string& address, const JsonObject& status) {
  std::string state = status.flag("ready") ? "ready" : "not ready";
  if (status.flag("full")) state += ", full";
  if (status.flag("needs_resync")) state += ", resyncing";
  const auto store = slice_object(status.raw("store"));
  std::string used = "-";
  if (store) {
    used = size_text(store->number("used_bytes").value_or(0)) + " of " +
           size_text(store->number("capacity_bytes").value_or(0));
  }
  return {id,
          address,
          state,
          cell(status, "epoch"),
          cell(status, "pid"),
          cell(status, "connections"),
          cell(status, "subscriptions"),
          cell(status, "interest_channels"),
          cell(status, "channels"),
          store ? cell(*store, "strokes") : "-",
          used};
}

/// Asks a node for its row and its reports.
Cells ask(const std::string& id, const std::string& address, const StatusArguments& arguments, Reports& reports) {
  const auto unknown = [&](const char* state, const std::string& reason) {
    reports.add_unknown(id, reason);
    return Cells{id, address, state};
  };
  const auto place = advertised_url(address, parse_url(arguments.url));
  if (!place) return unknown("not asked", address + " is not an address");
  try {
    const HttpAnswer answer = http_get(*place, "/status", kOthersTimeout, arguments.token);
    const auto status = slice_object(answer.body);
    if (answer.status != 200 || !status) {
      return unknown("no status", place->text() + " answers with HTTP status " + std::to_string(answer.status));
    }
    // Behind a balancer any node may answer.
    if (status->text("node") != id) {
      return unknown("not asked", "another node answers at " + place->text() + ". Ask each node at its own address");
    }
    if (status->raw("ready").empty()) {
      return unknown("needs a token", "the status needs a token with the right admin on *. See docs/access.md");
    }
    reports.add(*status);
    return node_row(id, address, *status);
  } catch (const CertificateOutOfDate& error) {
    reports.add_problem(CertificateOutOfDate::explain(id, error.has_expired));
    return unknown("not asked", "its certificate is not valid now");
  } catch (const std::runtime_error& error) {
    return unknown("no answer", error.what());
  }
}

/// A row per node. The others are asked for their own status.
Table node_table(const JsonObject& status, const StatusArguments& arguments, Reports& reports) {
  Table table({{"NODE"},
               {"ADDRESS"},
               {"STATE"},
               {"EPOCH"},
               {"PID", true},
               {"CONNECTIONS", true},
               {"SUBSCRIPTIONS", true},
               {"OPEN", true},
               {"CHANNELS", true},
               {"STROKES", true},
               {"STORE", true}});
  const std::string self = status.text("node");
  reports.add(status);
  if (arguments.one) {
    table.add(node_row(self, format_address(parse_url(arguments.url).address), status));
    return table;
  }
  std::size_t asked = 0;
  for (const std::string_view raw : elements_of(status, "nodes")) {
    const auto node = slice_object(raw);
    if (!node) continue;
    const std::string id = node->text("id");
    const std::string client = node->text("client");
    if (id == self) {
      table.add(node_row(id, client, status));
    } else if (++asked > kOthersMax) {
      reports.add_unknown(id, "the command asks at most " + counted(kOthersMax, "other node"));
      table.add({id, client, "not asked"});
    } else {
      table.add(ask(id, client, arguments, reports));
    }
  }
  return table;
}

/// The strokes that were sent to the peer for a reason.
std::string forwarded(const JsonObject& peer, std::string_view reason) {
  const auto reasons = slice_object(peer.raw("forwarded"));
  const auto counts = reasons ? slice_object(reasons->raw(reason)) : std::nullopt;
  return counts ? cell(*counts, "strokes") : "-";
}

Table peer_table(const JsonObject& status) {
  Table table({{"PEER"},
               {"STATE"},
               {"EPOCH"},
               {"LAG", true},
               {"WINDOW", true},
               {"ROUND TRIP", true},
               {"CLOCK", true},
               {"FOR INTEREST", true},
               {"FOR HOMES", true},
               {"FOR STAND-INS", true},
               {"RECEIVED", true}});
  for (const std::string_view raw : elements_of(status, "peers")) {
    const auto peer = slice_object(raw);
    if (!peer) continue;
    table.add({cell(*peer, "id"), cell(*peer, "state"), cell(*peer, "epoch"), cell(*peer, "lag_strokes"),
               size_text(peer->number("window_bytes").value_or(0)), round_trip_of(*peer),
               cell(*peer, "clock_offset_ms", " ms"), forwarded(*peer, "interest"), forwarded(*peer, "home"),
               forwarded(*peer, "standin"), cell(*peer, "received_strokes")});
  }
  return table;
}

}  // namespace

int run_status(const StatusArguments& arguments) {
  const HttpAnswer answer = http_get(parse_url(arguments.url), "/status", kAskedTimeout, arguments.token);
  const auto status = slice_object(answer.body);
  if (answer.status != 200 || !status) {
    throw std::runtime_error(arguments.url + ": this is not an inkmesh node (/status answers with HTTP status " +
                             std::to_string(answer.status) + ")");
  }
  if (status->raw("ready").empty()) {
    throw std::runtime_error(arguments.url +
                             " shows its status only with a token that has the right admin on *, and at the "
                             "node's admin address. See docs/access.md");
  }
  if (arguments.json) {
    std::cout << answer.body << '\n';
    return kOk;
  }
  Reports reports;
  std::cout << node_table(*status, arguments, reports).text();
  if (const Table peers = peer_table(*status); !peers.empty()) {
    std::cout << "\nThe peers of " << status->text("node") << " (lag and forwarded in strokes):\n" << peers.text();
  }
  std::cout << reports.text();
  return kOk;
}

}  // namespace inkmesh::cli
