#include "core/retention/former_readers.h"

#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// For all peers together. A peer that is not told learns of the removal when its clients open the channel again.
constexpr std::size_t kUntoldMax = 100'000;
constexpr std::size_t kToldPerTick = 50;

}  // namespace

void FormerReaders::on_removal(const ChannelLog& log, const Stroke& removal) {
  const bool tells = log.homes.empty() ? removal.origin == logs_.own() : log.self_home;
  if (!tells || log.deleted() || !removes_for_good(*removal.removes, kExpunged)) return;
  for (const NodeIx peer : cluster_.peers()) {
    if (!log.is_home(peer) && untold_[peer].size() < kUntoldMax / cluster_.size()) untold_[peer].insert(log.name);
  }
}

void FormerReaders::on_note(const Channel& channel) {
  ChannelLog& log = logs_.at(channel);
  // Free pages of the store may still have the strokes.
  if (log.given()) turn_.emit(MetaEntry{kDeletedEntry, std::to_string(turn_.now().wall_us)});
  if (log.held() && !catch_up_.up_to_date(log)) catch_up_.request_round(log);
}

void FormerReaders::tick() {
  for (const NodeIx peer : cluster_.peers()) {
    std::set<Channel>& channels = untold_[peer];
    for (std::size_t left = kToldPerTick; left > 0 && !channels.empty() && membership_.reachable(peer); --left)
      links_.send(peer, Note{Expunged{channels.extract(channels.begin()).value()}});
  }
}

}  // namespace inkmesh::core
