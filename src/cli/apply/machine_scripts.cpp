#include "cli/apply/machine_scripts.h"

#include <filesystem>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/admin/node_asker.h"
#include "cli/common/cluster_folder.h"
#include "cli/common/own_cluster.h"
#include "cli/common/subprocess.h"
#include "cli/init/setup.h"

namespace inkmesh::cli::setup {
namespace {

/// A shell function that fails unless the node runs. It checks the program itself, because nodes of 1.0.0 do not.
constexpr const char* kServiceFacts = R"sh(service_facts() {
  systemctl --quiet is-active "inkmesh@$1" || return 1
  echo "running $1"
  case $(readlink "/proc/$(systemctl show --property=MainPID --value "inkmesh@$1")/exe") in *' (deleted)') echo "replaced $1" ;; esac
}
)sh";

std::string local_url(const Address& listen) {
  return "http://" + format_address(on_this_machine(listen));
}

}  // namespace

std::string with_arguments(const std::vector<std::string>& arguments, const char* script) {
  std::string text = "set --";
  for (const std::string& argument : arguments)
    text += " " + shell_quoted(argument);
  return text + "\n" + script;
}

std::string installer_script(const Folder& folder, const std::string& subfolder, const std::string& command) {
  std::string script = R"sh(set -e
exec 9>/run/inkmesh-apply.lock
flock 9
trap 'rm -rf /run/inkmesh-apply' EXIT
trap 'exit 1' HUP INT PIPE TERM
rm -rf /run/inkmesh-apply
mkdir -m 700 /run/inkmesh-apply
cd /run/inkmesh-apply
)sh";
  const std::set<std::string> secrets = folder.read_list(subfolder + "/" + kSecretsFile);
  for (const std::string& name : folder.files_in(subfolder)) {
    const bool is_secret = ends_with(name, ".key") || ends_with(name, ".secret");
    if (is_secret && secrets.count(name) == 0) continue;
    script += "printf %s '";
    access::append_base64(script, folder.read(std::filesystem::path(subfolder) / name));
    script += "' | base64 -d >" + shell_quoted(name) + "\n";
  }
  return script + command + " 9>&-";
}

std::string inspection_script(const MachineFacts& machine, const std::vector<NodeId>& nodes,
                              const ClusterConfig& cluster) {
  std::string script = std::string(kServiceFacts) + R"sh(cd /var/lib/inkmesh 2>/dev/null || exit 0
store() { [ ! -e "$1/data.mdb" ] || echo "store $(printf %s "$1" | base64 -w0)"; }
state() {
  service_facts "$1" || return 0
  [ -z "$2" ] || echo "status $(no_proxy='*' inkmesh status "$2" --json 2>/dev/null | base64 -w0)"
}
)sh";
  for (const NodeId& node : nodes) {
    script += "store " + shell_quoted(store_path(cluster, node)) + "\n";
    if (machine.installed() == nullptr) continue;
    const NodeSettings* const own = find_node(machine.installed()->nodes, node);
    script += "store " + shell_quoted(store_path(*machine.installed(), node)) + "\n";
    script += "state " + shell_quoted(node) + " " +
              shell_quoted(own != nullptr ? local_url(own->admin.value_or(own->client.listen)) : "") + "\n";
  }
  return script;
}

std::string token_preamble(const Folder& folder, ClusterConfig cluster) {
  if (!cluster.auth) return {};
  use_keys_in(folder.path(""), cluster);
  return "export INKMESH_TOKEN=" + shell_quoted(own_admin_token(cluster)) + "\n";
}

std::string watch_script(const NodeSettings& node) {
  const auto status_at = [](const Address& listen) {
    return "no_proxy='*' inkmesh status " + shell_quoted(local_url(listen)) + " --json";
  };
  return with_arguments({node.id}, kServiceFacts) + R"sh(service_facts "$1"
! systemctl --quiet is-active "inkmesh-restart@$1" || echo "waiting $1"
)sh" + (node.admin ? status_at(*node.admin) + " 2>/dev/null || " : "") +
         status_at(node.client.listen);
}

}  // namespace inkmesh::cli::setup
