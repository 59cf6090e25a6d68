// A peer that uses another version of the mesh protocol, as in the middle of an upgrade.
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::other_version_test {
namespace {

TEST(OtherVersion, IsLoggedOnceAMinuteAndForgottenOnceThePeerIsUpgradedOrSilent) {
  IndexedCore core(two_nodes(), {});
  MonotonicMs ms = 1000;
  int logged = 0;
  const auto step = [&](Event event) {
    Effects effects;
    core.step(std::move(event), Now{ms, 1'000'000}, effects);
    core.end_turn(Now{ms, 1'000'000}, effects);
    for (const Effect& effect : effects) {
      const auto* say = std::get_if<LogLine>(&effect);
      if (say != nullptr && say->text.find("peer ws1 uses version 7 of the mesh protocol") != std::string::npos)
        ++logged;
    }
  };
  const auto version = [&core] { return core.status().peers.front().other_version; };

  for (; ms < 60'000; ms += 500)
    step(OtherVersion{"ws1", 7});
  EXPECT_EQ(logged, 1);
  EXPECT_EQ(version(), 7);
  for (; ms < 63'000; ms += 500)
    step(OtherVersion{"ws1", 7});
  EXPECT_EQ(logged, 2);

  step(answer_of("ws1"));
  EXPECT_EQ(version(), 0) << "it was upgraded";
  step(OtherVersion{"ws1", 7});
  EXPECT_EQ(version(), 7);
  EXPECT_EQ(logged, 3) << "and set back";
  ms += 6'000;
  step(Tick{});
  EXPECT_EQ(version(), 0) << "nothing was heard from it since";
  step(OtherVersion{"nobody", 7});
  step(OtherVersion{"me", 7});
  EXPECT_EQ(logged, 3);
}

}  // namespace
}  // namespace inkmesh::other_version_test
