// Whether OpenSSL reads this machine's openssl.cnf.
#pragma once

namespace inkmesh::access {

/// OpenSSL then uses its defaults and its built-in provider, unless OPENSSL_CONF names a file. Call this before any other use of it.
void ignore_system_openssl_config();

}  // namespace inkmesh::access
