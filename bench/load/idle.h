// Measures the memory and CPU time that idle connections cost.
#pragma once

#include <cstdint>

#include "generator/fleet.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct IdleCase {
  std::uint32_t connections = 5000;
  std::uint32_t first = 200;  ///< opened before the first sample, so that one-time costs of a server are not counted
  std::uint32_t people = 0;   ///< clients in each drawing; 0: they open no drawing
};

class Idle final : public Listener {
 public:
  Idle(const Setting& setting, const IdleCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection&, std::uint64_t) override {}
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;

 private:
  void open(std::uint32_t count);
  std::string drawing_of(std::uint32_t connection) const;
  void run_for(double seconds);

  const Setting& setting_;
  const IdleCase wanted_;
  Fleet fleet_;
  std::vector<bool> subscribed_;  // by connection
  std::size_t unsubscribed_ = 0;
};

}  // namespace inkmesh::bench
