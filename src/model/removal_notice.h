// A notice is a third kind of stroke of kDeletionsChannel. It lists drawings in which strokes were removed permanently, by their
// channel_hash(), because names may be personal data. Its data has the form of
// neither a deletion nor a revocation.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::core {

/// The data of the stroke, a JSON string: `p`, then 16 hexadecimal digits for each hash.
std::string notice_data(const std::vector<std::uint64_t>& hashes);
/// Empty if that is not the data of a notice.
std::vector<std::uint64_t> hashes_in_notice(std::string_view data);

}  // namespace inkmesh::core
