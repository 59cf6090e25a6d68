// The data of strokes in the channel of a document, one a line. Released programs may have drawn there.
#include <string>

#include "services/yjs/stroke_data.h"
#include "target.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;
using fuzz::expect;
using Outcome = UpdateCollector::Outcome;

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  constexpr std::size_t kRoom = 2'000;
  auto lines = fuzz::text_of(bytes, size);
  UpdateCollector collector(kRoom);
  for (std::uint64_t stroke = 0; !lines.empty(); ++stroke) {
    const auto result = collector.take(fuzz::cut(lines, '\n'), "ws1~5k2m9x1q", stroke, stroke);
    expect(collector.bytes() <= kRoom && (collector.bytes() == 0) == collector.unfinished().empty());
    expect((result.outcome == Outcome::update) == !result.strokes.empty());
    if (result.outcome != Outcome::update) continue;
    expect(result.strokes.back() == stroke);
    const auto again = UpdateCollector(SIZE_MAX).take(to_stroke_data(result.update, "x", result.author).front(),
                                                      "ws1~5k2m9x1q", stroke, stroke);
    expect(again.outcome == Outcome::update && again.update == result.update && again.author == result.author);
  }
  return 0;
}
