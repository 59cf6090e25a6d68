#include "core/sync/shape_checks.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/cluster/timing.h"
#include "model/removal_marks.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kScansMax = 4;
constexpr MonotonicMs kKeepScanMs = 1000;
/// The size of one read of a scan.
constexpr std::size_t kScanReadBytes = std::size_t{512} << 10;
constexpr std::size_t kScanReadStrokes = 2048;
/// How long a publish waits for peers that send nothing.
constexpr MonotonicMs kAwaitRoundMs = kReplyMs + kTickMs;
/// A retry may then be held, and need a stand-in.
static_assert(kAwaitRoundMs + kHoldRetryMs + kStandinMs + 2 * kTickMs < kAnswerMs);
/// A stroke that removes more is no move of one shape.
constexpr std::size_t kReplacedStrokesMax = 64;

}  // namespace

bool ShapeChecks::passes(ChannelLog& log, Publish& publish, Wait& wait) {
  // Only nodes publish to documents and files. A known op is answered as it is.
  if (publish.removes == nullptr || publish.known || publish.replaces_expunged || log.deleted() ||
      drawing_of(log.name) != log.name)
    return true;
  if (!add_marks(log, publish, wait)) return false;
  if (publish.data.empty()) return true;
  if (publish.replaces && replacement_mark_in(*publish.removes) == nullptr && !inherit(log, publish, wait))
    return false;
  return replacement_mark_in(*publish.removes) == nullptr || knows_finished(log);
}

// ---- the three questions --------------------------------------------------------------------------------------------

bool ShapeChecks::inherit(ChannelLog& log, Publish& publish, Wait& wait) {
  const auto replaced = strokes_in(*publish.removes, kReplacedStrokesMax);
  const auto is_here = [&log](const auto& stroke) {
    const OriginLog* const origin_log = log.find(stroke.first);
    return origin_log != nullptr && stroke.second <= origin_log->appended();
  };
  if (!std::all_of(replaced.begin(), replaced.end(), is_here) && !has_caught_up(log, wait)) return false;
  std::set<std::string> shapes;
  bool is_expunged = !replaced.empty();
  for (const auto& stroke : replaced) {
    const auto& [origin, seq] = stroke;
    std::string shape;
    if (replaced.size() == 1 && is_here(stroke)) {
      const std::optional<StrokePtr> read = stroke_at(log, origin, seq, wait);
      if (!read) return false;
      if (*read != nullptr) shape = shape_of(**read);
    }
    if (shape.empty() && is_here(stroke)) {
      const Scan* const scan = scan_of(log);
      if (scan == nullptr) return false;
      shape = scan->shapes.shape_at(origin, seq);
      is_expunged = is_expunged && shape.empty() && is_marked(scan->removed, origin, seq, kExpunged);
    } else {
      is_expunged = false;
    }
    if (!shape.empty()) shapes.insert(std::move(shape));
  }
  // Nothing is left of its shape. A permanent removal of its own must still be stored.
  if (is_expunged && !removes_for_good(*publish.removes)) publish.replaces_expunged = true;
  if (shapes.size() == 1)
    publish.removes = with_added(publish.data, *publish.removes, RangeSet({{*shapes.begin(), {{1, 1}}}}));
  return true;
}

bool ShapeChecks::add_marks(ChannelLog& log, Publish& publish, Wait& wait) {
  if (!removes_for_good(*publish.removes, kExpunged)) return true;
  // To a node that lacks a shape's current version, an old one looks current.
  if (!catch_up_.up_to_date(log) && !has_caught_up(log, wait)) return false;
  const Scan* const scan = scan_of(log);
  if (scan == nullptr) return false;
  ShapeIndex::Clashing clashing = scan->shapes.clashing_with(*publish.removes, scan->removed);
  publish.bystanders.clear();
  for (const auto& [origin, seq] : clashing.bystanders) {
    const std::optional<StrokePtr> stroke = stroke_at(log, origin, seq, wait);
    if (!stroke) return false;
    if (*stroke != nullptr && !(*stroke)->data.empty()) publish.bystanders.push_back(*stroke);
  }
  RangeSet removal = *publish.removes;
  removal.add(clashing.copies);
  publish.finished = std::move(clashing.copies);
  publish.finished.add(scan->shapes.resolved_by(removal));
  if (!publish.data.empty() || !publish.removes->of(RangeKey::shapes_continue()).empty()) return true;
  if (!scan->is_damaged) {
    publish.finished.add(scan->shapes.finished_by(removal, scan->removed));
  } else {
    turn_.log_repeated(Severity::warning, "versions in a damaged drawing",
                       log.name + " has damaged strokes, so a permanent removal ends only the versions that it lists");
  }
  return true;
}

