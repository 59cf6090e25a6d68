// With single sign-on, a user's id is her mail address, which strangers with a link must not learn. Stores keep the address, so it is
// replaced on the way to clients, also in strokes from before the setting.
#pragma once

#include <string>

#include "inkmesh/config.h"
#include "inkmesh/effect.h"

namespace inkmesh::node {

bool hides_addresses(const ClusterConfig& config);
/// The id by which clients know the user, if addresses are hidden.
std::string without_address(const std::string& user);

/// Replaces each user's id with `@` by access::public_id_of(), in strokes, signals and presence. A person's list of boards keeps hers,
/// because administrators learn from it whose a board is.
void hide_addresses(Effects& effects);

}  // namespace inkmesh::node
