// Two updates of Yjs: the first two bytes are the size of the first one. What is read is written to the same meaning, a
// merged update has what both have, and compacting changes no summary. Streams agree with that, and pieces keep their limits.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/yjs/combine.h"
#include "services/yjs/compact.h"
#include "services/yjs/contradiction.h"
#include "services/yjs/deleted_clocks.h"
#include "services/yjs/merge_plan.h"
#include "services/yjs/outline.h"
#include "services/yjs/reference.h"
#include "services/yjs/summary.h"
#include "services/yjs/update.h"
#include "services/yjs/update_reader.h"
#include "target.h"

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

SharedBytes shared(std::string_view bytes) {
  return std::make_shared<const std::string>(bytes);
}

/// Of bytes that the library has written.
Outline regular_outline(std::string_view bytes) {
  auto outline = outline_of(bytes);
  expect(std::holds_alternative<Outline>(outline) && std::get<Outline>(outline).is_regular);
  return std::get<Outline>(std::move(outline));
}

/// `update`: what read() has made of the bytes.
void check_outline(std::string_view bytes, const std::optional<Update>& update) {
  const auto read = fuzz::within(kGrowth, bytes.size(), [bytes] { return outline_of(bytes); });
  const auto* const outline = std::get_if<Outline>(&read);
  expect((outline != nullptr) == update.has_value());
  if (outline == nullptr) return;
  Summary summary;
  summary.add(*outline);
  expect(summary == summary_of(*update) && summary.ranges() == outline->ranges() && summary.lacking(*outline).empty());
  const Outline receipt = regular_outline(receipt_for(*outline));
  expect(receipt.inserted == outline->inserted && receipt.deletions == outline->deletions);
}

ClockSet clocks_with_content(const std::vector<SharedBytes>& updates) {
  ClockSet clocks;
  for (const SharedBytes& update : updates) {
    UpdateReader reader(*update);
    for (Struct part; reader.next_struct(part);) {
      if (part.has_content()) clocks.add(part.range());
    }
  }
  return clocks;
}

/// `sum`: of the updates.
void check_combined(const std::vector<SharedBytes>& updates, const Summary& sum, const PieceSize& size) {
  for (const bool keeps_deleted : {false, true}) {
    std::vector<SharedBytes> pieces;
    Summary of_pieces;
    for (const std::string& piece : combine(updates, {nullptr, nullptr, keeps_deleted}, size)) {
      const Outline outline = regular_outline(piece);
      expect(outline.parts() <= size.parts && (piece.size() <= size.bytes || outline.parts() <= 1));
      for (const ClockRange& range : outline.inserted)
        expect(of_pieces.inserted().count(range) == 0);
      of_pieces.add(outline);
      pieces.push_back(shared(piece));
    }
    expect(of_pieces == sum);
    const ClockSet content = clocks_with_content(pieces);
    if (keeps_deleted) expect(content == clocks_with_content(updates));
    for (const auto& [first, end] : sum.deleted().ranges())
      expect(keeps_deleted || content.count({first, end}) == 0);
  }
}

void check_derived(const std::vector<SharedBytes>& updates, const Outline& all) {
  DeletedClocks deleted;
  for (const SharedBytes& update : updates)
    deleted.add(update);
  expect(deleted.has_all(all.deletions));
  const bool each = std::all_of(all.inserted.begin(), all.inserted.end(),
                                [&deleted](const ClockRange& range) { return deleted.has_all({range}); });
  expect(deleted.has_all(all.inserted) == each);
  Selection for_reader;
  for_reader.deleted = std::make_shared<const Deletions>(deleted.beyond({}));
  expect(regular_outline(combine(updates, for_reader).front()).inserted == all.inserted);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto both = fuzz::text_of(bytes + 2, size - 2);
  const std::size_t first_size = bytes[0] | std::size_t{bytes[1]} << 8U;
  const auto first_bytes = both.substr(0, first_size);
  const auto second_bytes = both.substr(first_bytes.size());
  const auto first = read_within(first_bytes);
  const auto second = read_within(second_bytes);
  check_outline(first_bytes, first);
  check_outline(second_bytes, second);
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
  const std::vector updates{shared(first_bytes), shared(second_bytes)};
  check_combined(updates, sum, {});
  expect(find_contradiction({updates[0]}, {updates[1]}).has_value() ==
         find_contradiction({updates[1]}, {updates[0]}).has_value());
  expect(!find_contradiction({updates[0]}, {updates[0]}));
  check_combined(updates, sum, {1 + size % 150, 1 + first_size % 7});
  check_derived(updates, regular_outline(combine(updates, {}).front()));
  return 0;
}
