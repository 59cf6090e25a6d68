// Which strokes a client would not paint because of other entries: removed strokes, and earlier versions of a shape ("From strokes to a
// drawing" in docs/reference/protocol.md). Duplicates have their own class.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "inkmesh/painting_place.h"
#include "inkmesh/stroke.h"
#include "model/duplicates.h"

namespace inkmesh::core {

/// Takes about 64 bytes for each removed range, and 100 for each version of a shape.
class HiddenStrokes {
 public:
  /// Any stroke or gap, in any order. It may come twice.
  void add(const Stroke& entry);
  /// True if the entries so far hide the stroke.
  bool has(const Stroke& stroke, const Duplicates& duplicates) const;

 private:
  /// The first number of each range, by its last one. They do not touch.
  using Ranges = std::map<Seq, Seq>;

  bool is_removed(const Origin& origin, Seq seq) const;

  std::map<Origin, Ranges, std::less<>> removed_;
  std::map<std::string, std::vector<PaintingPlace>> versions_;  ///< by their `NAME~replaced`
};

}  // namespace inkmesh::core
