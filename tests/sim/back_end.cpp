#include "back_end.h"

#include <iterator>
#include <utility>
#include <variant>

#include "model/feed.h"

namespace inkmesh::sim {

BackEnd::BackEnd(World& world, Random random) : world_(world), random_(random) {
  act();
}

SimNode& BackEnd::any_node() {
  return world_.node(static_cast<NodeIndex>(random_.below(world_.size())));
}

void BackEnd::act() {
  if (is_stopped_) return;
  if (world_.now() >= ask_again_at_) ask_for_changes();
  for (const auto& [channel, entries] : work_)
    read(channel, entries);
  if (random_.chance(100)) ask_for_names(std::make_shared<Listing>(Listing{world_.now()}), {});
  world_.agenda().after(random_.between(20_ms, 300_ms), [this] { act(); });
}

void BackEnd::ask_for_changes() {
  SimNode& node = any_node();
  if (!node.up()) return;
  ask_again_at_ = world_.now() + 4_s;
  const ChangesWanted wanted{{}, {}, random_.between(1, 4 * world_.size())};
  const auto on_result = [this, id = node.id(), begun = world_.now(),
                          request = ++last_request_](const surveys::Result& result) {
    if (request != last_request_) return;
    ask_again_at_ = 0;
    if (!result.page || random_.chance(100)) return;  // the back end was killed before it stored the page
    const auto& page = std::get<surveys::FeedPage>(*result.page);
    take(page);
    if (!result.complete || page.more) return;
    complete_since_ = begun;
    for (const auto& [channel, record] : world_.checker().channels()) {
      if (core::is_listed(channel) && work_.count(channel) == 0)
        world_.checker().complete("the feed at " + id + " is", channel, rows_[channel], begun);
    }
  };
  node.survey({wanted, cursor_}, on_result);
}

void BackEnd::take(const surveys::FeedPage& page) {
  cursor_ = page.cursor;
  for (const DrawingEntry& entry : page.changes) {
    if (entry.channel.empty()) {
      deleted_.insert(core::id_text(entry));
    } else if (entry.version != core::version_of(rows_[entry.channel])) {
      work_[entry.channel] = ++entries_;
    }
  }
  for (auto item = work_.begin(); item != work_.end();)
    item = deleted_.count(core::id_text({item->first})) != 0 ? work_.erase(item) : std::next(item);
}

/// One read of a channel at a time, as real back ends do. An entry that arrives during the read needs another read.
void BackEnd::read(const Channel& channel, std::uint64_t entries) {
  SimNode& node = any_node();
  if (!node.up() || world_.now() < read_again_at_[channel]) return;
  read_again_at_[channel] = world_.now() + 4_s;
  const StartAt past_all_strokes{StartAt::Kind::since, {}, kNumberMax};
  node.server().ask_history(channel, past_all_strokes, [this, channel, entries](const HistoryPage& page) {
    read_again_at_.erase(channel);
    const auto item = work_.find(channel);
    if (!page.complete || item == work_.end() || item->second != entries) return;
    rows_[channel] = page.cursor;
    work_.erase(item);
  });
}

void BackEnd::ask_for_names(const std::shared_ptr<Listing>& listing, const Channel& after) {
  const SizesWanted wanted{SizesWanted::Kind::names, {false, {}, after, random_.between(1, 3)}};
  any_node().survey({wanted}, [this, listing, after](const surveys::Result& result) {
    if (!result.page) return;
    const auto& page = std::get<surveys::ListPage>(*result.page);
    listing->is_complete = listing->is_complete && result.complete;
    for (const DrawingEntry& entry : page.entries) {
      if (entry.channel <= after || !listing->channels.insert(entry.channel).second)
        world_.checker().violation(entry.channel, "the list has the drawing twice, or out of order");
    }
    if (!page.after.empty())
      return world_.agenda().after(1_ms, [this, listing, next = page.after] { ask_for_names(listing, next); });
    for (const auto& [channel, record] : world_.checker().channels()) {
      if (listing->is_complete && core::is_kind_of({}, channel) && listing->channels.count(channel) == 0)
        world_.checker().complete("the list is", channel, {}, listing->begun);
    }
  });
}

std::string BackEnd::lack(const std::map<Channel, Cursor>& stored) const {
  for (const auto& [channel, heads] : stored) {
    const bool knows_deletion = deleted_.count(core::id_text({channel})) != 0;
    const Checker::ChannelRecord& record = world_.checker().channels().at(channel);
    if (record.deleted && !knows_deletion) return "the deletion of " + channel;
    if (knows_deletion || work_.count(channel) != 0) continue;
    const auto row = rows_.find(channel);
    if (!(row == rows_.end() ? Cursor() : row->second).covers(heads)) return "strokes of " + channel;
  }
  return {};
}

void BackEnd::finish() {
  std::map<Channel, Cursor> stored;
  for (const auto& [channel, record] : world_.checker().channels()) {
    if (core::is_listed(channel)) stored[channel] = world_.checker().stored(channel);
  }
  const SimUs begun = world_.now();
  // While a listed node is lost, no read may be complete. Then it is enough that the drawing waits for one.
  const bool can_complete = !world_.options().lose_one_for_good;
  const auto is_done = [&] {
    return (!can_complete || (complete_since_ >= begun && work_.empty())) && lack(stored).empty();
  };
  while (!world_.failed() && !is_done() && world_.now() < begun + 60_s)
    world_.run_for(100_ms);
  if (!world_.failed() && !is_done()) {
    const std::string missing = lack(stored);
    world_.checker().violation({},
                               "a back end lacks " + (missing.empty() ? "a complete answer" : missing) + " in the end");
  }
  is_stopped_ = true;
}

}  // namespace inkmesh::sim
