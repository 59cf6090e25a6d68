#include "liar.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "model/removal_marks.h"
#include "model/unproven_removals.h"

namespace inkmesh::sim {

Liar::Liar(World& world, Random random) : world_(world), random_(random), connections_(world.size()) {
  const SimUs token_ends = random_.between(world.options().faults_us / 3, world.options().faults_us - 1);
  for (unsigned i = 0; i < 10 + world.options().ops / 4; ++i)
    world.agenda().at(random_.below(token_ends), [this] { act(); });
  world.agenda().at(token_ends, [this] { end_token(); });
}

bool Liar::is_open(NodeIndex node) const {
  const SimNode& at = world_.node(node);
  return at.up() && at.starts() == connections_[node].starts && at.server().is_open(connections_[node].conn);
}

void Liar::receive(std::uint64_t /*session*/, const Effect& effect) {
  const auto* const ack = std::get_if<SendAck>(&effect);
  if (ack != nullptr && ack->removed && retries_.count(ack->id) == 0)
    world_.checker().violation(ack->channel, "a publish that is no retry is acknowledged as removed");
}

void Liar::end_token() {
  for (NodeIndex node = 0; node < world_.size(); ++node) {
    if (is_open(node)) world_.node(node).server().close(connections_[node].conn);
  }
}

void Liar::act() {
  const auto index = static_cast<NodeIndex>(random_.below(world_.size()));
  SimNode& node = world_.node(index);
  // A node that boots after its removal can acknowledge strokes alone ("Nodes with the wrong node list" in docs/reference/reliability.md).
  if (!node.up() || !node.server().takes_clients() || (node.core().list_change().leaves && !is_open(index))) return;
  if (!is_open(index)) connections_[index] = {node.server().open(*this, 0), node.starts()};
  const ConnId conn = connections_[index].conn;
  const Channel channel = "drawing_" + std::to_string(random_.between(1, world_.options().channels));
  const std::uint64_t kind = random_.below(10);
  if (kind == 0)
    return node.feed(Subscribe{conn, ++last_request_, channel, false_start(channel), last_request_ % 2 == 0});
  if (kind == 1) {
    return node.server().ask_history(
        channel, false_start(channel), [](const HistoryPage& /*page*/) {}, random_.chance(500));
  }
  for (std::uint64_t left = random_.chance(100) ? 5 : 1; left > 0; --left) {
    Publish publish = false_publish(channel);
    publish.conn = conn;
    publish.id = ++last_request_;
    if (publish.retry) retries_.insert(publish.id);
    node.feed(std::move(publish));
  }
}

const SimNode& Liar::any_node() {
  const SimNode& node = world_.node(static_cast<NodeIndex>(random_.below(world_.size())));
  // A node that has never run has no epoch.
  return node.starts() == 0 ? any_node() : node;
}

Seq Liar::false_number(const SimNode& node, const Channel& channel) {
  const Seq head = node.store().head(channel, node.origin());
  return random_.pick(std::vector<Seq>{head + 1, head + 1, head + 2, head + 20, head + 1000, kNumberMax});
}

StartAt Liar::false_start(const Channel& channel) {
  StartAt start;
  if (random_.chance(300)) {
    start.kind = StartAt::Kind::since;
    start.since = random_.pick(std::vector<TimeUs>{0, 1, 1'763'890'100'000'000, kNumberMax});
    return start;
  }
  start.kind = StartAt::Kind::cursor;
  for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
    const SimNode& node = any_node();
    start.cursor.set(random_.chance(700) ? node.origin() : make_origin(node.id(), epoch_from_bits(random_.next())),
                     false_number(node, channel));
  }
  return start;
}

RangeSet Liar::false_removes(const Channel& channel) {
  RangeSet removes;
  for (std::uint64_t left = random_.between(1, 2); left > 0; --left) {
    const SimNode& node = any_node();
    const Origin origin = node.origin();
    const Epoch epoch(epoch_of(origin));
    const Seq head = node.store().head(channel, origin);
    // Some ranges also list the last strokes that exist, which is the liar's right.
    const NumberRange range{random_.chance(200) ? std::max<Seq>(head, 3) - 2 : head + 1, false_number(node, channel)};
    const core::Mark mark = random_.pick(std::vector{core::kExpunged, core::kOutdated});
    switch (random_.below(8)) {
      case 0:
        removes.add(make_origin(any_node().id(), epoch), range);
        removes.add(make_origin("nobody", epoch), range);
        break;
      case 1:
        removes.add(RangeKey::permanent(origin, mark), range);
        break;
      case 2:
        removes.add(RangeKey::unproven(epoch, random_.chance(500) ? mark : core::Mark::none, kNumberMax), range);
        core::add_original_hash(removes, random_.next());
        break;
      case 3:
        removes.add(make_origin(node.id(), epoch_from_bits(random_.next())), range);
        removes.add(RangeKey::permanent(epoch_from_bits(random_.next()), mark), range);
        break;
      case 4:
        removes.add(RangeKey::permanent(origin, mark), range);
        [[fallthrough]];
      default:
        removes.add(origin, range);
    }
  }
  return removes;
}

Publish Liar::false_publish(const Channel& channel) {
  Publish publish;
  publish.channel = channel;
  publish.retry = random_.chance(300);
  const auto record = world_.checker().channels().find(channel);
  if (random_.chance(100) && record != world_.checker().channels().end() && !record->second.sent.empty()) {
    // DELETE /channels/{channel}/strokes/{client}/{op}, for an op that somebody is about to use.
    const auto& sent = record->second.sent;
    const auto& [client, op] = std::next(sent.begin(), static_cast<std::ptrdiff_t>(random_.below(sent.size())))->first;
    publish.client = client;
    publish.op = std::min(op + random_.between(1, 3), kNumberMax);
    publish.removes_op = publish.retry = true;
    world_.checker().removal_asked(channel, client, publish.op);
    return publish;
  }
  publish.client = kLiar;
  ++last_op_;
  publish.op = random_.pick(std::vector<Op>{last_op_, last_op_, random_.between(1, last_op_), kNumberMax - last_op_});
  if (random_.chance(300)) publish.data = last_op_ % 2 == 0 ? "{}" : "[]";
  publish.removes = std::make_shared<const RangeSet>(false_removes(channel));
  world_.checker().published(channel, kLiar, publish.op, {publish.data, publish.removes});
  return publish;
}

}  // namespace inkmesh::sim
