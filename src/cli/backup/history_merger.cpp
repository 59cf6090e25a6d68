#include "cli/backup/history_merger.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "model/gaps.h"
#include "model/keep_rules.h"
#include "model/removal_marks.h"

namespace inkmesh::cli {
namespace {

constexpr std::size_t kHeadsAtOnce = 1000;
constexpr MonotonicMs kHistoryPauseMs = 500;

bool is_named(const std::vector<NodeId>& nodes, const NodeId& node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

}  // namespace

std::string HistoryMerger::run(const std::set<Channel>& skipped) {
  call_roll();
  try {
    Channel given;
    for (std::vector<StoredHead> page(1); !page.empty();) {
      page = folder_.heads_after(page.back().channel, page.back().origin, kHeadsAtOnce);
      for (const StoredHead& head : page) {
        if (!head.has_removals || head.channel == given || skipped.count(head.channel) != 0) continue;
        given = head.channel;
        give_channel(folder_.heads_of(given));
      }
    }
    return {};
  } catch (const Refused&) {
    return obstacle_;
  }
}

void HistoryMerger::call_roll() {
  BackupAnswer cluster = call_({});
  keep_ = std::move(cluster.keep);
  answering_.clear();
  for (const auto& [node, quality] : cluster.nodes) {
    if (quality != SurveyAnswer::Quality::none) answering_.push_back(node);
  }
}

// ---- which strokes --------------------------------------------------------------------------------------------------

void HistoryMerger::give_channel(const std::vector<StoredHead>& heads) {
  constexpr TimeUs minute_us = 60'000'000;
  const std::uint64_t lasts = core::history_minutes(keep_, heads.front().channel);
  Cursor upto;
  TimeUs last_removal_us = 0;
  for (const StoredHead& head : heads) {
    upto.set(head.origin, head.seq);
    if (head.has_removals) last_removal_us = std::max(last_removal_us, head.ts);
  }
  // A store's clock stands still while its node is down. But no stroke was erased after the drawing's last removal.
  const std::uint64_t age_min = (now_us_ - std::min(now_us_, last_removal_us)) / minute_us;
  if (lasts == 0 || age_min > lasts) return;
  show_(-1, "comparing erased strokes, " + std::to_string(strokes_) + " so far");

  core::NamedStrokes named(upto);
  RangeSet forgotten;
  for (const StoredHead& head : heads) {
    if (!head.has_removals) continue;
    folder_.read(head, [&](const StrokePtr& stroke) {
      named.add({stroke});
      if (stroke->removes != nullptr) core::add_forgotten(*stroke->removes, forgotten);
      return true;
    });
  }
  const RangeSet removed = named.take();
  const auto give = [&](const AgedStroke& aged) {
    if (aged.age_minutes > lasts || core::is_forgotten(forgotten, aged.stroke->origin, aged.stroke->seq)) return;
    add_to_page({aged.stroke, std::max(aged.age_minutes, age_min)});
  };
  for (const StoredHead& head : heads) {
    folder_.read_history(head, give);
    // The cluster may have only a gap for a stroke that the folder has yet to compact.
    folder_.read(head, [&](const StrokePtr& stroke) {
      if (stroke->gap == nullptr && (stroke->data.empty() || removed.has(stroke->origin, stroke->seq))) give({stroke});
      return true;
    });
  }
  send_page();
}

void HistoryMerger::add_to_page(AgedStroke aged) {
  page_bytes_ += stroke_bytes(*aged.stroke);
  page_.strokes.push_back(std::move(aged));
  if (page_bytes_ >= kHistoryPageBytes || page_.strokes.size() == kHistoryPageStrokes) send_page();
}

// ---- which nodes ----------------------------------------------------------------------------------------------------

void HistoryMerger::send_page() {
  if (page_.strokes.empty()) return;
  const MonotonicMs deadline_ms = clock_.now() + clock_.patience_ms;
  for (std::set<NodeId> stored; !offer_page(stored); call_roll()) {
    if (clock_.now() >= deadline_ms) throw Refused();
    show_(-1, "waiting, because " + obstacle_);
    clock_.sleep_for(kHistoryPauseMs);
  }
  strokes_ += page_.strokes.size();
  page_.strokes.clear();
  page_bytes_ = 0;
}

/// Asks each node at most once, and adds those that have the page to `stored`. True: they are enough. Without homes, one node is.
bool HistoryMerger::offer_page(std::set<NodeId>& stored) {
  obstacle_ = "no home of " + page_.channel() + " answers";
  const auto lacks = [&](const NodeId& node) {
    return stored.count(node) == 0 && (homes_.empty() ? stored.empty() : is_named(homes_, node));
  };
  for (std::vector<NodeId> unasked = answering_; !unasked.empty();) {
    auto next = std::find_if(unasked.begin(), unasked.end(), lacks);
    // Any node can name the homes.
    if (next == unasked.end() && unasked.size() == answering_.size() && stored.empty()) next = unasked.begin();
    if (next == unasked.end()) break;
    const NodeId node = *next;
    unasked.erase(next);
    std::optional<HistoryReceipt> receipt = ask(node);
    if (receipt && receipt->state == HistoryReceipt::State::stored) stored.insert(node);
    homes_ = receipt ? std::move(receipt->homes) : stored.empty() ? std::vector<NodeId>() : homes_;
  }
  return !stored.empty() && std::none_of(answering_.begin(), answering_.end(), lacks);
}

/// Sets `obstacle_` if the node may be a home and has not stored the page.
std::optional<HistoryReceipt> HistoryMerger::ask(const NodeId& node) {
  using State = HistoryReceipt::State;
  std::optional<NodePage<HistoryReceipt>> answer = ask_node<HistoryReceipt>(call_, node, page_);
  if (!answer) {
    obstacle_ = node + " is too busy to answer";
    return std::nullopt;
  }
  const State state = answer->page.state;
  if (state == State::waiting) obstacle_ = node + " lacks strokes of " + page_.channel();
  if (state == State::unsteady) obstacle_ = node + " is resyncing or stopping, or the node list is changing";
  if (state != State::full) return std::move(answer->page);
  obstacle_ = "the store of " + node + " is full";
  throw Refused();
}

}  // namespace inkmesh::cli
