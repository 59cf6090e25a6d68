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
    // The move leaves out the histories of channels that keep their homes, which an unfinished search still owes.
    if (!has_moved || !peers_[peer].offering.is_done()) begin(peer);
  }
}

void HomeSearch::on_query(NodeIx peer, bool needs_resync) {
  const Epoch epoch = needs_resync ? membership_.process(peer).epoch : Epoch();
  if (std::exchange(peers_[peer].refilled, epoch) != epoch && needs_resync) begin(peer);
}

void HomeSearch::begin(NodeIx peer) {
  peers_[peer].offering = {};
  if (cluster_.layout().has(peer) && cluster_.replicas() != 0) peers_[peer].offering.add({});
}

void HomeSearch::advance() {
  bool is_done = !cluster_.has_left();
  for (const NodeIx peer : cluster_.peers()) {
    Offering& offering = peers_[peer].offering;
    // The offers of shared channels end with the peer's process.
    const std::uint32_t session = membership_.session(peer);
    if (std::exchange(peers_[peer].session, session) != session) offering.offer_again(replication_);
    offering.advance(logs_, replication_, &history_, kSearchOffersMax,
                     [this, peer](std::uint64_t hash, bool has_history) {
                       const std::vector<NodeIx> homes = cluster_.homes(hash);
                       const bool is_needed = has_history || !contains(homes, cluster_.self());
                       return is_needed && contains(homes, peer) ? std::vector{peer} : std::vector<NodeIx>();
                     });
    is_done = is_done && offering.is_done();
  }
  if (is_done && mark_.empty()) set_mark(std::to_string(cluster_.list_hash()));
}

void HomeSearch::set_mark(std::string mark) {
  if (mark == mark_) return;
  mark_ = std::move(mark);
  turn_.emit(MetaEntry{kSearchedMark, mark_});
}

}  // namespace inkmesh::core
