// The output of `inkmesh bench`, for people and as JSON.
#pragma once

#include <cstdint>
#include <string>

#include "cli/bench/outcome.h"
#include "cli/common/commands.h"

namespace inkmesh::cli::measure {

/// Such as "0.42 ms", "12 ms" or "1.5 s".
std::string duration_text(std::uint64_t nanoseconds);

/// One line, for the progress of a ramp.
std::string step_text(const Step& step);

std::string report_text(const BenchArguments& arguments, const Outcome& outcome);

/// `ok`: the exit code is 0.
std::string report_json(const BenchArguments& arguments, const Outcome& outcome, bool ok);

}  // namespace inkmesh::cli::measure
