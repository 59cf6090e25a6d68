// Lines that are drawn by hand on a board: their points, each with the pressure of the pen.
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace inkmesh::cli {

/// Rounds the points of a line to a hundredth of a pixel, as boards do. If the line has more than `bytes_max` bytes as JSON, it
/// loses the points that show the least. `properties`: those of a SceneElement. Lines of another form stay as they are.
void shorten_line(std::map<std::string, std::string>& properties, std::size_t bytes_max);

}  // namespace inkmesh::cli
