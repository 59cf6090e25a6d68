// A Hello, the first message of every link: refused, or the one whose bytes these are.
#include "target.h"
#include "wire/mesh_codec.h"

namespace {

constexpr inkmesh::fuzz::Growth kGrowth{4, 1024};

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  const auto text = fuzz::text_of(bytes, size);
  const auto hello = fuzz::within(kGrowth, size, [&] { return wire::decode_hello(text); });
  const bool is_outdated = fuzz::within(kGrowth, size, [&] { return wire::is_outdated(text); });
  if (!hello) return 0;
  fuzz::expect(is_outdated != ((hello->profile.capabilities & kRequiredCapabilities) == kRequiredCapabilities));
  // Later releases may add bytes to a profile.
  const std::string again = wire::encode(*hello);
  fuzz::expect(again == text.substr(0, again.size()) && wire::sender_of(text) == hello->node);
  return 0;
}
