// One round of a Drawing, with what it costs the servers. The workloads fanout, mesh, latency, slow and ingest are cases of it.
#pragma once

#include "load/plans.h"
#include "load/workload.h"

namespace inkmesh::bench {

/// Throws RunFailed.
Result run_drawing(const Setting& setting, const DrawingPlan& plan);

}  // namespace inkmesh::bench
