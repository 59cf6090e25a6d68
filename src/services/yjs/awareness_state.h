// The two fields of an awareness state that a node reads. `state`: see AwarenessEntry.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "services/yjs/awareness.h"

namespace inkmesh::yjs {

constexpr std::size_t kAuthorNameBytesMax = 100;

/// `user.name`, where the editors of Yjs keep the label of a cursor. It is cut to kAuthorNameBytesMax. Empty: there is none.
std::string name_in_state(std::string_view state);

/// True if the state has the field `inkmeshUser`.
bool asks_for_user(std::string_view state);
/// The state with an `inkmeshUser` that others can trust: `true` becomes the id of the sender's `user`, and any value but that id
/// becomes null.
std::string with_verified_user(std::string_view state, std::string_view user);
/// What others learn of a person who may only read. It has no field `user`, so apps that do not know it show nothing.
std::string viewer_state(const AwarenessEntry& own, std::string_view user);

}  // namespace inkmesh::yjs
