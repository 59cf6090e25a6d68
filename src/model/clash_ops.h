// The new op of a stroke that shares its op with other data (model/duplicates.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "inkmesh/stroke.h"
#include "model/mix.h"
#include "model/removal_marks.h"

namespace inkmesh::core {

/// Above the ops of counters and clocks.
constexpr Op kFirstOpAfterClash = Op{1} << 52U;

/// The same at all nodes. `hash`: data_hash() of the stroke's data alone, because two attempts of one publish can differ in `removes`.
inline Op op_after_clash(Op op, std::uint64_t hash) {
  // Far enough below kNumberMax for a client that continues after its highest op.
  return kFirstOpAfterClash | mix(mix(op) ^ hash) >> 13U;
}

/// What is published again. The stroke's `removes` are in effect already. It stays a version of its shape.
inline Stroke after_clash(const Stroke& stroke) {
  Stroke again;
  again.client = stroke.client;
  again.op = op_after_clash(stroke.op, data_hash(stroke.data));
  again.data = stroke.data;
  again.user = stroke.user;
  if (const std::string* const shape = replacement_mark_of(stroke))
    again.removes = std::make_shared<const RangeSet>(RangeSet::Entries{{*shape, {{1, 1}}}});
  return again;
}

}  // namespace inkmesh::core
