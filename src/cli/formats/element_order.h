// The order of elements on a board. Excalidraw gives each element a text, its `index`, and paints the elements in the order of
// these texts: a1 is below a2, and a1V is between them.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::cli {

/// True for a text that Excalidraw accepts as an index.
bool valid_index(std::string_view index);

/// `count` indices in their order, above `low` and below `high`. Both are valid, or empty: no bound.
std::vector<std::string> indices_between(const std::string& low, const std::string& high, std::size_t count);

/// Places elements, which are listed from the lowest to the highest. `present`: the index that each has on the board; empty:
/// it is not there. `taken`: all indices of the board. As many as possible keep their index, and the others come directly above
/// the element before them. If none is on the board yet, all come above everything.
std::vector<std::string> placed(const std::vector<std::string>& present, const std::set<std::string>& taken);

}  // namespace inkmesh::cli
