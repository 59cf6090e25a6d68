// Checks that permanent removals reach every node that has the removed strokes, whether it is a home or not.
#pragma once

#include "world.h"

namespace inkmesh::sim {

/// Runs until each running node that has stored such a stroke has the removal. If the options compact soon, the stroke must have left its
/// log. Reports to the checker if that takes longer than `at_most`.
void check_permanent_removals(World& world, SimUs at_most);

}  // namespace inkmesh::sim
