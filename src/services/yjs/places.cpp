#include "services/yjs/places.h"

#include <algorithm>
#include <iterator>

#include "services/yjs/lib0.h"

namespace inkmesh::yjs {
namespace {

bool has_id(const Struct& part, const Id& id) {
  return part.id.client == id.client && part.id.clock <= id.clock && id.clock < part.end();
}

}  // namespace

std::optional<Id> parent_of(const Struct& part) {
  if (part.parent.empty()) return std::nullopt;
  Lib0Reader in(part.parent);
  if (in.number() == 1) return std::nullopt;  // a name
  const YjsClient client = in.number();
  return Id{client, in.number()};
}

std::size_t Places::find(const Id& id) const {
  const auto behind = std::upper_bound(structs_.begin(), structs_.end(), id,
                                       [](const Id& wanted, const Struct& part) { return wanted < part.id; });
  if (behind == structs_.begin() || !has_id(*std::prev(behind), id)) return kNone;
  return static_cast<std::size_t>(behind - structs_.begin()) - 1;
}

std::size_t Places::anchor_of(std::size_t position) {
  path_.clear();
  std::size_t at = position;
  while (anchors_[at] == kUnknown) {
    std::size_t next = kNone;
    if (const std::optional<Id> neighbour = neighbour_of(structs_[at])) {
      next = at > 0 && has_id(structs_[at - 1], *neighbour) ? at - 1 : find(*neighbour);
    }
    if (next == kNone) {
      anchors_[at] = at;
      break;
    }
    anchors_[at] = kNone;  // ends a circle
    path_.push_back(at);
    at = next;
  }
  const std::size_t anchor = anchors_[at];
  for (const std::size_t passed : path_)
    anchors_[passed] = anchor;
  return anchor;
}

}  // namespace inkmesh::yjs
