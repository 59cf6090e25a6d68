#include "cli/init/logins.h"

#include <algorithm>

#include "base/ip_network.h"
#include "cli/common/subprocess.h"
#include "cli/init/text_lines.h"
#include "node/process/host_names.h"

namespace inkmesh::cli::setup {
namespace {

Lines login_lines(const Folder& folder) {
  return split_lines(folder.has(kLoginsFile) ? folder.read(kLoginsFile) : "");
}

/// After a server was replaced, its name may lead to its successor.
bool leads_elsewhere(const std::string& name, const std::string& host, const std::set<std::string>& hosts) {
  const std::string target = ssh_settings(name)["hostname"];
  if (target.empty()) return false;
  const Lines addresses = parse_network(target) ? Lines{target} : node::look_up_names({{target, 1}})[target];
  const auto is_of_cluster = [&hosts](const std::string& address) { return hosts.count(address) != 0; };
  return std::count(addresses.begin(), addresses.end(), host) == 0 &&
         std::any_of(addresses.begin(), addresses.end(), is_of_cluster);
}

}  // namespace

std::map<std::string, std::string> ssh_settings(const std::string& name) {
  std::map<std::string, std::string> settings;
  for (const std::string& line : split_lines(run_subprocess({{"ssh", "-G", "--", name}}).output)) {
    if (const Lines words = split_words(line); words.size() >= 2) settings.emplace(words[0], words[1]);
  }
  return settings;
}

void note_login(const Folder& folder, const std::string& host, const std::string& given) {
  if (parse_network(given) || given.front() == '[') return;
  Lines lines = login_lines(folder);
  const auto is_replaced = [&](const std::string& line) {
    const Lines words = split_words(line);
    return words.size() >= 2 && (words[0] == host || words[1] == given);
  };
  lines.erase(std::remove_if(lines.begin(), lines.end(), is_replaced), lines.end());
  lines.push_back(host + " " + given);
  folder.write(kLoginsFile, join_lines(lines));
}

std::string login_name(const Folder& folder, const std::string& host, const std::set<std::string>& hosts) {
  for (const std::string& line : login_lines(folder)) {
    const Lines words = split_words(line);
    if (words.size() >= 2 && words[0] == host && !leads_elsewhere(words[1], host, hosts)) return words[1];
  }
  return {};
}

}  // namespace inkmesh::cli::setup
