#include "services/documents/document_context.h"

#include <functional>

namespace inkmesh::node {
namespace {

/// The strokes of a node that has returned are here within this time.
constexpr MonotonicMs kReturnMs = 5'000;

}  // namespace

DocumentContext::DocumentContext(ClientName its_name, VisibleStrokes its_visible, const DocumentSizes& its_sizes)
    : name(std::move(its_name)),
      visible(std::move(its_visible)),
      sizes(its_sizes),
      random(static_cast<std::minstd_rand::result_type>(std::hash<std::string>()(name))) {}

DocumentRule DocumentContext::rule_for(std::string_view room) const {
  return rule_of_room(settings.rules, room);
}

bool DocumentContext::may_be_behind() const {
  return away_ms != 0 && now_ms < away_ms + kReturnMs;
}

bool HeldBytes::set(std::size_t bytes, std::uint64_t all) {
  if (bytes < kCountedBytesMin) bytes = 0;
  if (bytes > bytes_) {
    if (!pool_.shares.hold(share_, bytes - bytes_, all)) return false;
  } else {
    pool_.shares.release(share_, bytes_ - bytes);
  }
  pool_.bytes += bytes - std::exchange(bytes_, bytes);
  return true;
}

}  // namespace inkmesh::node
