// A revocation is a second kind of stroke of kDeletionsChannel, so it is replicated, acknowledged and caught up with like a deletion.
// Its data does not have the form of a deletion.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/revocation.h"

namespace inkmesh::core {

/// The data of the stroke, a JSON string: `r`, then the digest, `before_s` and `until_s` as 32, 16 and 16 hexadecimal digits.
std::string revocation_data(const Revocation& revocation);
/// Nothing if that is not the data of a revocation.
std::optional<Revocation> revocation_in(std::string_view data);

}  // namespace inkmesh::core
