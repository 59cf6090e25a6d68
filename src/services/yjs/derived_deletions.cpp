#include "services/yjs/derived_deletions.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "services/yjs/merged_structs.h"
#include "services/yjs/places.h"

namespace inkmesh::yjs {
namespace {

/// Finds the current values of maps. The values of a key form a tree: each names the value that it has overwritten as its left
/// neighbour. Yjs orders concurrent values by client, so the current value is reached by always following the largest client.
class MapValues {
 public:
  MapValues(const std::vector<Struct>& structs, Places& places) : structs_(structs) {
    for (std::size_t i = 0; i < structs.size(); ++i) {
      const std::size_t anchor = places.anchor_of(i);
      if (anchor == Places::kNone || !structs[anchor].has_key) continue;
      // The largest client comes first in `structs`.
      if (anchor == i) keys_.try_emplace(structs[i].parent, Key{i, std::nullopt});
      if (structs[i].has_left) successors_.push_back(i);
    }
    std::stable_sort(successors_.begin(), successors_.end(),
                     [&structs](std::size_t a, std::size_t b) { return structs[a].left < structs[b].left; });
  }

  /// The current value of the key that `anchor` names.
  Id current(const Struct& anchor) {
    Key& key = keys_.at(anchor.parent);
    if (!key.current) {
      std::size_t last = key.first;
      for (std::size_t next = last; next != Places::kNone; next = successor_of(structs_[last]))
        last = next;
      key.current = Id{structs_[last].id.client, structs_[last].end() - 1};
    }
    return *key.current;
  }

 private:
  struct Key {
    std::size_t first;  ///< the winner among the values that have overwritten nothing
    std::optional<Id> current;
  };

  /// The struct that wins over the values of `part`, or Places::kNone. Within `part`, each value is a successor of the one before it.
  std::size_t successor_of(const Struct& part) const {
    auto at = std::partition_point(successors_.begin(), successors_.end(),
                                   [&](std::size_t successor) { return structs_[successor].left < part.id; });
    for (; at != successors_.end() && structs_[*at].left < Id{part.id.client, part.end()}; ++at) {
      const Struct& successor = structs_[*at];
      if (successor.left.clock == part.end() - 1 || successor.id.client > part.id.client) return *at;
    }
    return Places::kNone;
  }

  const std::vector<Struct>& structs_;
  std::unordered_map<std::string_view, Key> keys_;  ///< by Struct::parent, which has the type and the key
  std::vector<std::size_t> successors_;             ///< by their left neighbours, and then the largest client first
};

/// What is deleted in a document that has only these structs and deletions.
class DeletedClocks {
 public:
  DeletedClocks(const std::vector<Struct>& structs, const Deletions& deletions)
      : structs_(structs), deletions_(deletions), places_(structs), values_(structs, places_), types_(structs.size()) {}

  /// Yjs holds back a struct until it has all that precedes it, so such a value overwrites nothing yet.
  Deletions all() {
    compares_values_ = has_all_predecessors();
    RangeCollector found;
    for (const ClockRange& range : deletions_)
      found.add(range);
    for (const Struct& part : structs_) {
      for (Id id = part.id; part.has_content() && id.clock < part.end();) {
        const Clock end = deleted_until(id);
        if (end == id.clock) break;
        found.add({id, end});
        id.clock = end;
      }
    }
    return found.take();
  }

  bool has(const ClockRange& range) {
    for (Id id = range.first; id.clock < range.end;) {
      const Clock end = deleted_until(id);
      if (end == id.clock) return false;
      id.clock = end;
    }
    return true;
  }

 private:
  enum class Type : std::uint8_t { unknown, alive, deleted };

  bool has_all_predecessors() const {
    const auto is_here = [this](const Id& id) { return places_.find(id) != Places::kNone; };
    return std::all_of(structs_.begin(), structs_.end(), [&is_here](const Struct& part) {
      const std::optional<Id> parent = parent_of(part);
      return (part.id.clock == 0 || is_here({part.id.client, part.id.clock - 1})) && (!parent || is_here(*parent)) &&
             (!part.has_left || is_here(part.left)) && (!part.has_right || is_here(part.right));
    });
  }

  /// The end of some deleted clocks that start at `id`. `id.clock`: it is not deleted.
  Clock deleted_until(const Id& id) {
    const std::size_t position = places_.find(id);
    const Clock end = directly_deleted_until(id, position);
    return end == id.clock && position != Places::kNone && is_in_deleted_type(position) ? structs_[position].end()
                                                                                        : end;
  }

  /// As deleted_until(), without a check of the types around it. `position`: of the struct with `id`, or Places::kNone.
  Clock directly_deleted_until(const Id& id, std::size_t position) {
    if (covers(deletions_, {id, id.clock + 1})) return at_or_after(deletions_, id)->end;
    if (position == Places::kNone) return id.clock;
    const Struct& part = structs_[position];
    if (!part.has_content()) return part.end();
    const std::size_t anchor = places_.anchor_of(position);
    if (anchor == Places::kNone) return id.clock;
    if (structs_[anchor].content == Content::collected) return part.end();
    if (!structs_[anchor].has_key || !compares_values_) return id.clock;
    const Id current = values_.current(structs_[anchor]);
    return current == Id{part.id.client, part.end() - 1} ? current.clock : part.end();
  }

  /// Follows the parents in a loop, because types can be nested to any depth.
  bool is_in_deleted_type(std::size_t position) {
    std::vector<std::size_t> path;
    Type type = Type::alive;
    for (std::size_t anchor = places_.anchor_of(position); anchor != Places::kNone;) {
      if (types_[anchor] != Type::unknown) {
        type = types_[anchor];
        break;
      }
      types_[anchor] = Type::alive;  // ends a circle
      path.push_back(anchor);
      const std::optional<Id> parent = parent_of(structs_[anchor]);
      if (!parent) break;
      const std::size_t of_parent = places_.find(*parent);
      if (directly_deleted_until(*parent, of_parent) != parent->clock) {
        type = Type::deleted;
        break;
      }
      anchor = of_parent == Places::kNone ? Places::kNone : places_.anchor_of(of_parent);
    }
    for (const std::size_t anchor : path)
      types_[anchor] = type;
    return type == Type::deleted;
  }

  const std::vector<Struct>& structs_;
  const Deletions& deletions_;
  Places places_;
  MapValues values_;
  std::vector<Type> types_;  ///< for each anchor: the type that it names, or any type around that
  bool compares_values_ = true;
};

}  // namespace

Deletions with_derived(const std::vector<Struct>& structs, const Deletions& deletions) {
  return DeletedClocks(structs, deletions).all();
}

bool are_derived(const std::vector<SharedBytes>& updates, const Deletions& deletions) {
  if (deletions.empty()) return true;
  MergedStructs merged(updates, false);
  std::vector<Struct> structs;
  structs.reserve(std::min(merged.structs(), kPartsMax));
  for (Struct part; merged.next(part); structs.push_back(part)) {
    if (structs.size() == kPartsMax) return false;
  }
  DeletedClocks deleted(structs, merged.deletions());
  return std::all_of(deletions.begin(), deletions.end(),
                     [&deleted](const ClockRange& range) { return deleted.has(range); });
}

}  // namespace inkmesh::yjs
