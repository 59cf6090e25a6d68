// Says what has limited a run, and which setting would lift that limit.
#pragma once

#include <cstdint>
#include <optional>

#include "cli/bench/outcome.h"
#include "generator/fleet.h"

namespace inkmesh::cli::measure {

/// Why a step was slower than `limit`, in nanoseconds.
Bottleneck bottleneck_of(const Step& step, std::uint64_t limit);

/// Why a connection did not open. Nothing if no limit explains it.
std::optional<Bottleneck> bottleneck_of(const bench::Loss& refusal);

/// Why a node refused a request. Nothing if no limit explains it.
std::optional<Bottleneck> bottleneck_of(const bench::RequestRefused& refusal);

}  // namespace inkmesh::cli::measure
