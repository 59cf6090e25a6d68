#include "cli/backup/folder_merger.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "base/text.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/withholding_reader.h"

namespace inkmesh::cli {
namespace {

using ReceiptState = LogReceipt::State;

/// The homes copy the first of these logs to each other while the later ones are sent.
constexpr std::size_t kOpenLogsMax = 4 * kEntriesMax;
/// A round that only finds the homes, or only waits for a commit, makes no progress either.
constexpr unsigned kIdleRoundsMax = 3;
constexpr MonotonicMs kMergePauseMs = 2000;
/// While all nodes answer, a resync ends by itself, but takes as long as its data needs.
constexpr MonotonicMs kResyncPatienceMs = 3'600'000;

std::string obstacle_of(Receipts::Refusal refusal) {
  if (refusal == Receipts::Refusal::full) return "has a full store";
  return refusal == Receipts::Refusal::resyncing ? "is resyncing" : "is joining, leaving or stopping";
}

void name_drawing(std::set<Channel>& findings, const Channel& channel) {
  findings.emplace(drawing_of(channel));
}

GivenLog end_of(const StoredHead& head) {
  return {head.channel, head.origin, head.seq, head.running_hash};
}

template <typename Logs>
void erase_done(Logs& logs) {
  logs.erase(std::remove_if(logs.begin(), logs.end(), [](const auto& log) { return log.is_done; }), logs.end());
}

}  // namespace

MergeReport FolderMerger::run() {
  call_roll();
  std::deque<OpenLog> open;
  for (StoredHead last;;) {
    for (StoredHead& head : folder_.heads_after(last.channel, last.origin, kOpenLogsMax - open.size())) {
      last = head;
      open.push_back({std::move(head), {}});
    }
    if (open.empty()) return std::move(report_);
    const std::size_t before = open.size();
    ++idle_rounds_;
    make_round(open);
    erase_done(open);
    logs_done_ += before - open.size();
    if (idle_rounds_ >= kIdleRoundsMax) wait();
  }
}

void FolderMerger::call_roll() {
  const BackupAnswer cluster = call_({});
  answering_.clear();
  for (const auto& [node, quality] : cluster.nodes) {
    if (quality != SurveyAnswer::Quality::none) answering_.push_back(node);
  }
  std::sort(answering_.begin(), answering_.end());
  do_all_answer_ = answering_.size() == cluster.nodes.size();
}

void FolderMerger::note_progress() {
  idle_rounds_ = 0;
  progress_ms_ = clock_.now();
}

void FolderMerger::wait() {
  if (is_resyncing_ && do_all_answer_) resync_ms_ = std::min(clock_.now(), progress_ms_ + kResyncPatienceMs);
  if (clock_.now() >= std::max(progress_ms_, resync_ms_) + clock_.patience_ms) throw std::runtime_error(obstacle_);
  show_(-1, "waiting, because " + obstacle_);
  clock_.sleep_for(kMergePauseMs);
  call_roll();
}

// ---- which node gets what -------------------------------------------------------------------------------------------

void FolderMerger::make_round(std::deque<OpenLog>& open) {
  obstacle_ = answering_.empty() ? "no node answers" : "too few nodes confirm the strokes";
  is_resyncing_ = false;
  if (answering_.empty()) return;
  std::map<NodeId, Logs> by_node;
  for (OpenLog& log : open) {
    if (log.node.empty()) log.node = answering_.front();
    by_node[log.node].push_back(&log);
  }
  for (const auto& [node, logs] : by_node) {
    try {
      if (give_deletions(node)) settle(node, logs);
    } catch (const NodeFailed&) {
      const auto next = std::upper_bound(answering_.begin(), answering_.end(), node);
      for (OpenLog* const log : logs)
        log->node = next == answering_.end() ? answering_.front() : *next;
    }
  }
}

/// A node gets the folder's deletions before anything else, so that it takes no stroke of a drawing that the folder has yet to erase.
/// True: it has them.
bool FolderMerger::give_deletions(const NodeId& node) {
  const auto [entry, is_new] = deletions_.try_emplace(node);
  std::deque<OpenLog>& deletions = entry->second;
  if (is_new) {
    for (StoredHead& head : folder_.heads_of(kDeletionsChannel))
      deletions.push_back({std::move(head), node});
  }
  Logs logs;
  for (OpenLog& log : deletions)
    logs.push_back(&log);
  settle(node, logs);
  erase_done(deletions);
  return deletions.empty();
}

void FolderMerger::settle(const NodeId& node, const Logs& logs) {
  page_ = {};
  page_logs_.clear();
  page_bytes_ = 0;
  searched_ = {};
  for (std::size_t begin = 0; begin < logs.size(); begin += kEntriesMax) {
    LogsGiven heads;
    for (std::size_t next = begin; next < std::min(logs.size(), begin + kEntriesMax); ++next)
      heads.logs.push_back(end_of(logs[next]->head));
    const std::vector<LogReceipt> receipts = ask(node, std::move(heads));
    Logs unproven;
    std::map<NodeId, Logs> by_writer;
    for (std::size_t next = 0; next < receipts.size(); ++next) {
      OpenLog& log = *logs[begin + next];
      if (needs_writer(log, receipts[next])) {
        by_writer[receipts[next].home].push_back(&log);
      } else {
        take_receipt(log, receipts[next], unproven);
      }
    }
    send_page();
    compare_strokes(node, compare_strokes(node, unproven, true), false);
    for (const auto& [writer, of_writer] : by_writer)
      ask_writer(writer, of_writer);
  }
}

bool FolderMerger::needs_writer(const OpenLog& log, const LogReceipt& receipt) {
  return receipt.state == ReceiptState::lacking && !receipt.home.empty() && !log.is_permitted;
}

/// A process that runs would use the numbers of a clone's strokes again, and the homes would take its own strokes for ones that they have.
/// So they get from the folder only what that process has numbered, and no longer has.
void FolderMerger::ask_writer(const NodeId& writer, const Logs& logs) {
  if (!std::binary_search(answering_.begin(), answering_.end(), writer)) {
    obstacle_ = "the folder has strokes of " + writer + " that the cluster lacks, and " + writer +
                " does not answer. If it still runs, it may give their numbers to other strokes. Start it, or replace "
                "or remove it";
    return;
  }
  LogsGiven heads;
  for (const OpenLog* const log : logs)
    heads.logs.push_back(end_of(log->head));
  std::vector<LogReceipt> receipts;
  try {
    receipts = ask(writer, std::move(heads));
  } catch (const NodeFailed&) {
    return;  // only these logs wait for it
  }
  for (std::size_t next = 0; next < logs.size(); ++next) {
    OpenLog& log = *logs[next];
    const LogReceipt& receipt = receipts[next];
    const bool is_home = receipt.state != ReceiptState::elsewhere;
    if (receipt.state == ReceiptState::forked) {
      finish(log, &report_.forked);
    } else if (receipt.head >= log.head.seq) {
      // The homes get these from the writer. With `replicas: 0`, the node that was asked first never would.
      if (is_home && log.head.channel != kDeletionsChannel) log.node = writer;
    } else if (!is_home || receipt.state == ReceiptState::lacking) {
      log.is_permitted = true;
      note_progress();
    }
  }
}

void FolderMerger::take_receipt(OpenLog& log, const LogReceipt& receipt, Logs& unproven) {
  log.is_interrupted = false;
  switch (receipt.state) {
    case ReceiptState::waiting:
      return;
    case ReceiptState::elsewhere:
      if (!visit_next(log)) log.node = receipt.home;
      return;
    case ReceiptState::deleted:
      return finish(log);
    case ReceiptState::forked:
      return finish(log, &report_.forked);
    case ReceiptState::lacking:
      return receipt.head < log.head.seq ? give_log(log, receipt.head) : take_stored(log, receipt, unproven);
    case ReceiptState::stored:
      return take_stored(log, receipt, unproven);
  }
}

/// Adds the log to `unproven` if the node could not rule out a fork: it has a running hash only for its head, and none after a loss.
void FolderMerger::take_stored(OpenLog& log, const LogReceipt& receipt, Logs& unproven) {
  const bool has_unlisted = receipt.state == ReceiptState::lacking;
  log.has_losses = has_unlisted || !receipt.lost.empty();
  if (!log.is_compared && (log.has_losses || receipt.head > log.head.seq)) return unproven.push_back(&log);
  RangeSet lost({{log.head.origin, receipt.lost}});
  if (has_unlisted) lost.add(RangeSet({{log.head.origin, lost_at(log.node, log.head.channel).of(log.head.origin)}}));
  const bool has_given = give_lost(log, lost.of(log.head.origin));
  // Heads count the gaps too, so the quorum says nothing about these strokes. Nodes fetch only the listed ones from each other.
  if ((has_given || has_unlisted) && !log.unvisited) log.unvisited = answering_;
  if (!has_given && !visit_next(log)) finish(log);
}

/// False: no node is left to visit.
bool FolderMerger::visit_next(OpenLog& log) {
  if (!log.unvisited || log.unvisited->empty()) return false;
  log.node = std::move(log.unvisited->back());
  log.unvisited->pop_back();
  note_progress();
  return true;
}

/// The two branches of a fork have no later stroke in common, so it is enough to compare the folder's last one. With `only_last`, returns
/// the logs whose last stroke the cluster has removed, which need a comparison of all the others.
FolderMerger::Logs FolderMerger::compare_strokes(const NodeId& node, const Logs& logs, bool only_last) {
  std::vector<StrokesWanted::Item> items;
  for (const OpenLog* const log : logs) {
    const StoredHead& head = log->head;
    Seq last = head.seq;
    folder_.read(head, [&last](const StrokePtr& stroke) {
      if (stroke->gap == nullptr) last = stroke->seq;
      return true;
    });
    StrokesWanted::Item& item = items.emplace_back(StrokesWanted::Item{head.channel, {}, {{head.origin, last}}});
    if (only_last && last > 1) item.after.set(head.origin, last - 1);
  }
  Logs undecided;
  const auto compare = [&](std::size_t item, Strokes&& theirs, bool is_last) {
    OpenLog& log = *logs[item];
    if (only_last && theirs.empty()) return undecided.push_back(&log);
    if (differs(log, theirs)) return finish(log, &report_.forked);
    if (!is_last) return;
    log.is_compared = true;
    log.has_losses ? note_progress() : finish(log);
  };
  if (fetch_strokes(call_, node, items, compare)) return undecided;
  obstacle_ = node + " has stopped answering";
  throw NodeFailed();
}

/// `theirs`: ascending, and without gaps.
bool FolderMerger::differs(const OpenLog& log, const Strokes& theirs) {
  bool is_other = false;
  auto next = theirs.begin();
  folder_.read(log.head, [&](const StrokePtr& ours) {
    while (next != theirs.end() && (*next)->seq < ours->seq)
      ++next;
    if (next == theirs.end()) return false;
    is_other = ours->gap == nullptr && (*next)->seq == ours->seq &&
               next_running_hash(0, **next) != next_running_hash(0, *ours);
    return !is_other;
  });
  return is_other;
}

/// `findings`: where the report names the log's drawing.
void FolderMerger::finish(OpenLog& log, std::set<Channel>* findings) {
  log.is_done = log.is_interrupted = true;
  note_progress();
  if (findings != nullptr) name_drawing(*findings, log.head.channel);
}

// ---- strokes --------------------------------------------------------------------------------------------------------

void FolderMerger::give_log(OpenLog& log, Seq after) {
  log.offer = {};
  StoredHead& head = log.head;
  const RangeSet& forgotten = forgotten_in(head.channel);
  StoredHead reached{head.channel, head.origin};
  const auto pass = [&](StrokePtr stroke) {
    std::uint64_t hash_before = std::exchange(reached.running_hash, next_running_hash(reached.running_hash, *stroke));
    reached.seq = stroke->seq;
    reached.ts = stroke->ts;
    if (stroke->seq <= after || log.is_interrupted) return;
    if (first_seq(*stroke) <= after) {
      stroke = rest_of_gap(*stroke, after);
      hash_before = core::kUnknownHash;
    } else if (stroke->gap == nullptr && core::is_forgotten(forgotten, head.origin, stroke->seq)) {
      stroke = core::marked_gap(stroke, forgotten, hash_before);
    }
    add_to_page(log, std::move(stroke), hash_before);
  };
  folder_.read(head, [&](const StrokePtr& stroke) {
    // Later strokes can follow only a gap. An intact copy replaces it later, from a node or from another folder.
    while (reached.seq + 1 < first_seq(*stroke)) {
      if (reached.seq >= after) name_drawing(report_.damaged, head.channel);
      pass(core::lost_gap(head.channel, head.origin, reached.seq + 1, reached.ts));
    }
    pass(stroke);
    return !log.is_interrupted;
  });
  if (log.is_interrupted || reached.seq >= head.seq) return;
  name_drawing(report_.damaged, head.channel);
  if (reached.seq == 0) return finish(log);
  head = std::move(reached);
}

/// Gives those of the cluster's lost strokes that the folder has. False: it has none.
bool FolderMerger::give_lost(OpenLog& log, const RangeSet::Ranges& lost) {
  const Offer last = std::exchange(log.offer, {log.node});
  if (!lost.empty() && lost.front().first <= log.head.seq) {
    const RangeSet& forgotten = forgotten_in(log.head.channel);
    folder_.read(log.head, [&](const StrokePtr& stroke) {
      if (stroke->gap == nullptr && RangeSet::has(lost, stroke->seq) &&
          !core::is_forgotten(forgotten, stroke->origin, stroke->seq)) {
        ++log.offer.strokes;
        log.offer.bytes += stroke->data.size();
        add_to_page(log, stroke, core::kUnknownHash);
      }
      return stroke->seq < lost.back().last;
    });
  }
  if (last.node == log.node && last.strokes != 0) count_taken(log, last);
  return log.offer.strokes != 0;
}

/// A receipt does not tell whether a node has taken back a stroke that it does not list. So strokes count when the next offer is smaller.
void FolderMerger::count_taken(OpenLog& log, const Offer& last) {
  if (log.offer.strokes >= last.strokes) {
    obstacle_ = log.node + " does not take back the lost strokes of " + log.head.channel;
    return;
  }
  note_progress();
  if (log.counted_at.empty()) log.counted_at = log.node;
  if (log.counted_at != log.node) return;
  report_.strokes += last.strokes - log.offer.strokes;
  report_.bytes += last.bytes - std::min(last.bytes, log.offer.bytes);
}

/// Reads the node's whole copy of the channel. Lost strokes that were removed since do not count.
const RangeSet& FolderMerger::lost_at(const NodeId& node, const Channel& channel) {
  if (searched_ == std::pair(node, channel)) return lost_;
  RangeSet gaps;
  RangeSet removed;
  std::vector<StrokesWanted::Item> items{{channel}};
  const auto search = [&](std::size_t /*item*/, Strokes&& strokes, bool /*is_last*/) {
    for (const StrokePtr& stroke : strokes) {
      if (core::is_lost(*stroke)) gaps.add(stroke->origin, {stroke->seq, stroke->seq});
      if (stroke->removes != nullptr) removed.add(*stroke->removes);
    }
  };
  if (!fetch_strokes(call_, node, items, search)) {
    obstacle_ = node + " has stopped answering";
    throw NodeFailed();
  }
  searched_ = {node, channel};
  return lost_ = gaps.without(removed);
}

/// The folder may still have the data of strokes that were removed permanently, which no node must get.
const RangeSet& FolderMerger::forgotten_in(const Channel& channel) {
  if (forgotten_.first == channel) return forgotten_.second;
  RangeSet forgotten;
  for (const StoredHead& head : folder_.heads_of(channel)) {
    if (!head.has_removals) continue;
    folder_.read(head, [&forgotten](const StrokePtr& stroke) {
      if (stroke->removes != nullptr) core::add_forgotten(*stroke->removes, forgotten);
      return true;
    });
  }
  forgotten_ = {channel, std::move(forgotten)};
  return forgotten_.second;
}

void FolderMerger::add_to_page(OpenLog& log, StrokePtr stroke, std::uint64_t hash_before) {
  const Seq after = first_seq(*stroke) - 1;
  if (page_logs_.empty() || page_logs_.back() != &log || page_.logs.back().last() != after) {
    page_.logs.push_back({stroke->channel, stroke->origin, after, hash_before});
    page_logs_.push_back(&log);
  }
  page_bytes_ += stroke_bytes(*stroke);
  page_.logs.back().strokes.push_back(std::move(stroke));
  if (page_bytes_ >= kBackupPageBytes || page_logs_.size() == kEntriesMax) send_page();
}

void FolderMerger::send_page() {
  if (page_logs_.empty()) return;
  const LogsGiven page = std::exchange(page_, {});
  const Logs logs = std::exchange(page_logs_, {});
  page_bytes_ = 0;
  const std::vector<LogReceipt> receipts = ask(logs.front()->node, page);
  for (std::size_t next = 0; next < logs.size(); ++next) {
    const GivenLog& given = page.logs[next];
    const LogReceipt& receipt = receipts[next];
    if (receipt.state == ReceiptState::forked) finish(*logs[next], &report_.forked);
    if (receipt.head < given.last()) logs[next]->is_interrupted = true;
    // count_taken() counts lost strokes.
    if (logs[next]->is_interrupted || logs[next]->offer.strokes != 0) continue;
    report_.strokes += given.strokes.size();
    for (const StrokePtr& stroke : given.strokes)
      report_.bytes += stroke->data.size();
    note_progress();
  }
}

std::vector<LogReceipt> FolderMerger::ask(const NodeId& node, LogsGiven given) {
  show_(static_cast<double>(logs_done_) / static_cast<double>(folder_.count() + 1),
        "comparing with " + node + ", " + counted(report_.strokes, "stroke") + " sent (" + size_text(report_.bytes) +
            ")");
  const std::size_t asked = given.logs.size();
  auto answer = ask_node<Receipts>(call_, node, std::move(given));
  if (!answer || answer->page.refusal != Receipts::Refusal::none) {
    obstacle_ = node + " " + (answer ? obstacle_of(answer->page.refusal) : "does not answer");
    is_resyncing_ = is_resyncing_ || (answer && answer->page.refusal == Receipts::Refusal::resyncing);
    throw NodeFailed();
  }
  if (answer->page.logs.size() != asked) refuse_answer(node);
  return std::move(answer->page.logs);
}

}  // namespace inkmesh::cli
