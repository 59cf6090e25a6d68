// A client with TLS that decides how its bytes are split on their way.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "access/openssl.h"
#include "raw_client.h"

namespace inkmesh::server::test {

/// A new certificate for `localhost`, which signs itself.
struct Certificate {
  /// Valid from `begin_s` to `end_s`, in seconds from now. `kind`: of the key, "EC" or "RSA".
  explicit Certificate(const char* kind = "EC", long begin_s = -3'600, long end_s = 3'600);

  std::string certificate;  ///< in PEM
  std::string key;          ///< in PEM
};

/// A folder for files, which ends with the object.
class Folder {
 public:
  Folder();
  ~Folder();
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;

  /// Returns the file's path.
  std::string write(const std::string& name, std::string_view text) const;

 private:
  std::string path_;
};

class TlsClient {
 public:
  /// Ends the handshake. `small_fragments`: the server may send only 512 bytes in one record.
  explicit TlsClient(std::uint16_t port, bool small_fragments = false, int receive_buffer = 0);

  /// The bytes in which `text` travels.
  std::string sealed(std::string_view text);
  bool send(std::string_view text) {
    return raw.send_raw(sealed(text));
  }
  /// What has arrived; waits for the first byte. Empty: the server has closed, or nothing came within `timeout`.
  std::string read_some(Millis timeout = kPatience);
  /// Reads until `end` has arrived. Returns all bytes up to the end of the last read.
  std::string read_until(std::string_view end, Millis timeout = kPatience);

  RawClient raw;

 private:
  std::string taken();

  access::ContextPtr context_;
  access::SslPtr ssl_;
  BIO* in_ = nullptr;
  BIO* out_ = nullptr;
};

}  // namespace inkmesh::server::test
