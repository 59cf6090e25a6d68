// Fills many drawings with strokes as fast as they are acknowledged. Nobody reads.
#pragma once

#include <cstdint>
#include <vector>

#include "generator/fleet.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct FillCase {
  std::uint32_t strokes = 100'000;
  std::uint32_t drawings = 100;  ///< one author each; the authors are spread over the nodes
  std::uint32_t window = 32;     ///< outstanding strokes of an author
  double within_s = 180;         ///< time limit
};

class Fill final : public Listener {
 public:
  Fill(const Setting& setting, const FillCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection&, std::uint64_t) override {}
  void acked(Connection& connection, std::uint64_t now) override;
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;

 private:
  void publish_next(Connection& author);

  const Setting& setting_;
  const FillCase wanted_;
  Fleet fleet_;
  std::vector<std::uint32_t> sent_;  // by author
  std::uint32_t acked_ = 0;
  std::string stroke_;
};

}  // namespace inkmesh::bench
