// Switches on the deliberate bug that INKMESH_MUTANT names, for the tests of test_sim.
#include <cstdlib>
#include <iterator>
#include <string_view>

#include "mutants.h"

namespace inkmesh::sim {
namespace {

int index_of(const char* name) noexcept {
  for (int index = 0; name != nullptr && index < static_cast<int>(std::size(kMutants)); ++index) {
    if (std::string_view(name) == kMutants[index].name) return index;
  }
  return -1;
}

[[maybe_unused]] const int kSwitchedOn = active_mutant = index_of(std::getenv("INKMESH_MUTANT"));

}  // namespace
}  // namespace inkmesh::sim
