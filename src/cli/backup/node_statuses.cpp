#include "cli/backup/node_statuses.h"

#include <set>
#include <stdexcept>
#include <utility>

#include "base/printable.h"
#include "base/text.h"
#include "config/config_values.h"
#include "wire/mesh_codec.h"

namespace inkmesh::cli {
namespace {

bool predates_merges(const std::string& release) {
  constexpr std::uint64_t first_minor = 5;
  return starts_with(release, "0.") &&
         config::parse_whole(release.substr(2, release.find('.', 2) - 2)).value_or(0) < first_minor;
}

std::string run_release_before(const std::set<std::string>& nodes, const char* release) {
  if (nodes.empty()) return {};
  return printable(joined({nodes.begin(), nodes.end()})) + (nodes.size() == 1 ? " runs" : " run") +
         " a release before " + release;
}

}  // namespace

NodeStatuses ask_statuses(const std::string& url, const std::string& token) {
  const NodeUrl parsed = parse_url(url);
  NodeStatuses statuses;
  try {
    for (NodeAnswer& node : ask_all_nodes(parsed, token, ask_one_node(parsed, token))) {
      if (node.status) statuses.push_back(std::move(*node.status));
    }
  } catch (const std::runtime_error&) {
    return {};
  }
  return statuses;
}

std::string older_nodes(const NodeStatuses& statuses) {
  std::set<std::string> older;
  for (const NodeStatus& status : statuses) {
    if (predates_merges(status.text("version"))) {
      older.insert(status.id());
      continue;
    }
    // A node does not relay the status of a peer that it refuses for its release.
    for (const JsonObject& peer : status.objects("peers")) {
      const std::uint64_t version = peer.number("other_mesh_version").value_or(0);
      if (version != 0 && version <= wire::kMeshVersion) older.insert(peer.text("id"));
    }
  }
  return run_release_before(older, "0.5.0");
}

std::string nodes_without_history(const NodeStatuses& statuses) {
  std::set<std::string> older;
  for (const NodeStatus& status : statuses) {
    if (starts_with(status.text("version"), "0.")) older.insert(status.id());
  }
  return run_release_before(older, "1.0.0");
}

}  // namespace inkmesh::cli