bool ShapeChecks::knows_finished(ChannelLog& log) {
  if (!log.view.permanent.lacks_finished) return true;
  const Scan* const scan = scan_of(log);
  if (scan == nullptr) return false;
  log.view.permanent.add_finished(scan->removed);
  log.view.permanent.lacks_finished = false;
  return true;
}

// ---- what they wait for ---------------------------------------------------------------------------------------------

bool ShapeChecks::has_caught_up(ChannelLog& log, Wait& wait) {
  if (wait.round == 0) wait.round = catch_up_.request_round(log);
  const bool is_late = turn_.ms() >= wait.since_ms + kAwaitRoundMs && !catch_up_.is_fetching(log);
  if (is_late || catch_up_.asked(log, wait.round)) return true;
  awaits_round_ = true;
  return false;
}

std::optional<StrokePtr> ShapeChecks::stroke_at(ChannelLog& log, const Origin& origin, Seq seq, Wait& wait) {
  const StrokePtr recent = log.find(origin)->recent(seq);
  if (recent != nullptr) return recent;
  std::shared_ptr<std::optional<Strokes>>& answer = wait.reads[{origin, seq}];
  if (answer == nullptr) {
    answer = std::make_shared<std::optional<Strokes>>();
    Cursor after;
    if (seq > 1) after.set(origin, seq - 1);
    store_.send(Read{0, log.name, std::move(after), 1, 1, origin, {}, Read::Removed::in_place, true},
                [this, of = ChannelRef(&log), answer](ReadDone&& done) {
                  *answer = std::move(done.strokes);
                  on_read_();
                });
  }
  const std::optional<Strokes>& read = *answer;
  if (!read) return std::nullopt;
  return read->empty() || read->front()->seq != seq ? nullptr : read->front();
}

// ---- scans ----------------------------------------------------------------------------------------------------------

void ShapeChecks::Scan::add(const Stroke& entry) {
  shapes.add(entry);
  if (entry.removes != nullptr) add_removed_strokes(*entry.removes, removed);
  if (entry.gap != nullptr) removed.add(entry.origin, {first_seq(entry), entry.seq});
  upto.raise(entry.origin, entry.seq);
}

const ShapeChecks::Scan* ShapeChecks::scan_of(ChannelLog& log) {
  if (scans_.count(&log) == 0 && !make_room()) return nullptr;
  std::shared_ptr<Scan>& scan = scans_[&log];
  if (scan != nullptr && scan->is_reading) return nullptr;
  // The numbers of strokes that the store has refused are used again.
  if (scan == nullptr || scan->generation != logs_.generation())
    scan = std::make_shared<Scan>(Scan{logs_.generation()});
  scan->used_ms = turn_.ms();
  if (scan->is_damaged || add_recent(log, *scan)) return scan.get();
  read(log, scan);
  return nullptr;
}

/// A scan that has ended in this turn stays, because its publishes may not have seen it yet.
bool ShapeChecks::make_room() {
  if (scans_.size() < kScansMax) return true;
  const auto unused = std::find_if(scans_.begin(), scans_.end(), [this](const auto& entry) {
    return !entry.second->is_reading && entry.second->used_ms < turn_.ms();
  });
  if (unused == scans_.end()) return false;
  scans_.erase(unused);
  return true;
}

void ShapeChecks::expire() {
  for (auto next = scans_.begin(); next != scans_.end();) {
    const Scan& scan = *next->second;
    next = !scan.is_reading && turn_.ms() >= scan.used_ms + kKeepScanMs ? scans_.erase(next) : std::next(next);
  }
}

/// Returns false if the scan lacks strokes that only the store has.
bool ShapeChecks::add_recent(const ChannelLog& log, Scan& scan) {
  const auto is_in_memory = [&scan](const auto& entry) {
    return scan.upto.at(entry.first) + 1 >= entry.second.first_recent();
  };
  if (!std::all_of(log.origins.begin(), log.origins.end(), is_in_memory)) return false;
  for (const OriginLog& origin_log : log.active()) {
    while (const StrokePtr next = origin_log.recent(scan.upto.at(origin_log.origin()) + 1))
      scan.add(*next);
  }
  return true;
}

void ShapeChecks::read(ChannelLog& log, const std::shared_ptr<Scan>& scan) {
  scan->is_reading = true;
  store_.send(Read{0, log.name, scan->upto, kScanReadBytes, kScanReadStrokes, {}, {}, Read::Removed::in_place, true},
              [this, of = ChannelRef(&log), scan, committed = log.committed()](const ReadDone& done) {
                for (const StrokePtr& entry : done.strokes)
                  scan->add(*entry);
                if (done.more) return read(*of, scan);
                scan->removed.add(done.forgotten);
                scan->is_damaged = !scan->upto.covers(committed);
                scan->is_reading = false;
                scan->used_ms = turn_.ms();
                on_read_();
              });
}

}  // namespace inkmesh::core
