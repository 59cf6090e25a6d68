// A frame of a mesh link. It is refused, or the same after encoding and decoding. The bytes may differ, because a name
// can be written out where a reference would do.
#include "inkmesh/stroke.h"
#include "target.h"
#include "wire/mesh_codec.h"

namespace {

/// Lists reserve memory for their announced length, and lists may contain lists. The worst case is a frame of one-byte
/// messages that begins with a run of five-byte strokes.
constexpr std::size_t kRunGrowth = (sizeof(inkmesh::Stroke) + 4 * sizeof(void*) + inkmesh::kChannelBytesMax) / 5;
constexpr inkmesh::fuzz::Growth kGrowth{sizeof(inkmesh::LinkMessage) + kRunGrowth, 1024};

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  const auto text = fuzz::text_of(bytes, size);
  const auto frame = fuzz::within(kGrowth, size, [&] { return wire::decode_frame(text); });
  if (!frame) return 0;
  const std::string again = wire::encode(*frame);
  fuzz::expect(again.size() <= size);
  if (again == text) return 0;
  const auto back = wire::decode_frame(again);
  fuzz::expect(back && wire::encode(*back) == again);
  return 0;
}
