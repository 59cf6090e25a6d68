// An entry of the write-ahead log. Random bytes hardly ever have the right checksum, so all bytes are also decoded as
// the payload of a valid entry. The result: a refusal, or strokes that are equal after they are encoded and decoded
// again. The bytes need not be equal: a payload may repeat names that could be left out.
#include "store/common/record.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

/// A stroke with the names of the one before takes 39 bytes, and gets copies of both names in memory.
constexpr std::size_t kStrokesGrowth = (sizeof(Stroke) + 4 * sizeof(Append::Item) + kChannelBytesMax + 128) / 39 + 2;
constexpr fuzz::Growth kGrowth{kStrokesGrowth + fuzz::kRangesGrowth, 1024};

std::string entry_of(const std::vector<Append::Item>& items) {
  store::WalEntryWriter writer;
  writer.begin();
  for (const Append::Item& item : items)
    writer.add(item);
  std::uint64_t checksum = 0;
  return std::string(writer.finish(3, 3, checksum));
}

void try_payload(std::string_view payload) {
  store::WalEntry given;
  given.payload = payload;
  const auto decode = [&] { return store::strokes_of(given); };
  const auto items = fuzz::within(kGrowth, payload.size(), decode);
  if (!items) return;
  const std::string bytes = entry_of(*items);
  const auto entry = store::decode_wal_entry(bytes);
  expect(entry && entry->payload.size() <= payload.size() && entry->bytes() == bytes.size());
  const auto again = store::strokes_of(*entry);
  expect(again && again->size() == items->size() && entry_of(*again) == bytes);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto text = fuzz::text_of(bytes, size);
  const auto entry = fuzz::within({0, 0}, 0, [&] { return store::decode_wal_entry(text); });
  if (entry) try_payload(entry->payload);
  try_payload(text);
  return 0;
}
