#include "core/sync/repair.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "core/cluster/timing.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

/// A peer reads a few records at a time and drops further requests.
constexpr std::size_t kAskedPerTick = 64;
/// Of lost strokes, for each peer. The peer drops none of so many.
constexpr std::size_t kLostAskedPerTick = 8;
/// Peers that are asked for one record at once, after the first one had no copy.
constexpr std::size_t kPeersAtOnce = 8;
/// For the answers of peers of all records.
constexpr std::size_t kAnswersMax = 2'000'000;
/// Runs of a folder's strokes that wait for the store.
constexpr std::size_t kTakenBackMax = 64;

std::string place_text(const Channel& channel, const Origin& origin, Seq seq) {
  return "stroke " + std::to_string(seq) + " of " + origin + " in channel " + channel;
}

}  // namespace

Repairs::Repairs(const Basics& basics, const PeerCopies& copies, LostStrokes& lost, std::size_t wanted_max)
    : Basics(basics),
      copies_(copies),
      lost_(lost),
      wanted_max_(std::min(wanted_max, std::max<std::size_t>(kAnswersMax / cluster_.size(), 1))) {}

void Repairs::on_damaged(const Channel& channel, const ReadDone::Damaged& record) {
  const Record key{channel, record.origin, record.seq};
  if (wanted_.count(key) != 0) return;
  ChannelLog* const channel_log = logs_.find(channel);
  if (!has_room()) {
    ++overflows_;
    channel_log->view.search.is_unlisted = true;
    return;
  }
  const OriginLog* const log = channel_log->find(record.origin);
  // The store may be ahead of its reports.
  if (log == nullptr || log->committed() < record.seq) return;
  turn_.log_repeated(Severity::error, "damaged record",
                     "damaged record: " + place_text(channel, record.origin, record.seq) +
                         " fails its checksum. It is fetched from another node");
  const auto added = wanted_.emplace(key, Wanted{channel_log}).first;
  Wanted& wanted = added->second;
  wanted.head = log->committed();
  // The strokes behind a lost one have been there for as long.
  const bool is_settled =
      last_lost_.channel == channel && last_lost_.origin == record.origin && record.seq <= last_lost_.seq;
  wanted.settled_ms = turn_.ms() + (is_settled ? 0 : kSettleMs);
  const StrokePtr recent = log->recent(record.seq);
  if (recent != nullptr && !is_lost(*recent)) {
    write({recent}, Written::copies);
  } else if (asked_in_tick_ < kAskedPerTick) {
    look(added);
  }
}

/// The first wanted record among these numbers.
Repairs::Records::iterator Repairs::find(const Channel& channel, const Origin& origin, Seq first, Seq last) {
  const auto it = wanted_.lower_bound({channel, origin, first});
  return it == wanted_.end() || Record{channel, origin, last} < it->first ? wanted_.end() : it;
}

// ---- asking ---------------------------------------------------------------------------------------------------------

void Repairs::tick() {
  asked_in_tick_ = 0;
  for (auto it = wanted_.begin(); it != wanted_.end() && asked_in_tick_ < kAskedPerTick; ++it) {
    if (it->second.busy == 0 && turn_.ms() >= it->second.next_ms) look(it);
  }
  ask_for_lost();
}

void Repairs::look(Records::iterator at) {
  const auto& [record, wanted] = *at;
  // The gap needs the time of the stroke before it.
  const bool is_first = at == wanted_.begin() || std::prev(at)->first.channel != record.channel ||
                        std::prev(at)->first.origin != record.origin;
  if (is_first && nobody_has(record, wanted) && !membership_.has_other_lists()) {
    // The disk may have returned the record wrongly only once. The stroke before it gives the gap its time.
    at->second.busy = read(record, 1);
  } else {
    ask(record, at->second);
  }
}

