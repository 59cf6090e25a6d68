#include "model/gaps.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "model/idempotency_keys.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// The most ranges in a gap: its record must stay small.
constexpr std::size_t kGapRangesMax = 1000;

/// The effects of strokes that their gap keeps.
struct Kept {
  RangeSet removes;
  RangeSet ops;

  std::size_t size() const {
    return removes.size() + ops.size();
  }
  void add(const Stroke& part) {
    if (part.removes != nullptr) add_removed_strokes(*part.removes, removes);
    if (part.gap != nullptr) {
      ops.add(part.gap->ops);
    } else if (has_op(part)) {
      ops.add(part.client, {part.op, part.op});
    }
  }
};

std::size_t ranges_in(const Stroke& stroke) {
  return (stroke.removes == nullptr ? 0 : stroke.removes->size()) +
         (stroke.gap == nullptr ? 1 : stroke.gap->ops.size());
}

/// Joins consecutive strokes and gaps.
class GapBuilder {
 public:
  /// False if the gap would get too large.
  bool add(const StrokePtr& part) {
    if (first_ != nullptr && kept_.size() + ranges_in(*part) > kGapRangesMax) {
      Kept all = kept_;  // the ranges may overlap
      all.add(*part);
      if (all.size() > kGapRangesMax) return false;
      kept_ = std::move(all);
    } else {
      kept_.add(*part);
    }
    if (first_ == nullptr) first_ = part;
    last_ = part;
    return true;
  }

  /// Moves the gap to `result`, if there is one, and begins anew. `running_hash`: after its last stroke.
  void finish(std::uint64_t running_hash, Strokes& result) {
    if (first_ == nullptr) return;
    const bool unchanged = first_ == last_ && first_->gap != nullptr;
    result.push_back(unchanged ? first_ : joined(running_hash));
    *this = {};
  }

 private:
  StrokePtr joined(std::uint64_t running_hash) {
    auto gap = std::make_shared<Stroke>();
    gap->channel = last_->channel;
    gap->origin = last_->origin;
    gap->seq = last_->seq;
    gap->ts = last_->ts;
    gap->gap = std::make_shared<const Gap>(Gap{first_seq(*first_), running_hash, std::move(kept_.ops)});
    if (!kept_.removes.empty()) gap->removes = std::make_shared<const RangeSet>(std::move(kept_.removes));
    return gap;
  }

  StrokePtr first_;
  StrokePtr last_;
  Kept kept_;
};

}  // namespace

StrokePtr lost_gap(const Channel& channel, const Origin& origin, Seq seq, TimeUs ts) {
  auto gap = std::make_shared<Stroke>();
  gap->channel = channel;
  gap->origin = origin;
  gap->seq = seq;
  gap->ts = ts;
  gap->gap = std::make_shared<const Gap>(Gap{seq, kUnknownHash, {}});
  return gap;
}

bool is_lost(const Stroke& stroke) {
  return stroke.gap != nullptr && stroke.gap->running_hash == kUnknownHash && stroke.gap->ops.empty() &&
         stroke.removes == nullptr;
}

bool is_gap_of(const Stroke& entry, const Stroke& stroke) {
  const bool may_lack_op = !has_op(stroke) || is_lost(entry) || is_of_key(stroke.client, stroke.op);
  return entry.gap != nullptr && (may_lack_op || entry.gap->ops.has(stroke.client, stroke.op));
}

StrokePtr part_of_gap(const Stroke& whole, Seq first, Seq last, std::shared_ptr<const RangeSet> removes) {
  auto gap = std::make_shared<Stroke>();
  gap->channel = whole.channel;
  gap->origin = whole.origin;
  gap->seq = last;
  gap->ts = whole.ts;
  gap->removes = std::move(removes);
  gap->gap = std::make_shared<const Gap>(Gap{first, 0, {}});
  return gap;
}

void Expiry::add(const Strokes& strokes) {
  const bool has_limits = limits_.keep_since != 0 || limits_.keep_strokes != 0;
  for (const StrokePtr& stroke : strokes) {
    if (stroke->gap != nullptr) continue;
    if (oldest_ts_ == 0 || stroke->ts < oldest_ts_) oldest_ts_ = stroke->ts;
    if (has_limits) left_[stroke->origin].push_back({stroke->ts, stroke->seq});
  }
}

void Expiry::finish(Compacted& answer) {
  answer.oldest_ts = oldest_ts_;
  std::vector<TimeUs> times;
  for (const auto& [origin, strokes] : left_) {
    for (const Left& stroke : strokes)
      times.push_back(stroke.ts);
  }
  TimeUs since = limits_.keep_since;
  if (limits_.keep_strokes != 0 && times.size() > limits_.keep_strokes) {
    const auto first_kept = times.end() - static_cast<std::ptrdiff_t>(limits_.keep_strokes);
    std::nth_element(times.begin(), first_kept, times.end());
    since = std::max(since, *first_kept);
  }
  for (const auto& [origin, strokes] : left_) {
    // An origin's times rise.
    const auto kept =
        std::partition_point(strokes.begin(), strokes.end(), [since](const Left& stroke) { return stroke.ts < since; });
    if (kept != strokes.begin()) answer.expired.add(origin, {1, std::prev(kept)->seq});
  }
}

void NamedStrokes::add(const Strokes& strokes) {
  for (const StrokePtr& stroke : strokes) {
    if (stroke->removes == nullptr) continue;
    for (const auto& [origin, ranges] : stroke->removes->entries()) {
      const Seq head = upto_.at(origin);
      RangeSet::Ranges stored;
      for (const NumberRange& range : ranges) {
        if (range.first <= head) stored.push_back({range.first, std::min(range.last, head)});
      }
      if (stored.empty()) continue;
      size_ += stored.size();
      entries_.emplace_back(origin, std::move(stored));
    }
    if (size_ > size_max_) join();
  }
}

void NamedStrokes::join() {
  const RangeSet joined(std::move(entries_));
  entries_ = joined.entries();
  size_ = joined.size();
  size_max_ = std::max(kJoinAt, 2 * size_);
}

Strokes compacted(const Strokes& strokes, const RangeSet& removed, std::uint64_t& running_hash) {
  Strokes result;
  GapBuilder gap;
  for (const StrokePtr& stroke : strokes) {
    bool stays = stroke->gap == nullptr && !stroke->data.empty() && !removed.has(stroke->origin, stroke->seq);
    stays = stays || is_lost(*stroke);
    if (stays || !gap.add(stroke)) {
      gap.finish(running_hash, result);
      if (!stays) gap.add(stroke);
    }
    if (stays) result.push_back(stroke);
    running_hash = next_running_hash(running_hash, *stroke);
  }
  gap.finish(running_hash, result);
  return result;
}

}  // namespace inkmesh::core
