// inkmesh keygen: makes a node's key pair.
#include <iostream>
#include <string>

#include "access/node_key.h"
#include "cli/common/commands.h"
#include "cli/common/usage_error.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {

int run_keygen(const KeygenArguments& arguments) {
  if (!valid_node_id(arguments.node)) {
    throw UsageError("expected the id of a node, 1 to 32 of A-Z a-z 0-9 _ -, found \"" + arguments.node + "\"");
  }
  const access::NodeKey key = access::NodeKey::generate();
  const std::string path = arguments.folder + "/" + arguments.node + ".key";
  key.save(path);
  std::cout << "key: \"" << key.public_text() << "\"\n";
  std::cerr << "The private key is in " << path << ": key_file must name it, and it must stay on this server.\n"
            << "Add the line above to " << arguments.node << " in the cluster file of all servers.\n";
  return kOk;
}

}  // namespace inkmesh::cli
