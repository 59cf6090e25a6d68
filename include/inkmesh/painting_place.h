// A place in the order in which clients paint a channel's strokes: by time, then origin, then number.
#pragma once

#include <tuple>

#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// No stroke needs to be there. The default is the start, before which there is nothing.
struct PaintingPlace {
  TimeUs ts = 0;
  Origin origin = {};
  Seq seq = 0;

  static PaintingPlace of(const Stroke& stroke) {
    return {stroke.ts, stroke.origin, stroke.seq};
  }
  bool is_start() const {
    return ts == 0 && seq == 0;
  }
  friend bool operator<(const PaintingPlace& a, const PaintingPlace& b) {
    return std::tie(a.ts, a.origin, a.seq) < std::tie(b.ts, b.origin, b.seq);
  }
};

}  // namespace inkmesh
