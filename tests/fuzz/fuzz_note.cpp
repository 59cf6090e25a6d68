// A note between nodes, given as its key, a newline, and its data. It is refused, or comes back the same from a frame.
#include <algorithm>
#include <string>

#include "target.h"
#include "wire/mesh_codec.h"
#include "wire/note_codec.h"

namespace {

/// A list of channels with names of one letter, while its vector grows.
constexpr inkmesh::fuzz::Growth kGrowth{3 * sizeof(inkmesh::Channel), 1024};

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  const auto text = fuzz::text_of(bytes, size);
  const std::string_view key = text.substr(0, text.find('\n'));
  const std::string_view data = text.substr(std::min(key.size() + 1, size), kDataBytesMax);
  const SignalMessage signal{kDeletionsChannel, {"node", std::string(key), std::string(data)}};
  const auto note = fuzz::within(kGrowth, size, [&] { return wire::note_of(signal); });
  if (!note) return 0;
  const std::string sent = wire::encode(Frame{{signal}});
  const auto received = wire::decode_frame(sent);
  fuzz::expect(received && received->messages.size() == 1 && std::holds_alternative<Note>(received->messages[0]));
  fuzz::expect(wire::encode(*received) == sent && wire::encode(Frame{{*note}}) == sent);
  return 0;
}
