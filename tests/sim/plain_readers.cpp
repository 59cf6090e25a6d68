#include "plain_readers.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "newest_readers.h"
#include "support/painting.h"

namespace inkmesh::sim {
namespace {

constexpr std::size_t kMovingReaders = 4;
constexpr unsigned kReaderMoves = 80;

bool is_drawing(const Channel& channel) {
  return channel != kDeletionsChannel && !is_document(channel);
}

/// What is wrong with the strokes that a reader has appended over time, if the log has these entries in the end.
std::string fault_of_mover(const PlainReader& reader, const Strokes& entries) {
  std::set<std::string> kept;
  for (const StrokePtr& entry : entries) {
    if (!entry->data.empty()) kept.insert(painting::place_of(*entry));
  }
  std::map<std::pair<ClientName, Op>, std::string> places;
  std::set<std::string> shapes;
  for (const StrokePtr& stroke : reader.shown()) {
    const std::string place = painting::place_of(*stroke);
    const auto [first, is_new] = places.try_emplace({stroke->client, stroke->op}, place);
    // A copy that was lost before its acknowledgement is no reason to withhold the retry.
    if (!is_new && (first->second == place ||
                    (kept.count(first->second) != 0 && reader.unknown_later().count(first->second) == 0)))
      return "has got " + first->second + " again as " + place;
    shapes.insert(painting::shape(*stroke));
  }
  for (const StrokePtr& stroke : painting::drawing(entries)) {
    // A version that was hidden when the reader passed it can appear later.
    const bool has_versions = stroke->removes != nullptr || shapes.count(painting::shape(*stroke)) != 0;
    if (!has_versions && places.count({stroke->client, stroke->op}) == 0) return "lacks " + painting::place_of(*stroke);
  }
  return {};
}

}  // namespace

void PlainReader::connect(NodeIndex node, std::size_t events_max) {
  close();
  node_ = &world_.node(node);
  node_starts_ = node_->starts();
  events_left_ = events_max;
  is_complete_ = false;
  error_.reset();
  const Cursor at_node = node_->core().visible(channel_);
  for (const StrokePtr& stroke : shown_) {
    if (stroke->seq > at_node.at(stroke->origin)) unknown_later_.insert(painting::place_of(*stroke));
  }
  conn_ = node_->server().open(*this, 1, ConnKind::plain);
  // It goes on after strokes that it has shown were lost.
  start_.cursor.set_label(0);
  node_->feed(Subscribe{conn_, 1, channel_, start_});
}

void PlainReader::close() {
  if (node_ != nullptr && node_->up() && node_->starts() == node_starts_) node_->server().close(conn_);
}

void PlainReader::receive(std::uint64_t /*session*/, const Effect& effect) {
  if (const auto* deliver = std::get_if<DeliverPlain>(&effect)) {
    for (const DeliverPlain::Event& event : deliver->events) {
      if (events_left_ == 0) return close();
      --events_left_;
      if (event.is_painted) shown_.push_back(event.entry);
      if (event.tells_removal) ++removals_told_;
      start_ = {StartAt::Kind::cursor, event.id};
    }
  } else if (const auto* subscribed = std::get_if<SendSubscribed>(&effect)) {
    start_ = {StartAt::Kind::cursor, subscribed->cursor};
  } else if (const auto* live = std::get_if<SendLive>(&effect)) {
    start_ = {StartAt::Kind::cursor, live->cursor};
    is_complete_ = live->complete;
  } else if (const auto* error = std::get_if<SendError>(&effect)) {
    error_ = error->code;
    close();
  }
}

std::optional<Strokes> scroll_back(World& world, NodeIndex node, const Channel& channel, std::uint32_t count) {
  Strokes all;
  HistoryRequest request{0, channel, newest(count)};
  request.is_plain = true;
  do {
    const auto page = std::make_shared<std::optional<HistoryPage>>();
    world.node(node).server().ask_history(request, [page](const HistoryPage& got) { *page = got; });
    if (!world.run_until_true([&] { return page->has_value(); }, 20_s)) return std::nullopt;
    all.insert(all.begin(), (*page)->strokes.begin(), (*page)->strokes.end());
    request.before = (*page)->before;
  } while (!request.before.value().is_start());
  return all;
}

std::string difference(const Strokes& got, const Strokes& painted) {
  for (std::size_t at = 0; at < std::max(got.size(), painted.size()); ++at) {
    const std::string has = at < got.size() ? painting::place_of(*got[at]) : "nothing";
    const std::string wanted = at < painted.size() ? painting::place_of(*painted[at]) : "nothing";
    if (has == wanted) continue;
    return std::string("has ")
        .append(has)
        .append(" in place of ")
        .append(wanted)
        .append(" at ")
        .append(std::to_string(at));
  }
  return {};
}

PlainReaders::PlainReaders(World& world, Random random) : world_(world), random_(random) {
  for (unsigned i = 0; i < kReaderMoves; ++i)
    world.agenda().at(random_.below(world.options().faults_us), [this] { move_one(); });
}

std::optional<NodeIndex> PlainReaders::pick_node() {
  std::vector<NodeIndex> nodes;
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    if (world_.node(node).up() && world_.node(node).server().takes_clients()) nodes.push_back(node);
  }
  return nodes.empty() ? std::nullopt : std::optional(random_.pick(nodes));
}

