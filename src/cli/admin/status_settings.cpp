#include "cli/admin/status_settings.h"

#include <algorithm>
#include <map>
#include <optional>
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

/// The fingerprints of a node's keys with this id, or of all.
std::set<std::string> fingerprints_of(const NodeStatus& node, const std::optional<std::string>& id) {
  const JsonObject files = node.object("token_keys");
  const JsonObject sets = node.object("token_key_sets");
  std::set<std::string> found;
  for (const JsonObject::Member& file : files.members()) {
    if (id && file.name != *id) continue;
    found.insert(files.text(file.name));
    for (std::string& key : sets.texts(file.name))
      found.insert(std::move(key));
  }
  return found;
}

/// True if some key is in use at all nodes that report their keys. `id`: only keys with this id count, and only nodes that have it.
bool share_a_key(const std::vector<const NodeStatus*>& nodes, const std::optional<std::string>& id) {
  std::map<std::string, std::size_t> users;
  std::size_t count = 0;
  for (const NodeStatus* const node : nodes) {
    const std::set<std::string> own = fingerprints_of(*node, id);
    if (id ? !own.empty() : !node->raw("token_keys").empty()) ++count;
    for (const std::string& key : own)
      ++users[key];
  }
  return std::any_of(users.begin(), users.end(), [count](const auto& key) { return key.second == count; });
}

/// True if all nodes have this id, with the same keys in any form. Only nodes of one release must have the same keys, because a later
/// release may find more of them in the same file, and that must not hold up a rolling upgrade.
bool is_distributed(const std::vector<const NodeStatus*>& nodes, const std::string& id) {
  std::map<std::string, std::set<std::string>> by_release;
  for (const NodeStatus* const node : nodes) {
    if (node->raw("token_keys").empty()) continue;
    if (node->object("token_keys").text(id).empty()) return false;
    const std::vector<std::string> listed = node->object("token_key_sets").texts(id);
    const std::set<std::string> keys(listed.begin(), listed.end());
    if (by_release.emplace(node->text("version"), keys).first->second != keys) return false;
  }
  return true;
}

/// A rotation adds a key node by node, and later removes another one, so all nodes have a common key at every step.
void compare_keys(const std::vector<const NodeStatus*>& nodes, KeyRotation rotation, SettingDifferences& out) {
  const bool have_common_key = share_a_key(nodes, std::nullopt);
  for (const std::string& id : reported_names(nodes, "token_keys")) {
    const std::string groups = disagreement(nodes, "token_keys", id, "none");
    if (groups.empty()) continue;
    std::string text = "The token key " + id + " differs between nodes (by fingerprint, ";
    text += groups + "), so only some nodes accept its tokens. ";
    const bool is_awaited = rotation == KeyRotation::awaited && !is_distributed(nodes, id);
    if (!is_awaited && have_common_key && share_a_key(nodes, id)) {
      out.notes.push_back(text + "That is normal during a key rotation. Sign only with a key that all nodes have.");
    } else {
      out.problems.push_back(text +
                             "Put the same auth.keys and the same key files on every server, and reload each node.");
    }
  }
}

/// These are never awaited: scripts may change them server by server, with `--wait` in between. No client is refused for a difference,
/// and a step that is taken too early becomes a problem of its own.
void compare_other_keys(const std::vector<const NodeStatus*>& nodes, SettingDifferences& out) {
  const auto compare = [&](std::string_view object, const std::string& subject, const std::string& next_step) {
    for (const std::string& id : reported_names(nodes, object)) {
      const std::string groups = disagreement(nodes, object, id, {});
      if (groups.empty()) continue;
      std::string text = subject + id + " differ between nodes (by fingerprint, ";
      text += groups + "). That is normal during a key rotation. Reload all nodes with the same files before you ";
      out.notes.push_back(text + next_step);
    }
  };
  compare("node_keys", "The listed keys of the node ", "restart that node with a new key.");
  compare("webhook_secrets", "The secrets of the webhook ", "give the receiver a new secret.");
}

void compare_settings(const std::vector<const NodeStatus*>& nodes, SettingDifferences& out) {
  for (const std::string& name : reported_names(nodes, "request_settings")) {
    const std::string groups = disagreement(nodes, "request_settings", name, {});
    if (groups.empty()) continue;
    std::string text = "The setting " + name + " differs between nodes (";
    text += groups + "), so the result of a request ";
    // A node would refuse all tokens, need none, or accept revoked ones.
    if (name == "auth" || name == "auth.audience" || name == "auth.revoked") {
      out.problems.push_back(
          text + "depends on the node that gets it. Put the same cluster file on every server, and reload each node.");
    } else {
      out.notes.push_back(text + "may depend on the node that gets it.");
    }
  }
}

}  // namespace

SettingDifferences differing_settings(const std::vector<const NodeStatus*>& nodes, KeyRotation rotation) {
  SettingDifferences differences;
  compare_keys(nodes, rotation, differences);
  compare_other_keys(nodes, differences);
  compare_settings(nodes, differences);
  return differences;
}

}  // namespace inkmesh::cli
