// Two updates of Yjs: the first two bytes are the size of the first one. What is read is written to the same meaning, a
// merged update has what both have, and compacting changes no summary.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "target.h"
#include "yjs/compact.h"
#include "yjs/merge_plan.h"
#include "yjs/summary.h"
#include "yjs/update.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;
using fuzz::expect;

/// The shortest struct has two bytes. It is stored in a vector that grows by doubling.
constexpr fuzz::Growth kGrowth{2 * sizeof(Struct), 4096};

std::optional<Update> read_within(std::string_view bytes) {
  auto update = fuzz::within(kGrowth, bytes.size(), [bytes] { return read(bytes); });
  if (const auto* refusal = std::get_if<Refusal>(&update)) {
    expect(refusal->reason != nullptr);
    return std::nullopt;
  }
  return std::get<Update>(std::move(update));
}

Summary summary_of(const Update& update) {
  Summary summary;
  summary.add(update);
  return summary;
}

/// Writes the update, and checks that clients can read it.
std::string check_written(const Update& update) {
  std::string bytes = write(update);
  const auto again = read_within(bytes);
  expect(again.has_value() && write(*again) == bytes);
  expect(summary_of(*again) == summary_of(update));
  return bytes;
}

void check_compacted(Update update) {
  const Summary summary = summary_of(update);
  expect(summary.has(update));
  compact(update, summary.deleted());
  const std::string once = check_written(update);
  expect(summary_of(update) == summary && weigh(once, update.deletions).waste_bytes == 0);
  expect(summary.has(summary.news_in(update)) && summary_of(Summary().news_in(update)) == summary);
  auto again = read_within(once);
  compact(*again, summary.deleted());
  expect(write(*again) == once);
}

/// A client that has half of each Yjs client's clocks gets the others.
void check_newer(const Update& update) {
  const Summary summary = summary_of(update);
  StateVector vector = summary.state_vector();
  expect(newer(update, vector).structs.size() <= update.structs.size());
  for (Id& known : vector)
    known.clock = (known.clock + 1) / 2;
  const Update rest = newer(update, vector);
  check_written(rest);
  Summary sum = summary_of(rest);
  for (const Id& known : vector) {
    Struct part;
    part.id.client = known.client;
    part.length = known.clock;
    sum.add(Update{{part}, {}});
  }
  expect(sum == summary);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto both = fuzz::text_of(bytes + 2, size - 2);
  const std::size_t first_size = bytes[0] | std::size_t{bytes[1]} << 8U;
  const auto first = read_within(both.substr(0, first_size));
  const auto second = read_within(both.substr(std::min(first_size, both.size())));
  for (const auto& update : {first, second}) {
    if (!update) continue;
    check_written(*update);
    check_compacted(*update);
    check_newer(*update);
  }
  if (!first || !second) return 0;
  Summary sum = summary_of(*first);
  sum.add(*second);
  const Update merged = merge({*first, *second});
  expect(summary_of(merged) == sum && summary_of(merge({*second, *first})) == sum);
  check_written(merged);
  check_compacted(merged);
  return 0;
}
