// The access control of `inkmesh dev --tokens` and `--sign-in`: a secret in the data folder, and tokens that are signed with it.
#pragma once

#include <string>

#include "inkmesh/config.h"

namespace inkmesh::cli {

/// Clients need a token, signed with the secret in `secret_file`.
AuthSettings dev_auth(const std::string& secret_file, bool signs_in);

/// Writes a new secret, unless the file has one. So the tokens of an earlier start stay valid. Throws std::runtime_error.
void make_secret(const std::string& path);

/// The link to the cluster page of the node at `address`, with an admin token. Throws std::runtime_error.
std::string admin_link(const AuthSettings& auth, const std::string& address);

/// An invitation, or links for people who draw and who look, as text for the terminal. `address`: of a node, such as
/// `http://127.0.0.1:8081`. `mesh`: the lines about the cluster page. Throws std::runtime_error.
std::string token_links(const AuthSettings& auth, const std::string& address, const std::string& mesh);

}  // namespace inkmesh::cli
