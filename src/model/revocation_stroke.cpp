#include "model/revocation_stroke.h"

#include <cstddef>
#include <cstdint>

#include "base/hex.h"

namespace inkmesh::core {
namespace {

constexpr std::string_view kRevocationBegin = "\"r";
constexpr unsigned kTimeDigits = 16;
constexpr std::size_t kRevocationBytes =
    kRevocationBegin.size() + 2 * sizeof(TokenDigest) + std::size_t{2} * kTimeDigits + 1;

/// `text` begins with so many of kHexDigits.
std::uint64_t take_digits(std::string_view& text, unsigned digits) {
  std::uint64_t number = 0;
  for (const char digit : text.substr(0, digits))
    number = number << 4U | kHexDigits.find(digit);
  text.remove_prefix(digits);
  return number;
}

}  // namespace

std::string revocation_data(const Revocation& revocation) {
  std::string data(kRevocationBegin);
  for (const std::uint8_t byte : revocation.digest)
    data += hex_of(byte, 2);
  data += hex_of(static_cast<std::uint64_t>(revocation.before_s), kTimeDigits);
  data += hex_of(static_cast<std::uint64_t>(revocation.until_s), kTimeDigits);
  return data + '"';
}

std::optional<Revocation> revocation_in(std::string_view data) {
  if (data.size() != kRevocationBytes || data.substr(0, kRevocationBegin.size()) != kRevocationBegin)
    return std::nullopt;
  data.remove_prefix(kRevocationBegin.size());
  if (data.find_first_not_of(kHexDigits) != data.size() - 1 || data.back() != '"') return std::nullopt;
  Revocation revocation;
  for (std::uint8_t& byte : revocation.digest)
    byte = static_cast<std::uint8_t>(take_digits(data, 2));
  revocation.before_s = static_cast<std::int64_t>(take_digits(data, kTimeDigits));
  revocation.until_s = static_cast<std::int64_t>(take_digits(data, kTimeDigits));
  if (revocation.before_s < 0 || revocation.until_s < 0) return std::nullopt;
  return revocation;
}

}  // namespace inkmesh::core
