#include "access/openssl_config.h"

#include <openssl/crypto.h>

#include <cstdlib>
#include <stdexcept>

#include "access/openssl.h"

namespace inkmesh::access {

void ignore_system_openssl_config() {
  if (std::getenv("OPENSSL_CONF") != nullptr) return;
  if (OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr) != 1)
    throw std::runtime_error("OpenSSL cannot start: " + openssl_error());
}

}  // namespace inkmesh::access