void Repairs::ask(const Record& record, Wanted& wanted) {
  // In the channel's order, homes first. The first one alone, because it has a copy most likely.
  const std::size_t most = wanted.tries == 0 ? 1 : std::max(kPeersAtOnce, cluster_.size() / 4);
  std::vector<NodeIx> order = cluster_.order(channel_hash(record.channel));
  std::copy_if(cluster_.contacts().begin(), cluster_.contacts().end(), std::back_inserter(order),
               [this](NodeIx node) { return !cluster_.layout().has(node) && membership_.may_hold(node); });
  // While a node is away that may have a copy, the word of the others that they have none need not be fresh.
  const bool waits = std::any_of(order.begin(), order.end(), [&](NodeIx peer) {
    return peer != cluster_.self() && !membership_.up(peer) && !membership_.is_left_behind(peer) &&
           wanted.answers[peer].lacks_ms == 0;
  });
  std::size_t asked = 0;
  for (const NodeIx peer : order) {
    Answer& answer = wanted.answers[peer];
    const bool is_early = answer.lacks_ms < wanted.settled_ms && turn_.ms() >= wanted.settled_ms;
    const bool answered = answer.lacks_ms != 0 && !is_early && (waits || turn_.ms() < answer.lacks_ms + kLacksMs / 2);
    const bool is_due =
        !answered && (answer.asked_ms <= answer.lacks_ms || turn_.ms() >= answer.asked_ms + kRepairAgainMs);
    if (asked == most || !is_due || !membership_.up(peer)) continue;
    ask(peer, record);
    answer.asked_ms = turn_.ms();
    ++asked;
  }
  const bool is_first = ++wanted.tries == 1;
  wanted.next_ms = turn_.ms() + (is_first ? kReplyMs : waits && asked == 0 ? kRepairRestMs : kRepairAgainMs);
  if (turn_.ms() < wanted.settled_ms) wanted.next_ms = std::min(wanted.next_ms, wanted.settled_ms);
}

void Repairs::ask(NodeIx peer, const Record& record) {
  const auto& [channel, origin, seq] = record;
  ++asked_in_tick_;
  links_.send(peer, Fetch{channel, origin, seq, seq}, 64 + channel.size());
  const ChannelLog& log = *logs_.find(channel);
  const PeerProgress* const progress = copies_.find(peer, *log.find(origin));
  if (progress != nullptr && progress->match >= seq) return;
  // The peer answers with its heads. It need not send any strokes.
  Cursor heads = log.committed();
  const std::size_t bytes = 64 + channel.size() + heads.size() * 40;
  links_.send(peer, Pull{0, channel, std::move(heads), false}, bytes);
}

// ---- who has no copy ------------------------------------------------------------------------------------------------

void Repairs::note_lacks(NodeIx peer, Records::iterator record, bool by_head) {
  Wanted& wanted = record->second;
  wanted.answers[peer].lacks_ms = turn_.ms();
  wanted.answers[peer].by_head = by_head;
  wanted.next_ms = std::min(wanted.next_ms, turn_.ms());
}

bool Repairs::lacks(NodeIx peer, const Record& record, const Wanted& wanted) const {
  const Answer& answer = wanted.answers[peer];
  if (answer.lacks_ms == 0 || turn_.ms() >= answer.lacks_ms + kLacksMs) return false;
  if (!answer.by_head) return true;
  // The stroke may have been on its way to the peer.
  const auto& [channel, origin, seq] = record;
  const PeerProgress* const progress = copies_.find(peer, *logs_.find(channel)->find(origin));
  return progress == nullptr || progress->match < seq;
}

bool Repairs::nobody_has(const Record& record, const Wanted& wanted) const {
  for (const NodeIx peer : cluster_.contacts()) {
    // The move waits for the repair, so the repair cannot wait for the end of the move.
    if (membership_.is_left_behind(peer) || !membership_.may_hold(peer)) continue;
    if (wanted.answers[peer].lacks_ms < wanted.settled_ms || !lacks(peer, record, wanted)) return false;
  }
  return true;
}

