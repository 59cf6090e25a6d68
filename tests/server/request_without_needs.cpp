// Not a part of the test program: CTest compiles this file alone, see CMakeLists.txt.
#include "server/client_protocol.h"

namespace inkmesh::server {

struct Rename {
  ConnId conn = 0;
  Channel channel;
};

#ifndef WITHOUT_NEEDS
template <>
inline constexpr Needs<Rename> needs<Rename>{Right::write, CountsAs::publish, no_bytes, no_fault};
#endif

struct Renames : ClientProtocol {
  std::optional<SendError> rename(ClientState& client) {
    return pass_on<Rename>(client, client.access, Rename{0, "drawing_a"}, 0);
  }
};

}  // namespace inkmesh::server
