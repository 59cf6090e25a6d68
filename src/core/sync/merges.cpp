#include "core/sync/merges.h"

#include <algorithm>
#include <utility>

#include "core/cluster/timing.h"
#include "model/gaps.h"

namespace inkmesh::core {

void Merges::request(MergeLogs&& event, Receipts::Refusal refusal) {
  disk_losses_.resolve(event.given.resolves_loss_us);
  if (refusal != Receipts::Refusal::none) return answer(event.ticket, {refusal});
  Merge& merge = merges_.emplace_back(Merge{event.ticket, turn_.ms() + kMergeMs});
  for (GivenLog& given : event.given.logs)
    place(merge.items.emplace_back(Item{std::move(given)}));
}

/// Only a home takes a log, because another node does not know which of its strokes were removed. The log's writer checks it anywhere.
void Merges::place(Item& item) {
  const Channel& channel = item.given.channel;
  const std::vector<NodeIx> homes = cluster_.homes(channel_hash(channel));
  item.is_home = channel == kDeletionsChannel || homes.empty() || contains(homes, cluster_.self());
  if (item.is_home || (item.given.origin == logs_.own() && item.given.strokes.empty()))
    item.log = &logs_.wake(channel, Urgency::background);
  const auto home =
      std::find_if(homes.begin(), homes.end(), [this](NodeIx node) { return membership_.reachable(node); });
  if (home != homes.end()) item.home = cluster_.id(*home);
}

void Merges::advance() {
  for (auto merge = merges_.begin(); merge != merges_.end();) {
    std::vector<Item>& items = merge->items;
    while (merge->begun < items.size() && begin(items[merge->begun]))
      ++merge->begun;
    while (merge->ended < merge->begun && has_ended(items[merge->ended]))
      ++merge->ended;
    if (merge->ended < items.size() && turn_.ms() < merge->deadline_ms) {
      ++merge;
      continue;
    }
    finish(*merge);
    merge = merges_.erase(merge);
  }
}

/// False: the item must wait for its channel, or for earlier strokes that the store has yet to write.
bool Merges::begin(Item& item) {
  if (!item.log) return true;
  ChannelLog& log = **item.log;
  const GivenLog& given = item.given;
  if (!log.is_known() || (!given.strokes.empty() && logs_.behind())) return false;
  if (log.deleted()) return true;
  item.is_forked = is_forked(given, log);
  if (item.is_forked) return true;
  OriginLog& origin_log = log.of(given.origin);
  if (!item.is_home) return true;
  if (given.last() <= origin_log.committed()) {
    if (!repairs_.take_back(given)) return false;
    if (!acks_.has_quorum(origin_log, given.last())) replication_.offer_now(log, origin_log);
    return true;
  }
  // The hashes can be compared only at the committed head. This process's own strokes come back from the homes.
  const bool follows = given.after == origin_log.committed() && given.after == origin_log.appended();
  if (!follows || given.origin == logs_.own()) return true;
  Strokes strokes = given.strokes;
  item.is_appended =
      logs_.accept(log, origin_log, strokes, kFromFolder, AwaitedBy::author) == ChannelLogs::Accepted::appended;
  if (item.is_appended) repairs_.on_accepted(strokes);
  return true;
}

bool Merges::is_forked(const GivenLog& given, const ChannelLog& log) const {
  if (given.origin == logs_.own() && given.last() > log.last_had(given.origin)) return true;
  const OriginLog* const ours = log.find(given.origin);
  if (ours == nullptr || given.after == 0 || ours->committed() != given.after) return false;
  return ours->running_hash() != kUnknownHash && given.running_hash != kUnknownHash &&
         ours->running_hash() != given.running_hash;
}

/// Strokes are answered with their commit, so that the sender never has more than a page waiting for the store.
bool Merges::has_ended(const Item& item) const {
  if (!item.is_home || (*item.log)->deleted() || item.is_forked) return true;
  const OriginLog& origin_log = *(*item.log)->find(item.given.origin);
  const Seq last = item.given.last();
  if (origin_log.committed() < last) return origin_log.appended() < last;
  return item.given.strokes.empty() ? acks_.has_quorum(origin_log, last) : !repairs_.is_taking_back(item.given);
}

void Merges::finish(const Merge& merge) {
  Receipts receipts;
  for (const Item& item : merge.items) {
    const LogReceipt& receipt = receipts.logs.emplace_back(receipt_of(item, receipts.logs.size() < merge.begun));
    // The homes pull this page while the sender reads the next one.
    if (item.is_appended && receipt.state == LogReceipt::State::waiting)
      replication_.offer_now(**item.log, (*item.log)->of(item.given.origin));
  }
  answer(merge.ticket, std::move(receipts));
}

void Merges::answer(Ticket ticket, Receipts receipts) {
  if (const auto loss = disk_losses_.report()) receipts.unresolved_loss_us = loss->since_us;
  turn_.emit(LogsMerged{ticket, std::move(receipts)});
}

LogReceipt Merges::receipt_of(const Item& item, bool has_begun) const {
  using State = LogReceipt::State;
  const State at_other_home = item.home.empty() ? State::waiting : State::elsewhere;
  if (!item.log) return {at_other_home, 0, item.home};
  const ChannelLog& log = **item.log;
  const GivenLog& given = item.given;
  if (!has_begun) return {State::waiting};
  if (log.deleted()) return {State::deleted};
  // The head may have reached `after` since the item began.
  if (item.is_forked || is_forked(given, log)) return {State::forked};
  const OriginLog& origin_log = *log.find(given.origin);
  const bool lacks_strokes = origin_log.appended() < given.last();
  if (!item.is_home || (lacks_strokes && origin_log.is_own())) return {at_other_home, origin_log.appended(), item.home};
  LogReceipt receipt{State::waiting, origin_log.committed(), {}, lost_.of(given.channel, given.origin)};
  if (lacks_strokes) {
    receipt.state = State::lacking;
    receipt.home = running_writer(given.origin);
  }
  if (receipt.head >= given.last() && acks_.has_quorum(origin_log, given.last()))
    receipt.state = lost_.has_unlisted(given.channel) ? State::lacking : State::stored;
  return receipt;
}

/// The origin's node, unless that process has ended or has left the cluster. Only its successor proves the end: a node that is down may
/// just be cut off.
NodeId Merges::running_writer(const Origin& origin) const {
  const std::optional<NodeIx> node = cluster_.find(node_of(origin));
  if (!node || !cluster_.is_contact(*node)) return {};
  const Epoch& latest = membership_.process(*node).epoch;
  return latest.empty() || latest == epoch_of(origin) ? cluster_.id(*node) : NodeId();
}

}  // namespace inkmesh::core
