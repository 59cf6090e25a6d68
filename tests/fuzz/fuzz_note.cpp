// A message in the text form of release 0.3.0, given as its key, a newline, and its data. It is refused, or survives both encodings.
#include <algorithm>
#include <string>

#include "target.h"
#include "wire/mesh_codec.h"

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
  if (!valid_client(key)) return 0;
  const std::string sent = wire::encode(Frame{{signal}});
  const auto received = fuzz::within(kGrowth, size, [&] { return wire::decode_frame(sent); });
  if (!received) return 0;
  const auto again = wire::decode_frame(wire::encode(*received));
  fuzz::expect(again && wire::encode_legacy(*again) == sent);
  return 0;
}
