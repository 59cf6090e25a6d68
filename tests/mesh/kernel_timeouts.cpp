// The linker sends all calls of setsockopt() to this file.
#include "kernel_timeouts.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <atomic>

namespace inkmesh::mesh {
namespace {

std::atomic<bool> has_kernel_timeout{true};

}  // namespace

WithoutKernelTimeout::WithoutKernelTimeout() {
  has_kernel_timeout = false;
}

WithoutKernelTimeout::~WithoutKernelTimeout() {
  has_kernel_timeout = true;
}

int original_set_option(int socket, int level, int name, const void* value, socklen_t size) asm("__real_setsockopt");
int set_option(int socket, int level, int name, const void* value, socklen_t size) asm("__wrap_setsockopt");

int set_option(int socket, int level, int name, const void* value, socklen_t size) {
  if (level == IPPROTO_TCP && name == TCP_USER_TIMEOUT && !has_kernel_timeout) return 0;
  return original_set_option(socket, level, name, value, size);
}

}  // namespace inkmesh::mesh
