// Measures the cost of opening new drawings. Each client opens one after the other.
#pragma once

#include <cstdint>

#include "generator/fleet.h"
#include "load/workload.h"

namespace inkmesh::bench {

struct ChurnCase {
  std::uint32_t people = 50;    ///< clients
  std::uint32_t drawings = 20;  ///< per connection; then the client reconnects
};

class Churn final : public Listener {
 public:
  Churn(const Setting& setting, const ChurnCase& wanted);
  Result run();

  void ready(Connection& connection) override;
  void subscribed(Connection& connection, std::uint64_t now) override;
  void acked(Connection&, std::uint64_t) override {}
  void delivered(Connection& connection, const Mark& mark, std::uint64_t now) override;

 private:
  struct Person {
    std::uint32_t open = 0;  ///< drawings open on this connection
    std::uint64_t requested_ns = 0;
    bool waiting = false;
  };
  void open_next(Connection& connection, std::uint64_t now);
  void run_for(double seconds);

  const Setting& setting_;
  const ChurnCase wanted_;
  Fleet fleet_;
  std::vector<Person> people_;
  std::vector<std::uint32_t> finished_;  // connections that are to be replaced
  std::uint64_t drawings_ = 0;
  std::uint64_t opened_ = 0;
  bool measuring_ = false;
  Histogram until_open_;
};

}  // namespace inkmesh::bench
