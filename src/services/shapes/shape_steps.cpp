#include "services/shapes/shape_steps.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string_view>
#include <utility>

#include "base/size_text.h"

namespace inkmesh::shapes {
namespace {

/// With the longest origins and numbers, they fit into kRemovesBytesMax.
constexpr std::size_t kRangesPerStroke = 500;

/// A shape during the step.
struct Draft {
  std::string_view id;
  PresentShapes::Versions versions;
  Shape shape;
  bool is_merged = false;  ///< `shape` has the versions
  bool exists = false;
  bool differs = false;
  bool is_missed = false;  ///< an update has not found it, and no later change has made that update needless
};

void apply(const Change& change, Stamp stamp, Draft& draft) {
  if (change.kind == Change::Kind::update) {
    draft.is_missed = draft.is_missed || !draft.exists;
    if (draft.exists && draft.shape.update(change.fields, change.unset, stamp)) draft.differs = true;
    return;
  }
  draft.is_missed = false;
  draft.exists = change.kind == Change::Kind::set;
  if (draft.exists && draft.shape.set(change.fields, stamp)) draft.differs = true;
}

void add_number(RangeSet::Entries& entries, const PresentShapes::Version& version) {
  entries.emplace_back(version.place.origin, RangeSet::Ranges{{version.place.seq, version.place.seq}});
}

/// The `removes` of a shape's next version. Versions that do not fit are added to `removed`.
std::shared_ptr<const RangeSet> removes_of_next(const PresentShapes::Versions& versions, RangeSet::Entries& removed) {
  if (versions.empty()) return nullptr;
  RangeSet::Entries own{{without_duplicates(versions).back()->key, {{1, 1}}}};
  for (const PresentShapes::Version* const version : versions)
    add_number(own.size() < kRangesPerStroke ? own : removed, *version);
  return std::make_shared<const RangeSet>(std::move(own));
}

void add_removals(const RangeSet& removed, std::vector<Step::Part>& parts) {
  RangeSet::Entries some;
  const auto flush = [&] { parts.push_back({0, {}, std::make_shared<const RangeSet>(std::exchange(some, {}))}); };
  for (const auto& [origin, ranges] : removed.entries()) {
    for (const NumberRange& seqs : ranges) {
      some.emplace_back(origin, RangeSet::Ranges{seqs});
      if (some.size() == kRangesPerStroke) flush();
    }
  }
  if (!some.empty()) flush();
}

StepRefusal too_large(const Draft& draft, const std::string& reason) {
  return {ErrorCode::too_large, reason, std::string(draft.id)};
}

}  // namespace

std::variant<Step, StepRefusal> StepPlanner::plan(const PresentShapes& present, const std::vector<Change>& changes,
                                                  TimeUs now) {
  std::vector<Draft> drafts;
  std::map<std::string_view, std::size_t> places;
  std::size_t read_bytes = 0;
  Stamp created = std::floor(present.last_created());
  for (const Change& change : changes) {
    const auto [place, is_new] = places.emplace(change.id, drafts.size());
    if (is_new) {
      Draft& draft = drafts.emplace_back(Draft{change.id, present.versions_of(change.id), {}});
      draft.exists = !draft.versions.empty();
    }
    Draft& draft = drafts[place->second];
    // Deleting needs no fields, so it works for shapes of any size.
    if (change.kind != Change::Kind::remove && !std::exchange(draft.is_merged, true) && !draft.versions.empty()) {
      read_bytes += draft.versions.back()->data.size();
      if (read_bytes > kStepBytesMax)
        return too_large(draft, "one step may change shapes of " + format_size(kStepBytesMax) + " in all");
      draft.shape = merged(draft.versions);
    }
    last_stamp_ = std::max(now, last_stamp_ + 1);
    auto stamp = static_cast<Stamp>(last_stamp_);
    // A new shape comes after all known ones, even if another author's clock is ahead.
    if (draft.versions.empty()) stamp = created = std::max(stamp, created + 1);
    apply(change, stamp, draft);
  }

  Step step;
  std::vector<const Draft*> written;
  RangeSet::Entries removed;
  for (const Draft& draft : drafts) {
    if (draft.is_missed) return StepRefusal{ErrorCode::not_found, kNoSuchShape, std::string(draft.id)};
    step.repeats = step.repeats || (draft.exists ? !draft.differs : draft.versions.empty());
    if (!draft.exists) {
      for (const PresentShapes::Version* const version : draft.versions)
        add_number(removed, *version);
    } else if (draft.differs) {
      written.push_back(&draft);
      step.parts.push_back({0, {}, removes_of_next(draft.versions, removed)});
    }
  }
  add_removals(RangeSet(std::move(removed)), step.parts);

  const StepOps ops{last_op_ + 1, step.parts.size()};
  for (std::size_t at = 0; at < written.size(); ++at) {
    const std::string& data = step.parts[at].data = written[at]->shape.data(written[at]->id, ops);
    if (data.size() <= kDataBytesMax) continue;
    return too_large(*written[at], "with its stamps, the shape would have " + std::to_string(data.size()) +
                                       " bytes, but a stroke may have " + std::to_string(kDataBytesMax));
  }
  for (Step::Part& part : step.parts)
    part.op = ++last_op_;
  if (!changes.empty()) {
    const Draft& last = drafts[places.at(changes.back().id)];
    if (last.exists) step.fields = last.shape.fields();
  }
  return step;
}

}  // namespace inkmesh::shapes
