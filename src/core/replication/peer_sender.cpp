#include "core/replication/peer_sender.h"

#include <utility>

namespace inkmesh::core {
namespace {

/// Of one message.
constexpr std::size_t kRunBytes = std::size_t{512} << 10;

}  // namespace

NewStrokes PeerSender::take_new(ChannelLog& log) {
  OriginLog& own = log.of_own();
  NewStrokes batch{log, own, ChannelLogs::take_own(log, own)};
  for (const StrokePtr& stroke : batch.strokes)
    batch.bytes += stroke_bytes(*stroke);
  return batch;
}

bool PeerSender::send(NodeIx peer, const NewStrokes& batch) {
  if (!membership_.up(peer) || skipped_[peer].count(&batch.log) != 0) return false;
  PeerProgress& progress = copies_.of(peer, batch.own);
  // The peer may have asked for these strokes and confirmed them already. It will not confirm them twice.
  const Seq last = batch.strokes.back()->seq;
  if (progress.match >= last) return false;
  if (!in_flight_.has_room(progress, batch.bytes)) {
    send_later(peer, batch.log);
    return false;
  }
  in_flight_.on_sent(progress, last, batch.bytes);
  links_.send_strokes(peer, batch.strokes, kRunBytes);
  return true;
}

void PeerSender::tell_head(NodeIx peer, ChannelLog& log) {
  OriginLog* const own = log.is_known() ? log.find_own() : nullptr;
  if (own == nullptr || own->committed() == 0) return;
  if (membership_.up(peer) && !copies_.has_all(peer, *own)) replication_.tell_head(peer, log, *own);
}

void PeerSender::tick(const std::function<bool(NodeIx, const ChannelLog&)>& needs) {
  for (const NodeIx peer : cluster_.contacts()) {
    std::set<ChannelRef>& skipped = skipped_[peer];
    if (skipped.empty() || !membership_.up(peer) || !in_flight_.has_room(peer) || interest_.is_unknown(peer)) continue;
    for (const ChannelRef& log : std::exchange(skipped, {})) {
      if (needs(peer, *log)) replication_.tell_head(peer, *log, log->of_own());
    }
  }
}

}  // namespace inkmesh::core
