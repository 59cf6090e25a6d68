#include "core/sync/running_hashes.h"

#include <algorithm>

#include "core/cluster/timing.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

/// In one tick. Others wait for the next one.
constexpr std::size_t kHashesAskedPerTick = 50;

}  // namespace

void RunningHashes::tick() {
  for (const ChannelLogs::Head& head : logs_.take_unknown_hashes())
    unknown_.push_back({head, turn_.ms(), kHashAgainMs, 0});
  std::size_t asked = 0;
  const auto is_known = [](const Unknown& unknown) {
    return unknown.head.origin_log->running_hash() != kUnknownHash || unknown.head.origin_log->committed() == 0;
  };
  unknown_.erase(std::remove_if(unknown_.begin(), unknown_.end(), is_known), unknown_.end());
  for (Unknown& unknown : unknown_) {
    if (asked == kHashesAskedPerTick) return;
    if (turn_.ms() >= unknown.next_ms && ask(unknown)) ++asked;
  }
}

/// False: there is nobody to ask now.
bool RunningHashes::ask(Unknown& unknown) const {
  const auto& [log, origin_log] = unknown.head;
  unknown.next_ms = turn_.ms() + unknown.pause_ms;
  // Strokes are on their way: the peer's head will be another one.
  if (origin_log->appended() != origin_log->committed()) return false;
  std::vector<NodeIx> peers;
  for (const NodeIx node : cluster_.order(log->hash)) {
    if (membership_.reachable(node)) peers.push_back(node);
  }
  if (peers.empty()) return false;
  links_.send(peers[unknown.tries++ % peers.size()],
              HashWanted{log->name, origin_log->origin(), origin_log->committed()});
  // All nodes may have taken the strokes over since the loss. Then nobody knows the hash, and all have the same unknown one.
  if (unknown.tries % peers.size() == 0) unknown.pause_ms = std::min(2 * unknown.pause_ms, kHashRestMs);
  return true;
}

void RunningHashes::on_question(NodeIx peer, const HashWanted& wanted) const {
  const auto& [channel, origin, seq] = wanted;
  const ChannelLog* const log = logs_.find(channel);
  const OriginLog* const origin_log = log == nullptr ? nullptr : log->find(origin);
  if (origin_log == nullptr || origin_log->committed() != seq || origin_log->running_hash() == kUnknownHash) return;
  links_.send(peer, HashFound{channel, origin, seq, origin_log->running_hash()});
}

void RunningHashes::on_answer(const HashFound& found) {
  const auto& [channel, origin, seq, hash] = found;
  ChannelLog* const log = logs_.find(channel);
  OriginLog* const origin_log = log == nullptr ? nullptr : log->find(origin);
  if (origin_log != nullptr && origin_log->committed() == seq) logs_.learn_hash(*log, *origin_log, hash);
}

}  // namespace inkmesh::core
