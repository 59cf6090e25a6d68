#include "services/yjs/compact.h"

#include <iterator>
#include <utility>

namespace inkmesh::yjs {
namespace {

void drop_content(Struct& part, bool in_deleted_type) {
  if (in_deleted_type || part.content == Content::collected) {
    Struct collected;
    collected.id = part.id;
    collected.length = part.length;
    part = collected;
  } else {
    part.content = Content::deleted;
    part.begins_with_half = part.ends_with_half = false;
    part.bytes = {};
  }
}

bool ends_after(const ClockRange& range, const Id& id) {
  return id < Id{range.first.client, range.end};
}

}  // namespace

/// Makes `part` its first piece that is deleted entirely or not at all. False: there is no `rest`.
bool Compactor::take_first(Struct& part, Struct& rest, bool in_deleted_type) {
  const auto end = deleted_.end();
  if (next_ != end && !ends_after(*next_, part.id)) ++next_;
  if ((next_ != end && !ends_after(*next_, part.id)) ||
      (next_ != deleted_.begin() && ends_after(*std::prev(next_), part.id))) {
    next_ = at_or_after(deleted_, part.id);
  }
  if (next_ == end || next_->first.client != part.id.client || next_->first.clock >= part.end()) return false;
  const bool is_deleted = next_->first.clock <= part.id.clock;
  const Clock piece_end = is_deleted ? next_->end : next_->first.clock;
  const bool has_rest = piece_end < part.end();
  if (has_rest) rest = cut(part, piece_end - part.id.clock);
  if (is_deleted) drop_content(part, in_deleted_type);
  return has_rest;
}

bool Compactor::is_in_deleted_type(const Struct& anchor, const ClockRanges& collected) const {
  if (anchor.content == Content::collected) return true;
  if (const std::optional<Id> neighbour = neighbour_of(anchor))
    return covers(collected, {*neighbour, neighbour->clock + 1});
  const std::optional<Id> parent = parent_of(anchor);
  return parent && covers(deleted_, {*parent, parent->clock + 1});
}

}  // namespace inkmesh::yjs