void Repairs::on_heads(NodeIx peer, const Channel& channel, const Cursor& heads) {
  for (auto it = wanted_.lower_bound({channel, Origin(), 0}); it != wanted_.end(); ++it) {
    const auto& [of, origin, seq] = it->first;
    if (of != channel) return;
    if (heads.at(origin) < seq) note_lacks(peer, it, true);
  }
}

void Repairs::on_lacks(NodeIx peer, const LacksStroke& lacks) {
  const auto it = wanted_.find({lacks.channel, lacks.origin, lacks.seq});
  if (it != wanted_.end()) note_lacks(peer, it, false);
}

bool Repairs::on_fetch(NodeIx peer, const Fetch& fetch) {
  const auto it = wanted_.find({fetch.channel, fetch.origin, fetch.first});
  if (it == wanted_.end()) return false;
  note_lacks(peer, it, false);
  links_.send(peer, LacksStroke{fetch.channel, fetch.origin, fetch.first});
  return true;
}

void Repairs::on_session(NodeIx peer) {
  asking_for_lost_[peer] = {turn_.ms() + kAskForLostSoonMs};
  for (auto& [record, wanted] : wanted_) {
    wanted.answers[peer] = {};
    wanted.next_ms = std::min(wanted.next_ms, turn_.ms());
  }
}

// ---- a copy ---------------------------------------------------------------------------------------------------------

void Repairs::on_run(NodeIx peer, const StrokeRun& run) {
  if (const Strokes strokes = wanted_of(peer, run.strokes); !strokes.empty()) write(strokes, Written::copies);
}

Strokes Repairs::wanted_of(NodeIx peer, const Strokes& run) {
  Strokes strokes;
  for (const StrokePtr& stroke : run) {
    const Seq first = first_seq(*stroke);
    // Of a gap all numbers may be wanted, or one: what is before that is intact.
    const auto it = find(stroke->channel, stroke->origin, first, stroke->seq);
    if (it == wanted_.end()) {
      if (lost_.has(stroke->channel, stroke->origin, stroke->seq) && !is_lost(*stroke)) strokes.push_back(stroke);
    } else if (is_lost(*stroke)) {
      note_lacks(peer, it, false);
    } else if (it->second.busy == 0 || store_.channel_read(it->second.busy)) {
      const Seq seq = it->first.seq;
      strokes.push_back(first < seq ? rest_of_gap(*stroke, seq - 1) : stroke);
    }
  }
  return strokes;
}

bool Repairs::take_back(const GivenLog& given) {
  if (given.strokes.empty()) return true;
  const Record place{given.channel, given.origin, given.after + 1};
  if (taking_back_.size() >= kTakenBackMax || !taking_back_.insert(place).second) return false;
  Strokes intact;
  std::copy_if(given.strokes.begin(), given.strokes.end(), std::back_inserter(intact),
               [](const StrokePtr& stroke) { return !is_lost(*stroke); });
  if (!lost_.has_unlisted(given.channel)) {
    write_back(place, intact, {});
    return true;
  }
  Read read{0, given.channel, {}, kPullBytesMax, given.strokes.size(), given.origin};
  read.after.set(given.origin, given.after);
  store_.send(std::move(read), [this, place, intact, log = ChannelRef(&logs_.at(given.channel))](const ReadDone& done) {
    write_back(place, log->deleted() ? Strokes() : intact, done.strokes);
  });
  return true;
}

/// `stored`: entries of the store under the numbers of `given`.
void Repairs::write_back(const Record& place, const Strokes& given, const Strokes& stored) {
  std::set<Seq> gaps;
  for (const StrokePtr& entry : stored) {
    if (is_lost(*entry)) gaps.insert(entry->seq);
  }
  Strokes returning;
  Strokes others;
  for (const StrokePtr& stroke : given)
    (stroke->gap == nullptr && gaps.count(stroke->seq) != 0 ? returning : others).push_back(stroke);
  const Strokes copies = wanted_of(cluster_.self(), others);
  const auto end = [this, place] { taking_back_.erase(place); };
  if (returning.empty()) return copies.empty() ? end() : write(copies, Written::copies, end);
  if (!copies.empty()) write(copies, Written::copies);
  write(returning, Written::returning_lost, end);
}

