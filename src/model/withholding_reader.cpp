#include "model/withholding_reader.h"

#include <algorithm>
#include <memory>
#include <string>

#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/resolved_ops.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kHashedPageBytes = std::size_t{1} << 20;
constexpr std::size_t kHashedPageStrokes = 4096;

/// A gap can be larger than its stroke.
void cut_to_bytes(std::size_t limit_bytes, ReadDone& done) {
  std::size_t bytes = 0;
  for (std::size_t kept = 0; kept < done.strokes.size(); ++kept) {
    bytes += stroke_bytes(*done.strokes[kept]);
    if (kept == 0 || bytes <= limit_bytes) continue;
    done.strokes.resize(kept);
    done.more = true;
  }
}

}  // namespace

StrokePtr marked_gap(const StrokePtr& stroke, const RangeSet& forgotten, std::uint64_t hash_before) {
  const NumberRange own{stroke->seq, stroke->seq};
  Stroke gap = *compacted({stroke}, RangeSet({{stroke->origin, {own}}}), hash_before).front();
  const Mark mark = is_marked(forgotten, stroke->origin, stroke->seq, kExpunged) ? kExpunged : kOutdated;
  RangeSet removes = gap.removes == nullptr ? RangeSet() : *gap.removes;
  removes.add(RangeKey::permanent(stroke->origin, mark), own);
  // A peer may join this gap with others before it has the removal.
  RangeSet::Entries marks;
  if (mark == kExpunged) add_resolved(stroke->origin, stroke->seq, stroke->client, stroke->op, marks);
  removes.add(RangeSet(std::move(marks)));
  gap.removes = std::make_shared<const RangeSet>(std::move(removes));
  return std::make_shared<const Stroke>(std::move(gap));
}

ReadDone WithholdingReader::read(const Read& read) {
  for (;;) {
    ReadDone done = read_stored_(read);
    if (done.forgotten.empty()) return done;
    if (!withhold(read, done)) continue;
    cut_to_bytes(read.limit_bytes, done);
    return done;
  }
}

bool WithholdingReader::withhold(const Read& read, ReadDone& done) {
  const auto is_withheld = [&done](const StrokePtr& stroke) {
    return stroke->gap == nullptr && is_forgotten(done.forgotten, stroke->origin, stroke->seq);
  };
  for (auto begin = done.strokes.begin(), end = begin; begin != done.strokes.end(); begin = end) {
    end = std::find_if(begin, done.strokes.end(),
                       [&](const StrokePtr& next) { return next->origin != (*begin)->origin; });
    if (std::none_of(begin, end, is_withheld)) continue;
    const std::optional<std::uint64_t> before = read.is_for_client ? kUnknownHash : hash_before(**begin);
    if (!before) return false;
    std::uint64_t running_hash = *before;
    for (auto stroke = begin; stroke != end; ++stroke) {
      if (is_withheld(*stroke)) *stroke = marked_gap(*stroke, done.forgotten, running_hash);
      running_hash = next_running_hash(running_hash, **stroke);
    }
  }
  return true;
}

std::optional<std::uint64_t> WithholdingReader::hash_before(const Stroke& stroke) {
  if (stroke.gap != nullptr) return 0;  // it has its own
  auto [seq, running_hash] = hashes_.before(stroke.channel, stroke.origin, stroke.seq);
  Read read{0, stroke.channel, {}, kHashedPageBytes, 0, stroke.origin};
  while (seq + 1 < stroke.seq) {
    read.after.set(stroke.origin, seq);
    read.limit_strokes = static_cast<std::size_t>(std::min<Seq>(kHashedPageStrokes, stroke.seq - 1 - seq));
    const Strokes page = read_stored_(read).strokes;
    if (page.empty()) return kUnknownHash;
    for (const StrokePtr& earlier : page) {
      if (seq + 1 == stroke.seq) break;
      if (earlier->seq >= stroke.seq) return std::nullopt;
      running_hash = next_running_hash(running_hash, *earlier);
      seq = earlier->seq;
    }
  }
  hashes_.add(stroke.channel, stroke.origin, {seq, running_hash});
  return running_hash;
}

}  // namespace inkmesh::core
