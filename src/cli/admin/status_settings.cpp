#include "cli/admin/status_settings.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace inkmesh::cli {
namespace {

/// The names that any node has in this object of its status.
std::set<std::string> reported_names(const std::vector<const NodeStatus*>& nodes, std::string_view object) {
  std::set<std::string> names;
  for (const NodeStatus* const node : nodes) {
    const JsonObject values = node->object(object);
    for (const JsonObject::Member& value : values.members())
      names.insert(value.name);
  }
  return names;
}

/// "ws3 has none; ws1, ws2 have 5f3a9c1e". Empty if the nodes agree. `absent`: the value of a node whose object lacks the name; empty:
/// such a node is left out, as is always one without the object.
std::string disagreement(const std::vector<const NodeStatus*>& nodes, std::string_view object, const std::string& name,
                         const std::string& absent) {
  std::map<std::string, std::vector<std::string>> by_value;
  for (const NodeStatus* const node : nodes) {
    if (node->raw(object).empty()) continue;
    std::string value = node->object(object).text(name);
    if (value.empty()) value = absent;
    if (!value.empty()) by_value[value].push_back(node->id());
  }
  if (by_value.size() < 2) return {};
  std::vector<std::pair<std::string, std::vector<std::string>>> groups(by_value.begin(), by_value.end());
  std::stable_sort(groups.begin(), groups.end(),
                   [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
  std::string text;
  for (const auto& [value, ids] : groups)
    text += (text.empty() ? "" : "; ") + joined(ids) + (ids.size() == 1 ? " has " : " have ") + value;
  return text;
}

std::string differing_key_text(const std::string& id, const std::string& groups) {
  return "The token key " + id + " differs between nodes (by fingerprint, " + groups +
         "), so only some nodes accept its tokens. Put the same auth.keys and the same key files on every server, and "
         "reload each node.";
}

std::string differing_setting_text(const std::string& name, const std::string& groups) {
  return "The setting " + name + " differs between nodes (" + groups +
         "), so the result of a request depends on the node that gets it. Put the same cluster file on every server, "
         "and reload each node.";
}

}  // namespace

std::vector<std::string> differing_settings(const std::vector<const NodeStatus*>& nodes) {
  std::vector<std::string> problems;
  for (const std::string& id : reported_names(nodes, "token_keys")) {
    const std::string groups = disagreement(nodes, "token_keys", id, "none");
    if (!groups.empty()) problems.push_back(differing_key_text(id, groups));
  }
  for (const std::string& name : reported_names(nodes, "request_settings")) {
    const std::string groups = disagreement(nodes, "request_settings", name, {});
    if (!groups.empty()) problems.push_back(differing_setting_text(name, groups));
  }
  return problems;
}

}  // namespace inkmesh::cli
