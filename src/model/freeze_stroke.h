// A freeze is a fourth kind of stroke of kDeletionsChannel. Its `client` names the drawing by a digest, and its `op` has the rest: the
// highest op of that client counts, and the drawing is frozen if that op is odd.
//
// So the table of ops answers whether a drawing is frozen. Every release keeps that table, also one that knows no freezes, so an upgrade
// needs no scan. The stroke's data is a constant, which no release can read as a deletion, a revocation or a notice.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "inkmesh/stroke.h"
#include "inkmesh/types.h"
#include "model/deleted_channels.h"

namespace inkmesh::core {

/// The start of every freeze_client().
constexpr std::string_view kFreezeClientPrefix = "freeze:";

/// When a client should try again to change a frozen drawing.
constexpr std::uint32_t kFrozenRetryMs = 1000;

/// `op`: the highest one of the drawing's freezes; 0: it has none.
constexpr bool is_frozen_by(Op op) {
  return op % 2 == 1;
}

ClientName freeze_client(const DeletedName& drawing);
/// The channel_hash() of the drawing. Nothing if that is no freeze_client().
std::optional<std::uint64_t> hash_in_freeze_client(std::string_view client);

/// Its op is higher than `known_op`. It is also the time, so that it outranks earlier freezes that this node has not got yet.
Stroke freeze_stroke(const Channel& drawing, bool frozen, Op known_op, TimeUs now_us);

}  // namespace inkmesh::core
