// The strokes of the benchmark: random pen movements with a marker.
#pragma once

#include <cstddef>
#include <string>

#include "generator/marker.h"

namespace inkmesh::bench {

/// Appends the JSON of a stroke, 190 bytes: the marker and a random walk of ten points. The publisher and the sequence number
/// are the seed, so each stroke has its own points. Repeated points would compress better than real strokes do.
void append_stroke(const Mark& mark, std::string& out);

}  // namespace inkmesh::bench
