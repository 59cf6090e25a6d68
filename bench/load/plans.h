// The cases of the workload Drawing: the authors and readers, and their nodes.
#pragma once

#include <cstdint>
#include <vector>

#include "generator/drawing.h"

namespace inkmesh::bench {

struct DrawingPlan {
  std::vector<Member> members;
  std::uint32_t channels = 1;
  double rate = 0;           ///< as in Round
  std::uint32_t window = 1;  ///< as in Round
};

struct FanoutCase {
  std::uint32_t subscribers = 500;
  std::uint32_t publishers = 1;
  double rate = 0;  ///< strokes a second of all publishers together; 0: closed loop
  std::uint32_t window = 4;
  std::uint32_t publish_at = 0;    ///< the publishers' node
  std::uint32_t subscribe_at = 0;  ///< the subscribers' node
  std::uint32_t silent = 0;        ///< additional subscribers that do not read
};
/// One drawing with many subscribers.
DrawingPlan fanout(const FanoutCase& wanted);

struct MeshCase {
  std::uint32_t drawings = 300;
  std::uint32_t people = 3;  ///< in each drawing, each at another node
  std::uint32_t nodes = 3;
  double rate = 2;  ///< strokes a second of each person; 0: closed loop
  std::uint32_t window = 1;
  bool together = false;  ///< all people of a drawing are at the same node
};
/// Many drawings with a few people each. All of them draw and read.
DrawingPlan mesh(const MeshCase& wanted);

struct IngestCase {
  std::uint32_t publishers = 200;
  std::uint32_t channels = 200;
  std::uint32_t nodes = 1;
  std::uint32_t window = 4;
};
/// Authors without readers, in a closed loop: measures storage and acknowledgements.
DrawingPlan ingest(const IngestCase& wanted);

}  // namespace inkmesh::bench
