#include "cli/common/service.h"

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <stdexcept>

#include "cli/common/usage_error.h"
#include "inkmesh/stroke.h"

namespace inkmesh::cli {

Service::Service(const std::string& instance) : unit_("inkmesh@" + instance + ".service") {
  if (!valid_node_id(instance)) throw UsageError(instance + " is not the id of a node");
}

std::string Service::property(const std::string& name) const {
  const std::string command = "systemctl show --property=" + name + " --value " + unit_ + " 2>/dev/null";
  const std::unique_ptr<FILE, int (*)(FILE*)> output(::popen(command.c_str(), "re"), ::pclose);
  std::string line;
  for (int next = 0; output && (next = std::fgetc(output.get())) != EOF && next != '\n';)
    line.push_back(static_cast<char>(next));
  return line;
}

pid_t Service::main_pid() const {
  const std::string pid = property("MainPID");
  if (pid.empty())
    throw std::runtime_error("systemctl did not answer. This command restarts only nodes that systemd runs");
  return std::stoi(pid);
}

bool Service::is_in_use() const {
  const std::string state = property("ActiveState");
  return !state.empty() && (state != "inactive" || property("UnitFileState") == "enabled");
}

bool Service::is_changing() const {
  const std::string state = property("ActiveState");
  return state == "deactivating" || (state == "activating" && property("SubState") != "auto-restart");
}

void Service::restart() const {
  if (std::system(("systemctl try-restart " + unit_).c_str()) == 0) return;
  throw std::runtime_error(unit_ + " did not start again: its log has the reason (journalctl -u " + unit_ +
                           "). The other nodes do not restart until it accepts clients");
}

void Service::disable() const {
  if (std::system(("systemctl --quiet disable --now " + unit_).c_str()) != 0)
    throw std::runtime_error(unit_ + " cannot be stopped. Run the command as root");
}

}  // namespace inkmesh::cli
