// The access control of `inkmesh dev --tokens`: a secret in the data folder, and tokens that are signed with it.
#pragma once

#include <string>

#include "inkmesh/config.h"

namespace inkmesh::cli {

/// Clients need a token, signed with the secret in `secret_file`.
AuthSettings dev_auth(const std::string& secret_file);

/// Writes a new secret, unless the file has one. So the tokens of an earlier start stay valid. Throws std::runtime_error.
void make_secret(const std::string& path);

/// Links for people who draw, who look, and who use the cluster page, as text for the terminal. `address`: of a node, such as
/// `http://127.0.0.1:8081`. Throws std::runtime_error.
std::string token_links(const TokenKeySettings& key, const std::string& address);

}  // namespace inkmesh::cli
