// Reads the records of store formats 2 to 4, which had one record for each stroke and one for each op. Nothing writes them any more.
#pragma once

#include <string_view>

#include "store/common/op_record.h"
#include "store/common/record.h"
#include "store/common/run_record.h"

namespace inkmesh::store {

/// The stroke is null if the value is damaged. `names`: those in the key.
RunEntry decode_single_stroke(RecordKind kind, std::string_view key, std::string_view value, const KeyNames& names);

/// Empty if the value is invalid. The caller has verified its checksum. `op`: the one in the key.
OpSpans decode_single_op(Op op, std::string_view value);

}  // namespace inkmesh::store
