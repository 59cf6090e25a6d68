// bench_floor: a minimal server for comparison (see server.h).
#include <csignal>
#include <exception>
#include <iostream>
#include <string_view>

#include "common/net.h"
#include "floor/server.h"

namespace {

constexpr const char* kUsage =
    "bench_floor [--log FILE] LISTEN [MESH PEER...]: a minimal WebSocket server that only copies strokes to "
    "subscribers.\n\n"
    "  bench_floor 127.0.0.1:8081 127.0.0.1:10081 127.0.0.1:10082 127.0.0.1:10083\n\n"
    "LISTEN is the address for clients, MESH the address for peers, and each PEER the MESH address of another node.\n"
    "With --log, it flushes strokes to the new FILE first, and acknowledges them when two nodes have done so.\n";

}  // namespace

int main(int argc, char** argv) {
  using namespace inkmesh::bench;
  FloorSettings settings;
  if (argc > 2 && std::string_view(argv[1]) == "--log") {
    settings.log = argv[2];
    argc -= 2;
    argv += 2;
  }
  if (argc < 2 || std::string_view(argv[1]).starts_with("-")) {
    std::cerr << kUsage;
    return argc == 2 && std::string_view(argv[1]) == "--help" ? 0 : 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  raise_descriptor_limit();
  try {
    settings.clients = parse_address(argv[1]);
    if (argc > 2) settings.mesh = parse_address(argv[2]);
    for (int i = 3; i < argc; ++i)
      settings.peers.push_back(parse_address(argv[i]));
    FloorServer(settings).run();
  } catch (const std::exception& error) {
    std::cerr << "bench_floor: " << error.what() << "\n";
    return 1;
  }
}
