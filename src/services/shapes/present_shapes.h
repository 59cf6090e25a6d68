// The shapes of one drawing, built from its log as a reader with a cursor gets it. It keeps only the versions that are not removed.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <queue>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/json_writer.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/stroke.h"
#include "services/shapes/shape_format.h"

namespace inkmesh::shapes {

class PresentShapes {
 public:
  struct Version {
    PaintingPlace place;
    ClientName client;
    Op op = 0;
    std::string key;  ///< its `NAME~replaced`, which may be the implicit one
    std::string data;
  };
  /// In painting order, with duplicates.
  using Versions = std::vector<const Version*>;

  PresentShapes() = default;
  PresentShapes(const PresentShapes&) = delete;
  PresentShapes& operator=(const PresentShapes&) = delete;

  /// A stroke, a removal or a gap. Each origin's entries come in order. A duplicate of a removed stroke needs a removal of its own, which
  /// nodes publish before they call a history complete.
  void add(const StrokePtr& entry);

  /// Empty if there is no such shape. The result is valid until add().
  Versions versions_of(const std::string& id) const;
  /// Writes an array of `{id, fields}`, in the order of creation.
  void write_all(JsonWriter& json) const;
  /// For each origin, the last stroke that can be published again as a retry, if its `ts` is at least `since`.
  Strokes last_strokes(TimeUs since) const;

  /// The highest `created` of all versions so far, unless that would leave no room above it.
  Stamp last_created() const {
    return last_created_;
  }
  /// An estimate of its memory.
  std::size_t bytes() const {
    return bytes_;
  }

 private:
  using ById = std::unordered_map<std::string, std::map<PaintingPlace, Version>>;
  struct Log {
    Seq head = 0;
    /// The shape and the `ts` of each version.
    std::map<Seq, std::pair<ById::value_type*, TimeUs>> versions;
    /// The first and last numbers of removed strokes that have not arrived, lowest first.
    std::priority_queue<std::pair<Seq, Seq>, std::vector<std::pair<Seq, Seq>>, std::greater<>> removed_ahead;
    Seq removed_upto = 0;  ///< the highest last number of the ranges that `head` has reached
    StrokePtr last;        ///< see last_strokes()
  };

  Log& log_of(const Origin& origin);
  void apply(const RangeSet& removes);
  void remove(const Origin& origin, NumberRange seqs);
  void add_version(Log& log, const Stroke& stroke);

  ById by_id_;
  std::map<Origin, Log> logs_;
  std::multimap<std::string_view, const Origin*> origins_;  ///< the keys of `logs_`, by epoch
  Stamp last_created_ = 0;
  std::size_t bytes_ = 0;
};

/// Without the later copies of duplicates, which a client does not paint.
PresentShapes::Versions without_duplicates(const PresentShapes::Versions& versions);
/// It points into the versions.
Shape merged(const PresentShapes::Versions& versions);

}  // namespace inkmesh::shapes
