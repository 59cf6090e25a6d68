// The record of a node's state, given without its checksum. It is refused, or what is read from it can be written and read again.
#include <string>

#include "inkmesh/node_state.h"
#include "target.h"

namespace {

/// A list of strings with one letter, while its vector grows.
constexpr inkmesh::fuzz::Growth kGrowth{4 * sizeof(std::string), 8192};

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  const std::string fields = ' ' + std::string(fuzz::text_of(bytes, size));
  const std::string record = std::to_string(data_hash(fields, nullptr)) + fields;
  const auto state = fuzz::within(kGrowth, size, [&] { return decode_state(record); });
  if (!state) return 0;
  const std::string written = encode_state(*state);
  const auto again = decode_state(written);
  fuzz::expect(again && encode_state(*again) == written);
  return 0;
}
