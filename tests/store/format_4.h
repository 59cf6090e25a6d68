// Writes records as release 0.3.0 did: one for each stroke, and one for each op.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "inkmesh/event.h"
#include "inkmesh/stroke.h"

namespace inkmesh::store::format_4 {

std::string encode_stroke(std::string_view key, const Stroke& stroke);
std::string encode_removed(std::string_view key, const Stroke& stroke, std::uint64_t removed_at);
std::string encode_op(std::string_view key, const KnownOp& known);
/// For the ops from `first` to that of the key.
std::string encode_removed_ops(std::string_view key, Op first);

/// Turns a closed store into one of format 4 with the same content and index.
void convert(const std::string& folder);

}  // namespace inkmesh::store::format_4
