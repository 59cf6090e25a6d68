// The rule: a permanent removal takes the duplicates of its own strokes, and no others.
//
// A gap does not tell which of its numbers had which op. So a node that expunges a stroke which it can read adds two marks, which gaps keep:
//
//   0-HASH~resolved    with the number OP: the client with that hash has an expunged stroke with this op
//   EPOCH~resolved     with the stroke's number: its op is under the first mark
//
// For example, a gap has the numbers 2 and 3, and Ann's ops 7 and 8. Number 2 is expunged and resolved, and so is op 7. A duplicate with op 8
// then stays in the history. Without the marks it would have to be expunged, because number 2 might have had that op.
//
// The first mark sorts before the second, so a removal that is split into several strokes never stores the second one alone.
#pragma once

#include <string_view>

#include "inkmesh/range_set.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

constexpr std::string_view kResolvedSuffix = "~resolved";

bool is_resolving(const RangeKey& key);

/// Adds both marks for one stroke.
void add_resolved(std::string_view origin, Seq seq, std::string_view client, Op op, RangeSet::Entries& marks);

/// True if `removes` expunges a number of the gap that may have had this op. `resolved`: all marks of the channel so far.
bool may_expunge_op(const RangeSet& removes, const RangeSet& resolved, std::string_view origin, NumberRange gap,
                    std::string_view client, Op op);

}  // namespace inkmesh::core
