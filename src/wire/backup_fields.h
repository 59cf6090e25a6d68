// The fields of the questions and answers of a backup, for survey_fields.h.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "inkmesh/backup.h"
#include "wire/byte_archive.h"
#include "wire/mesh_values.h"

namespace inkmesh::wire {

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, FeedPosition& m) {
  auto& [process, number] = m;
  ar(Name{process, valid_epoch_or_none});
  if (!process.empty()) ar(Number{number, 1});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, CopyPosition& m) {
  auto& [is_scanned, scanned_upto, feed] = m;
  ar(is_scanned, channel_or_none(scanned_upto), feed);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, CopiesWanted& m) {
  auto& [after] = m;
  ar(after);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, StoredCopy& m) {
  auto& [channel, heads] = m;
  ar(channel_name(channel), heads);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, CopyPage& m) {
  auto& [entries, reached, more, is_reset, channels] = m;
  ar(List{entries, kNameBytesMin + kCountBytesMin, kEntriesMax}, reached, more, is_reset, Number{channels});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, StrokesWanted::Item& m) {
  auto& [channel, after, hole] = m;
  bool is_hole = hole.has_value();
  ar(channel_name(channel), after, is_hole);
  if (!is_hole) return;
  if (!hole) hole = StrokesWanted::Hole{};
  ar(origin_name(hole->origin), seq_from_1(hole->last));
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, StrokesWanted& m) {
  auto& [items] = m;
  ar(List{items, kNameBytesMin + kCountBytesMin + 1, kEntriesMax});
}

inline bool continues_run(const Stroke& before, const Stroke& next) {
  return next.channel == before.channel && next.origin == before.origin && first_seq(next) == before.seq + 1;
}

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const StrokePage& m) {
  const auto& [entries, more] = m;
  ar.varint(entries.size());
  for (const Strokes& strokes : entries) {
    std::vector<StrokeRun> runs;
    for (const StrokePtr& stroke : strokes) {
      if (runs.empty() || !continues_run(*runs.back().strokes.back(), *stroke)) runs.emplace_back();
      runs.back().strokes.push_back(stroke);
    }
    ar(List{runs, kOriginBytesMin});
  }
  ar(more);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, StrokePage& m) {
  auto& [entries, more] = m;
  entries.resize(ar.count(kCountBytesMin, kEntriesMax, sizeof(Strokes)));
  for (Strokes& strokes : entries) {
    std::vector<StrokeRun> runs;
    ar(List{runs, kOriginBytesMin});
    for (const StrokeRun& run : runs) {
      if (run.repair || (!strokes.empty() && continues_run(*strokes.back(), *run.strokes.front())))
        throw Malformed("a run that no page has");
      strokes.insert(strokes.end(), run.strokes.begin(), run.strokes.end());
    }
  }
  ar(more);
}

}  // namespace inkmesh::wire
