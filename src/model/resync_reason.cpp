#include "inkmesh/resync_reason.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace inkmesh {
namespace {

/// In the order of the enumeration.
constexpr std::array<std::string_view, 9> kNames = {"new_or_lost", "other_list",        "restored",
                                                    "copied",      "lost_records",      "lost_epoch",
                                                    "set_back",    "duplicate_node_id", "unknown"};
static_assert(kNames.size() == static_cast<std::size_t>(ResyncReason::unknown) + 1);

}  // namespace

std::string_view name_of(ResyncReason reason) {
  return kNames.at(static_cast<std::size_t>(reason));
}

ResyncReason resync_reason(std::string_view name) {
  const auto found = std::find(kNames.begin(), kNames.end(), name);
  return found == kNames.end() ? ResyncReason::unknown : static_cast<ResyncReason>(found - kNames.begin());
}

}  // namespace inkmesh
