#include "core/retention/former_readers.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "model/removal_notice.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kNoticesPerRead = 4096;
constexpr std::size_t kNoticesReadBytes = std::size_t{256} << 10;
/// No further notices are read while so many drawings wait for the next pass.
constexpr std::size_t kWantedDrawingsMax = 10'000;
constexpr std::size_t kNoticeRoundsMax = 32;

}  // namespace

void FormerReaders::on_committed(const ChannelLogs::Batch& strokes) {
  for (const ChannelLogs::Appended& appended : strokes) {
    const ChannelLog& log = *appended.log;
    if (log.self_home || appended.from == kFromClient || noticed_.lacks(log.hash)) continue;
    // The strokes of a round must not cause the next one, or the copy would follow a busy drawing forever.
    if (!catch_up_.up_to_date(log) && rounds_.count(appended.log) == 0) wanted_.insert(log.hash);
  }
}

void FormerReaders::tick() {
  read();
  end_rounds();
  begin_rounds();
}

// ---- the notices ----------------------------------------------------------------------------------------------------

void FormerReaders::read() {
  if (is_reading_ || turn_.ms() < read_ms_ || wanted_.size() >= kWantedDrawingsMax) return;
  // The node may have skipped a drawing as its home, and ceased to be one before it got the removal.
  if (std::exchange(list_hash_, cluster_.list_hash()) != cluster_.list_hash()) {
    seen_ = {};
    seen_strokes_ = 0;
  }
  const std::uint64_t committed = logs_.at(kDeletionsChannel).committed_strokes();
  if (committed == seen_strokes_) return;
  is_reading_ = true;
  store_.send(Read{0, kDeletionsChannel, seen_, kNoticesReadBytes, kNoticesPerRead, {}},
              [this, committed](const ReadDone& done) { on_read(done, committed); });
}

void FormerReaders::on_read(const ReadDone& done, std::uint64_t committed) {
  is_reading_ = false;
  for (const StrokePtr& stroke : done.strokes) {
    seen_.raise(stroke->origin, stroke->seq);
    const std::vector<std::uint64_t> hashes = hashes_in_notice(stroke->data);
    if (!hashes.empty() || hash_in_freeze_client(stroke->client))
      notices_.add(stroke->origin, {stroke->seq, stroke->seq});
    for (const std::uint64_t hash : hashes)
      noticed_.add(hash);
    wanted_.insert(hashes.begin(), hashes.end());
  }
  // A damaged record is read again once it is repaired.
  if (!done.damaged.empty()) read_ms_ = turn_.ms() + kRepairAgainMs;
  if (done.damaged.empty() && !done.more) seen_strokes_ = committed;
}

std::uint64_t FormerReaders::notices_missing_at(NodeIx peer) const {
  const ChannelLog& log = logs_.at(kDeletionsChannel);
  std::uint64_t missing = 0;
  for (const auto& [origin, ranges] : notices_.entries()) {
    // A read can return strokes whose commit is not reported yet.
    const OriginLog* const origin_log = log.find(origin);
    if (origin_log == nullptr) continue;
    const PeerProgress* const progress = copies_.find(peer, *origin_log);
    const Seq confirmed = progress == nullptr ? 0 : progress->match;
    for (auto range = ranges.rbegin(); range != ranges.rend() && range->last > confirmed; ++range) {
      const Seq last = std::min(range->last, origin_log->committed());
      missing += last - std::min(last, std::max(range->first - 1, confirmed));
    }
  }
  return missing;
}

// ---- the rounds -----------------------------------------------------------------------------------------------------

void FormerReaders::begin_rounds() {
  if (!pass_.running() && !wanted_.empty() && turn_.ms() >= pass_ms_) {
    pass_ms_ = turn_.ms() + kAnswerMs;
    for (const std::uint64_t hash : std::exchange(wanted_, {}))
      pass_.add({hash, hash});
  }
  if (!pass_.running()) return;
  // Homes get every stroke anyway, and documents have no permanent removals.
  const auto is_extra = [this](std::uint64_t hash, const ListedChannel& channel) {
    return !is_document(channel.name) && !contains(cluster_.homes(hash), cluster_.self());
  };
  const std::size_t room = kNoticeRoundsMax - std::min(kNoticeRoundsMax, rounds_.size());
  for (const ChannelRef& log : pass_.advance(logs_, room, is_extra)) {
    if (log->held()) rounds_[log] = {catch_up_.request_round(*log), turn_.ms() + kForgetRoundsMs};
  }
}

void FormerReaders::end_rounds() {
  if (std::exchange(sessions_, membership_.sessions()) != membership_.sessions())
    wanted_.merge(std::exchange(postponed_, {}));
  for (auto entry = rounds_.begin(); entry != rounds_.end();) {
    const auto& [log, round] = *entry;
    const bool is_done = log->deleted() || (catch_up_.complete(*log, round.number) &&
                                            log->committed().covers(catch_up_.complete_heads(*log)));
    // Such a round would only keep others waiting, whose removals may be at the nodes that answer.
    const bool lacks_nodes = !catch_up_.can_complete(*log) && catch_up_.asked(*log, round.number);
    if (!is_done && !lacks_nodes && turn_.ms() < round.deadline_ms) {
      ++entry;
      continue;
    }
    if (!is_done) (lacks_nodes ? postponed_ : wanted_).insert(log->hash);
    entry = rounds_.erase(entry);
  }
}

}  // namespace inkmesh::core
