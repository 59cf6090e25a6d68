#include "services/shapes/present_shapes.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "model/removal_marks.h"
#include "wire/readable.h"

namespace inkmesh::shapes {
namespace {

// Estimates of memory, besides texts.
constexpr std::size_t kVersionBytes = 512;
constexpr std::size_t kLogBytes = 384;
constexpr std::size_t kRangeBytes = 2 * sizeof(NumberRange);

std::size_t bytes_of(const std::string& id, const PresentShapes::Version& version) {
  return kVersionBytes + id.size() + version.client.size() + version.data.size();
}

/// Nodes add the other keys, or treat them in ways of their own.
bool can_be_retried(const Stroke& entry) {
  const auto is_special = [](const RangeKey& key) {
    return key.kind() != core::KeyKind::origin && key.kind() != core::KeyKind::replaced;
  };
  return has_op(entry) && (entry.removes == nullptr || !entry.removes->has_key(is_special));
}

}  // namespace

PresentShapes::Log& PresentShapes::log_of(const Origin& origin) {
  const auto [log, is_new] = logs_.try_emplace(origin);
  if (is_new) {
    origins_.emplace(epoch_of(log->first), &log->first);
    bytes_ += kLogBytes;
  }
  return log->second;
}

void PresentShapes::add(const StrokePtr& entry) {
  Log& log = log_of(entry->origin);
  log.head = entry->seq;
  if (entry->removes != nullptr) apply(*entry->removes);
  if (entry->gap != nullptr) remove(entry->origin, {first_seq(*entry), entry->seq});
  for (; !log.removed_ahead.empty() && log.removed_ahead.top().first <= log.head; log.removed_ahead.pop()) {
    log.removed_upto = std::max(log.removed_upto, log.removed_ahead.top().second);
    bytes_ -= kRangeBytes;
  }
  if (can_be_retried(*entry)) {
    bytes_ += stroke_bytes(*entry) - (log.last == nullptr ? 0 : stroke_bytes(*log.last));
    log.last = entry;
  }
  if (entry->seq > log.removed_upto) add_version(log, *entry);
}

void PresentShapes::add_version(Log& log, const Stroke& stroke) {
  if (stroke.removes != nullptr && stroke.removes->has(stroke.origin, stroke.seq)) return;
  std::string data = stroke.data;
  wire::make_readable(data);
  std::optional<VersionText> text = parse_version(data);
  if (!text) return;
  if (text->created < static_cast<Stamp>(kNumberMax) / 2) last_created_ = std::max(last_created_, text->created);
  auto& shape = *by_id_.try_emplace(std::move(text->id)).first;
  const PaintingPlace place = PaintingPlace::of(stroke);
  const auto [version, is_new] =
      shape.second.emplace(place, Version{place, stroke.client, stroke.op, core::shape_of(stroke), std::move(data)});
  if (is_new) bytes_ += bytes_of(shape.first, version->second);
  log.versions.emplace_hint(log.versions.end(), stroke.seq, std::pair(&shape, stroke.ts));
}

/// Nodes serve permanently removed strokes only as gaps, so those of an unknown origin need not be noted.
void PresentShapes::apply(const RangeSet& removes) {
  for (const auto& [key, ranges] : removes.entries()) {
    std::vector<const Origin*> origins;
    if (key.kind() == core::KeyKind::origin) origins.push_back(&key);
    if (key.kind() == core::KeyKind::permanent) {
      for (auto [next, end] = origins_.equal_range(key.epoch()); next != end; ++next)
        origins.push_back(next->second);
    }
    for (const Origin* const origin : origins) {
      for (const NumberRange& seqs : ranges)
        remove(*origin, seqs);
    }
  }
}

void PresentShapes::remove(const Origin& origin, NumberRange seqs) {
  Log& log = log_of(origin);
  if (seqs.last > log.head) {
    log.removed_ahead.emplace(seqs.first, seqs.last);
    bytes_ += kRangeBytes;
  }
  for (auto next = log.versions.lower_bound(seqs.first); next != log.versions.end() && next->first <= seqs.last;
       next = log.versions.erase(next)) {
    auto& [id, versions] = *next->second.first;
    bytes_ -= bytes_of(id, versions.extract({next->second.second, origin, next->first}).mapped());
    if (versions.empty()) by_id_.erase(by_id_.find(id));
  }
}

PresentShapes::Versions PresentShapes::versions_of(const std::string& id) const {
  Versions versions;
  if (const auto shape = by_id_.find(id); shape != by_id_.end()) {
    for (const auto& [place, version] : shape->second)
      versions.push_back(&version);
  }
  return versions;
}

void PresentShapes::write_all(JsonWriter& json) const {
  struct Listed {
    Stamp created;
    const std::string* id;
    std::string_view only_fields;  ///< empty: there are several versions
  };
  std::vector<Listed> all;
  all.reserve(by_id_.size());
  for (const auto& [id, versions] : by_id_) {
    const VersionText first = parse_version(versions.begin()->second.data).value();
    Listed& listed = all.emplace_back(Listed{first.created, &id, first.fields});
    if (versions.size() == 1) continue;
    listed.only_fields = {};
    for (const Version* const version : without_duplicates(versions_of(id)))
      listed.created = std::min(listed.created, parse_version(version->data).value().created);
  }
  std::sort(all.begin(), all.end(), [](const Listed& a, const Listed& b) {
    return a.created != b.created ? a.created < b.created : is_lower_id(*a.id, *b.id);
  });
  json.begin_array();
  for (const auto& [created, id, only_fields] : all) {
    json.begin_object().member("id", *id).key("fields");
    json.raw(only_fields.empty() ? merged(versions_of(*id)).fields() : only_fields).end_object();
  }
  json.end_array();
}

Strokes PresentShapes::last_strokes(TimeUs since) const {
  Strokes strokes;
  for (const auto& [origin, log] : logs_) {
    if (log.last != nullptr && log.last->ts >= since) strokes.push_back(log.last);
  }
  return strokes;
}

PresentShapes::Versions without_duplicates(const PresentShapes::Versions& versions) {
  PresentShapes::Versions firsts;
  std::set<std::pair<std::string_view, Op>> ops;
  for (const PresentShapes::Version* const version : versions) {
    if (ops.emplace(version->client, version->op).second) firsts.push_back(version);
  }
  return firsts;
}

Shape merged(const PresentShapes::Versions& versions) {
  Shape shape;
  for (const PresentShapes::Version* const version : without_duplicates(versions))
    shape.merge(parse_version(version->data).value());
  return shape;
}

}  // namespace inkmesh::shapes
