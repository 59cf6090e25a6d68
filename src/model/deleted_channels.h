// The names of deleted channels. A deletion is a stroke of a channel that every node stores and no client can open
// (kDeletionsChannel). So deletions are replicated, acknowledged and caught up with like all strokes.
//
// The stroke names the deleted channel by a digest, because names may be personal data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/index.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

/// Names a deleted drawing: its channel_hash() as 8 bytes, the highest first, and 16 bytes of its SHA-256.
using DeletedName = std::string;

/// The deletions that hold at this node, and that its store has refused. All others are in the store's index.
class DeletedChannels {
 public:
  /// The name under which the channel's drawing would be deleted. The files of a deleted drawing are deleted.
  static DeletedName name_of(const Channel& channel);
  /// Nothing if the stroke is no deletion.
  static std::optional<DeletedName> name_in(const Stroke& deletion);
  static std::uint64_t hash_in(std::string_view name);
  /// The data of the stroke that deletes a drawing: its name in hexadecimal, as a JSON string.
  static std::string deletion_with(std::string_view name);
  static std::string deletion_of(const Channel& channel) {
    return deletion_with(name_of(channel));
  }

  void add(const DeletedName& name, const DeletionPlace& place) {
    deletions_.emplace(name, place);
  }
  void erase(const DeletedName& name) {
    deletions_.erase(name);
  }
  std::optional<DeletionPlace> find(const Channel& channel) const;
  std::size_t size() const {
    return deletions_.size();
  }

 private:
  std::map<DeletedName, DeletionPlace> deletions_;
};

}  // namespace inkmesh::core
