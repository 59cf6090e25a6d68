// What nodes understand of a person's list of boards (web/pages/list/list_merge.js).
#pragma once

#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::node {

/// The list of the drawing's owner. Empty if the drawing's name does not begin with a person's prefix.
Channel list_with(std::string_view drawing);

/// The drawing that a stroke of a list describes. Empty for a tombstone, which has no title, and for other data.
Channel drawing_listed_in(std::string_view data);

}  // namespace inkmesh::node
