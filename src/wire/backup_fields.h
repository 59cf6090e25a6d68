// The fields of the questions and answers of a backup and of a merge, for survey_fields.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/backup.h"
#include "inkmesh/survey.h"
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

// ---- merges ---------------------------------------------------------------------------------------------------------

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const GivenLog& m) {
  const auto& [channel, origin, after, running_hash, strokes] = m;
  ar.fixed64(running_hash);
  ar(!strokes.empty());
  if (!strokes.empty()) {
    ar(StrokeRun{strokes});
    return;
  }
  put_name(ar, channel);
  put_name(ar, origin);
  ar.varint(after);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, GivenLog& m) {
  auto& [channel, origin, after, running_hash, strokes] = m;
  bool has_strokes = false;
  ar(Bits64{running_hash}, has_strokes);
  if (!has_strokes) {
    ar(channel_name(channel), origin_name(origin), seq_from_1(after));
    return;
  }
  StrokeRun run;
  ar(run);
  if (run.repair) throw Malformed("a run that no folder gives");
  ar.charge(run.channel().size() + run.origin().size());
  channel = run.channel();
  origin = run.origin();
  after = first_seq(*run.strokes.front()) - 1;
  strokes = std::move(run.strokes);
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, LogsGiven& m) {
  auto& [logs, resolves_loss_us] = m;
  ar(List{logs, sizeof(std::uint64_t) + kNameBytesMin + kOriginBytesMin, kEntriesMax}, Number{resolves_loss_us});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, LogReceipt& m) {
  auto& [state, head, home, lost] = m;
  ar(EnumByte{state, LogReceipt::State::elsewhere}, Number{head});
  ar(Name{home, [](std::string_view id) { return id.empty() || valid_node_id(id); }});
  if constexpr (Archive::is_loading::value) {
    lost.resize(ar.count(2 * kCountBytesMin, SIZE_MAX, sizeof(NumberRange)));
  } else {
    ar.varint(lost.size());
  }
  for (NumberRange& range : lost) {
    ar(seq_from_1(range.first));
    ar(Number{range.last, range.first});
  }
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, Receipts& m) {
  auto& [refusal, logs, unresolved_loss_us] = m;
  ar(EnumByte{refusal, Receipts::Refusal::full}, List{logs, 4 * kCountBytesMin, kEntriesMax},
     Number{unresolved_loss_us});
}

// ---- histories ------------------------------------------------------------------------------------------------------

inline void CEREAL_SAVE_FUNCTION_NAME(ByteWriter& ar, const AgedStroke& m) {
  const auto& [stroke, age_minutes] = m;
  ar(StrokeRun{{stroke}});
  ar.varint(age_minutes);
}
inline void CEREAL_LOAD_FUNCTION_NAME(BoundedReader& ar, AgedStroke& m) {
  auto& [stroke, age_minutes] = m;
  StrokeRun run;
  ar(run, Number{age_minutes});
  stroke = run.strokes.front();
  if (run.repair || run.strokes.size() != 1 || stroke->gap != nullptr) throw Malformed("a run that no history has");
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HistoryGiven& m) {
  auto& [strokes, is_from_folder] = m;
  ar(List{strokes, kNameBytesMin + kOriginBytesMin, kHistoryPageStrokes}, is_from_folder);
  if constexpr (Archive::is_loading::value) {
    const auto is_of_other = [&m](const AgedStroke& aged) { return aged.stroke->channel != m.channel(); };
    if (strokes.empty() || std::any_of(strokes.begin(), strokes.end(), is_of_other))
      throw Malformed("a history that is not of one channel");
  }
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, HistoryReceipt& m) {
  auto& [state, homes] = m;
  ar(EnumByte{state, HistoryReceipt::State::unsteady}, NameList{homes, valid_node_id, kEntriesMax});
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& ar, BackupNotice& m) {
  auto& [age_s, warn_after_s, result] = m;
  for (std::optional<std::uint64_t>* const figure : {&age_s, &warn_after_s}) {
    bool is_given = figure->has_value();
    ar(is_given);
    if (is_given) ar(Number{*figure ? **figure : figure->emplace()});
  }
  ar(EnumByte{result, NightlyResult{UINT8_MAX}});  // later releases may add results
}

template <class Archive>
void CEREAL_SERIALIZE_FUNCTION_NAME(Archive& /*ar*/, BackupNoted& /*m*/) {}

}  // namespace inkmesh::wire
