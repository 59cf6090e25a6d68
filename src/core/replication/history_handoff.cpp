#include "core/replication/history_handoff.h"

#include <algorithm>
#include <iterator>

#include "core/cluster/timing.h"
#include "model/feed.h"

namespace inkmesh::core {
namespace {

/// To one peer at a time.
constexpr std::size_t kTransfersMax = 8;
/// For all peers together, because the reads of clients wait behind them.
constexpr std::size_t kTransferReadsMax = 4;
/// The peer's write may wait for a checkpoint and for compactions.
constexpr MonotonicMs kReceiptMs = 3 * kAnswerMs;
/// A store that has refused one write counts as full for a moment.
constexpr MonotonicMs kStaysFullMs = 5 * kNoSpaceMs;

}  // namespace

std::shared_ptr<HistoryHandoff::Transfer> HistoryHandoff::begin(NodeIx peer, ChannelLog& log, Cursor upto) {
  auto transfer = std::make_shared<Transfer>(peer, log, std::move(upto));
  transfers_[peer].push_back(transfer);
  advance(peer);
  return transfer;
}

void HistoryHandoff::tick() {
  for (auto peer = transfers_.begin(); peer != transfers_.end();) {
    advance(peer->first);
    peer = peer->second.empty() ? transfers_.erase(peer) : std::next(peer);
  }
}

std::vector<std::shared_ptr<HistoryHandoff::Transfer>> HistoryHandoff::running(NodeIx peer) {
  std::vector<std::shared_ptr<Transfer>> first;
  const auto found = transfers_.find(peer);
  if (found == transfers_.end()) return first;
  Transfers& all = found->second;
  for (auto next = all.begin(); next != all.end() && first.size() < kTransfersMax;) {
    std::shared_ptr<Transfer> transfer = next->lock();
    if (transfer != nullptr && (transfer->log_->deleted() || transfer->log_->view.has_no_history))
      transfer->is_done_ = true;
    if (transfer == nullptr || transfer->is_done_) {
      next = all.erase(next);
    } else {
      first.push_back(std::move(transfer));
      ++next;
    }
  }
  return first;
}

void HistoryHandoff::advance(NodeIx peer) {
  for (const std::shared_ptr<Transfer>& transfer : running(peer)) {
    if (reads_ >= kTransferReadsMax || !membership_.reachable(peer)) return;
    if (transfer->is_reading_ || turn_.ms() < transfer->again_ms_) continue;
    transfer->is_reading_ = true;
    ++reads_;
    Read read{0, transfer->log_->name, transfer->stored_, kHistoryPageBytes, kHistoryPageStrokes, {}};
    read.removed = Read::Removed::alone;
    store_.send(std::move(read), [this, peer, weak = std::weak_ptr(transfer)](const ReadDone& done) {
      --reads_;
      if (const std::shared_ptr<Transfer> read_for = weak.lock()) on_read(*read_for, done);
      advance(peer);
    });
  }
}

void HistoryHandoff::on_read(Transfer& transfer, const ReadDone& done) {
  transfer.is_reading_ = false;
  if (transfer.is_done_ || !membership_.reachable(transfer.peer_)) return;
  Cursor sent = transfer.stored_;
  for (const StrokePtr& stroke : done.strokes)
    sent.raise(stroke->origin, stroke->seq);
  // A late receipt counts for the repeated page only if that ends at the same place.
  if (!(sent == transfer.sent_)) transfer.request_ = ++last_request_;
  transfer.sent_ = std::move(sent);
  transfer.has_more_ = done.more;
  Question page = page_of(transfer, done);
  if (std::get<HistoryGiven>(page).strokes.empty()) return end_page(transfer);
  transfer.again_ms_ = turn_.ms() + kReceiptMs;
  const std::size_t bytes = bytes_max_of(page);
  links_.send(transfer.peer_, SurveyQuestion{transfer.request_, std::move(page)}, bytes);
}

HistoryGiven HistoryHandoff::page_of(const Transfer& transfer, const ReadDone& done) const {
  HistoryGiven page;
  const std::uint64_t now = witnessed_.minutes();
  for (std::size_t next = 0; next < done.strokes.size(); ++next) {
    const StrokePtr& stroke = done.strokes[next];
    if (stroke->gap != nullptr || stroke->seq > transfer.upto_.at(stroke->origin)) continue;
    page.strokes.push_back({stroke, now - std::min(now, done.removed_at.at(next))});
  }
  return page;
}

void HistoryHandoff::end_page(Transfer& transfer) {
  transfer.stored_ = transfer.sent_;
  transfer.is_done_ = !transfer.has_more_;
  transfer.request_ = transfer.again_ms_ = 0;
}

bool HistoryHandoff::stays_full(NodeIx peer) {
  return turn_.ms() >= full_since_ms_.try_emplace(peer, turn_.ms()).first->second + kStaysFullMs;
}

/// Waiting would stop a change of the node list or a resync, which protect the drawings themselves.
void HistoryHandoff::give_up(Transfer& transfer, const std::string& why) {
  transfer.is_done_ = true;
  const NodeId& peer = cluster_.id(transfer.peer_);
  turn_.log_repeated(Severity::warning, "history for " + peer,
                     peer + " does not get the erased strokes of " + transfer.log_->name + ", because " + why +
                         ". They stay in this node's store. If this node leaves, `inkmesh retire` hands them off");
}

bool HistoryHandoff::on_answer(NodeIx peer, const SurveyAnswer& answer) {
  using State = HistoryReceipt::State;
  for (const std::shared_ptr<Transfer>& transfer : running(peer)) {
    if (transfer->request_ == 0 || transfer->request_ != answer.request) continue;
    // The page that is being read would begin at the old cursor, so its receipt is awaited instead.
    if (transfer->is_reading_) return true;
    const auto* const receipt = std::get_if<HistoryReceipt>(&answer.findings);
    const State state = receipt == nullptr ? State::waiting : receipt->state;
    if (state == State::stored) {
      full_since_ms_.erase(peer);
      end_page(*transfer);
    } else if (state == State::full && stays_full(peer)) {
      give_up(*transfer, "its store is full");
    } else {
      transfer->again_ms_ = turn_.ms() + kOfferAgainMs;
    }
    advance(peer);
    return true;
  }
  return false;
}

}  // namespace inkmesh::core
