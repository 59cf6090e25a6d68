#include "newest_readers.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/cluster/timing.h"
#include "support/painting.h"

namespace inkmesh::sim {
namespace {

constexpr unsigned kNewestReads = 200;
constexpr SimUs kNewestPatienceUs = 4_s;
constexpr SimUs kRecoveringUs = 1_s;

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

/// False for a stroke that has been removed by now, because a node may know of that through a gap.
bool is_lasting(const Checker::ChannelRecord& record, const Strokes& copies) {
  return std::none_of(copies.begin(), copies.end(), [&record](const StrokePtr& copy) {
    return record.removed.has(copy->origin, copy->seq) || record.lost.count({copy->origin, copy->seq}) != 0;
  });
}

}  // namespace

NewestRead::NewestRead(World& world, NodeIndex node, Channel channel, std::uint32_t count, ConnKind kind,
                       bool is_viewer)
    : world_(world),
      node_(world.node(node)),
      node_starts_(node_.starts()),
      channel_(std::move(channel)),
      count_(count) {
  if (is_viewer) {
    // The store of a loaded channel may be ahead of its reports.
    const std::vector<StoredHead> loaded = node_.core().committed(channel_);
    for (const StoredHead& head : loaded.empty() ? node_.store().heads() : loaded) {
      if (head.channel == channel_) hidden_upto_.set(head.origin, head.seq);
    }
  }
  if (kind == ConnKind::http) {
    const HistoryRequest request{0, channel_, newest(count), false, false, false, {}, !is_viewer};
    node_.server().ask_history(request, [this](const HistoryPage& page) {
      entries_ = page.strokes;
      check(page.cursor, page.complete);
    });
    return;
  }
  conn_ = node_.server().open(*this, 1, kind);
  node_.feed(Subscribe{conn_, 1, channel_, newest(count), !is_viewer});
  world.agenda().after(kNewestPatienceUs, [this] { close(); });
}

void NewestRead::close() {
  if (node_.up() && node_.starts() == node_starts_) node_.server().close(conn_);
}

void NewestRead::receive(std::uint64_t /*session*/, const Effect& effect) {
  if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) {
    entries_.insert(entries_.end(), deliver->strokes.begin(), deliver->strokes.end());
  } else if (const auto* live = std::get_if<SendLive>(&effect)) {
    check(live->cursor, live->complete);
    close();
  }
}

void NewestRead::check_viewer() {
  const auto record = world_.checker().channels().find(channel_);
  if (record == world_.checker().channels().end()) return;
  for (const StrokePtr& removal : record->second.removals) {
    if (removal->seq > hidden_upto_.at(removal->origin) ||
        record->second.lost.count({removal->origin, removal->seq}) != 0)
      continue;
    for (const StrokePtr& entry : entries_) {
      if (entry->data.empty() || !removal->removes->has(entry->origin, entry->seq)) continue;
      world_.checker().violation(channel_, node_.id() + " gives a viewer " + painting::place_of(*entry) +
                                               ", although it has its removal " + painting::place_of(*removal));
    }
  }
}

/// The reader may lack a stroke only if it paints `count_` newer ones.
void NewestRead::check(const Cursor& cursor, bool complete) {
  complete_ = complete;
  check_viewer();
  const auto record = world_.checker().channels().find(channel_);
  if (!complete || record == world_.checker().channels().end() || record->second.delete_asked) return;
  const Strokes painted = painting::drawing(entries_);
  std::set<std::string> shapes;
  for (const StrokePtr& stroke : painted)
    shapes.insert(painting::shape(*stroke));
  for (const auto& [op, copies] : record->second.copies) {
    const StrokePtr& stroke = *std::min_element(copies.begin(), copies.end(), painting::is_earlier);
    const auto newer = painted.end() - std::upper_bound(painted.begin(), painted.end(), stroke, painting::is_earlier);
    if (newer >= count_ || stroke->seq > cursor.at(stroke->origin) || !is_lasting(record->second, copies)) continue;
    if (shapes.count(painting::shape(*stroke)) != 0) continue;
    world_.checker().violation(channel_, node_.id() + " calls the last " + std::to_string(count_) +
                                             " strokes complete " + (conn_ == 0 ? "in a page" : "for a subscriber") +
                                             " with " + std::to_string(painted.size()) + ", and without " +
                                             painting::place_of(*stroke));
  }
}

NewestReads::NewestReads(World& world, Random random) : world_(world), random_(random) {
  for (unsigned i = 0; i < kNewestReads; ++i)
    world.agenda().at(random_.below(world.options().faults_us), [this] { read(); });
}

void NewestReads::read() {
  std::vector<Channel> channels;
  for (const auto& [channel, record] : world_.checker().channels()) {
    if (channel != kDeletionsChannel && !is_document(channel)) channels.push_back(channel);
  }
  std::vector<NodeIndex> nodes;
  std::vector<NodeIndex> troubled;
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    if (!world_.node(node).up() || !world_.node(node).server().takes_clients()) continue;
    nodes.push_back(node);
    if (!world_.node(node).healthy_since(world_.now() - std::min(world_.now(), kRecoveringUs)))
      troubled.push_back(node);
  }
  if (channels.empty() || nodes.empty()) return;
  const NodeIndex node = random_.pick(!troubled.empty() && random_.chance(500) ? troubled : nodes);
  const Channel& channel = random_.pick(channels);
  const auto count = static_cast<std::uint32_t>(random_.below(12));
  const std::vector<ConnKind> kinds = {ConnKind::text, ConnKind::stream, ConnKind::http};
  reads_.emplace_back(world_, node, channel, count, random_.pick(kinds), reads_.size() % 2 == 0);
}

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
