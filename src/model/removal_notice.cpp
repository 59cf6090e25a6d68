#include "model/removal_notice.h"

#include <charconv>
#include <cstddef>

#include "base/hex.h"

namespace inkmesh::core {
namespace {

constexpr std::string_view kNoticeBegin = "\"p";
constexpr std::size_t kNoticeHashDigits = 16;

}  // namespace

std::string notice_data(const std::vector<std::uint64_t>& hashes) {
  std::string data(kNoticeBegin);
  for (const std::uint64_t hash : hashes)
    data += hex_of(hash, kNoticeHashDigits);
  return data + '"';
}

std::vector<std::uint64_t> hashes_in_notice(std::string_view data) {
  if (data.substr(0, kNoticeBegin.size()) != kNoticeBegin) return {};
  std::vector<std::uint64_t> hashes;
  for (data.remove_prefix(kNoticeBegin.size()); data.size() > kNoticeHashDigits;
       data.remove_prefix(kNoticeHashDigits)) {
    const char* const end = data.data() + kNoticeHashDigits;
    if (std::from_chars(data.data(), end, hashes.emplace_back(), 16).ptr != end) return {};
  }
  if (data != "\"") return {};
  return hashes;
}

}  // namespace inkmesh::core
