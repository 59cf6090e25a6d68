// The way forward when nothing listens at the address that a command was given.
#pragma once

#include <string>

namespace inkmesh::cli {

/// The message of a failed command, with advice if it ends with a refused connection.
inline std::string with_listener_advice(const std::string& failure) {
  const std::string refused = ": Connection refused";
  if (failure.size() < refused.size() || failure.substr(failure.size() - refused.size()) != refused) return failure;
  return failure +
         ". No node listens there. Use the address of another node, or the client address that 'inkmesh check FILE' "
         "prints. On a server, systemctl status 'inkmesh@*' shows whether its node runs or still opens its store. "
         "'inkmesh dev' starts a cluster on this machine";
}

}  // namespace inkmesh::cli
