// What a server sends to a person of `inkmesh bench`, from the answer to her handshake on, and the names of drawings that a cluster lists.
#include <sys/socket.h>
#include <sys/un.h>

#include <string>

#include "base/descriptor.h"
#include "cli/bench/bottleneck.h"
#include "cli/bench/own_drawings.h"
#include "generator/drawing.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

constexpr std::uint32_t kStrokesDrawn = 4;

/// A socket without a file or a port, whose name the kernel chooses.
bench::Target listen_locally(const Descriptor& listener) {
  const sockaddr unnamed{AF_UNIX, {}};
  expect(bind(listener.get(), &unnamed, sizeof unnamed.sa_family) == 0 && listen(listener.get(), 1) == 0);
  bench::Target target;
  target.endpoint.size = sizeof(sockaddr_un);
  expect(getsockname(listener.get(), reinterpret_cast<sockaddr*>(&target.endpoint.address), &target.endpoint.size) ==
         0);
  target.headers = [](std::uint32_t) { return "Host: node\r\n"; };
  return target;
}

void read_answers(std::string_view answers) {
  const Descriptor listener(socket(AF_UNIX, SOCK_STREAM, 0));
  const auto dialect = bench::make_inkmesh_dialect("token");
  bench::Drawing drawing({listen_locally(listener)}, *dialect, "run");
  drawing.add({{0, 0, true, true, false}});
  drawing.fleet().turn(0);
  const Descriptor server(accept(listener.get(), nullptr, nullptr));
  drawing.start({{0}, 0, kStrokesDrawn, 1, 1, UINT64_MAX});
  drawing.stop();
  try {
    // In two parts, so that a frame may be incomplete.
    for (const std::string_view part : {answers.substr(0, answers.size() / 2), answers.substr(answers.size() / 2)}) {
      send(server.get(), part.data(), part.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      drawing.fleet().turn(0);
    }
  } catch (const bench::RequestRefused& refusal) {
    cli::measure::bottleneck_of(refusal);
  } catch (const bench::RunFailed& failure) {
    expect(*failure.what() != '\0');
  }
  if (const auto& refusal = drawing.refusal()) cli::measure::bottleneck_of(*refusal);
  expect(drawing.ledger().delivered() + drawing.ledger().skipped() <= kStrokesDrawn);
  expect(drawing.unacknowledged() <= kStrokesDrawn && drawing.joining() <= 1);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string text(fuzz::text_of(bytes, size));
  read_answers(text);
  const std::string run = cli::measure::run_prefix_of(text);
  expect(run.empty() || (text.rfind(run, 0) == 0 && text.find("-drawing-") != std::string::npos));
  return 0;
}