void PlainReaders::move_one() {
  std::vector<Channel> channels;
  for (const auto& [channel, record] : world_.checker().channels()) {
    if (is_drawing(channel)) channels.push_back(channel);
  }
  const std::optional<NodeIndex> node = pick_node();
  if (channels.empty() || !node) return;
  if (movers_.size() < kMovingReaders) movers_.emplace_back(world_, random_.pick(channels));
  PlainReader& reader = *std::next(movers_.begin(), static_cast<std::ptrdiff_t>(random_.below(movers_.size())));
  reader.connect(*node, random_.chance(500) ? SIZE_MAX : random_.below(10));
}

void PlainReaders::check_end() {
  for (const auto& [channel, record] : world_.checker().channels()) {
    if (!world_.failed() && is_drawing(channel) && !record.delete_asked) check_channel(channel);
  }
}

void PlainReaders::check_channel(const Channel& channel) {
  const std::optional<NodeIndex> node = pick_node();
  if (!node) return;
  const auto complain = [&](const std::string& who, const std::string& fault) {
    if (!fault.empty()) world_.checker().violation(channel, who + " at " + world_.node(*node).id() + " " + fault);
  };
  SimClient& client = world_.client("full" + std::to_string(world_.clients().size()), *node);
  client.subscribe(channel, {});
  const SimClient::Subscription& full = client.subscription(channel);
  if (!world_.run_until_true([&] { return full.complete; }, 20_s)) return;
  const Cursor seen = full.seen;
  const auto count = static_cast<std::uint32_t>(1 + random_.below(20));
  std::vector<PlainReader*> readers = {&newcomers_.emplace_back(world_, channel),
                                       &newcomers_.emplace_back(world_, channel, newest(count))};
  for (PlainReader& mover : movers_) {
    if (mover.channel() == channel) readers.push_back(&mover);
  }
  for (PlainReader* const reader : readers) {
    reader->connect(*node);
    if (!world_.run_until_true([&] { return reader->is_complete(); }, 20_s))
      return complain("a plain reader", "does not get a complete history");
  }
  const std::optional<Strokes> pages = scroll_back(world_, *node, channel, count);
  if (!pages) return complain("a page that scrolls back", "is not answered");
  // Nodes remove old strokes by themselves.
  if (full.seen != seen) return;
  const Strokes painted = painting::drawing(full.strokes);
  const Strokes last(painted.end() - std::min<std::ptrdiff_t>(count, painted.end() - painted.begin()), painted.end());
  complain("a new plain reader", difference(readers[0]->shown(), painted));
  complain("a plain reader of the last " + std::to_string(count), difference(readers[1]->shown(), last));
  complain("scrolling back by " + std::to_string(count), difference(*pages, painted));
  for (std::size_t mover = 2; mover < readers.size(); ++mover)
    complain("a plain reader that has changed nodes", fault_of_mover(*readers[mover], full.strokes));
}

}  // namespace inkmesh::sim