bool Repairs::is_taking_back(const GivenLog& given) const {
  return taking_back_.count({given.channel, given.origin, given.after + 1}) != 0;
}

/// `then`: is called when the store answers, whether it has taken the strokes or not.
void Repairs::write(const Strokes& strokes, Written kind, std::function<void()> then) {
  Repair repair;
  repair.strokes = strokes;
  const ChannelRef log = &logs_.at(strokes.front()->channel);
  const Ticket ticket =
      store_.send(std::move(repair), [this, log, strokes, kind, then = std::move(then)](const RepairDone& done) {
        if (then) then();
        if (!done.is_stored) return on_write_failed(done.ticket, strokes);
        on_written(*log, strokes, kind);
        log->suspect_view();
        if (log->name != kDeletionsChannel) return;
        // The index lacks a deletion whose record was damaged when the index was made.
        for (const StrokePtr& deletion : strokes)
          router_.on_deletion(*deletion, true);
      });
  for (const StrokePtr& stroke : strokes) {
    const auto it = find(stroke->channel, stroke->origin, first_seq(*stroke), stroke->seq);
    if (it != wanted_.end()) it->second.busy = ticket;
  }
}

void Repairs::on_written(const ChannelLog& log, const Strokes& strokes, Written kind) {
  std::size_t repaired = 0;
  for (const StrokePtr& stroke : strokes) {
    if (log.deleted()) continue;
    const Seq first = first_seq(*stroke);
    Seq head = 0;
    for (auto it = find(stroke->channel, stroke->origin, first, stroke->seq); it != wanted_.end();
         it = find(stroke->channel, stroke->origin, first, stroke->seq)) {
      head = it->second.head;
      wanted_.erase(it);
    }
    if (kind == Written::lost_gap) {
      last_lost_ = {stroke->channel, stroke->origin, head};
      // Of a damaged gap, one number after the other is lost.
      read({stroke->channel, stroke->origin, stroke->seq + 1}, 0);
      lost_.add(stroke->channel, stroke->origin, stroke->seq);
      turn_.log_repeated(
          Severity::error, "lost stroke",
          place_text(stroke->channel, stroke->origin, stroke->seq) +
              " is lost: it is damaged on this node's disk, and no node has a copy. The rest of the "
              "drawing is served. Before you restore a backup, read 'Damaged disks' in docs/operating/monitoring.md");
    } else if (kind == Written::returning_lost || lost_.has(stroke->channel, stroke->origin, stroke->seq)) {
      lost_.remove(stroke->channel, stroke->origin, stroke->seq);
      turn_.log_repeated(Severity::info, "stroke is back",
                         place_text(stroke->channel, stroke->origin, stroke->seq) +
                             " was lost, and is back: another node has a copy again");
    } else {
      ++repaired;
    }
  }
  repaired_ += repaired;
  if (repaired != 0) {
    turn_.log_repeated(Severity::info, "repaired",
                       std::to_string(repaired) + " damaged records were repaired: " + std::to_string(repaired_) +
                           " since the start, " + std::to_string(wanted_.size()) + " are left");
  }
}

void Repairs::on_write_failed(Ticket ticket, const Strokes& strokes) {
  for (const StrokePtr& stroke : strokes) {
    const auto it = find(stroke->channel, stroke->origin, first_seq(*stroke), stroke->seq);
    if (it == wanted_.end() || it->second.busy != ticket) continue;
    it->second.busy = 0;
    it->second.next_ms = turn_.ms() + kRepairAgainMs;
  }
}

// ---- no copy --------------------------------------------------------------------------------------------------------

