#include "core/cluster/links.h"

#include <algorithm>
#include <utility>

namespace inkmesh::core {
namespace {

/// Most frames have at most so many messages.
constexpr std::size_t kUsualMessages = 6;

Cursor without(const Cursor& heads, const NodeId& node) {
  Cursor others;
  for (const auto& [origin, seq] : heads.seqs()) {
    if (node_of(origin) != node) others.set(origin, seq);
  }
  return others;
}

}  // namespace

void Links::send(NodeIx peer, LinkMessage&& message, std::size_t bytes) {
  if (!membership_.understands(peer, capability_for(message))) return;
  // Two leaving nodes could acknowledge a stroke after one has moved, while the others go on without the second.
  const bool both_leave = cluster_.moving_to() != nullptr && cluster_.leaves() && !cluster_.next()->has(peer);
  if (both_leave && std::holds_alternative<Heads>(message)) return;
  if (auto* const done = both_leave ? std::get_if<PullDone>(&message) : nullptr)
    done->heads = without(done->heads, cluster_.id(peer));
  Peer& link = peers_[peer];
  if (link.next_bytes + bytes > kFrameBytes) flush(peer);
  if (!std::exchange(link.listed, true)) receivers_.push_back(peer);
  link.next.messages.reserve(kUsualMessages);
  link.next.messages.push_back(std::move(message));
  link.next_bytes += bytes;
}

void Links::send_strokes(NodeIx peer, const Strokes& strokes, std::size_t run_bytes, bool repair,
                         std::optional<std::uint64_t> history_request) {
  auto first = strokes.begin();
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < strokes.size(); ++i) {
    bytes += stroke_bytes(*strokes[i]);
    const bool last = i + 1 == strokes.size() || strokes[i + 1]->origin != strokes[i]->origin ||
                      first_seq(*strokes[i + 1]) != strokes[i]->seq + 1;
    if (!last && bytes < run_bytes) continue;
    const auto end = strokes.begin() + static_cast<std::ptrdiff_t>(i + 1);
    StrokeRun run{Strokes(std::exchange(first, end), end), repair};
    send(peer,
         history_request ? LinkMessage(HistoryRun{*history_request, std::move(run)}) : LinkMessage(std::move(run)),
         std::exchange(bytes, 0));
  }
}

void Links::flush(NodeIx peer) {
  Peer& link = peers_[peer];
  if (link.next.messages.empty()) return;
  link.next_bytes = 0;
  Frame frame = std::exchange(link.next, Frame{});
  const Epoch& epoch = membership_.process(peer).epoch;
  if (!cluster_.is_contact(peer) || epoch.empty()) return;
  ++link.frames_sent;
  turn_.emit(SendFrame{cluster_.id(peer), std::move(frame), epoch});
}

void Links::flush() {
  std::sort(receivers_.begin(), receivers_.end());
  for (const NodeIx peer : receivers_) {
    peers_[peer].listed = false;
    flush(peer);
  }
  receivers_.clear();
}

}  // namespace inkmesh::core
