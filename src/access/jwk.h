// JSON Web Keys (RFC 7517) as keys of OpenSSL.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "access/openssl.h"

namespace inkmesh::access {

/// The members of a JSON object whose values are strings.
using JwkMembers = std::map<std::string, std::string, std::less<>>;

/// An RSA or EC key, which is private if it has the member `d`. Null: another type, or a member is missing or wrong.
KeyPtr key_of_jwk(const JwkMembers& members);

/// The public key that is this uncompressed point of a curve, such as "P-256". Null: the point is not on the curve.
KeyPtr key_of_point(const char* curve, std::string_view point);

}  // namespace inkmesh::access
