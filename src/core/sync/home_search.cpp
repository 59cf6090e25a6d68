#include "core/sync/home_search.h"

#include <utility>
#include <vector>

namespace inkmesh::core {
namespace {

/// For one peer.
constexpr std::size_t kSearchOffersMax = 1000;

}  // namespace

void HomeSearch::start(const std::map<std::string, std::string>& meta) {
  if (const auto mark = meta.find(kSearchedMark); mark != meta.end()) mark_ = mark->second;
  if (mark_ != std::to_string(cluster_.list_hash())) on_list(false);
}

void HomeSearch::on_list(bool has_moved) {
  set_mark({});
  for (const NodeIx peer : cluster_.peers()) {
    peers_[peer].offering = {};
    if (!has_moved) begin(peer);
  }
}

void HomeSearch::on_query(NodeIx peer, bool needs_resync) {
  const Epoch epoch = needs_resync ? membership_.process(peer).epoch : Epoch();
  if (std::exchange(peers_[peer].refilled, epoch) != epoch && needs_resync) begin(peer);
}

void HomeSearch::begin(NodeIx peer) {
  peers_[peer].offering = {};
  if (cluster_.layout().has(peer) && cluster_.has_extra_copies()) peers_[peer].offering.add({});
}

void HomeSearch::advance() {
  bool is_done = !cluster_.has_left();
  for (const NodeIx peer : cluster_.peers()) {
    peers_[peer].offering.advance(logs_, replication_, kSearchOffersMax, [this, peer](std::uint64_t hash) {
      const std::vector<NodeIx> homes = cluster_.homes(hash);
      return contains(homes, peer) && !contains(homes, cluster_.self()) ? std::vector{peer} : std::vector<NodeIx>();
    });
    is_done = is_done && peers_[peer].offering.is_done();
  }
  if (is_done && mark_.empty()) set_mark(std::to_string(cluster_.list_hash()));
}

void HomeSearch::set_mark(std::string mark) {
  if (mark == mark_) return;
  mark_ = std::move(mark);
  turn_.emit(MetaEntry{kSearchedMark, mark_});
}

}  // namespace inkmesh::core
