#include "node/process/version.h"

#include <filesystem>

#include "base/text.h"

namespace inkmesh::node {

const char* version() {
  return INKMESH_VERSION;
}

bool is_program_replaced(const std::string& process) {
  std::error_code is_hidden;
  return ends_with(std::filesystem::read_symlink("/proc/" + process + "/exe", is_hidden).native(), " (deleted)");
}

}  // namespace inkmesh::node