/// Reads the record and so many strokes before it.
Ticket Repairs::read(const Record& record, Seq before) {
  Read read;
  read.channel = record.channel;
  read.only = record.origin;
  read.after.set(record.origin, record.seq - 1 - std::min(before, record.seq - 1));
  read.limit_bytes = kPullBytesMax;
  read.limit_strokes = static_cast<std::size_t>(before + 1);
  return store_.send(std::move(read), [this, record](const ReadDone& done) { on_read(record, done); });
}

void Repairs::on_read(const Record& record, const ReadDone& done) {
  const auto& [channel, origin, seq] = record;
  const auto found = wanted_.find(record);
  if (found == wanted_.end() || found->second.busy != done.ticket) return;
  found->second.busy = 0;
  if (!done.strokes.empty() && done.strokes.back()->seq >= seq) {
    turn_.log_repeated(Severity::warning, "readable again",
                       place_text(channel, origin, seq) + " is readable again: the disk had returned it wrongly");
    logs_.at(channel).suspect_view();
    wanted_.erase(found);
    return;
  }
  if (seq != 1 && (done.strokes.empty() || done.strokes.back()->seq + 1 != seq)) {
    // The record before it is damaged as well. That one comes first.
    wanted_.erase(found);
  } else if (nobody_has(record, found->second)) {
    write({lost_gap(channel, origin, seq, seq == 1 ? 0 : done.strokes.back()->ts)}, Written::lost_gap);
  } else {
    found->second.next_ms = turn_.ms() + kRepairAgainMs;
  }
}

void Repairs::on_accepted(const Strokes& strokes) {
  for (const StrokePtr& stroke : strokes) {
    if (!is_lost(*stroke)) continue;
    lost_.add(stroke->channel, stroke->origin, stroke->seq);
    // Another node than the sender may have the stroke.
    for (const NodeIx peer : cluster_.peers())
      asking_for_lost_[peer] = {turn_.ms() + kAskForLostSoonMs};
  }
}

/// A node that returns with a backup may have copies.
void Repairs::ask_for_lost() {
  for (const NodeIx peer : cluster_.peers()) {
    AskingForLost& asking = asking_for_lost_[peer];
    if (!membership_.reachable(peer) || turn_.ms() < asking.next_ms) continue;
    const std::vector<LostStrokes::Place> places = lost_.places_after(asking.last, kLostAskedPerTick);
    for (const LostStrokes::Place& place : places)
      links_.send(peer, Fetch{place.channel, place.origin, place.seq, place.seq}, 64 + place.channel.size());
    if (places.size() == kLostAskedPerTick) {
      asking.last = places.back();
    } else {
      asking = {turn_.ms() + kAskForLostMs};
    }
  }
}

void Repairs::forget(const Channel& channel) {
  auto it = wanted_.lower_bound({channel, Origin(), 0});
  while (it != wanted_.end() && it->first.channel == channel)
    it = wanted_.erase(it);
  lost_.forget(channel);
}

std::vector<DamagedChannel> Repairs::report(std::size_t max) const {
  std::vector<DamagedChannel> report;
  std::vector<ByPeer<bool>> waits;
  for (const auto& [record, wanted] : wanted_) {
    const std::string_view drawing = drawing_of(record.channel);
    // The files of a drawing follow it.
    if (report.empty() || report.back().name != drawing) {
      if (report.size() == max) break;
      report.push_back({Channel(drawing), 0, {}});
      waits.emplace_back();
    }
    ++report.back().strokes;
    for (const NodeIx peer : cluster_.peers())
      waits.back()[peer] = waits.back()[peer] || wanted.answers[peer].lacks_ms == 0;
  }
  for (std::size_t i = 0; i < report.size(); ++i) {
    for (const NodeIx peer : cluster_.peers()) {
      if (waits[i][peer]) report[i].waits_for.push_back(cluster_.id(peer));
    }
  }
  return report;
}

}  // namespace inkmesh::core
