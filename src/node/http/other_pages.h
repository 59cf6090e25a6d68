// Other APIs page with `offset`, `until` and many other names. A history that ignored them would answer with the same page again.
#pragma once

#include <cstdint>
#include <string_view>

namespace inkmesh::node {

/// True if a parameter that a history or stream does not take asks for another page than the one that it would get. Earlier releases
/// ignored all of them, so a value that asks for nothing, such as `offset=0`, or that is the app's own, such as `page=home`, is no such request.
bool asks_for_other_page(std::string_view name, std::string_view value, std::int64_t now_s);

}  // namespace inkmesh::node
