#include "cli/common/archive.h"

#include <cstdlib>
#include <stdexcept>
#include <string>

#include "access/openssl_config.h"

#ifdef __GLIBC__
#include <nss.h>
#endif

namespace inkmesh::cli {
namespace {

constexpr const char* kLauncherVariable = "INKMESH_LAUNCHER";

std::string& own_program_path() {
  static std::string path = "/proc/self/exe";
  return path;
}

/// Replaces /etc/nsswitch.conf by the sources that the C library has built in.
void use_built_in_name_services() {
#ifdef __GLIBC__
  if (__nss_configure_lookup("hosts", "files dns") != 0 || __nss_configure_lookup("passwd", "files") != 0)
    throw std::runtime_error("the archive's C library cannot look up names. Unpack the archive again");
#endif
}

}  // namespace

void adapt_to_archive() {
  const char* const launcher = std::getenv(kLauncherVariable);
  if (launcher == nullptr) return;
  own_program_path() = launcher;
  // A child process may start an inkmesh that is not from the archive.
  ::unsetenv(kLauncherVariable);
  use_built_in_name_services();
  access::ignore_system_openssl_config();
}

const char* own_program() {
  return own_program_path().c_str();
}

}  // namespace inkmesh::cli
