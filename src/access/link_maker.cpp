#include "access/link_maker.h"

#include <algorithm>
#include <tuple>

#include "access/encoding.h"

namespace inkmesh::access {
namespace {

constexpr std::size_t kIssuedBytes = 5;
constexpr std::size_t kDigestBytes = std::tuple_size_v<TokenDigest>;

}  // namespace

std::string claim_of(const LinkMaker& maker) {
  std::string bytes;
  for (std::size_t i = kIssuedBytes; i-- > 0;)
    bytes += static_cast<char>(static_cast<std::uint64_t>(maker.issued_s) >> (8 * i) & 0xFFU);
  for (const TokenDigest& digest : maker.digests)
    bytes.append(digest.begin(), digest.end());
  return base64_url(bytes);
}

LinkMaker maker_in(std::string_view claim) {
  const std::string bytes = decode_any_base64(claim).value_or(std::string());
  LinkMaker maker;
  if (bytes.size() != kIssuedBytes + kDigestBytes && bytes.size() != kIssuedBytes + 2 * kDigestBytes) return maker;
  for (std::size_t i = 0; i < kIssuedBytes; ++i)
    maker.issued_s = maker.issued_s * 256 + static_cast<unsigned char>(bytes[i]);
  for (std::size_t at = kIssuedBytes; at < bytes.size(); at += kDigestBytes)
    std::copy_n(bytes.data() + at, kDigestBytes, maker.digests.emplace_back().begin());
  return maker;
}

}  // namespace inkmesh::access
