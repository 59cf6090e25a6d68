// SHA-256 and base64.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "access/openssl.h"

namespace inkmesh::access {

/// The SHA-256 of bytes that come in parts.
class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  /// As 64 digits `0-9 a-f`. The last call.
  std::string finish();

 private:
  DigestPtr digest_;
};

/// The same of bytes that are all there.
std::string sha256(std::string_view bytes);

/// The first 8 digits of sha256(): enough to notice an accidental difference, but no protection against a deliberate collision.
std::string short_digest(std::string_view bytes);

/// Appends `bytes` as base64 with padding.
void append_base64(std::string& out, std::string_view bytes);

/// Base64url without padding (RFC 4648, section 5).
std::string base64_url(std::string_view bytes);

/// Appends the bytes that the base64 text stands for. False: it is not base64 with padding.
bool append_decoded(std::string& out, std::string_view base64);

/// The bytes of base64 or base64url, with or without padding. Nothing if it is neither.
std::optional<std::string> decode_any_base64(std::string_view text);

}  // namespace inkmesh::access
