// JSON Web Keys (RFC 7517) as keys of OpenSSL.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "access/openssl.h"
#include "base/json_scanner.h"

namespace inkmesh::access {

/// The members of a JSON object that are set, by their names in RFC 7517: strings without their quotes, and lists as JSON.
using JwkMembers = std::map<std::string, std::string, std::less<>>;

/// Serializers of typed languages, such as those of .NET, write `null`, `""` or `[]` for a member that is not set, and may write `Kty`
/// or `keyOps` for its name. This adds the member as the RFC would have it, or not at all.
void add_jwk_member(JwkMembers& members, const std::string& name, const JsonSlice& value);

/// False if `use` or `key_ops` gives the key another purpose.
bool is_for_signatures(const JwkMembers& members);

/// "RSA", "EC", "oct" or another type. Azure Key Vault's suffix `-HSM` is removed.
std::string type_of_jwk(const JwkMembers& members);

/// An RSA or EC key, which is private if it has the member `d`. Null: another type, or a member is missing or wrong.
KeyPtr key_of_jwk(const JwkMembers& members);

/// The public key that is this uncompressed point of a curve, such as "P-256". Null: the point is not on the curve.
KeyPtr key_of_point(const char* curve, std::string_view point);

}  // namespace inkmesh::access
