#include "cli/admin/status_output.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/json_writer.h"
#include "base/text.h"
#include "cli/admin/status_restarts.h"
#include "cli/common/terminal.h"

namespace inkmesh::cli {
namespace {

/// A member as a cell: text without quotes, other values as they are, a dash if it is missing.
std::string cell(const JsonObject& object, std::string_view name, const char* unit = "") {
  const std::string_view raw = object.raw(name);
  if (raw.empty() || raw == "\"\"") return "-";
  return (raw.front() == '"' ? object.text(name) : std::string(raw)) + unit;
}

std::string state_of(const NodeAnswer& node) {
  if (!node.status) return node.failure;
  if (node.status->has_left()) return "left";
  return node.status->flag("ready") ? "ready" : "not ready";
}

std::string state_cell(const NodeAnswer& node) {
  std::string state = state_of(node);
  if (node.status && node.status->flag("full")) state += ", full";
  if (node.status && node.status->flag("needs_resync")) state += ", resyncing";
  const RestartState restart = restart_state_of(node);
  if (restart.is_in_progress) return node.status ? state + ", restarting" : "restarting";
  if (!restart.reasons.empty()) state += ", restart pending";
  return state;
}

std::string store_cell(const NodeStatus& status) {
  const JsonObject store = status.object("store");
  if (store.members().empty()) return "-";
  return size_text(store.number("used_bytes").value_or(0)) + " of " +
         size_text(store.number("capacity_bytes").value_or(0));
}

/// The URL that a node advertises is usually that of all nodes.
std::string address_cell(const NodeAnswer& node, const std::vector<NodeAnswer>& nodes) {
  for (const NodeAnswer& other : nodes) {
    if (!other.status || node.address.find("://") == std::string::npos) continue;
    if (std::string own = other.status->object("node_addresses").text(node.id); !own.empty()) return own;
  }
  return node.address;
}

Table short_node_table(const std::vector<NodeAnswer>& nodes) {
  Table table({{"NODE"}, {"ADDRESS"}, {"STATE"}, {"RELEASE"}, {"CONNECTIONS", true}, {"STORE", true}});
  for (const NodeAnswer& node : nodes) {
    std::vector<std::string> cells{node.id, address_cell(node, nodes), state_cell(node)};
    if (const auto& status = node.status)
      cells.insert(cells.end(), {cell(*status, "version"), cell(*status, "connections"), store_cell(*status)});
    table.add(std::move(cells));
  }
  return table;
}

Table long_node_table(const std::vector<NodeAnswer>& nodes) {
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
  for (const NodeAnswer& node : nodes) {
    std::vector<std::string> cells{node.id, address_cell(node, nodes), state_cell(node)};
    if (const auto& status = node.status) {
      for (const char* name : {"epoch", "pid", "connections", "subscriptions", "interest_channels", "channels"})
        cells.push_back(cell(*status, name));
      cells.insert(cells.end(), {cell(status->object("store"), "strokes"), store_cell(*status)});
    }
    table.add(std::move(cells));
  }
  return table;
}

/// TCP does not see the way behind a proxy or a tunnel's end.
std::string round_trip_of(const JsonObject& peer) {
  const std::uint64_t us =
      std::max(peer.number("rtt_us").value_or(0), peer.number("zone_round_trip_ms").value_or(0) * 1000);
  return us == 0 ? "-" : one_decimal(static_cast<double>(us) / 1000) + " ms";
}

/// The strokes that were sent to the peer for a reason.
std::string forwarded(const JsonObject& peer, std::string_view reason) {
  const auto reasons = slice_object(peer.raw("forwarded"));
  const auto counts = reasons ? slice_object(reasons->raw(reason)) : std::nullopt;
  return counts ? cell(*counts, "strokes") : "-";
}

/// Empty if the node has no peers.
std::string peers_text(const NodeStatus& status) {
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
  for (const JsonObject& peer : status.objects("peers")) {
    table.add({cell(peer, "id"), cell(peer, "state"), cell(peer, "epoch"), cell(peer, "lag_strokes"),
               size_text(peer.number("window_bytes").value_or(0)), round_trip_of(peer),
               cell(peer, "clock_offset_ms", " ms"), forwarded(peer, "interest"), forwarded(peer, "home"),
               forwarded(peer, "standin"), cell(peer, "received_strokes")});
  }
  if (table.empty()) return {};
  return "\nThe peers of " + status.id() + " (lag and forwarded in strokes):\n" + table.text();
}

/// A row for each node that says what is left of deleted channels. Operators show it to the people who asked for a
/// deletion. Empty if no channel was ever deleted.
std::string deletions_text(const std::vector<NodeAnswer>& nodes) {
  Table table({{"NODE"}, {"KNOWN", true}, {"STROKES"}, {"BYTES ON DISK"}});
  std::uint64_t known_max = 0;
  for (const NodeAnswer& node : nodes) {
    if (!node.status) {
      table.add({node.id, "-", "unknown", "unknown"});
      continue;
    }
    const JsonObject deletions = node.status->object("deletions");
    const std::uint64_t known = deletions.number("channels").value_or(0);
    known_max = std::max(known_max, known);
    const std::uint64_t unfinished = deletions.number("channels_unfinished").value_or(0);
    const bool has_bytes = node.status->object("store").number("deleted_since").value_or(0) != 0;
    table.add({node.id, std::to_string(known),
               unfinished == 0 ? "deleted" : "left of " + counted(unfinished, "channel"),
               has_bytes ? "until the next rewrite" : "none"});
  }
  if (known_max == 0) return {};
  return "\nDeleted channels. A deletion is finished when each node knows " + std::to_string(known_max) +
         ", and has no strokes and no bytes of them:\n" + table.text();
}

std::string verdict_line(const ClusterReport& report) {
  const Verdict& verdict = report.verdict;
  std::string begin = verdict.kind() == Verdict::Kind::ok ? "No problems"
                      : verdict.problems.empty()          ? "Cannot tell"
                                                          : counted(verdict.problems.size(), "problem");
  if (verdict.has_disk_loss)
    begin += std::string(verdict.kind() == Verdict::Kind::ok ? " now, but" : ", and") +
             " STROKES MAY BE MISSING: see the notes";
  begin += ". ";
  if (report.nodes.empty()) return begin + "No node gave its status.\n";
  if (report.is_of_one_node) return begin + "Only " + report.asked + " was asked.\n";
  const auto answered = std::count_if(report.nodes.begin(), report.nodes.end(),
                                      [](const NodeAnswer& node) { return node.status.has_value(); });
  return begin + std::to_string(answered) + " of " + counted(report.nodes.size(), "node") + " answered.\n";
}

std::string list_text(const char* title, const std::vector<std::string>& texts) {
  std::string out = texts.empty() ? "" : std::string("\n") + title + ":\n";
  for (const std::string& text : texts)
    out += "- " + text + "\n";
  return out;
}

}  // namespace

std::string report_text(const ClusterReport& report, bool details) {
  const Verdict& verdict = report.verdict;
  const std::optional<JsonObject> tolerance = fault_tolerance_in(report.nodes);
  std::string out = verdict_line(report) + (tolerance ? fault_tolerance_line(*tolerance) + "\n" : "") +
                    list_text("Problems", verdict.problems) +
                    list_text("No status, so problems are unknown", verdict.unknown) +
                    list_text("Notes", verdict.notes);
  if (report.nodes.empty()) return out;
  if (!details) return out + "\n" + short_node_table(report.nodes).text();
  out += "\n" + long_node_table(report.nodes).text();
  for (const NodeAnswer& node : report.nodes) {
    if (node.id == report.asked && node.status) out += peers_text(*node.status);
  }
  return out + deletions_text(report.nodes);
}

std::string report_json(const ClusterReport& report) {
  const Verdict& verdict = report.verdict;
  const Verdict::Kind kind = verdict.kind();
  JsonWriter json;
  json.begin_object();
  json.member("verdict", kind == Verdict::Kind::ok ? "ok" : kind == Verdict::Kind::problems ? "problems" : "unknown");
  json.member("problems", verdict.problems);
  json.member("unknown", verdict.unknown);
  json.member("notes", verdict.notes);
  json.key("fault_tolerance");
  if (const std::optional<JsonObject> tolerance = fault_tolerance_in(report.nodes)) {
    json.begin_object();
    for (const JsonObject::Member& member : tolerance->members())
      json.key(member.name).raw(on_one_line(std::string(member.raw)));
    json.end_object();
  } else {
    json.raw("null");
  }
  json.key("nodes").begin_array();
  for (const NodeAnswer& node : report.nodes) {
    json.begin_object().member("id", node.id).member("address", node.address).member("state", state_of(node));
    json.key("status").raw(node.status ? on_one_line(node.status->json()) : "null");
    const RestartState restart = restart_state_of(node);
    json.member("restart", restart.name()).member("restart_reasons", restart.reasons).end_object();
  }
  return json.end_array().end_object().take() + "\n";
}

}  // namespace inkmesh::cli
