#include "config/setting_changes.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/json_writer.h"
#include "base/text.h"
#include "config/config_yaml.h"

namespace inkmesh::config {
namespace {

/// Nothing: the file lacks the key.
using SettingValue = std::optional<YAML::Node>;
using NamedValues = std::vector<std::pair<std::string, YAML::Node>>;

enum class Secrets { shown, hidden };

std::string scalar_text(const std::string& key, std::string text, Secrets secrets) {
  if (secrets == Secrets::hidden && (key == "url" || ends_with(key, ".url"))) {
    const std::size_t path = text.find('/', text.find("//") + 2);
    if (path != std::string::npos && path + 1 < text.size()) text = text.substr(0, path) + "/...";
  }
  return text.empty() || text.find_first_of(" ,*[]{}#\"\n") != std::string::npos ? json_string(text) : text;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as to_yaml() writes
std::string flow_text(const std::string& key, const YAML::Node& value, Secrets secrets) {
  if (value.IsScalar()) return scalar_text(key, value.Scalar(), secrets);
  std::vector<std::string> parts;
  for (const auto& part : value) {
    parts.push_back(value.IsMap() ? scalar_text({}, part.first.Scalar(), secrets) + ": " +
                                        flow_text(part.first.Scalar(), part.second, secrets)
                                  : flow_text(key, part, secrets));
  }
  return value.IsMap() ? "{" + inkmesh::joined(parts) + "}" : "[" + inkmesh::joined(parts) + "]";
}

/// The members of a map, or the entries of a list by their ids, with their whole keys. Nothing: it is a single value.
std::optional<NamedValues> parts_of(const std::string& key, const SettingValue& value) {
  NamedValues parts;
  if (!value) return parts;
  if (value->IsScalar()) return std::nullopt;
  for (const auto& part : *value) {
    if (value->IsMap()) {
      parts.emplace_back((key.empty() ? "" : key + ".") + part.first.Scalar(), part.second);
    } else if (part.IsMap() && part["id"]) {
      parts.emplace_back(key + "[" + part["id"].Scalar() + "]", part);
    } else {
      return std::nullopt;
    }
  }
  return parts;
}

SettingValue value_named(const NamedValues& values, const std::string& key) {
  const auto found = std::find_if(values.begin(), values.end(), [&key](const auto& one) { return one.first == key; });
  return found == values.end() ? SettingValue() : found->second;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as to_yaml() writes
void add_changes(const std::string& key, const SettingValue& before, const SettingValue& after,
                 std::vector<SettingChange>& changes) {
  const auto text = [&key](const SettingValue& value, Secrets secrets) {
    return value ? flow_text(key, *value, secrets) : std::string();
  };
  if (text(before, Secrets::shown) == text(after, Secrets::shown)) return;
  const std::optional<NamedValues> old_parts = parts_of(key, before);
  const std::optional<NamedValues> new_parts = parts_of(key, after);
  const std::size_t known = changes.size();
  // A map that comes or goes is one change.
  if (old_parts && new_parts && ((before && after) || (before ? before : after)->IsSequence())) {
    for (const auto& [name, value] : *new_parts)
      add_changes(name, value_named(*old_parts, name), value, changes);
    for (const auto& [name, value] : *old_parts) {
      if (!value_named(*new_parts, name)) add_changes(name, value, std::nullopt, changes);
    }
  }
  // Also if only the order differs, or entries share an id.
  if (changes.size() != known) return;
  SettingChange change{key, text(before, Secrets::hidden), text(after, Secrets::hidden)};
  if (change.before == change.after) change.after += " (with another path)";
  changes.push_back(std::move(change));
}

YAML::Node as_written(ClusterConfig config) {
  if (!config.storage.relative_path.empty()) config.storage.path = config.storage.relative_path;
  YAML::Node file = YAML::Load(to_yaml(config));
  // Whether the file has one of these keys depends on the other one.
  file["limits"].remove("channels_per_connection");
  file["limits"].remove("documents_per_connection");
  file["limits"]["channels_per_connection"] = config.limits.channels_per_connection;
  file["limits"]["documents_per_connection"] = config.limits.documents_per_connection;
  return file;
}

}  // namespace

std::vector<SettingChange> setting_changes(const ClusterConfig& before, const ClusterConfig& after) {
  std::vector<SettingChange> changes;
  add_changes("", as_written(before), as_written(after), changes);
  return changes;
}

}  // namespace inkmesh::config
