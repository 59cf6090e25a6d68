#include "newest_readers.h"

#include <algorithm>
#include <memory>
#include <string>

#include "core/cluster/timing.h"
#include "support/painting.h"

namespace inkmesh::sim {
namespace {

/// A reader can miss the removal only if the stroke came to its node later, or the clocks were wrong.
void check_removed_strokes(World& world, const SimClient& client, const Channel& channel) {
  const SimClient::Subscription& subscription = client.subscription(channel);
  for (const StrokePtr& stroke : painting::drawing(subscription.strokes)) {
    if (stroke->seq > subscription.at_node.at(stroke->origin)) continue;
    for (const StrokePtr& removal : world.checker().channels().at(channel).removals) {
      const bool is_missed =
          removal->seq <= subscription.start.at(removal->origin) && removal->removes->has(stroke->origin, stroke->seq);
      if (!is_missed || removal->ts + core::kClockErrorUs < stroke->ts) continue;
      world.checker().violation(channel, client.name() + " shows " + painting::place_of(*stroke) +
                                             " and has started after its removal " + painting::place_of(*removal));
    }
  }
}

struct NewestPages {
  Strokes entries;
  bool has_ended = false;
};

void read_newest_pages(SimNode& node, const Channel& channel, const StartAt& start,
                       const std::shared_ptr<NewestPages>& pages) {
  node.server().ask_history(channel, start, [&node, channel, pages](const HistoryPage& page) {
    pages->entries.insert(pages->entries.end(), page.strokes.begin(), page.strokes.end());
    pages->has_ended = !page.more;
    if (page.more) read_newest_pages(node, channel, {StartAt::Kind::cursor, page.cursor}, pages);
  });
}

void compare_with_full_reader(World& world, NodeIndex node, const Channel& channel, std::size_t count) {
  const auto read = [&](const std::string& name, const StartAt& start) -> const SimClient::Subscription& {
    SimClient& client = world.client(name + std::to_string(world.clients().size()), node);
    client.subscribe(channel, start);
    if (!world.run_until_true([&] { return client.subscription(channel).live; }, 20_s))
      world.checker().violation(channel, client.describe(channel));
    return client.subscription(channel);
  };
  const SimClient::Subscription& full = read("full", {});
  const Cursor seen = full.seen;
  const bool was_complete = full.complete;
  const SimClient::Subscription& last = read("last", newest(count));
  const auto pages = std::make_shared<NewestPages>();
  read_newest_pages(world.node(node), channel, newest(count), pages);
  if (!world.run_until_true([&] { return pages->has_ended; }, 20_s))
    world.checker().violation(channel, world.node(node).id() + " does not answer with the newest strokes", "history");
  // Nodes remove old strokes by themselves.
  if (!was_complete || full.seen != seen || last.seen != seen) return;
  const Strokes* const readers[] = {&last.strokes, &pages->entries};
  for (const Strokes* const got : readers) {
    std::string fault = painting::newest_fault(full.strokes, *got, count);
    if (painting::drawing(*got).size() > count && !painting::has_early_removal(full.strokes)) fault = "paints more";
    if (fault.empty()) continue;
    world.checker().violation(channel, "a reader of the last " + std::to_string(count) + " strokes at " +
                                           world.node(node).id() + " " + fault);
  }
}

}  // namespace

void check_newest_readers(World& world, Random random) {
  for (const auto& [channel, record] : world.checker().channels()) {
    if (record.delete_asked || channel == kDeletionsChannel || is_document(channel)) continue;
    for (const auto& client : world.clients()) {
      const auto found = client->subscriptions().find(channel);
      if (found != client->subscriptions().end() && found->second.from.kind == StartAt::Kind::last)
        check_removed_strokes(world, *client, channel);
    }
    for (const std::uint64_t count_max : {4U, 100U}) {
      const auto node = static_cast<NodeIndex>(random.below(world.size()));
      if (!world.failed() && world.node(node).up() && world.node(node).server().takes_clients())
        compare_with_full_reader(world, node, channel, random.below(count_max));
    }
  }
}

}  // namespace inkmesh::sim
