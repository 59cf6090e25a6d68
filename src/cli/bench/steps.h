// Runs the one step of `inkmesh bench`, or those of its ramp.
#pragma once

#include <functional>

#include "cli/bench/cluster_view.h"
#include "cli/bench/crowd.h"
#include "cli/bench/outcome.h"
#include "cli/common/commands.h"
#include "cli/common/terminal.h"

namespace inkmesh::cli::measure {

/// `look`: asks the cluster again. Failures and interruptions end the run, and are part of the outcome.
Outcome run_steps(const BenchArguments& arguments, Crowd& crowd, const Allowance& allowance,
                  const std::function<ClusterView()>& look, Console& console);

}  // namespace inkmesh::cli::measure
