// The names under which ssh knows the machines. The cluster file has addresses, but ssh_config and known_hosts go by the name.
#pragma once

#include <map>
#include <set>
#include <string>

#include "cli/init/setup_folder.h"

namespace inkmesh::cli::setup {

/// At the top of the folder: a line "ADDRESS NAME" for each machine that was given by name.
inline constexpr const char* kLoginsFile = "logins";

/// What ssh would use for that name, by its keywords in lower case. Empty without ssh.
std::map<std::string, std::string> ssh_settings(const std::string& name);

/// `given`: as the operator has typed it. An address needs no entry.
void note_login(const Folder& folder, const std::string& host, const std::string& given);

/// The noted name of `host`. Empty if it has none, or if the name leads to another one of `hosts` by now.
std::string login_name(const Folder& folder, const std::string& host, const std::set<std::string>& hosts);

}  // namespace inkmesh::cli::setup
