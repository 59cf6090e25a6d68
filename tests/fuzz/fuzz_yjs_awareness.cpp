// The entries of an awareness message, and the same bytes as a signal of another node. Entries that two people send again
// and again are no news in the end.
#include <string>
#include <variant>

#include "services/yjs/awareness.h"
#include "services/yjs/awareness_state.h"
#include "target.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::yjs;
using fuzz::expect;

/// The shortest entry has 5 bytes. It is stored in a vector that grows by doubling. A state is copied once.
constexpr fuzz::Growth kGrowth{sizeof(AwarenessEntry), 4096};

void check_state(const AwarenessEntry& entry) {
  expect(name_in_state(entry.state).size() <= kAuthorNameBytesMax && asks_for_user(viewer_state(entry, "ann")));
  if (!asks_for_user(entry.state)) return;
  const std::string verified = with_verified_user(entry.state, "ann");
  expect(asks_for_user(verified) && with_verified_user(verified, "ann") == verified);
  expect(with_verified_user(verified, "bob") == with_verified_user(entry.state, ""));
}

void check_rules(const AwarenessEntries& entries) {
  Awareness awareness;
  Awareness::Sender ann{"ann"};
  awareness.take(ann, entries, 0);
  // Bob has an entry of his own, and sends those of others.
  Awareness::Sender bob{"bob", Awareness::Claim{kNumberMax + 1}, false};
  // Each message brings some news at most.
  std::size_t messages = 0;
  while (!awareness.take(bob, entries, 1).news.empty())
    expect(++messages <= entries.size());
  const auto all = [&awareness] { return awareness.newer({}, SIZE_MAX).entries; };
  const std::size_t there = all().size();
  expect(there <= kAwarenessEntriesMax && awareness.of("ann").size() + awareness.of("bob").size() == there);
  expect(awareness.left("ann", 3).size() + awareness.left("bob", 3).size() == there && all().empty());
  expect(awareness.advance(1'000'000).empty() && !awareness.next_ms().has_value());
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto text = fuzz::text_of(bytes, size);
  const auto parsed = fuzz::within(kGrowth, size, [text] { return read_awareness(text); });
  if (const auto* entries = std::get_if<AwarenessEntries>(&parsed)) {
    const std::string written = write_awareness(*entries);
    expect(std::get<AwarenessEntries>(read_awareness(written)) == *entries);
    for (const AwarenessEntry& entry : *entries) {
      expect(from_signal(signal_data(entry)) == entry);
      check_state(entry);
    }
    check_rules(*entries);
  }
  if (const auto entry = fuzz::within(kGrowth, size, [text] { return from_signal(text); })) {
    expect(from_signal(signal_data(*entry)) == entry);
  }
  return 0;
}
