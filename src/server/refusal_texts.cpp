#include "server/refusal_texts.h"

#include "base/utf8.h"

namespace inkmesh::server {
namespace {

/// As the cluster file has it: "32MiB".
std::string size_text(std::size_t bytes) {
  if (bytes % (1U << 20) == 0) return std::to_string(bytes >> 20) + "MiB";
  if (bytes % (1U << 10) == 0) return std::to_string(bytes >> 10) + "KiB";
  return std::to_string(bytes) + "B";
}

}  // namespace

std::string close_reason_of(std::string_view text) {
  std::string reason;
  while (!text.empty()) {
    const bool ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t size = ascii ? 1 : utf8_multibyte(text.data(), text.data() + text.size());
    const std::string_view character = size == 0 ? "?" : text.substr(0, size);
    if (reason.size() + character.size() > kCloseReasonBytesMax) break;
    reason += character;
    text.remove_prefix(character.size());
  }
  return reason;
}

std::string over_limit(std::string_view what, const SizeLimit& limit) {
  return std::string(what) + " is over " + limit.name + " (" + size_text(limit.bytes) + ")";
}

}  // namespace inkmesh::server
