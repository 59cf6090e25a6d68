#include "services/tokens/list_sweep.h"

#include <cstddef>
#include <set>
#include <utility>
#include <variant>

#include "access/board_name.h"
#include "base/text.h"
#include "model/removal_marks.h"
#include "services/tokens/list_entries.h"

namespace inkmesh::node {
namespace {

constexpr std::size_t kChannelsPerListStep = 256;
constexpr std::size_t kListPageBytes = std::size_t{512} << 10;
constexpr std::size_t kListPageStrokes = 1024;

void add_deleted(store::Store& store, const Channel& list, std::set<Channel>& deleted) {
  Read read{0, list, {}, kListPageBytes, kListPageStrokes, {}, {}, Read::Removed::in_place, true};
  for (bool has_more = true; has_more;) {
    const ReadDone page = store.read(read);
    has_more = page.more;
    LookUp own;
    for (const StrokePtr& entry : page.strokes) {
      read.after.raise(entry->origin, entry->seq);
      if (core::is_forgotten(page.forgotten, entry->origin, entry->seq)) continue;
      if (Channel drawing = drawing_listed_in(entry->data); list_with(drawing) == list)
        own.channels.push_back(std::move(drawing));
    }
    const auto found = std::get<LookedUp>(store.ask(own));
    for (std::size_t at = 0; at < own.channels.size(); ++at) {
      if (found.channels[at].deletion) deleted.insert(own.channels[at]);
    }
  }
}

}  // namespace

ListsSwept sweep_lists(store::Store& store, std::vector<HashRange> ranges) {
  auto listed = std::get<ChannelsListed>(store.ask(ListChannels{std::move(ranges), kChannelsPerListStep}));
  std::set<Channel> deleted;
  for (const ListedChannel& channel : listed.channels) {
    if (starts_with(channel.name, board::kListPrefix) && drawing_of(channel.name) == channel.name)
      add_deleted(store, channel.name, deleted);
  }
  return {{deleted.begin(), deleted.end()}, std::move(listed.rest)};
}

}  // namespace inkmesh::node
