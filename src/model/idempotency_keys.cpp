#include "model/idempotency_keys.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

RangeSet keys_in(const Stroke& entry) {
  // Without ops, a gap without a hash would look like that of a lost stroke.
  if (entry.gap == nullptr || entry.gap->running_hash == kUnknownHash) return {};
  RangeSet::Entries keys;
  for (const auto& [client, ranges] : entry.gap->ops.entries()) {
    for (const NumberRange& ops : ranges) {
      if (ops.first == ops.last && is_of_key(client, ops.first)) keys.emplace_back(client, RangeSet::Ranges{ops});
    }
  }
  return RangeSet(std::move(keys));
}

StrokePtr without_keys(const StrokePtr& entry) {
  const RangeSet keys = keys_in(*entry);
  if (keys.empty()) return entry;
  Stroke rest = *entry;
  rest.gap =
      std::make_shared<const Gap>(Gap{entry->gap->first, entry->gap->running_hash, entry->gap->ops.without(keys)});
  return std::make_shared<const Stroke>(std::move(rest));
}

RangeSet ops_of_gaps(const Strokes& strokes) {
  RangeSet::Entries ops;
  for (const StrokePtr& entry : strokes) {
    if (entry->gap != nullptr)
      ops.insert(ops.end(), entry->gap->ops.entries().begin(), entry->gap->ops.entries().end());
  }
  return RangeSet(std::move(ops));
}

}  // namespace

bool is_of_key(std::string_view client, Op op) {
  constexpr std::size_t name_bytes = kKeyClientStart.size() + 2;
  constexpr std::size_t suffix_bytes = 12;
  return op > kCountedOpMax && starts_with(client, kKeyClientStart) &&
         (client.size() == name_bytes || client.size() == name_bytes + suffix_bytes);
}

Seq expired_upto(const RangeSet& removes, std::string_view origin) {
  const RangeSet::Ranges& outdated = removes.of(RangeKey::permanent(origin, kOutdated));
  return outdated.empty() || outdated.front().first != 1 ? 0 : outdated.front().last;
}

Strokes compacted_without_old_keys(const Strokes& strokes, const RangeSet& removed, const RangeSet& forgotten,
                                   const Compact& compact, std::uint64_t& running_hash, Compacted& answer) {
  if (compact.keys_since == 0 || strokes.empty()) return compacted(strokes, removed, running_hash);
  const Seq expired = expired_upto(forgotten, strokes.front()->origin);
  Strokes early;
  Strokes late;
  bool keeps_keys = false;
  for (const StrokePtr& entry : strokes) {
    const bool is_expired = entry->seq <= expired;
    const StrokePtr kept = is_expired && entry->ts < compact.keys_since ? without_keys(entry) : entry;
    keeps_keys = keeps_keys || (is_expired && (is_of_key(kept->client, kept->op) || !keys_in(*kept).empty()));
    // Keys must not get into a gap with later strokes, because that may never expire as a whole.
    (is_expired || !keeps_keys ? early : late).push_back(kept);
  }
  answer.has_keys = answer.has_keys || keeps_keys;
  Strokes result = compacted(early, removed, running_hash);
  for (StrokePtr& entry : compacted(late, removed, running_hash))
    result.push_back(std::move(entry));
  return result;
}

RangeSet forgotten_ops(const Strokes& old, const Strokes& now) {
  return ops_of_gaps(old).without(ops_of_gaps(now));
}

}  // namespace inkmesh::core
