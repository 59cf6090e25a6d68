// Kills a node and measures how long its clients need to subscribe again at the other nodes.
#pragma once

#include <sys/types.h>

#include <cstdint>

#include "generator/fleet.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct ReconnectCase {
  std::uint32_t clients = 1000;
  std::uint32_t people = 3;  ///< clients in each drawing
  pid_t victim = 0;          ///< the process of the first node
  double within_s = 30;      ///< time limit
};

class Reconnect final : public Listener {
 public:
  Reconnect(const Setting& setting, const ReconnectCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection&, std::uint64_t) override {}
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;
  void lost(Connection& connection, const Loss& loss) override;

 private:
  void wait_for_all(double seconds, const char* what);

  const Setting& setting_;
  const ReconnectCase wanted_;
  Fleet fleet_;
  std::vector<bool> live_;  // by connection
  std::size_t missing_ = 0;
  std::uint64_t killed_ns_ = 0;
  std::uint64_t attempts_ = 0;
  Histogram until_live_;
};

}  // namespace inkmesh::bench
