// The kernel ends a link whose bytes stay unread for kTcpMaxRetransmit. It measures that in real time, whatever a test has done to the
// clock, so a stall of the process would end every link with a backlog. Here links have no such timeout. The linker sends all calls of
// setsockopt() to this file.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace inkmesh::mesh::test {

int original_set_option(int socket, int level, int name, const void* value, socklen_t size) asm("__real_setsockopt");
int set_option(int socket, int level, int name, const void* value, socklen_t size) asm("__wrap_setsockopt");

int set_option(int socket, int level, int name, const void* value, socklen_t size) {
  if (level == IPPROTO_TCP && name == TCP_USER_TIMEOUT) return 0;
  return original_set_option(socket, level, name, value, size);
}

}  // namespace inkmesh::mesh::test
