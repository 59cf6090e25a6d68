// Hashes of the values in a document that do not depend on their encoding. Yjs and its ports write a value anew each time, with
// their own order of keys and their own types of numbers.
#pragma once

#include <cstdint>
#include <string_view>

#include "services/yjs/lib0.h"

namespace inkmesh::yjs {

/// Reads one value of the encoding "any", which Lib0Reader::skip_any() has accepted.
std::uint64_t hash_of_any(Lib0Reader& in);
/// `text`: valid JSON, or `undefined`. Only its outer levels count, because each level is scanned once more.
std::uint64_t hash_of_json(std::string_view text);

}  // namespace inkmesh::yjs
