// The names of clients in a cluster with `auth`. An op belongs to a name, so nobody may be able to publish under another client's.
//
// The suffix of full_name() tells users apart, but is the same for all guests: clients without a token, or with one that has no `sub`. So a
// guest's public name is a hash of the name that it sends, which stays its secret.
//
// Nodes of release 1.0.0 do not hash, and a retry must have the name of its first attempt at every node. So nodes begin to hash once no
// peer runs that release, and look up a guest's retry under both names.
#pragma once

#include <optional>
#include <string_view>

#include "access/token.h"
#include "inkmesh/event.h"
#include "inkmesh/types.h"

namespace inkmesh::access {

struct ClientNames {
  ClientName name;        ///< on its strokes, signals and presence
  ClientName other = {};  ///< of a guest: the name in the form that this node does not use now
};

/// Servers of Socket.IO find each other by such names in presence, so these are not hashed. The servers send their answers to any
/// client with one, so that client needs the right `write` on every channel that it opens.
bool is_socketio_server(std::string_view client);
/// Nothing if `given` is too long. `hashes`: no peer runs release 1.0.0.
std::optional<ClientNames> names_of(const Access& access, const ClientName& given, bool hashes);
/// Names the client of a publish.
void set_client(Publish& publish, const ClientName& name, const ClientName& other);
/// True if the client of a stroke has sent the name `given`, or one that begins with it.
bool is_name_of(std::string_view client, const ClientName& given);

}  // namespace inkmesh::access
