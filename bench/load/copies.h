// Computes the number of nodes that a stroke must be sent to: the homes of its channel and the nodes with subscribers.
// The measured traffic between nodes is compared with it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "load/plans.h"

namespace inkmesh::bench {

/// Returns the number for each member of the plan; 0 if the member does not draw. The node ids are ws1, ws2, …; `homes`
/// is the number of homes of each channel.
std::vector<std::uint32_t> copies_by_member(const DrawingPlan& plan, const std::vector<std::string>& channel_names,
                                            std::uint32_t nodes, std::uint32_t homes);

}  // namespace inkmesh::bench
